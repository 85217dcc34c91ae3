package sim

import (
	"slices"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// The planted bugs in this file reproduce published ZooKeeper replication bugs. The variable bugs has their issue
// numbers.

// staleLogView is a stale in-memory view of the log, which some planted bugs use instead of the log on disk.
type staleLogView struct {
	incarnation int // the process incarnation that holds this state
	last        wire.Zxid
	epochEnds   []wire.Zxid
	tail        []*zab.Batch
}

// onTruncate is called before a server truncates its log. It saves the removed tail for the planted bugs that keep
// using it.
func (PlantedBug) onTruncate(n *node) {
	last, _ := n.disk.pendingImage.last()
	n.logBeforeTruncation = staleLogView{n.incarnation, last, n.disk.epochEnds(), slices.Clone(n.tail)}
}

// useStalePosition plants stale-state bugs: it replaces a server's view of its log with the state before the last truncation.
func (m PlantedBug) useStalePosition(n *node, p *zab.Position) {
	if n.logBeforeTruncation.last == 0 || n.logBeforeTruncation.incarnation != n.incarnation {
		return
	}
	switch m {
	case VoteWithTruncatedZxid:
		p.LastZxid, p.EpochEnds = n.logBeforeTruncation.last, n.logBeforeTruncation.epochEnds
	case KeepTruncatedTail:
		p.UnappliedBatches = n.logBeforeTruncation.tail
	}
}

// onSetCurrentEpoch is called when a server has the leader's history and persists its current epoch. It plants
// ApplyUncommittedDuringSync and AckNewLeaderBeforeFsync.
func (m PlantedBug) onSetCurrentEpoch(n *node, f zab.SetCurrentEpoch) {
	n.logBeforeTruncation, n.leaderPositionAtJoin = staleLogView{}, staleLogView{}
	if m == ApplyUncommittedDuringSync && n.follower != nil && !n.serving {
		for _, e := range n.disk.pendingImage.entries[n.disk.pendingImage.indexAfter(n.tree.AppliedZxid()):] {
			n.apply(&e.record)
		}
	}
	if last, _ := n.disk.pendingImage.last(); m == AckNewLeaderBeforeFsync && n.follower != nil && !n.serving {
		n.send(n.leaderID, &peermsg.AckNewLeader{JoinAttemptID: n.joinAttempt, Zxid: last, LogIntact: f.LogIntact})
	}
}

// onAcceptEpoch is called when a server accepts a new epoch. With the planted bug SetCurrentEpochBeforeSync, a follower
// also stores the epoch as its currentEpoch, before it has the leader's history.
func (m PlantedBug) onAcceptEpoch(n *node, e wire.Epoch) {
	if m == SetCurrentEpochBeforeSync && n.follower != nil && !n.serving {
		n.disk.enqueue(diskOp{kind: diskSetCurrentEpoch, epoch: e, ensemble: n.disk.ensemble, markIntact: n.disk.logIntact})
	}
}

// alterSyncProposal plants the bug HistoryWithGap: the first of the records that a leader sends to a synchronizing learner becomes
// a no-op.
func (m PlantedBug) alterSyncProposal(n *node, to wire.ServerID, p *peermsg.Propose) *peermsg.Propose {
	if m != HistoryWithGap || len(p.Entries) < 2 || n.leader.IsServing(to, p.JoinAttemptID) {
		return p
	}
	r, err := schema.UnpackRecord(p.Entries[0].Bytes())
	if err != nil || r.Op != wire.OpSetData {
		return p
	}
	r.Op, r.Body, r.Request = wire.OpError, schema.FailedWrite{Codes: []wire.ErrorCode{wire.SystemError}}.Bytes(), nil
	q := *p
	q.Entries = slices.Clone(p.Entries)
	q.Entries[0], _ = n.w.packer.PackEntry(nil, r)
	return &q
}

// skipsRecord reports whether a planted bug makes a server skip a committed record.
func (m PlantedBug) skipsRecord(n *node, r *schema.Record) bool {
	return m == SkipCommitsDuringSync && n.follower != nil && !n.serving || m == ApplyUncommittedDuringSync && r.Zxid <= n.tree.AppliedZxid()
}

// truncateSucceeds reports whether a log truncation succeeds. With the planted bug IgnoreTruncateFailure, one in three
// attempts fails.
func (m PlantedBug) truncateSucceeds(d *disk) bool {
	return m != IgnoreTruncateFailure || !d.w.oneIn(3)
}

// alterVotePosition plants the bug VoteWithLeadersZxid: a server that has lost its leader during synchronization reports the
// leader's log position as its own.
func (m PlantedBug) alterVotePosition(n *node, p *zab.Position) {
	if m == VoteWithLeadersZxid && n.leaderPositionAtJoin.last != 0 && n.leaderPositionAtJoin.incarnation == n.incarnation {
		p.LastZxid, p.EpochEnds = n.leaderPositionAtJoin.last, n.leaderPositionAtJoin.epochEnds
	}
}

// onProposal is called when a follower receives proposals. For the planted bug VoteWithLeadersZxid, a synchronizing
// follower remembers the leader's log position.
func (m PlantedBug) onProposal(n *node) {
	if m != VoteWithLeadersZxid {
		return
	}
	if l := n.w.node(n.leaderID); l.leader != nil && !n.serving {
		n.leaderPositionAtJoin = staleLogView{incarnation: n.incarnation, last: l.leader.LastProposed(), epochEnds: l.disk.epochEnds()}
	}
}

// onPartialSnapshot is called when a server has received part of its leader's snapshot. With the planted bug KeepPartialSnapshot,
// the server treats that part as the whole snapshot.
func (m PlantedBug) onPartialSnapshot(n *node, s *state) {
	if m == KeepPartialSnapshot {
		n.receiving = false
		part := *s
		part.tree = copyAt(n.tree, s.zxid)
		n.disk.enqueue(diskOp{kind: diskReplace, state: &part})
	}
}

// dropsVote reports whether a server drops another server's vote. With IgnoreVotesAfterBadMessage, one in a hundred
// votes is corrupt, and the server drops all later ones until it restarts.
func (m PlantedBug) dropsVote(n *node) bool {
	if m == IgnoreVotesAfterBadMessage && n.w.oneIn(100) {
		n.deafSince = n.incarnation
	}
	return m == IgnoreVotesAfterBadMessage && n.deafSince == n.incarnation
}

// alterWrites plants the bug ApplyRequestTwice: every fifth write is proposed twice, and the client gets the reply to the
// first proposal.
func (m PlantedBug) alterWrites(requests []schema.Record) []schema.Record {
	if m != ApplyRequestTwice {
		return requests
	}
	var all []schema.Record
	for _, d := range requests {
		all = append(all, d)
		if d.Op == wire.OpSetData && d.Cxid%5 == 0 {
			d.SessionGeneration = 0
			all = append(all, d)
		}
	}
	return all
}

// alterSessionClose plants KeepEphemeralsDuringSync: a synchronizing follower treats a session's close as a no-op, and so keeps the
// ephemerals.
func (m PlantedBug) alterSessionClose(n *node, r *schema.Record) *schema.Record {
	if m != KeepEphemeralsDuringSync || r.Op != wire.OpCloseSession || n.follower == nil || n.serving {
		return r
	}
	nobody := *r
	nobody.Session = 0
	return &nobody
}
