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

// remembered is a stale in-memory view of the log, which some planted bugs use instead of the log on disk.
type remembered struct {
	inc  int // the process incarnation that holds this state
	last wire.Zxid
	ends []wire.Zxid
	tail []*zab.Batch
}

// truncating is called before a server truncates its log. It saves the removed tail for the planted bugs that keep
// using it.
func (Mutation) truncating(n *node) {
	last, _ := n.disk.image.last()
	n.stale = remembered{n.inc, last, n.disk.ends(), slices.Clone(n.tail)}
}

// remembers plants stale-state bugs: it replaces a server's view of its log with the state before the last truncation.
func (m Mutation) remembers(n *node, p *zab.Position) {
	if n.stale.last == 0 || n.stale.inc != n.inc {
		return
	}
	switch m {
	case VoteWithTruncatedZxid:
		p.LastZxid, p.EpochEnds = n.stale.last, n.stale.ends
	case KeepTruncatedTail:
		p.Tail = n.stale.tail
	}
}

// entering is called when a server has the leader's history and persists its current epoch. It plants
// ApplyUncommittedDuringSync and AckNewLeaderBeforeFsync.
func (m Mutation) entering(n *node, f zab.SetCurrentEpoch) {
	n.stale, n.joined = remembered{}, remembered{}
	if m == ApplyUncommittedDuringSync && n.follower != nil && !n.serving {
		for _, e := range n.disk.image.entries[n.disk.image.behind(n.tree.AppliedZxid()):] {
			n.apply(&e.record)
		}
	}
	if last, _ := n.disk.image.last(); m == AckNewLeaderBeforeFsync && n.follower != nil && !n.serving {
		n.send(n.leaderID, &peermsg.AckNewLeader{JoinID: n.join, Zxid: last, LogIntact: f.LogIntact})
	}
}

// promising is called when a server accepts a new epoch. With the planted bug SetCurrentEpochBeforeSync, a follower
// also stores the epoch as its currentEpoch, before it has the leader's history.
func (m Mutation) promising(n *node, e wire.Epoch) {
	if m == SetCurrentEpochBeforeSync && n.follower != nil && !n.serving {
		n.disk.ask(operation{kind: entering, epoch: e, ensemble: n.disk.ensemble, markIntact: n.disk.logIntact})
	}
}

// joins plants the bug HistoryWithGap: the first of the records that a leader sends to a synchronizing learner becomes
// a no-op.
func (m Mutation) joins(n *node, to wire.ServerID, p *peermsg.Propose) *peermsg.Propose {
	if m != HistoryWithGap || len(p.Entries) < 2 || n.leader.Serves(to, p.JoinID) {
		return p
	}
	r, err := schema.UnpackRecord(p.Entries[0].Data)
	if err != nil || r.Op != wire.OpSetData {
		return p
	}
	r.Op, r.Body, r.Request = wire.OpError, schema.FailedWrite{Codes: []wire.ErrorCode{wire.SystemError}}.Bytes(), nil
	q := *p
	q.Entries = slices.Clone(p.Entries)
	q.Entries[0].Data = n.w.packer.PackRecord(nil, r)
	return &q
}

// ignores reports whether a planted bug makes a server skip a committed record.
func (m Mutation) ignores(n *node, r *schema.Record) bool {
	return m == SkipCommitsDuringSync && n.follower != nil && !n.serving || m == ApplyUncommittedDuringSync && r.Zxid <= n.tree.AppliedZxid()
}

// truncates reports whether a log truncation succeeds. With the planted bug IgnoreTruncateFailure, one in three
// attempts fails.
func (m Mutation) truncates(d *disk) bool { return m != IgnoreTruncateFailure || !d.w.oneIn(3) }

// claims plants the bug VoteWithLeadersZxid: a server that has lost its leader during synchronization reports the
// leader's log position as its own.
func (m Mutation) claims(n *node, p *zab.Position) {
	if m == VoteWithLeadersZxid && n.joined.last != 0 && n.joined.inc == n.inc {
		p.LastZxid, p.EpochEnds = n.joined.last, n.joined.ends
	}
}

// joining is called when a follower receives proposals. For the planted bug VoteWithLeadersZxid, a synchronizing
// follower remembers the leader's log position.
func (m Mutation) joining(n *node) {
	if m != VoteWithLeadersZxid {
		return
	}
	if l := n.w.node(n.leaderID); l.leader != nil && !n.serving {
		n.joined = remembered{inc: n.inc, last: l.leader.LastProposed(), ends: l.disk.ends()}
	}
}

// partial is called when a server has received part of its leader's snapshot. With the planted bug KeepPartialSnapshot,
// the server treats that part as the whole snapshot.
func (m Mutation) partial(n *node, s *state) {
	if m == KeepPartialSnapshot {
		n.receiving = false
		part := *s
		part.tree = copyAt(n.tree, s.zxid)
		n.disk.ask(operation{kind: replacing, state: &part})
	}
}

// dropsVote reports whether a server drops another server's vote. With IgnoreVotesAfterBadMessage, one in a hundred
// votes is corrupt, and the server drops all later ones until it restarts.
func (m Mutation) dropsVote(n *node) bool {
	if m == IgnoreVotesAfterBadMessage && n.w.oneIn(100) {
		n.deafSince = n.inc
	}
	return m == IgnoreVotesAfterBadMessage && n.deafSince == n.inc
}

// submitted plants the bug ApplyRequestTwice: every fifth write is proposed twice, and the client gets the reply to the
// first proposal.
func (m Mutation) submitted(requests []schema.Record) []schema.Record {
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

// ends plants KeepEphemeralsDuringSync: a synchronizing follower treats a session's close as a no-op, and so keeps the
// ephemerals.
func (m Mutation) ends(n *node, r *schema.Record) *schema.Record {
	if m != KeepEphemeralsDuringSync || r.Op != wire.OpCloseSession || n.follower == nil || n.serving {
		return r
	}
	nobody := *r
	nobody.Session = 0
	return &nobody
}
