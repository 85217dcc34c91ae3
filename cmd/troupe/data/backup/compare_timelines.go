package backup

import (
	"slices"
	"time"

	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/schema"
)

// Origin is the state in an earlier timeline from which a timeline's ensemble was restored.
type Origin struct {
	Timeline int  `json:"timeline"`
	Zxid     Zxid `json:"zxid"`
	// Digest is the data digest with which the ensemble started, after the restore had removed the ephemeral znodes.
	Digest           string `json:"digest"`
	RestoredAtMillis int64  `json:"restored_at_ms"`
}

// findOrigin returns the timeline that has the last transaction of a restore, as an Origin, or nil.
func findOrigin(earlier []timeline, restored metadata.RestoreOrigin) *Origin {
	for _, l := range earlier {
		if restored.Digest == "" || !l.m.spans(RecoveryTarget{Zxid: restored.Zxid}) {
			continue
		}
		txn, _ := l.txnAt(Zxid(restored.Zxid)) // the next backup tries an unreadable file again
		if txn == nil {
			continue
		}
		isUndatedTxnOfSource := txn.Time == 0 && l.m.ClusterID == restored.ClusterID
		if txn.Time == restored.TxnMillis || isUndatedTxnOfSource {
			return &Origin{Timeline: l.number, Zxid: txn.Zxid, Digest: restored.Digest, RestoredAtMillis: restored.RestoredAtMillis}
		}
	}
	return nil
}

// mayHaveServedAt reports whether a timeline's ensemble is known to have existed at a time.
func (m *Manifest) mayHaveServedAt(t time.Time) bool {
	wasRestored := m.Origin != nil && m.Origin.Timeline == m.Parent && t.UnixMilli() >= m.Origin.RestoredAtMillis
	return wasRestored || !t.Before(m.firstTime()) || !t.Before(m.earliestAliveAt())
}

// segment is a timeline up to a zxid. Its manifest is empty if the location no longer has the timeline.
type segment struct {
	timeline
	upto Zxid
}

// history is a timeline, followed by the segments of those that it has inherited, newest first.
type history []segment

func historyOf(l timeline, all []timeline) history {
	h := history{{l, l.m.Zxid}}
	for origin := l.m.Origin; origin != nil && origin.Timeline < l.number; origin = l.m.Origin {
		l = timeline{number: origin.Timeline, m: &Manifest{State: stateExpired}}
		if i := slices.IndexFunc(all, func(one timeline) bool { return one.number == origin.Timeline }); i >= 0 {
			l = all[i]
		}
		h = append(h, segment{l, origin.Zxid})
	}
	return h
}

func (h history) find(number int) (index int, found bool) {
	index = slices.IndexFunc(h, func(s segment) bool { return s.number == number })
	return index, index >= 0
}

// writeIndex compares the client writes of timelines, up to a recovery target's time if it has one. What it cannot read
// counts as a write.
type writeIndex struct {
	all   []timeline
	until time.Time
	first map[writeSearch]*TxnID
}

type writeSearch struct {
	timeline int
	after    Zxid
}

func newWriteIndex(all []timeline, at RecoveryTarget) *writeIndex {
	return &writeIndex{all: all, until: at.Time, first: make(map[writeSearch]*TxnID)}
}

func (w *writeIndex) history(l timeline) history { return historyOf(l, w.all) }

// standsFor reports whether l can be restored without asking, although the location also has another timeline.
func (w *writeIndex) standsFor(l, other timeline) bool {
	if len(w.lacks(l, other)) > 0 {
		return false
	}
	further := w.lacks(other, l)
	wasGivenUp := func(source timeline) bool {
		return slices.ContainsFunc(w.history(other), func(s segment) bool { return s.succeeds(source) })
	}
	if slices.ContainsFunc(further, wasGivenUp) {
		return false
	}
	// An idle ensemble that has outlived a restore from its backup is more likely production than the restored one.
	own := w.history(l)
	i, descends := own.find(other.number)
	hasOutlived := descends && own[i-1].m.State == stateActive && other.m.Time.After(own[i-1].m.earliestAliveAt())
	return len(further) == 0 || !hasOutlived
}

// lacks returns the timelines in the history of other that have client writes which l does not have.
func (w *writeIndex) lacks(l, other timeline) (sources []timeline) {
	own := w.history(l)
	for _, s := range w.history(other) {
		var after Zxid
		i, isShared := own.find(s.number)
		if isShared {
			after = own[i].upto
		}
		if w.hasWrite(s, after) {
			sources = append(sources, s.timeline)
		}
		if isShared {
			break
		}
	}
	return sources
}

// hasWrite reports whether a segment has a client write after a zxid or, given 0, since its ensemble began.
func (w *writeIndex) hasWrite(s segment, after Zxid) bool {
	if s.m.State != stateActive {
		return after == 0 || after < s.upto
	}
	search := writeSearch{s.number, after}
	first, known := w.first[search]
	if !known {
		first = s.firstWrite(after)
		w.first[search] = first
	}
	return first != nil && first.Zxid <= s.upto && (w.until.IsZero() || first.Time <= w.until.UnixMilli())
}

// firstWrite returns the timeline's first client write after a zxid, or nil. Where it has no log, the result is the
// earliest one that there may be.
func (l timeline) firstWrite(after Zxid) (found *TxnID) {
	earliest := TxnID{Zxid: after + 1}
	if origin, first := l.m.Origin, l.m.Snapshots[0]; origin != nil && after < first.Zxid {
		earliest.Time = origin.RestoredAtMillis
		if first.Digest == origin.Digest {
			after = first.Zxid
		}
	}
	if after == 0 {
		return &earliest
	}
	isComplete := l.m.scanLogs(l.dir, after, l.m.Zxid, func(r *schema.Record) (more bool) {
		earliest = TxnID{Zxid(r.Zxid), max(r.Time, earliest.Time)}
		if isClientWrite(r) {
			found = &TxnID{Zxid(r.Zxid), r.Time}
			return false
		}
		earliest.Zxid++
		return true
	})
	if found == nil && !isComplete {
		return &earliest
	}
	return found
}

// lastWrite returns the timeline's last client write, or nil if its readable logs do not show which that is.
func (l timeline) lastWrite() (found *TxnID) {
	end := l.m.Zxid
	for _, log := range slices.Backward(l.m.Logs) {
		if log.LastZxid != end {
			return nil
		}
		err := log.forEachRecord(l.dir, 0, func(r *schema.Record) error {
			if isClientWrite(r) {
				found = &TxnID{Zxid(r.Zxid), r.Time}
			}
			return nil
		})
		if err != nil {
			return nil
		}
		if found != nil {
			return found
		}
		end = log.AfterZxid
	}
	return nil
}

// scanLogs passes the transactions in (after, upto] to the callback until that returns false, and reports whether it has
// passed them all.
func (m *Manifest) scanLogs(dir storage, after, upto Zxid, do func(*schema.Record) (more bool)) bool {
	for _, l := range m.Logs {
		if l.AfterZxid > after || l.LastZxid <= after || after >= upto {
			continue
		}
		more := true
		err := l.forEachRecord(dir, wire.Zxid(after), func(record *schema.Record) error {
			if Zxid(record.Zxid) > upto {
				return errStopReading
			}
			if more = do(record); !more {
				return errStopReading
			}
			return nil
		})
		if err != nil || !more {
			return false
		}
		after = l.LastZxid
	}
	return after >= upto
}
