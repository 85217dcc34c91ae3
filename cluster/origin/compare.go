package origin

import (
	"math"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// Each writer of a log draws a random id: a leader, a standalone run, and the import, restore or recovery of a standalone
// server. A writer only appends. So two logs that have the same writer at a zxid are equal up to that zxid, and ancestry is a
// lookup, which needs no record.

// Log is what a comparison knows of a log.
type Log struct {
	History peermsg.EpochHistory
	Runs    peermsg.StandaloneRuns
	// The records after CommittedZxid may never have been acknowledged, so they make no fork.
	LastZxid, CommittedZxid wire.Zxid
	// IsStandalone means that the server has committed the records alone, and that no leader has verified them.
	IsStandalone bool
	Records      Records
}

// Relation is the result of Compare.
type Relation uint8

// The relations of a log to another one.
const (
	Incomparable Relation = iota // neither is known to have all that the other has committed, and they are no known fork
	Same                         // each has all that the other has committed
	Contains                     // it has all that the other has committed, which does not hold in reverse
	ContainedIn
	Fork // each has committed a record that the other lacks
)

// Compare returns the relation of a to b.
func Compare(a, b Log) Relation {
	inA := a.Find(b)
	inB := b.Find(a)
	switch {
	case inA == Found && inB == Found:
		return Same
	case inA == Found:
		return Contains
	case inB == Found:
		return ContainedIn
	case inA == Missing && inB == Missing:
		return Fork
	}
	return Incomparable
}

// MayLoseWrites reports whether neither log may replace the other, so that an operator has to choose.
func (r Relation) MayLoseWrites() bool { return r == Fork || r == Incomparable }

// Presence is the result of Log.Find.
type Presence uint8

// Whether a log has a record.
const (
	Unproven Presence = iota
	Found
	Missing
)

// Find is one direction of Compare. It looks in l for the last record that other has committed, and so for all of them.
func (l Log) Find(other Log) Presence {
	z := other.CommittedZxid
	history := l.History.UpTo(l.LastZxid)
	switch {
	case z == 0:
		return Found
	case z > l.LastZxid, history.WasDiscardedByLaterLeader(z), history.DivergesAt(other.History, z.Epoch()):
		return Missing
	case other.IsStandalone && history.TenureID(z.Epoch()) != 0 && other.History.TenureID(z.Epoch()) == 0:
		return Missing // an import or a leader has written that epoch of l
	}
	if p := l.Records.find(other); p != Unproven {
		return p
	}
	if p := l.findWriter(other); p != Unproven {
		return p
	}
	if l.hasHadLeaderOf(other) || l.comparesRecordsOf(other) {
		return Found
	}
	return Unproven
}

// findWriter compares who has written the two logs at the commit point of other.
func (l Log) findWriter(other Log) Presence {
	z := other.CommittedZxid
	if !other.WasWrittenAlone(z) {
		if l.History.TenureID(z.Epoch()) == other.History.TenureID(z.Epoch()) {
			return Found
		}
		return Unproven
	}
	if imported := other.History.Import(); z == wire.MakeZxid(imported.First, 0) && imported == l.History.Import() {
		return Found
	}
	mine, knowsMine := l.Runs.WriterOf(z)
	theirs, knowsTheirs := other.Runs.WriterOf(z)
	switch {
	case !knowsMine || !knowsTheirs:
		return Unproven
	case mine != theirs:
		return Missing
	case mine == peermsg.UnnamedRun:
		return Unproven
	}
	return Found
}

// WasWrittenAlone reports whether no leader's tenure covers the record at z. A standalone server or Apache ZooKeeper has then
// written it.
func (l Log) WasWrittenAlone(z wire.Zxid) bool {
	_, inRun := l.Runs.WriterOf(z)
	tenure := l.History.TenureID(z.Epoch())
	return inRun || tenure == 0 || tenure == l.History.Import().Number
}

// hasHadLeaderOf reports whether one leader has synchronized both logs, and has kept what other has committed. Both are then
// prefixes of that leader's log, whoever wrote it before.
func (l Log) hasHadLeaderOf(other Log) bool {
	z := other.CommittedZxid
	if other.IsStandalone || !other.History.WasKeptByLaterLeader(z) {
		return false
	}
	for _, t := range other.History {
		id := other.History.TenureID(t.First)
		if t.First > z.Epoch() && id != 0 && id == l.History.TenureID(t.First) {
			return true
		}
	}
	return false
}

// Continued returns a member's log as its leader will continue it. It lacks only what the history is known to lack.
func (l Log) Continued() Log {
	l.LastZxid = math.MaxUint64
	return l
}

// At returns the log, as if it had committed exactly up to z.
func (l Log) At(z wire.Zxid) Log {
	l.CommittedZxid = z
	return l
}

// LogOf returns the log that a server of any release describes in a handshake or a probe.
func LogOf(s peermsg.SplitBrainInfo) Log {
	l := Log{History: s.EpochHistory, Runs: s.Runs, LastZxid: max(s.LastZxid, s.AppliedZxid, s.StandaloneLog.Zxid), CommittedZxid: s.AppliedZxid}
	if s.StandaloneLog.Zxid == l.LastZxid {
		l.Records.Fingerprint = s.StandaloneLog
	}
	if s.ClusterID == "" && l.hasServedAlone() {
		return l.AsStandalone()
	}
	return l
}

// AsStandalone returns the log of a server that has run standalone. Such a server commits a record by logging it, although the
// stored commit point may lag.
func (l Log) AsStandalone() Log {
	l.IsStandalone = true
	l.CommittedZxid = l.LastZxid
	return l
}

// IsStandaloneImport reports whether imported data that end at last are the files of a standalone Apache ZooKeeper. Only that
// writes epoch 0, and only a restore or a recovery gives that epoch a tenure.
func IsStandaloneImport(history peermsg.EpochHistory, last wire.Zxid) bool {
	return last != 0 && last.Epoch() == 0 && history.TenureID(0) == 0
}
