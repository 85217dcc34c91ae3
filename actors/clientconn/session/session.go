package session

import (
	"crypto/rand"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/protoactor"
	"troupe/actors/security/authn"
	"troupe/actors/security/sasl"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/origin"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// Options configure the actor of a connection.
type Options struct {
	*Settings
	Conn        net.Conn
	ReleaseSlot func() // frees the connection's slot in the connection limits; called before Conn is closed
	// ClaimSlot is set for a connection that was accepted over a limit. It is called when the client asks for a session,
	// and returns an error if the connection is refused.
	ClaimSlot    func() error
	ID           watch.ConnID
	RemoteIP     string
	Identities   []wire.ID // from the client's certificate
	Gateway      *actor.PID
	Tree, Role   *actor.PID // the tree actor, and the leader, follower or read-only actor; both nil while the server is not serving
	ServiceLevel connection.ServiceLevel
	Leader       sessions.LeaderInfo // the leader when the connection was accepted
	Stats        *metrics.Connection
}

// Settings are the same for all connections.
type Settings struct {
	connection.Limits
	SharedLimits    *SharedLimits
	MaxOutstanding  int // number of requests of one session that may be outstanding
	MaxFrameBytes   int // largest size of a request in bytes (jute.maxbuffer)
	ConnectTimeout  time.Duration
	Leases          bool // global sessions need a lease, because another server may expire them
	Auth            *Authenticator
	FourLetterWords FourLetterWords
	Metrics         *metrics.Registry
	Log             zerolog.Logger
	Events          *event.Bus
	DisconnectLog   *disconnects.Log // logs why clients are refused or disconnected

	refusedLogins refusedLogins
}

// FourLetterWords answers four-letter words.
type FourLetterWords interface {
	// Answer returns the reply to a four-letter word. The statistics are nil if the server is not serving.
	Answer(word string, arg []byte, d *responder.TreeStats) []byte
	// NeedsTreeStats reports which tree statistics the reply to a four-letter word needs.
	NeedsTreeStats(word string) (stats bool, lists responder.Lists)
	// Lookup reports whether a four-letter word exists, and whether the whitelist allows it.
	Lookup(word string) (is, allowed bool)
	// AuditCommand records a four-letter word and the client's IP address in the audit log.
	AuditCommand(word, ip string)
}

// state is the state of the socket. The protocol state is tracked separately, in connection.State.
type state int

const (
	open                state = iota
	phaseAnsweringWord        // answering a four-letter word, after which the connection closes
	phaseSendingWord          // formatting and writing that answer
	phaseFlushing             // the connection is closed once the socket has accepted everything that was written
	phaseAwaitingLeader       // closed, but requests are still in flight at the leader
	phaseStopping             // the connection is closed, and the actor ends
)

// Session is the actor of one TCP connection (ZooKeeper's ServerCnxn). A ZooKeeper session can outlive it, and is
// tracked by package sessions.
type Session struct {
	o                    Options
	conn                 connection.Conn
	out                  *outbox
	in                   *reader
	dialect              wire.Dialect
	window               *FlowWindow
	state                state
	outstanding          []requestBatch // requests without a reply, in order
	queue                []wire.Reply   // replies and events for which the output buffer has no room yet
	laterChunks          [][]wire.Reply // the rest of a long queue; empty if queue is
	creditsAwaitingWrite int            // flow-control credits to return once the socket has accepted the replies
	chunkProgress        int            // how much of the first queued reply has been encoded, if it is sent in chunks
	mayHaveWriteInFlight bool           // the connection may have a write in flight at the leader
	awaitsTurn           bool           // the actor waits for the fair scheduler's writeTurn
	skipsDryRun          bool           // the last dry run has passed, and no large write has failed since
	failedCreates        failedCreates
	createsSession       bool // the client has asked for a new session
	isSocketClosed       bool
	usage                connUsage
	connectGrant         admission.Grant // the admission grant of the connect request
	pings                pingTracker
	lifecycle            lifecycle
	traces               *connTraces // nil until a trace has run
	word                 *FourLetterWord
	unsentAnswer         []byte      // the rest of the answer to word
	saslServer           sasl.Server // the SASL exchange in progress, or nil
	closeReason          error       // why the connection is closing; nil while it is open
	readErr              error       // the read error; nil while reading works

	credentials atomic.Pointer[[]authn.Credential] // replaced as a whole, because a reload reads it
}

// New returns the actor, which then owns the connection.
func New(o Options) *Session {
	ids := append([]wire.ID{{Scheme: "ip", ID: o.RemoteIP}}, o.Identities...)
	s := &Session{o: o, window: NewFlowWindow(o.MaxOutstanding, o.SharedLimits, o.Stats.Client(), ids)}
	s.conn = connection.New(o.ID, &o.Settings.Limits, s, ids...)
	s.conn.SetLeader(o.Leader)
	if o.Leases {
		s.conn.UseLease(sessions.NewLease(new(sync.Mutex)))
	}
	return s
}

// Lease returns the lease of the client's session, or nil. Any goroutine may call it.
func (s *Session) Lease() *sessions.Lease { return s.conn.Lease() }

// ReleaseAfterPanic removes a connection from admission control after its actor has panicked. Any goroutine may call
// it.
func (s *Session) ReleaseAfterPanic() { s.window.Close() }

// Receive implements actor.Actor.
func (s *Session) Receive(c actor.Context) {
	if s.state == phaseAwaitingLeader {
		s.receiveLeaving(c)
		return
	}
	var room [8]connection.Effect
	do := room[:0]
	switch m := c.Message().(type) {
	case *Frames:
		do = s.onFrames(c, m, do)
	case *responder.Deliver:
		s.conn.OnWritesAnswered(m.AnsweredWrites)
		wasWaiting := len(s.outstanding) > 0
		s.deliver(c, m)
		do = s.conn.OnSyncsAnswered(m.AnsweredSyncs, do)
		if wasWaiting {
			do = s.keepWaitingClientAlive(do)
		}
	case *actor.Started:
		s.onStarted(c)
	case *ClientAlive:
		do = s.conn.KeepAlive(m.At, do)
	case *pingOverdue:
		s.onPingOverdue(c)
	case *evicted:
		s.onEvicted(c, m)
	case *ConnectFrame:
		do = s.onHello(c, m, do)
	case *responder.NeedsProposal:
		s.skipsDryRun = true
		s.failedCreates = 0
		do = s.conn.DryRunPassed(do)
	case *responder.ConnectResult:
		if m.ConnectVerdict == responder.Accepted && s.isBarred() { // once the session has expired, its client may learn that
			s.stop(c, disconnects.NewError(reasonKeptRefusing, "session", s.lifecycle.requested.String()))
			break
		}
		do = s.conn.OnSessionVerified(m, do)
	case *responder.EphemeralsChecked:
		do = s.onEphemeralsChecked(c, m, do)
	case *resumeRefused:
		do = s.conn.OnEphemeralsChecked(m.verdict, do)
	case *responder.Attached:
		if s.createsSession && hasHungUp(s.in.raw) { // the reader may notice too late that nobody will learn of the session
			s.performActions(c, s.conn.OnClientClosed(nil))
		}
		s.performActions(c, s.conn.AttachSession(m, nil))
		do = s.conn.OnConnectAnswered(time.Now(), do)
	case *responder.Ended:
		s.window.SessionEnded()
		s.lifecycle.endCause = m.Cause
		do = s.conn.OnSessionEnded(m, do)
	case *FourLetterWord:
		s.onWord(c, m)
	case *responder.TreeStats:
		if s.state == phaseAnsweringWord { // ignore a duplicate response: the statistics are requested again after a leader change
			s.answerWord(c, m)
		}
	case *wordFormatted:
		s.onWordFormatted(c, m)
	case *SocketWritten:
		if s.onSocketWritten(c, m) {
			do = s.conn.KeepAlive(time.Now(), do) // the client is reading its replies, so it is alive
		}
	case *writeTurn:
		if s.onTurn(c, m) {
			do = s.conn.KeepAlive(time.Now(), do)
		}
	case *ReadFailed:
		do = s.onReadFailed(m, do)
	case *Close:
		s.o.Role = nil // the leader or follower actor has stopped too, so do not wait for it
		s.stop(c, m.Reason)
	case *LeaderLost, *LeaderFound, *TurnAway, *CutOff:
		do = s.onLeaderChange(c, do)
	case *responder.CaughtUp:
		do = s.conn.OnCaughtUp(m.Round, time.Now(), do)
	case *tree.Drained:
		s.releaseCapacity() // the leader has finished all requests
	case *responder.SessionGone:
		do = s.conn.OnSessionRefused(do)
	case *responder.Redirect:
		do = s.conn.OnRedirectToOtherServer(do)
	case *authDelayElapsed:
		do = s.conn.AuthDelayElapsed(do)
	case *leaderWaitElapsed:
		do = s.conn.LeaderWaitElapsed(m.timerID, do)
	case *actor.Stopping:
		s.onStopping(c)
	}
	s.performActions(c, do)
}

// performActions executes the actions that the connection's state machine (package connection) has returned, such as sending a
// message or closing the socket.
func (s *Session) performActions(c actor.Context, effects []connection.Effect) {
	for _, f := range effects {
		if s.state >= phaseAwaitingLeader {
			return
		}
		switch f := f.(type) {
		case *responder.Requests:
			protoactor.SendInline(c, s.o.Tree, f)
		case *sessions.Submit, *sessions.Touch, *responder.Sync, *responder.Revalidate, *responder.DryRun:
			s.markOvertaking(f)
			protoactor.SendInline(c, s.o.Role, f)
		case *responder.Connect:
			c.Send(s.o.Tree, &tree.Connect{Actor: c.Self(), Connect: *f})
		case *sessions.Admit:
			if !s.createsSession {
				s.o.Metrics.Traffic.SessionResumes.Add(1)
			}
			c.Send(s.o.Role, f)
		case *wire.ConnectResponse:
			s.answerConnect(c, f)
		case connection.SetIdentities:
			s.window.SetIdentities(f)
			c.Send(s.o.Tree, &tree.SetAuth{Conn: s.o.ID, Auth: f})
		case connection.CatchUp:
			s.catchUp(c, f)
		case connection.WaitForLeader:
			self, root := c.Self(), c.ActorSystem().Root
			time.AfterFunc(f.Timeout, func() { root.Send(self, &leaderWaitElapsed{f.TimerID}) })
		case connection.DelayAuthReply:
			s.excludeDelay(f.Duration)
			self, root := c.Self(), c.ActorSystem().Root
			time.AfterFunc(f.Duration, func() { root.Send(self, &authDelayElapsed{}) })
		case connection.DroppedRequests:
			s.dropOutstanding(int(f))
		case connection.FlushAndClose:
			s.closeAfterFlush(c, s.closeError(f.CloseReason))
		case connection.CloseSocket:
			s.releaseConnectGrant()
			s.setCloseReason(s.closeError(f.CloseReason))
			s.closeSocket()
		case connection.CloseNow:
			s.stop(c, s.closeError(f.CloseReason))
		default:
			panic(fmt.Sprintf("bug: unknown connection effect %T", f))
		}
	}
}

func (s *Session) catchUp(c actor.Context, f connection.CatchUp) {
	to := s.o.Tree
	if f.WithLeader {
		to = s.o.Role
	}
	c.Send(to, &responder.CatchUp{Conn: s.o.ID, Round: f.Round})
}

// markOvertaking lets a sync, or a dry run, skip the leader's queue of writes if this connection has no
// earlier write in flight. A request that is resent to a new leader is not modified, since the old leader may still be
// reading it.
func (s *Session) markOvertaking(m any) {
	if s.mayHaveWriteInFlight || responder.CanOvertakeWrites(m) {
		return
	}
	switch m := m.(type) {
	case *sessions.Submit:
		s.mayHaveWriteInFlight = true
	case *responder.Sync:
		m.CanOvertakeWrites = true
	case *responder.DryRun:
		m.CanOvertakeWrites = true
	}
}

func (s *Session) onStarted(c actor.Context) {
	self, root := c.Self(), c.ActorSystem().Root
	send := func(m any) { root.Send(self, m) }
	s.out = newOutbox(s.o.Conn, send)
	s.in = newReader(&s.o, s.window, func(m any) { protoactor.SendInline(root, self, m) })
	s.window.SetHooks(admission.Hooks{OnWaiting: s.in.onWait, Evict: func(why error, endSession bool) { send(&evicted{why, endSession}) }})
	go s.in.run()
}

func (s *Session) onFrames(c actor.Context, m *Frames, do []connection.Effect) []connection.Effect {
	s.noteHeard(m.ReceivedAt)
	s.trackPings(c, m)
	s.count(m)
	return s.conn.HandleRequests(m.Frames, m.ReceivedAt, do)
}

func (s *Session) onHello(c actor.Context, m *ConnectFrame, do []connection.Effect) []connection.Effect {
	s.countReceived(1)
	s.connectGrant = m.Grant
	q, err := wire.DecodeConnectRequest(m.Frame)
	if err != nil {
		s.o.Metrics.BadFrames.Add(1)
		s.stop(c, disconnects.NewError(reasonMalformedHandshake, "error", err.Error()))
		return do
	}
	s.dialect, s.createsSession, s.pings.zxid = q.Dialect, q.Session == 0, q.LastZxidSeen
	s.lifecycle.requested = q.Session
	s.mayHaveWriteInFlight = q.Session != 0 // from the session's previous connection
	s.noteHeard(time.Now())
	if s.createsSession {
		q.Password = make([]byte, wire.PasswordSize)
		rand.Read(q.Password) // crypto/rand.Read never fails
	}
	has := s.o.ServiceLevel
	if has != connection.ServeSoon && (s.o.Tree == nil || s.o.Role == nil) {
		has = connection.ServeNothing
	}
	if has != connection.ServeAll && origin.ClientShowsData(q.LastZxidSeen) {
		s.o.Metrics.State.ClientWithData.CompareAndSwap(nil, &origin.Client{Address: s.o.Stats.Remote.String(), LastZxidSeen: q.LastZxidSeen, At: time.Now()})
	}
	return s.conn.Connect(q, has, time.Now(), do)
}

// answerConnect answers the connect request.
func (s *Session) answerConnect(c actor.Context, r *wire.ConnectResponse) {
	s.releaseConnectGrant()
	s.reportConnect(r)
	if r.Session != 0 {
		s.window.SetSession(r.Session, s.conn.Timeout(), s.createsSession)
		s.out.timeout = max(s.out.timeout, s.conn.Timeout())
		s.o.Stats.Session.Store(int64(r.Session))
		s.o.Stats.Timeout.Store(r.Timeout)
		s.o.Stats.LastZxid.Store(s.o.Metrics.State.AppliedZxid.Load())
		s.o.Metrics.Traffic.Connects.Add(1)
		s.observeLatency(time.Now(), s.conn.LastSessionTouch(), 1, 1) // a connect request counts as a write
	}
	var e wire.Encoder
	e.ConnectResponseFrame(r)
	s.countSent(1)
	s.write(c, e.Bytes())
	s.out.compress = s.dialect.Compressed
}

func (s *Session) releaseConnectGrant() {
	s.window.Release(s.connectGrant)
	s.connectGrant = admission.Grant{}
}

// onLeaderChange handles the gateway's messages about a change of leader.
func (s *Session) onLeaderChange(c actor.Context, do []connection.Effect) []connection.Effect {
	switch m := c.Message().(type) {
	case *CutOff:
		s.lifecycle.lostLeader = s.lifecycle.lostLeader || m.IsCutOff
		return s.conn.SetCutOff(m.IsCutOff, time.Now(), do)
	case *TurnAway:
		if s.o.ServiceLevel == connection.ServeSoon {
			s.o.ServiceLevel = connection.ServeNothing
		}
		if m.OnlyNew {
			return s.conn.RefuseNewSession(do)
		}
		return s.conn.TurnAway(do)
	case *LeaderLost:
		return s.onLeaderLost(c, m, do)
	case *LeaderFound:
		s.o.Tree, s.o.Role, s.o.ServiceLevel = m.Tree, m.Role, connection.ServeAll
		s.conn.SetLeader(m.Leader)
		return s.conn.LeaderFound(time.Now(), do)
	}
	return do
}

func (s *Session) onLeaderLost(c actor.Context, m *LeaderLost, do []connection.Effect) []connection.Effect {
	if m.ExpectsLeader && s.o.Role != nil {
		s.o.ServiceLevel = connection.ServeSoon
	}
	s.o.Role = nil
	s.lifecycle.lostLeader = true
	switch s.state {
	case phaseAnsweringWord: // the old leader or follower actor may have dropped the statistics query, so repeat it
		_, lists := s.o.FourLetterWords.NeedsTreeStats(s.word.FourLetterWord)
		s.requestTreeStats(c, lists)
		s.releaseCapacity()
		return do
	case phaseSendingWord, phaseFlushing:
		s.releaseCapacity()
		return do
	}
	now := time.Now()
	s.conn.NoteInterruption(s.conn.CutOffSince(now).Add(-m.FrozenFor))
	return s.conn.LeaderLost(now, do)
}
