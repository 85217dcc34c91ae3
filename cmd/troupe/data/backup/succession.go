package backup

import (
	"context"
	"slices"
	"time"

	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Predecessor is a timeline whose ensemble an operator has replaced, by a restore or a forced recovery.
type Predecessor struct {
	Timeline int `json:"timeline"`
	// End is the end of that timeline when the succession was recorded. If it has grown since, its ensemble lives on: only
	// a copy of it was replaced.
	End RestorePoint `json:"end"`
}

// succeeds reports whether l is the recorded successor of another timeline.
func (l timeline) succeeds(earlier timeline) bool {
	return slices.ContainsFunc(l.m.Predecessors, func(p Predecessor) bool {
		hasGrown := earlier.m.Zxid > p.End.Zxid || earlier.m.Time.After(p.End.Time)
		return p.Timeline == earlier.number && !hasGrown
	})
}

// withoutSucceeded returns the timelines that have no recorded successor among the given ones.
func withoutSucceeded(all []timeline) []timeline {
	return keep(all, func(l timeline) bool {
		return !slices.ContainsFunc(all, func(later timeline) bool { return later.succeeds(l) })
	})
}

// withAncestors returns l, and the timelines that it was restored from or has replaced, directly or not. They are in the
// order of all, which is that of their numbers.
func (l timeline) withAncestors(all []timeline) []timeline {
	related := map[int]bool{l.number: true}
	for _, one := range slices.Backward(all) {
		if !related[one.number] {
			continue
		}
		related[one.m.Parent] = true
		for _, p := range one.m.Predecessors {
			related[p.Timeline] = true
		}
	}
	return keep(all, func(one timeline) bool { return related[one.number] })
}

// maxPredecessors is how many predecessors a manifest lists.
const maxPredecessors = 100

// recordPredecessors notes in a timeline's manifest which of the earlier ones its ensemble has come from, and has replaced.
func (t *run) recordPredecessors(ctx context.Context, l timeline, all []timeline) {
	earlier := keep(withData(all), func(other timeline) bool {
		recorded := slices.ContainsFunc(l.m.Predecessors, func(p Predecessor) bool { return p.Timeline == other.number })
		return other.number < l.number && !recorded
	})
	if len(earlier) == 0 || t.firstBarrier.Unconfirmed != "" {
		return
	}
	barriers := []*barrier{t.firstBarrier}
	if l.m.State == statePending {
		barriers = t.confirmedBarriers(ctx) // only the servers that were restored or forced have the record
	}
	l.recordOrigin(all, barriers)
	for _, other := range earlier {
		isMeant := other.number == l.m.Parent
		if other.m.ClusterID != t.firstBarrier.ClusterID { // a restore records only the id, which copies of the disks share
			heads := withoutSucceeded(withClusterID(withData(all), other.m.ClusterID))
			isMeant = len(heads) == 1 && heads[0].number == other.number
		}
		if isMeant && slices.ContainsFunc(barriers, func(b *barrier) bool { return b.hasReplaced(other, l.m.State == statePending) }) {
			l.m.Predecessors = append(l.m.Predecessors, Predecessor{other.number, RestorePoint{other.m.Zxid, other.m.Time}})
		}
	}
	l.m.Predecessors = l.m.Predecessors[max(0, len(l.m.Predecessors)-maxPredecessors):]
	for _, b := range barriers {
		l.m.recordForcedRecovery(b)
	}
}

// recordOrigin notes in a timeline's manifest from which state of an earlier one its ensemble was restored.
func (l timeline) recordOrigin(all []timeline, barriers []*barrier) {
	earlier := keep(withData(all), func(other timeline) bool { return other.number < l.number })
	for _, b := range barriers {
		if l.m.Origin != nil {
			return
		}
		l.m.Origin = findOrigin(earlier, b.Origin)
		if l.m.Origin != nil && len(withClusterID(earlier, b.ClusterID)) == 0 { // otherwise it has branched off since the restore
			l.m.Parent = l.m.Origin.Timeline
		}
	}
}

// surveyTimeout is how long a new timeline waits for each of the ensemble's other servers.
const surveyTimeout = 5 * time.Second

// confirmedBarriers returns the barriers of the servers that answer, and are part of the ensemble's quorum.
func (t *run) confirmedBarriers(ctx context.Context) (all []*barrier) {
	for _, s := range t.servers {
		connected := s.barrier != nil || s.connectErr != nil
		limited, cancel := context.WithTimeout(ctx, surveyTimeout)
		err := s.connect(limited, &t.Options)
		cancel()
		if err != nil && !connected {
			s.close() // a failover tries this server again, with the usual timeout
		}
		if err == nil && s.barrier.Unconfirmed == "" && s.barrier.ClusterID == t.firstBarrier.ClusterID {
			all = append(all, s.barrier)
		}
	}
	return all
}

// hasReplaced reports whether the server has recorded that its ensemble takes the place of a timeline's. It reads
// that timeline's logs only if readsLogs is set.
func (b *barrier) hasReplaced(l timeline, readsLogs bool) bool {
	m := l.m
	switch {
	case m.ClusterID == "":
		return false
	case m.ClusterID != b.ClusterID:
		// A disk that has left its ensemble, or a copy of one, lacks the later writes, so replacing it does not give them up.
		last, isKnown := b.ReplacedZxids[m.ClusterID]
		if isKnown && m.Zxid > Zxid(last) {
			return readsLogs && l.firstWrite(Zxid(last)) == nil
		}
		return slices.Contains(b.Replaced, m.ClusterID)
	}
	return m.predates(b.Forced, b.history())
}

// predates reports whether a timeline ends before a forced recovery of an ensemble with the given history. A copy of that
// ensemble's disks has the record too, and must not succeed the timeline that was written after the recovery.
func (m *Manifest) predates(forced metadata.ForcedRecovery, history peermsg.EpochHistory) bool {
	switch {
	case forced.ID == "", forced.ID == m.ForcedRecovery:
		return false
	case forced.Epoch == 0: // a standalone server, whose every backup notes the record
		return true
	}
	return wire.Zxid(m.Zxid).Epoch() < forced.Epoch || history.DivergesAt(m.history(), forced.Epoch)
}

func (m *Manifest) recordForcedRecovery(b *barrier) {
	if b.Forced.ID != "" {
		m.ForcedRecovery = b.Forced.ID
	}
}

// history returns what the manifest knows of its ensemble's epoch history. Earlier releases recorded only the last leader.
func (m *Manifest) history() peermsg.EpochHistory {
	if len(m.Tenures) == 0 && m.Tenure != nil {
		return epochHistory(*m.Tenure)
	}
	return epochHistory(m.Tenures...)
}
