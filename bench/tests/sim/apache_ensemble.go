package sim

import (
	"fmt"
	"slices"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/apache"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// apacheEnsemble models the Apache ZooKeeper ensemble that the servers follow before the takeover. Only its leader is
// modelled; replication among the Apache servers is not simulated.
type apacheEnsemble struct {
	w                 *world
	log               []peermsg.ApacheTxn // the records that the Apache leaders have proposed
	done              int                 // number of committed records in log
	recordsAtElection int                 // number of records that the current leader had when it was elected
	epoch             wire.Epoch
	hasLeader         bool
	hasQuorum         bool // a quorum has acknowledged the leader's history
	lackedQuorum      bool // the leader lacked a quorum at its last tick
	conns             []*apacheConn
	servesFrom        time.Duration // the end of the first election, until which the leader has no snapshot to send
}

// apacheConn is a Troupe server's connection to the leader of the Apache ZooKeeper ensemble.
type apacheConn struct {
	node           *node
	incarnation    int
	acknowledges   bool // the server acknowledges proposals
	synced         bool // the server receives the leader's proposals
	historyAcked   bool // the server has acknowledged the leader's history
	upToDate       bool // the server has received UPTODATE
	acked          wire.Zxid
	closed         bool
	offer          apache.Received // the leader's DIFF, TRUNC or SNAP
	snapshot       *state          // the content of a SNAP; nil if it shows that the ensemble has handed over
	onOffer        func(apache.SyncOffer)
	onLost         func()
	lastDeliveryAt [2]time.Duration // delivery time of the last packet, to the leader and to the server
}

// newServerQuorum is how many of the three Troupe servers must acknowledge the reconfiguration that removes all Apache
// ZooKeeper servers.
const newServerQuorum = 2

func newApacheEnsemble(w *world) *apacheEnsemble {
	o := &apacheEnsemble{w: w, servesFrom: w.randUpTo(500 * time.Millisecond)}
	o.elect()
	o.tick()
	return o
}

// isCutover reports whether a record is the cutover from the Apache ensemble to Troupe: a reconfiguration, or a cutover
// marker.
func isCutover(t *peermsg.ApacheTxn) bool {
	return len(t.ReconfigMembers) > 0 || apache.IsMarkerSession(t.Session, apache.MarkerCutover)
}

// hasHandedOver reports whether the Apache ensemble has committed a reconfiguration that removes all its servers.
func (o *apacheEnsemble) hasHandedOver() bool {
	return slices.ContainsFunc(o.log[:o.done], func(t peermsg.ApacheTxn) bool { return len(t.ReconfigMembers) > 0 })
}

// hasCutOver reports whether the Apache ensemble has committed the cutover to the Troupe servers.
func (o *apacheEnsemble) hasCutOver() bool {
	return slices.ContainsFunc(o.log[:o.done], func(t peermsg.ApacheTxn) bool { return isCutover(&t) })
}

// pendingReconfig returns the index of an uncommitted reconfiguration, or -1.
func (o *apacheEnsemble) pendingReconfig() int {
	return slices.IndexFunc(o.log, func(t peermsg.ApacheTxn) bool { return len(t.ReconfigMembers) > 0 && t.Zxid > o.committed() })
}

func (o *apacheEnsemble) committed() wire.Zxid {
	if o.done == 0 {
		return 0
	}
	return o.log[o.done-1].Zxid
}

// count returns the number of open connections to running servers for which fits returns true.
func (o *apacheEnsemble) count(fits func(*apacheConn) bool) (n int) {
	for _, l := range o.conns {
		if !l.closed && l.node.acceptsConnections() && fits(l) {
			n++
		}
	}
	return n
}

// elect elects a new leader of the Apache ensemble. Once the reconfiguration that hands over to Troupe is logged, the
// election needs the votes of the Troupe servers.
func (o *apacheEnsemble) elect() {
	if o.hasLeader || o.hasHandedOver() {
		return
	}
	if at := o.pendingReconfig(); at >= 0 {
		voting := 0
		for _, n := range o.w.nodes {
			if n.acceptsConnections() && n.seekingLeader {
				voting++
			}
		}
		if voting < newServerQuorum {
			o.w.after(200*time.Millisecond, o.elect)
			return
		}
		if o.w.oneIn(2) {
			o.log = o.log[:at:at] // the electing quorum lacks the reconfiguration, so it is truncated
		}
	}
	o.epoch++
	o.hasLeader, o.recordsAtElection, o.hasQuorum, o.conns = true, len(o.log), o.pendingReconfig() < 0, nil
	if o.hasQuorum {
		o.done = len(o.log)
	}
	if !o.hasCutOver() { // until the cutover, the invariant checks treat an Apache leader like any Zab primary
		o.w.history.primaries = append(o.w.history.primaries,
			primary{name: "an Apache leader", id: wire.Nobody, epoch: o.epoch, deliveredBeforeBroadcast: o.recordsAtElection})
	}
	o.w.tracef("OLD leader of epoch %d, %d records, pending %d", o.epoch, len(o.log), o.pendingReconfig())
}

// loseLeader simulates the failure of the Apache ensemble's leader.
func (o *apacheEnsemble) loseLeader() {
	if !o.hasLeader {
		return
	}
	o.w.tracef("OLD leader is gone")
	o.hasLeader = false
	for _, l := range o.conns {
		l.close()
	}
	o.w.after(o.w.randBetween(100*time.Millisecond, time.Second), o.elect)
}

// tick proposes a client write, and deposes a leader that has lost its quorum.
func (o *apacheEnsemble) tick() {
	o.w.after(o.w.randUpTo(100*time.Millisecond), o.tick)
	if !o.hasLeader {
		return
	}
	weak := o.pendingReconfig() >= 0 && o.count(func(l *apacheConn) bool { return l.acknowledges }) < newServerQuorum
	if weak && o.lackedQuorum && o.w.oneIn(10) {
		o.loseLeader()
		return
	}
	o.lackedQuorum = weak
	if o.hasQuorum && !o.hasCutOver() && o.w.now >= o.servesFrom {
		o.propose(schema.Record{}, &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/old%d", len(o.log)), ACL: wire.OpenACL}, nil)
	}
}

// propose proposes record r with request q. servers is the new membership if the record is a reconfiguration.
func (o *apacheEnsemble) propose(r schema.Record, q wire.Request, servers []wire.ServerID) {
	last := wire.Zxid(0)
	if k := len(o.log); k > 0 {
		last = o.log[k-1].Zxid
	}
	r.Zxid, r.ClusterVersion, r.Time = max(last, wire.MakeZxid(o.epoch, 0))+1, schema.ClusterVersionOfMigratedTxns, o.w.now.Milliseconds()
	r.Flags |= schema.FlagFromZooKeeper
	if q != nil {
		var e wire.Encoder
		e.EncodeRequest(q)
		r.Op, r.Request, r.Body = q.Op(), q, e.Bytes()
	}
	o.log = append(o.log, peermsg.ApacheTxn{Record: r, ReconfigMembers: servers})
	for _, l := range o.conns {
		if l.synced && l.acknowledges {
			l.send(peermsg.PacketProposal, r.Zxid, &o.log[len(o.log)-1])
		}
	}
	o.w.after(o.w.randUpTo(o.w.params.networkLatency+o.w.params.fsyncLatency), o.commit)
}

// commit commits the proposals that have a quorum.
func (o *apacheEnsemble) commit() {
	for o.hasLeader && o.hasQuorum && o.done < len(o.log) {
		t := &o.log[o.done]
		if len(t.ReconfigMembers) > 0 && o.count(func(l *apacheConn) bool { return l.acknowledges && l.acked >= t.Zxid }) < newServerQuorum {
			return
		}
		o.done++
		if o.w.result.ElectedLeaders > 0 && !o.hasCutOver() {
			o.w.fail(OneLeader, "the Apache ensemble commits %v, although the Troupe servers have their own leader", t.Zxid)
		}
		for _, l := range o.conns {
			switch {
			case l.synced && l.acknowledges:
				l.send(peermsg.PacketCommit, t.Zxid, nil)
			case l.synced:
				l.send(peermsg.PacketInform, t.Zxid, t)
			}
		}
		if len(t.ReconfigMembers) > 0 {
			o.resign()
		}
	}
}

// resign steps the leader down once its own removal is committed. Packets in flight still arrive.
func (o *apacheEnsemble) resign() {
	o.hasLeader = false
	for _, l := range o.conns {
		l.schedule(1, l.close)
	}
}

// handlePacket handles a packet that the Apache leader receives from a Troupe server.
func (o *apacheEnsemble) handlePacket(l *apacheConn, p *peermsg.Packet) {
	switch p.Kind {
	case peermsg.PacketFollowerInfo, peermsg.PacketObserverInfo:
		l.acknowledges = p.Kind == peermsg.PacketFollowerInfo
		l.send(peermsg.PacketLeaderInfo, wire.MakeZxid(o.epoch, 0), nil)
	case peermsg.PacketAckEpoch:
		o.syncLearner(l, p.Zxid)
	case peermsg.PacketAck:
		l.acked = max(l.acked, p.Zxid)
		if p.Zxid.Counter() == 0 {
			l.historyAcked = true
			o.sendUpToDate()
		}
		o.commit()
	case peermsg.PacketRequest:
		d := wire.NewDecoder(p.Data)
		o.handleRequest(wire.SessionID(d.Int64()), wire.Xid(d.Int32()), wire.OpCode(d.Int32()))
	}
}

// syncLearner synchronizes a server: it truncates uncommitted records and sends the missing ones. As in ZooKeeper, a leader
// treats its initial history as committed, although others may lack it.
func (o *apacheEnsemble) syncLearner(l *apacheConn, last wire.Zxid) {
	from, common, committed := 0, wire.Zxid(0), max(o.done, o.recordsAtElection)
	for ; from < committed && o.log[from].Zxid <= last; from++ {
		common = o.log[from].Zxid
	}
	switch {
	case last == 0 && o.w.now >= o.servesFrom:
		if !o.hasCutOver() {
			from = len(o.w.history.committed) // the checks must have seen each record in it
			l.snapshot = o.snapshot(from)
		}
		l.send(peermsg.PacketSnap, 0, nil)
	case common == last, last == emptyApacheZxid:
		l.send(peermsg.PacketDiff, last, nil)
	default:
		l.send(peermsg.PacketTrunc, max(common, emptyApacheZxid), nil)
	}
	for i := from; i < len(o.log); i++ {
		if i < committed || l.acknowledges {
			l.send(peermsg.PacketProposal, o.log[i].Zxid, &o.log[i])
		}
		if i < committed {
			l.send(peermsg.PacketCommit, o.log[i].Zxid, nil)
		}
	}
	l.synced = true
	l.send(peermsg.PacketNewLeader, wire.MakeZxid(o.epoch, 0), nil)
}

// emptyApacheZxid is the zxid of an Apache ensemble that serves, but has no transaction yet.
var emptyApacheZxid = wire.MakeZxid(1, 0)

// snapshot returns a server's copy of the tree after some committed records.
func (o *apacheEnsemble) snapshot(records int) *state {
	t := znode.NewRestorer(zookeeper.SessionPassword).Tree(emptyApacheZxid, zookeeper.ConfigAfterMigration(nil, emptyApacheZxid))
	s := &state{tree: t, index: records}
	for i := range records {
		applyTo(t, &o.log[i].Record)
		s.last = o.w.history.committed[i]
	}
	s.zxid = t.AppliedZxid()
	return s
}

// sendUpToDate sends UPTODATE once a quorum has the leader's history.
func (o *apacheEnsemble) sendUpToDate() {
	if !o.hasQuorum && o.count(func(l *apacheConn) bool { return l.acknowledges && l.historyAcked }) >= newServerQuorum {
		o.hasQuorum, o.done = true, o.recordsAtElection
	}
	for _, l := range o.conns {
		if o.hasQuorum && l.historyAcked && !l.upToDate {
			l.upToDate = true
			l.send(peermsg.PacketUpToDate, 0, nil)
		}
	}
	if o.hasQuorum && o.hasHandedOver() {
		o.resign()
	}
}

// handleRequest handles a request that a Troupe server has forwarded to the Apache leader.
func (o *apacheEnsemble) handleRequest(session wire.SessionID, cxid wire.Xid, op wire.OpCode) {
	r := schema.Record{Session: session, Cxid: cxid}
	switch {
	case !o.hasQuorum || o.pendingReconfig() >= 0:
	case op == wire.OpCreateSession:
		o.propose(r, &wire.CreateSession{Timeout: apache.MarkerSessionTimeoutMillis, Password: make([]byte, wire.PasswordSize)}, nil)
	case op == wire.OpReconfig:
		f, servers := schema.FailedWrite{Codes: []wire.ErrorCode{wire.NewConfigNoQuorum}}, []wire.ServerID(nil)
		if o.count(func(l *apacheConn) bool { return l.acknowledges && l.upToDate }) >= newServerQuorum {
			f.Codes[0], servers = wire.OK, o.w.takeoverServerIDs()
		}
		r.Op, r.Body = wire.OpError, f.Bytes()
		o.propose(r, nil, servers)
	}
}

// schedule schedules f at one end of the connection (0 is the leader, 1 the server), after all packets sent earlier.
func (l *apacheConn) schedule(side int, f func()) {
	w := l.node.w
	l.lastDeliveryAt[side] = max(l.lastDeliveryAt[side], w.now+w.randUpTo(w.params.networkLatency))
	w.at(l.lastDeliveryAt[side], func() {
		if !l.closed {
			f()
		}
	})
}

// send sends a packet to the server.
func (l *apacheConn) send(k peermsg.PacketKind, z wire.Zxid, t *peermsg.ApacheTxn) {
	h := apache.Received{Packet: &peermsg.Packet{Kind: k, Zxid: z}}
	if t != nil {
		own := *t
		h.Txn = &own
	}
	l.schedule(1, func() { l.node.runUnlessPaused(l.incarnation, func() { l.node.receiveFromOld(l, h) }) })
}

// close closes the connection.
func (l *apacheConn) close() {
	if !l.closed {
		l.closed = true
		l.node.runUnlessPaused(l.incarnation, func() { l.node.oldLeaderLost(l) })
	}
}
