package apache

import (
	"fmt"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Options configure a Learner.
type Options struct {
	// Self is this server's id in the old ensemble. It must differ from the ids of all old servers.
	Self wire.ServerID
	// SessionPrefix is the first byte of the session ids that this server generates. Each new server has its own.
	SessionPrefix byte
	// PeerTimeout is the least time for which the leader may be silent: see LeaderTimeout.
	PeerTimeout time.Duration
	// Probe lists what to find out about the leader before clients are served; nil if nothing.
	Probe *Probe
	// Capabilities are the result of the previous Learner's probe. The same leader is not probed again.
	Capabilities Capabilities
	// IsVoter makes the learner a follower, which acknowledges the records that it has on disk.
	IsVoter bool
	// AcceptedEpoch and CurrentEpoch are the epochs on this server's disk, and LastZxid is the end of its log.
	AcceptedEpoch, CurrentEpoch wire.Epoch
	LastZxid                    wire.Zxid
	// CommittedZxid is the last transaction applied to the tree, and UnappliedTxns holds the logged transactions after
	// it.
	CommittedZxid wire.Zxid
	UnappliedTxns []*peermsg.ApacheTxn
	// Sessions are all sessions with their timeouts in milliseconds, and AttachedSessions those with a
	// connection to this server.
	Sessions         map[wire.SessionID]int32
	AttachedSessions []peermsg.AttachedSession
	// OldClientWrite is the last write by a client of an old server, as seen by the previous Learner.
	OldClientWrite OldClientWrite
	// NowMillis is the Unix time in milliseconds. It seeds session ids and generations.
	NowMillis int64
}

// EndsWithCutoverMarker reports whether the log ends with a cutover marker that has not been applied.
func (o *Options) EndsWithCutoverMarker() bool {
	return len(o.UnappliedTxns) > 0 && isCutoverMarker(o.UnappliedTxns[len(o.UnappliedTxns)-1])
}

// CutoverCommitted reports whether the server knew before a crash that the cutover marker was committed, so that it need not
// ask the old leader again. cutover is its persisted zxid, or 0.
func (o *Options) CutoverCommitted(cutover wire.Zxid) bool {
	return cutover != 0 && o.LastZxid == cutover && o.EndsWithCutoverMarker()
}

// phase is a learner's progress through the handshake.
type phase int

const (
	greeting         phase = iota
	awaitingSyncMode       // waiting for the leader's DIFF, TRUNC or SNAP
	syncing
	awaitingUpToDate // NEWLEADER has arrived; waiting for UPTODATE
	revalidating     // revalidating the sessions of connections that stayed open
	serving
	over
)

// Learner is the state machine of a connection to the old ensemble's leader.
type Learner struct {
	o             Options
	phase         phase
	epoch         wire.Epoch
	queue         []*peermsg.ApacheTxn // transactions that are not applied yet
	last          wire.Zxid            // last transaction that was appended to the log
	logged        wire.Zxid
	acked         wire.Zxid // last proposal that was acknowledged
	committed     wire.Zxid
	applied       wire.Zxid // last transaction that was applied
	common        wire.Zxid // last transaction that this server's log shares with the leader's
	entered       wire.Zxid // zxid of the NEWLEADER packet; 0 once it is acknowledged
	foreignWrite  OldClientWrite
	foreignChange OldClientWrite // the last foreignWrite that has changed the tree
	effects       []Effect
	hasMembership bool // the leader has sent its membership, which ZooKeeper does since 3.5
	clients
	keepalive
	probing
}

// New returns a Learner. The driver must first perform the effect that Start returns.
func New(o Options) *Learner {
	return &Learner{o: o, queue: o.UnappliedTxns, last: o.LastZxid, logged: o.LastZxid, committed: o.CommittedZxid,
		applied: o.CommittedZxid, foreignWrite: o.OldClientWrite, clients: newClients(&o), capabilities: o.Capabilities}
}

// protocolVersion is the version that Apache's servers have used since 3.4.
const protocolVersion = 0x10000

// Start returns the first packet for the leader.
func (l *Learner) Start() Effect {
	var e wire.Encoder
	e.Int64(int64(l.o.Self))
	e.Int32(protocolVersion)
	e.Int64(0) // the version of the last configuration that this server has seen; 0 means none
	kind := peermsg.PacketObserverInfo
	if l.o.IsVoter {
		kind = peermsg.PacketFollowerInfo
	}
	return SendPacket{peermsg.Packet{Kind: kind, Zxid: wire.MakeZxid(l.o.AcceptedEpoch, 0), Data: e.Bytes()}}
}

// SnapshotLoaded resets the learner to the snapshot that the driver has loaded after a SNAP.
func (l *Learner) SnapshotLoaded(at wire.Zxid, sessions map[wire.SessionID]int32) {
	l.phase = syncing
	l.queue = nil
	l.last = at
	l.logged = at
	l.committed = at
	l.applied = at
	l.sessions = sessions
}

// AppliedZxid returns the last transaction that was applied.
func (l *Learner) AppliedZxid() wire.Zxid { return l.applied }

// LastZxid returns the last transaction that was appended to the log.
func (l *Learner) LastZxid() wire.Zxid { return l.last }

// Serving reports whether clients can be served.
func (l *Learner) Serving() bool { return l.phase == serving }

// UnappliedTxns returns the transactions that are in the log and not applied yet, for the next learner.
func (l *Learner) UnappliedTxns() []*peermsg.ApacheTxn { return l.queue }

// Epoch returns the leader's epoch.
func (l *Learner) Epoch() wire.Epoch { return l.epoch }

// Step handles an event and returns its effects. The slice is valid until the next step.
func (l *Learner) Step(e Event) []Effect {
	clear(l.effects)
	l.effects = l.effects[:0]
	if l.phase == over {
		return nil
	}
	switch e := e.(type) {
	case Received:
		l.silentFor = 0
		l.heard(e)
	case Heartbeat:
		l.heartbeat(e.Elapsed)
	case Logged:
		l.logged = max(l.logged, e.Zxid)
		l.acknowledge()
		l.advance()
	case CreateMarkerSession:
		l.request(MarkerSessionID(l.o.SessionPrefix, e.MarkerKind), 0, wire.OpCreateSession, timeout(MarkerSessionTimeoutMillis), super)
	case OpenTestSession:
		l.request(l.TestSession(), forwardedBit, wire.OpCreateSession, timeout(probeTimeoutMillis), nil)
	case CloseTestSession:
		l.request(l.TestSession(), 1|forwardedBit, wire.OpCloseSession, nil, nil)
	case Reconfigure:
		l.reconfigure(e)
	default:
		l.forwardRequest(e)
	}
	return l.effects
}

func (l *Learner) do(x Effect)            { l.effects = append(l.effects, x) }
func (l *Learner) write(p peermsg.Packet) { l.do(SendPacket{p}) }

func (l *Learner) end(needState bool, why string, args ...any) {
	l.phase = over
	l.do(RoleEnded{Reason: fmt.Sprintf(why, args...), NeedSnapshot: needState})
}

func (l *Learner) heard(p Received) {
	switch p.Kind {
	case peermsg.PacketLeaderInfo:
		l.greeted(p.Zxid.Epoch())
	case peermsg.PacketDiff, peermsg.PacketTrunc, peermsg.PacketSnap:
		l.onSyncMode(p)
	case peermsg.PacketProposal:
		l.append(p.Txn)
	case peermsg.PacketCommit, peermsg.PacketCommitAndActivate:
		l.committed = max(l.committed, p.Zxid)
		l.advance()
	case peermsg.PacketInform, peermsg.PacketInformAndActivate:
		l.committed = max(l.committed, p.Txn.Zxid)
		l.append(p.Txn)
		l.advance()
	case peermsg.PacketNewLeader:
		l.phase = awaitingUpToDate
		l.entered = p.Zxid
		if len(p.Data) > 0 {
			l.hasMembership = true
			l.do(OldMembership{string(p.Data)})
		}
		l.advance()
	case peermsg.PacketUpToDate:
		l.upToDate()
	case peermsg.PacketPing:
		if l.phase <= awaitingUpToDate {
			return // the leader expects the ACK of NEWLEADER first, and would disconnect on any other packet
		}
		l.write(peermsg.Packet{Kind: peermsg.PacketPing, Zxid: p.Zxid, Data: l.activeSessions()})
	case peermsg.PacketRevalidate:
		l.revalidated(p.Data)
	case peermsg.PacketSync:
		l.synced()
	default:
		l.end(false, "the old ZooKeeper leader sent an unexpected packet (type %d)", p.Kind)
	}
}

func (l *Learner) greeted(epoch wire.Epoch) {
	if epoch < l.o.AcceptedEpoch {
		l.end(false, "the leader leads epoch %d, and this server has accepted the later epoch %d", epoch, l.o.AcceptedEpoch)
		return
	}
	l.epoch = epoch
	l.phase = awaitingSyncMode
	var e wire.Encoder
	if epoch > l.o.AcceptedEpoch {
		e.Int32(int32(l.o.CurrentEpoch))
	} else {
		e.Int32(-1) // -1 tells the leader that this epoch had already been accepted
	}
	l.write(peermsg.Packet{Kind: peermsg.PacketAckEpoch, Zxid: l.last, Data: e.Bytes()})
}

// onSyncMode handles the leader's choice of synchronization: DIFF, TRUNC or SNAP.
func (l *Learner) onSyncMode(p Received) {
	switch {
	case l.phase != awaitingSyncMode:
		l.end(false, "the old ZooKeeper leader sent a packet (type %d) that is valid only at the start of synchronization", p.Kind)
		return
	case p.Kind == peermsg.PacketSnap:
		l.end(true, "the leader's log does not reach back to %v", l.last)
		return
	case p.Kind == peermsg.PacketTrunc && p.Zxid < l.committed:
		l.end(true, "the leader lacks the transactions after zxid %v, which this server has committed", p.Zxid)
		return
	case p.Kind == peermsg.PacketTrunc:
		for len(l.queue) > 0 && l.queue[len(l.queue)-1].Zxid > p.Zxid {
			l.queue = l.queue[:len(l.queue)-1]
		}
		l.last = min(l.last, p.Zxid)
		l.logged = min(l.logged, p.Zxid)
		l.do(Truncate{p.Zxid})
	}
	l.phase = syncing
	l.common = l.last
}

// append appends a transaction to the log.
func (l *Learner) append(t *peermsg.ApacheTxn) {
	afterCutover := len(l.queue) > 0 && isCutoverMarker(l.queue[len(l.queue)-1])
	if t.Zxid <= l.last || afterCutover {
		return // the leader may resend a transaction, and everything after the cutover is discarded
	}
	l.last = t.Zxid
	l.noteOrigin(t)
	if isCutoverReconfig(t) {
		// Replace the reconfiguration with a cutover marker, which must be identical on all new servers.
		t.Op = wire.OpCreateSession
		t.Session = MarkerSessionID(byte(t.ReconfigMembers[0]), MarkerCutover)
		t.Cxid = 0
		q := &wire.CreateSession{Timeout: MarkerSessionTimeoutMillis, Password: make([]byte, wire.PasswordSize)}
		var e wire.Encoder
		e.EncodeRequest(q)
		t.Request = q
		t.Body = e.Bytes()
	}
	l.queue = append(l.queue, t)
	l.do(Append{t, min(l.committed, t.Zxid)})
}

// isCutoverReconfig reports whether a transaction is the reconfiguration that a new server has requested for the
// cutover. Any other reconfiguration comes from an ordinary session, whatever servers it lists.
func isCutoverReconfig(t *peermsg.ApacheTxn) bool {
	return len(t.ReconfigMembers) > 0 && IsMarkerSession(t.Session, MarkerBecomeVoter)
}

// acknowledge acknowledges each proposal that is on disk.
func (l *Learner) acknowledge() {
	if !l.o.IsVoter || l.phase <= awaitingUpToDate {
		return
	}
	for _, t := range l.queue {
		if t.Zxid > l.acked && t.Zxid <= l.logged {
			l.acked = t.Zxid
			l.write(peermsg.Packet{Kind: peermsg.PacketAck, Zxid: t.Zxid})
		}
	}
}

// advance applies the transactions that are both on disk and committed.
func (l *Learner) advance() {
	for len(l.queue) > 0 && l.queue[0].Zxid <= min(l.logged, l.committed) {
		t := l.queue[0]
		if isCutoverMarker(t) && l.phase < revalidating {
			// Do not apply the cutover during synchronization: a new leader sends its whole log as committed before a
			// quorum has it.
			break
		}
		l.queue = l.queue[1:]
		l.onProbeTxn(t)
		l.apply(t)
		if isCutoverMarker(t) {
			l.phase = over
			l.do(Cutover{Zxid: t.Zxid, UnansweredRequests: l.unanswered(), Sessions: l.sessions})
			return
		}
		if t.ReconfigData != "" {
			l.do(OldMembership{t.ReconfigData})
		}
		l.onMarkerTxn(t)
	}
	if l.phase == awaitingUpToDate && l.entered != 0 && l.logged >= l.last {
		l.write(peermsg.Packet{Kind: peermsg.PacketAck, Zxid: l.entered})
		l.entered = 0
	}
	l.serve()
}

// onMarkerTxn handles a transaction of a marker session that asks the new servers to become voters. It reconnects as a
// follower, or reports this server's own marker or the failure of its reconfiguration.
func (l *Learner) onMarkerTxn(t *peermsg.ApacheTxn) {
	switch {
	case !IsMarkerSession(t.Session, MarkerBecomeVoter):
	case t.Op == wire.OpCreateSession && !l.o.IsVoter:
		l.do(RejoinAsVoter{})
	case t.Op == wire.OpCreateSession && t.Session == MarkerSessionID(l.o.SessionPrefix, MarkerBecomeVoter):
		l.do(VoteMarkerCreated{})
	case t.Op == wire.OpError && t.Session == MarkerSessionID(l.o.SessionPrefix, MarkerBecomeVoter) && t.ReconfigMembers == nil:
		if f, err := schema.DecodeFailedWrite(t.Body); err == nil && f.Codes[0] != wire.OK {
			l.do(ReconfigDenied{f.Codes[0]})
		}
	}
}

func (l *Learner) upToDate() {
	l.write(peermsg.Packet{Kind: peermsg.PacketAck, Zxid: wire.MakeZxid(l.epoch, 0)})
	l.phase = revalidating
	l.acknowledge()
	l.revalidateSessions()
	l.probe()
	l.committed = max(l.committed, l.common) // the leader's whole log is committed before it sends UPTODATE
	l.advance()
}

// serve starts serving once the leader has answered the revalidations and the probe, and everything known to be
// committed is durable here.
func (l *Learner) serve() {
	answered := l.revalidations == 0 && l.probeSession == 0
	if l.phase == revalidating && answered && l.logged >= l.committed {
		l.phase = serving
		l.do(Serve{l.epoch})
	}
}

// super is an identity with all permissions. The leader accepts it from servers.
var super = []wire.ID{{Scheme: "super"}}

// reconfigure asks the old leader for the reconfiguration that performs the cutover. The request is sent in this
// server's own marker session.
func (l *Learner) reconfigure(e Reconfigure) {
	id := MarkerSessionID(l.o.SessionPrefix, MarkerBecomeVoter)
	// Claim the marker session for this connection, because an earlier connection created it.
	l.revalidate(id, MarkerSessionTimeoutMillis)
	var b wire.Encoder
	b.EncodeRequest(&wire.Reconfig{NewMembers: e.Members, ConfigID: -1})
	l.request(id, 1, wire.OpReconfig, b.Bytes(), super)
}

// Idle reports whether no request of a client is waiting.
func (l *Learner) Idle() bool { return len(l.waiting) == 0 }

// IsCutoverMarker reports whether a record is the cutover marker.
func IsCutoverMarker(r *schema.Record) bool {
	return r.Op == wire.OpCreateSession && IsMarkerSession(r.Session, MarkerCutover)
}

func isCutoverMarker(t *peermsg.ApacheTxn) bool { return IsCutoverMarker(&t.Record) }
