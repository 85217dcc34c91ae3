package sim

import (
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/apache"
	"troupe/cluster/startup"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// In the scenario ApacheTakeover, the servers first follow an Apache ZooKeeper ensemble, as package
// actors/ensemble/apache does. An operator requests the takeover until it has happened. Meanwhile servers are killed,
// often all at once.

// apacheFollowState is a Troupe server's in-memory state while it follows the Apache ZooKeeper ensemble that it will replace.
type apacheFollowState struct {
	learner            *apache.Learner
	apacheConn         *apacheConn       // nil while there is no leader
	seekingLeader      bool              // the server is searching for the Apache leader, and votes in the Apache election if necessary
	takeoverRequested  bool              // the server was asked to take over by reconfiguring the Apache ensemble
	followRemovedEarly bool              // the setting "follow" was removed from zoo.cfg before the takeover
	progress           peermsg.Migration // what the server tells the other new servers
}

// takeoverServerIDs returns the ids that the Troupe servers have as members of the Apache ensemble.
func (w *world) takeoverServerIDs() (ids []wire.ServerID) {
	for _, n := range w.nodes {
		ids = append(ids, successor(n.id))
	}
	return ids
}

func successor(id wire.ServerID) wire.ServerID { return 200 + id }

// planTakeover creates the Apache ZooKeeper ensemble, and schedules its takeover by the Troupe servers.
func (w *world) planTakeover() {
	w.apache = newApacheEnsemble(w)
	for range 3 {
		w.at(w.randBetween(w.params.faultsFrom, w.params.faultsUntil), w.apache.loseLeader)
	}
	if w.oneIn(3) {
		w.at(w.randUpTo(w.params.faultsFrom), func() { w.unfollow(true) })
		w.at(w.params.faultsFrom+w.randUpTo(2*time.Second), func() { w.unfollow(false) })
	}
	mark := pick(w, []apache.MarkerKind{apache.MarkerCutover, apache.MarkerBecomeVoter, apache.MarkerBecomeVoter})
	w.at(w.randBetween(w.params.faultsFrom, w.params.faultsUntil), func() { w.takeOver(mark) })
}

// unfollow restarts all servers. If early is true, they restart without the setting "follow", which names the Apache
// ensemble, as if the operator had removed it too early. Otherwise the setting is restored.
func (w *world) unfollow(early bool) {
	if early && slices.ContainsFunc(w.nodes, func(n *node) bool { return !n.disk.imported }) {
		return // nothing tells an empty server that it is part of a migration
	}
	for _, n := range w.nodes {
		w.stop(n)
		n.followRemovedEarly = early
		n.boot()
	}
}

// takeOver repeatedly asks a random server to take over from the Apache ensemble, until the takeover has happened.
func (w *world) takeOver(mark apache.MarkerKind) {
	if !slices.ContainsFunc(w.nodes, (*node).awaitsCutover) || w.result.ElectedLeaders > 0 {
		return
	}
	if n := pick(w, w.nodes); n.acceptsConnections() && n.apacheConn != nil && n.learner.Serving() {
		w.summarize("server %d is asked to take over", n.id)
		n.takeoverRequested = mark == apache.MarkerBecomeVoter
		n.stepApacheFollower(apache.CreateMarkerSession{MarkerKind: mark})
		if w.now < w.params.faultsUntil && w.oneIn(2) {
			w.after(w.randUpTo(20*(w.params.networkLatency+w.params.fsyncLatency)), func() {
				w.inject(fault{"power loss on all servers", time.Second, 0, powerCutOfAll}, n)
			})
		}
	}
	w.after(w.randBetween(time.Second, 3*time.Second), func() { w.takeOver(mark) })
}

// awaitsCutover reports whether the server has yet to learn of the cutover, as far as its disk shows.
func (n *node) awaitsCutover() bool {
	d := n.disk
	cutover := n.w.cutoverZxid()
	return cutover == 0 || d.current <= cutover.Epoch()
}

// cutoverZxid returns the zxid at which the Apache ensemble has handed over, or 0.
func (w *world) cutoverZxid() wire.Zxid {
	if o := w.apache; o != nil {
		if i := slices.IndexFunc(o.log[:o.done], func(t peermsg.ApacheTxn) bool { return isCutover(&t) }); i >= 0 {
			return o.log[i].Zxid
		}
	}
	return 0
}

// maybeCutPowerAfterCutover is a crash point for all servers, after each write between a server's cutover and the end of its
// first synchronization.
func (w *world) maybeCutPowerAfterCutover(n *node) {
	if w.now > w.params.faultsUntil || !n.started || w.cutoverZxid() == 0 {
		return
	}
	d := n.disk
	last, _ := d.log.last()
	othersImported := !slices.ContainsFunc(w.nodes, func(o *node) bool { return o != n && !o.disk.imported })
	isSynchronizing := last > w.cutoverZxid()
	inject := func(f fault) { w.after(0, func() { w.inject(f, n) }) }
	switch {
	case d.ensemble != "" && othersImported && w.oneIn(2): // only this server has the cluster id
		inject(fault{"power loss on all servers, longest", time.Second, 4 * time.Second, func(w *world, n *node, d time.Duration) {
			n.crashFor(d+4*time.Second, true)
			powerCutOfAll(w, n, d)
		}})
	case !d.imported:
	case isSynchronizing && w.oneIn(2), w.oneIn(30):
		inject(fault{"power loss on all servers", time.Second, 0, powerCutOfAll})
	case w.oneIn(5): // the others get ahead of this server
		inject(fault{"crash after the cutover", 3 * time.Second, 0, crashFault})
	}
}

// checkEnterWithoutLeader is called when a starting server stores a current epoch by itself. In an election, that epoch claims
// the history of its leader. So it may only be the one after the cutover, which has no leader.
func (w *world) checkEnterWithoutLeader(n *node, e wire.Epoch) {
	if cutover := w.cutoverZxid(); e > n.disk.current && e != cutover.Epoch()+1 {
		w.fail(Synchronization, "%v enters epoch %d without a leader, although the cutover was at %v", n, e, cutover)
	}
}

// positionForOld returns the log position with which a running server joins the next Apache leader.
func (n *node) positionForOld() apache.Options {
	d := n.disk
	last, _ := d.log.last()
	return apache.Options{IsVoter: d.migration.IsVoter, AcceptedEpoch: d.accepted, CurrentEpoch: last.Epoch(), LastZxid: last,
		CommittedZxid: n.tree.AppliedZxid(), UnappliedTxns: n.learner.UnappliedTxns(), Sessions: sessionTimeouts(n.tree)}
}

// findOldLeader performs that step of a start, and then the remaining ones.
func (s *start) findOldLeader(step startup.FindOldLeader) {
	n := s.n
	n.disconnectFromOld()
	if !n.alive {
		n.startProcess()
	}
	n.after(step.After, func() {
		n.joinOld(step.Position, n.w.now, func(offer apache.SyncOffer, takenOver bool) {
			s.facts.Offer = offer
			s.facts.NoOldLeader = takenOver
			s.run()
		})
	})
}

// rejoinOld makes a server that has lost the Apache leader join the next one. If that is not possible with its data, it
// restarts.
func (n *node) rejoinOld() {
	n.disk.whenIdle(func() {
		n.joinOld(n.positionForOld(), n.w.now, func(offer apache.SyncOffer, takenOver bool) {
			if takenOver || offer.NeedsSnapshot(max(n.tree.AppliedZxid(), n.disk.committed)) {
				n.crash(false)
				n.boot()
				return
			}
			n.synchronizeWithOld()
		})
	})
}

// joinOld searches until it has the offer of an Apache leader, or learns that the new ensemble has taken over.
func (n *node) joinOld(o apache.Options, since time.Duration, done func(offer apache.SyncOffer, takenOver bool)) {
	w := n.w
	follows := !n.followRemovedEarly
	n.seekingLeader = follows && o.IsVoter
	peerKnows := slices.ContainsFunc(w.nodes, func(peer *node) bool {
		return peer != n && peer.acceptsConnections() && w.pairOf(n, peer).blocked == [2]int{} && o.MayJoinNewEnsemble(peer.progress)
	})
	votesShowCutover := n.seekingLeader && w.now-since > time.Second && w.apache.hasHandedOver()
	switch {
	case peerKnows || votesShowCutover:
		n.seekingLeader = false
		done(apache.SyncOffer{}, true)
	case w.apache.hasLeader && follows:
		n.seekingLeader = false
		l := &apacheConn{node: n, incarnation: n.incarnation}
		l.onOffer = func(offer apache.SyncOffer) { done(offer, false) }
		l.onLost = func() { n.joinOld(o, w.now, done) }
		w.apache.conns = append(w.apache.conns, l)
		o.Self = successor(n.id)
		o.SessionPrefix = byte(o.Self)
		o.NowMillis = n.wall()
		n.apacheConn = l
		n.learner = apache.New(o)
		n.writes(l, n.learner.Start())
	default:
		n.after(100*time.Millisecond, func() { n.joinOld(o, since, done) })
	}
}

// synchronizeWithOld accepts the Apache leader's offer.
func (n *node) synchronizeWithOld() {
	l := n.apacheConn
	l.onLost = n.rejoinOld
	if l.offer.Kind != peermsg.PacketSnap {
		n.stepApacheFollower(l.offer)
	}
}

func (n *node) disconnectFromOld() {
	if n.apacheConn != nil {
		n.apacheConn.closed = true
		n.apacheConn = nil
	}
}

func (n *node) writes(l *apacheConn, x apache.Effect) {
	p := x.(apache.SendPacket).Packet
	l.schedule(0, func() {
		if n.w.apache.hasLeader {
			n.w.apache.handlePacket(l, &p)
		}
	})
}

// receiveFromOld handles a packet from the Apache leader.
func (n *node) receiveFromOld(l *apacheConn, h apache.Received) {
	if n.apacheConn != l {
		return
	}
	switch h.Kind {
	case peermsg.PacketDiff, peermsg.PacketTrunc, peermsg.PacketSnap:
		l.offer = h
		l.onOffer(apache.SyncOffer{Kind: h.Kind, Zxid: h.Zxid})
	default:
		n.stepApacheFollower(h)
	}
}

// oldLeaderLost handles the loss of the connection to the Apache leader.
func (n *node) oldLeaderLost(l *apacheConn) {
	if n.apacheConn == l {
		n.disconnectFromOld()
		l.onLost()
	}
}

func (n *node) stepApacheFollower(e apache.Event) {
	l := n.apacheConn
	for _, x := range n.learner.Step(e) {
		if n.apacheConn == l {
			n.performOld(l, x)
		}
	}
}

func (n *node) performOld(l *apacheConn, x apache.Effect) {
	switch x := x.(type) {
	case apache.Answer, apache.OldMembership: // the simulator asks this learner for no session or sync
	case apache.SendPacket:
		n.writes(l, x)
	case apache.Append:
		data := n.w.packer.PackRecord(nil, &x.Record)
		n.w.history.onApacheProposal(xxhash.Sum64(data), x.Zxid)
		n.disk.appendBatch(&zab.Batch{Records: []schema.Record{x.Record}, Entries: []schema.Entry{{Zxid: x.Zxid, Data: data}}}, x.Committed)
	case apache.Commit:
		n.apply(&x.Record)
	case apache.Truncate:
		n.w.checkTruncate(n, x.After)
		n.disk.truncate(x.After)
	case apache.Serve:
		n.disk.enqueue(diskOp{kind: diskSetAcceptedEpoch, epoch: x.Epoch})
		n.requestCutoverReconfig()
	case apache.RejoinAsVoter:
		n.after(n.w.randUpTo(10*time.Millisecond), func() {
			n.disk.migration.IsVoter = true
			n.oldLeaderLost(l)
		})
	case apache.VoteMarkerCreated:
		n.requestCutoverReconfig()
	case apache.ReconfigDenied:
		n.after(100*time.Millisecond, n.requestCutoverReconfig)
	case apache.Cutover:
		n.cutOver(x)
	case apache.RoleEnded:
		if x.NeedSnapshot {
			n.w.fail(Synchronization, "%v: the Apache leader %s", n, x.Reason)
		}
		n.oldLeaderLost(l)
	}
}

// requestCutoverReconfig asks the Apache leader for the reconfiguration that removes all Apache servers.
func (n *node) requestCutoverReconfig() {
	if n.takeoverRequested && n.apacheConn != nil && n.learner.Serving() && n.disk.migration.IsVoter {
		n.after(0, func() {
			if n.apacheConn != nil {
				n.stepApacheFollower(apache.Reconfigure{})
			}
		})
	}
}

// cutOver stops following the Apache ensemble once it has handed over, and makes the server a member of the Troupe
// ensemble.
func (n *node) cutOver(x apache.Cutover) {
	if !n.w.apache.hasCutOver() || n.w.apache.committed() < x.Zxid {
		n.w.fail(Durability, "%v takes over at %v, which the Apache ensemble has not committed", n, x.Zxid)
	}
	n.w.summarize("server %d learns that the Apache ensemble has handed over at %v", n.id, x.Zxid)
	n.disconnectFromOld()
	plan := startup.AtCutover(x.Zxid, n.disk.migration.IsVoter)
	n.disk.enqueue(diskOp{kind: diskSetAcceptedEpoch, epoch: plan.FirstEpoch})
	n.disk.enqueue(diskOp{kind: diskSetCurrentEpoch, epoch: plan.FirstEpoch})
	n.after(n.w.randUpTo(10*time.Millisecond), func() { n.disk.migration = plan.Migration })
	n.importedZxid = plan.ImportedZxid
	n.progress = peermsg.Migration{Phase: peermsg.MigrationHandedOver, CutoverZxid: x.Zxid}
	n.tail = nil
	n.disk.whenIdle(n.start)
}

// onApacheProposal records an Apache leader's proposal as broadcast, for the checks of Zab's properties.
func (c *globalHistory) onApacheProposal(hash uint64, z wire.Zxid) {
	k := slices.IndexFunc(c.primaries, func(p primary) bool { return p.epoch == z.Epoch() && p.id == wire.Nobody })
	c.broadcast[hash] = broadcastOrigin{k, int(z.Counter())}
}

// hasNoPeerLinks reports whether the server has no links to its peers: it still follows the Apache ensemble, is not a
// member yet, or has a configuration file that lists no other server.
func (n *node) hasNoPeerLinks() bool {
	return n.hasStandaloneConfig() || n.bootstrapper != nil || n.w.apache != nil && !n.started
}

// isMarkerSession reports whether a session is a marker: a session that a Troupe server creates in the Apache ensemble
// only to signal the other Troupe servers through the log.
func isMarkerSession(id wire.SessionID) bool {
	return apache.IsMarkerSession(id, apache.MarkerCutover) || apache.IsMarkerSession(id, apache.MarkerBecomeVoter)
}

// markerSessions counts the sessions that Troupe servers have created as signals during a takeover. They expire after a
// minute.
func (w *world) markerSessions(t *znode.Tree) (marks int) {
	t.Sessions(func(id wire.SessionID, _ schema.Session, _ int) {
		if isMarkerSession(id) {
			marks++
		}
	})
	return marks
}
