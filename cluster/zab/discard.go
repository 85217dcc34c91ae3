package zab

import (
	"fmt"
	"slices"

	"troupe/cluster/origin"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// A learner loses records in two ways: it truncates its log, or a snapshot replaces its data. Both pass the gate in this file,
// whatever the leader has checked, and whichever release it runs.
//
//	the records                       in the leader's history   what the learner does
//	known to be committed             found                     nothing, since the leader has them
//	                                  missing                   keeps a copy of its data, and reports LogDiverged
//	                                  unproven                  keeps a copy of its data
//	never known to be committed       not found                 saves them, in a SaveTail
//	imported, and applied             after its start           keeps a copy of its data
//
// The other copies are only warned of, because ordinary events lead to them: a server that was down for more elections than a
// history holds, a clone whose records an earlier release has written, or the uncommitted tail of ZooKeeper's leader.

// SaveTail keeps a copy of records that this server is about to drop, and has never known to be committed.
type SaveTail struct{ Records []schema.Record }

func (SaveTail) effect() {}

// ReplacedData describes the data that the snapshot which has begun replaces. If they have a Cause, the snapshot must not be
// installed without a copy of them.
func (f *Follower) ReplacedData() peermsg.CopyContent { return f.replacedData }

// beforeTruncate saves the records after a zxid. onTruncate has made sure that none is committed.
func (f *Follower) beforeTruncate(after wire.Zxid, out []Effect) []Effect {
	return f.saveTail(func(z wire.Zxid) bool { return z > after }, out)
}

// beforeSnapshot decides what becomes of the data that the leader's snapshot at a zxid replaces.
func (f *Follower) beforeSnapshot(at wire.Zxid, out []Effect) []Effect {
	own := f.pos.committedLog(f.options.Self)
	leaders := origin.Log{History: f.leaderHistory, Runs: f.leaderRuns}.Continued()
	presence := leaders.Find(own)
	if presence == origin.Missing && !f.diverged {
		f.diverged = true
		f.replacedData.Zxid = own.CommittedZxid
		out = append(out, LogDiverged{own.CommittedZxid, at})
	}
	// The first releases have no history, and an import leaves ZooKeeper's files or the backup as they are.
	isUnproven := presence == origin.Unproven && len(f.leaderHistory) > 0 && len(own.History) > 0 && !f.pos.Imported
	digestMismatch := f.pos.NeedSnapshot && !f.pos.Imported
	isProvenClone := own.IsStandalone && presence == origin.Found
	neverJoined := f.pos.wasStandalone() && f.pos.ClusterID == "" && !isProvenClone
	content := peermsg.CopyContent{Zxid: max(own.CommittedZxid, f.pos.CommittedZxid)}
	switch {
	case f.diverged:
		content.Cause = peermsg.CopyDiverged
		content.Zxid = f.replacedData.Zxid
		content.FirstLostZxid = leaders.FirstMissing(own.At(content.Zxid), f.pos.EpochEnds)
	case neverJoined:
		content.Cause = peermsg.CopyStandalone
	case f.hasLongerImport():
		content.Cause = peermsg.CopyLongerImport
		content.EnsembleImportZxid, _ = f.leaderHistory.Start()
	case isUnproven:
		content.Cause = peermsg.CopyUnproven
	case digestMismatch:
		content.Cause = peermsg.CopyDigestMismatch
	}
	f.replacedData = content
	if f.diverged || neverJoined || digestMismatch && f.pos.wasStandalone() {
		return out
	}
	return f.saveTail(func(z wire.Zxid) bool { return z <= f.pos.LastZxid && leaders.Find(own.At(z)) != origin.Found }, out)
}

// hasLongerImport reports whether this server's tree has imported records after those from which the ensemble has begun. It
// leaves out a recovered disk and the files of a standalone ZooKeeper, whose commit point is known.
func (f *Follower) hasLongerImport() bool {
	applied := f.pos.CommittedZxid
	switch {
	case !f.pos.Imported, f.pos.Recovered, f.pos.Origin().FromStandalone:
		return false
	case f.pos.History.TenureID(applied.Epoch()) != 0: // a leader has sent those records
		return false
	}
	start, isKnown := f.leaderHistory.Start()
	return isKnown && applied > start
}

// refuseToContinueLongerImport asks for a snapshot, so that a longer import passes the gate. The leader may not see the need:
// if the import ends at 0x300000040 and the ensemble has begun from 0x20000000d, the ensemble has an epoch 3 of its own.
func (f *Follower) refuseToContinueLongerImport(out []Effect) []Effect {
	if hasAsked := f.pos.NeedSnapshot || f.pos.UnverifiedImport; hasAsked || !f.hasLongerImport() {
		return out
	}
	f.ended = true
	return append(out, RoleEnded{NeedSnapshot: true,
		Reason: fmt.Sprintf("this server has imported data up to %v, and the ensemble has begun from earlier ones", f.pos.CommittedZxid)})
}

// saveTail saves the unapplied records that are about to be lost.
func (f *Follower) saveTail(isLost func(wire.Zxid) bool, out []Effect) []Effect {
	var tail []schema.Record
	for _, b := range f.unapplied {
		for i := range b.Records {
			if isLost(b.Records[i].Zxid) {
				tail = append(tail, b.Records[i])
			}
		}
	}
	if len(tail) == 0 {
		return out
	}
	return append(out, SaveTail{tail})
}

// committedLog returns this server's log, with the records that it must not drop in silence.
func (p *Position) committedLog(self wire.ServerID) origin.Log {
	l := origin.Log{History: p.History, Runs: p.Runs, LastZxid: p.LastZxid, CommittedZxid: p.reportedCommit(self), IsStandalone: p.hasStandaloneLog()}
	switch {
	case p.Origin().FromStandalone:
		return l.At(p.LastZxid)
	case !p.LogIntact && p.ClusterID == "": // an unfinished first copy has only what another server has too
		return l.At(0)
	}
	return l
}

// hasStandaloneLog reports whether this server has committed all its records alone.
func (p *Position) hasStandaloneLog() bool {
	return p.Origin().Kind == origin.Standalone && origin.Log{History: p.History, Runs: p.Runs}.WasWrittenAlone(p.LastZxid)
}

// wasStandalone reports whether the log contains records written in standalone mode. Once it has joined an ensemble,
// only those of epoch 0 can be told.
func (p *Position) wasStandalone() bool {
	hasEpochZero := slices.ContainsFunc(p.EpochEnds, func(end wire.Zxid) bool { return end.Epoch() == 0 })
	return p.Origin().Kind == origin.Standalone || hasEpochZero && !p.Imported
}
