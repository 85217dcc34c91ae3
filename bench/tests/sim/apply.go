package sim

import (
	"slices"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// apply applies a record, and answers the client requests and digest requests that wait for it.
func (n *node) apply(r *schema.Record) {
	out := n.applyInChunks(n.w.o.PlantedBug.alterRecord(n, r))
	if out.Panic != nil {
		n.w.fail(NoPanicOrDecodeError, "%v: evaluating %v: %v", n, r.Zxid, out.Panic)
	}
	n.w.checkApplied(n, r, out)
	n.reportCounters()
	n.deliver()
	for len(n.pendingDigests) > 0 && n.pendingDigests[0] <= r.Zxid {
		z := n.pendingDigests[0]
		n.pendingDigests = n.pendingDigests[1:]
		n.answerDigestRequest(z)
	}
}

// readOpcodes are the opcodes of the simulated clients' read requests.
var readOpcodes = []wire.OpCode{wire.OpGetData, wire.OpFilteredList, wire.OpListWithData, wire.OpListRecursive, wire.OpMultiRead}

// applyInChunks applies records with an odd zxid incrementally, in minimal chunks, and answers waiting reads between
// the chunks. A real server does that only for records that change many znodes.
func (n *node) applyInChunks(r *schema.Record) znode.Outcome {
	if r.Zxid%2 == 0 {
		return n.responder.Apply(r)
	}
	n.responder.BeginChunkedApply(r, 1)
	for {
		out, done := n.responder.RunNextChunk()
		if done {
			return out
		}
		for _, c := range slices.Clone(n.conns) {
			if c.State() == connection.Serving && !slices.ContainsFunc(c.unread, func(f connection.Frame) bool { return !slices.Contains(readOpcodes, f.Op) }) {
				c.read()
			}
		}
	}
}

// answerDigestRequest answers a leader's digest request once its zxid has been applied.
func (n *node) answerDigestRequest(z wire.Zxid) {
	if z > n.tree.AppliedZxid() {
		n.pendingDigests = append(n.pendingDigests, z)
		return
	}
	if d, ok := n.responder.Digest(z); ok && n.follower != nil {
		n.send(n.leaderID, &peermsg.Digest{JoinAttemptID: n.joinAttempt, Zxid: d.Zxid, Value: d.Value})
	}
}

// startDigestCheck starts a comparison of tree digests, if this server is the leader.
func (n *node) startDigestCheck() {
	if n.leader != nil && n.sessions.IsInitialized() && n.w.o.PlantedBug != NeverCompareDigests {
		n.stepRole(zab.OwnDigest{Zxid: n.tree.AppliedZxid(), Value: n.tree.Digest()})
	}
}

// corruptTree modifies the server's tree outside the log, so that its digest differs from the other servers'.
func (n *node) corruptTree() {
	n.tracef("has a damaged tree")
	n.corrupt = true
	last := &schema.Record{Zxid: n.tree.AppliedZxid(), ClusterVersion: n.tree.ClusterVersion()}
	corrupted := copyAt(n.tree, last.Zxid-1)
	corrupted.ApplyTxn(last, &znode.Txn{Changes: []znode.Change{{Kind: znode.ChangeMetadata, Path: "/zookeeper/quota",
		Node: &schema.Znode{Data: []byte("spoilt"), ACL: &wire.OpenACL}}}}, nil)
	*n.tree = *corrupted // overwrite in place, because the responder holds a pointer to the tree
}

// sendSnapshot sends a snapshot of the current tree to a learner, in several chunks.
func (n *node) sendSnapshot(f zab.SendSnapshot) {
	s := &state{tree: clone(n.tree), zxid: n.tree.AppliedZxid(), index: n.nextApplyIndex, last: n.delivered}
	if n.w.operatorState != nil { // like a real leader, which may then send less than the learner has logged
		s = n.disk.state
	}
	n.tracef("sends its state at %v to %d", s.zxid, f.Peer)
	n.w.summarize("server %d gets a snapshot from server %d, at %v", f.Peer, n.id, s.zxid)
	n.w.history.snapshotsInTransfer[f.JoinID] = s
	n.send(f.Peer, &peermsg.SnapshotBegin{JoinAttemptID: f.JoinID, Zxid: s.zxid, Digest: s.tree.Digest()})
	term, pieces := n.roleID, 1+n.w.rnd.IntN(5)
	var next func()
	next = func() {
		if n.roleID != term {
			return
		}
		pieces--
		n.send(f.Peer, &peermsg.SnapshotChunk{JoinAttemptID: f.JoinID, Last: pieces == 0})
		if pieces > 0 {
			n.after(n.w.randUpTo(100*time.Millisecond), next)
		}
	}
	n.after(n.w.randUpTo(100*time.Millisecond), next)
}

// snapshotChunkReceived stores a snapshot once all chunks have arrived, and restarts the server from it.
func (n *node) snapshotChunkReceived(m *peermsg.SnapshotChunk) {
	if !n.receiving || m.JoinAttemptID != n.joinAttempt {
		return
	}
	if !m.Last {
		n.w.o.PlantedBug.onPartialSnapshot(n, n.w.history.snapshotsInTransfer[m.JoinAttemptID])
		return
	}
	n.receiving = false
	n.saveReplacedData()
	n.adoptRecovery()
	n.disk.enqueue(diskOp{kind: diskReplace, state: n.w.history.snapshotsInTransfer[m.JoinAttemptID], history: n.follower.LeaderHistory(),
		runs: n.follower.LeaderRuns()})
}

// checkpoint writes a checkpoint, and trims the log.
func (n *node) checkpoint() {
	if n.alive && !n.corrupt && !n.machine.Halted() {
		n.disk.checkpoint(n.tree, n.nextApplyIndex, n.delivered)
	}
}

// clone returns a copy of a tree.
func clone(t *znode.Tree) *znode.Tree { return copyAt(t, t.AppliedZxid()) }

// copyAt returns a copy of t whose last applied zxid is z.
func copyAt(t *znode.Tree, z wire.Zxid) *znode.Tree {
	l := znode.NewLoader()
	copyInto(l, t, "/")
	t.Sessions(func(id wire.SessionID, s schema.Session, _ int) { l.AddSession(id, s) })
	return l.Tree(z, t.ClusterVersion())
}

func copyInto(l *znode.Loader, t *znode.Tree, path string) {
	z, _ := t.Lookup(path)
	copied := *z
	l.AddNode(path, &copied)
	names, _ := t.Children(path)
	for _, name := range names {
		if path == "/" {
			copyInto(l, t, "/"+name)
		} else {
			copyInto(l, t, path+"/"+name)
		}
	}
}
