package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/config"
	"troupe/actors/data/tree/watch"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/tlsserver"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/actors/telemetry/requesttrace"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// maxOutstandingPerConn is the maximum number of outstanding operations per connection.
const maxOutstandingPerConn = 512

// freezeTickInterval is the precision with which a freeze is measured.
const freezeTickInterval = 2 * coalesce.Grid

// Reasons why the gateway refuses or disconnects clients.
const (
	reasonMaxClientCnxns disconnects.Reason = "connection refused: too many connections from this address (maxClientCnxns)"
	reasonMaxCnxns       disconnects.Reason = "connection refused: too many connections in total (maxCnxns)"
	reasonSilentEvicted  disconnects.Reason = "connection closed: it was idle without a session, " +
		"and another client needs its slot (maxClientCnxns, maxCnxns)"
	reasonNoDescriptors     disconnects.Reason = "connection refused: file descriptors are running out, and this address has the most connections (ulimit -n)"
	reasonDescriptorEvicted disconnects.Reason = "connection closed: file descriptors are running out, and this address has the most connections (ulimit -n)"
	reasonAcceptFailed      disconnects.Reason = "no client connections can be accepted at the moment"
	reasonReloading         disconnects.Reason = "connection closed: this server is reloading its data from disk"
	reasonPanic             disconnects.Reason = "connection closed: the server failed while it processed this client's request"
)

// errStopping closes connections at shutdown. It is not logged per connection.
var errStopping = errors.New("the server is shutting down")

// Messages that the gateway accepts.
type (
	// Serve starts serving clients. RolePID is a leader, a follower or a read-only role. A read-only role serves only new
	// connections that accept it; existing connections keep waiting for a leader.
	Serve struct {
		TreePID, RolePID *actor.PID
		Service          connection.ServiceLevel
		Leader           sessions.LeaderInfo
	}
	// LeaderLost reports that there is no leader. Connections stay open and wait for the next one.
	LeaderLost struct{}
	// CutOff reports that the server goes on serving although it hears no quorum, or that it hears one again.
	CutOff struct{ IsCutOff bool }
	// TurnAway closes the connections that wait for a leader, because this server will not serve them soon.
	TurnAway struct {
		OnlyNew bool // only those that wait for a new session
	}
	// StopServing closes all connections because the tree has stopped. ShuttingDown is set if the server is shutting down.
	StopServing struct{ ShuttingDown bool }
	// Ping is the liveness probe. While serving, the tree actor answers it, so that a hung tree is detected.
	Ping struct{}
	// AcceptInProcess adds a connection from within this process. Sent by the server.
	AcceptInProcess struct{ Conn *InProcessConn }
	// connAccepted carries a new connection from the accept goroutine.
	connAccepted struct {
		conn       net.Conn
		inOverflow bool // the connection has no slot yet
	}
	// evictConnectionOf closes one connection from an address, to make room for another. Sent by a connection's reader.
	evictConnectionOf netip.Addr
	// SetLimits replaces maxClientCnxns and maxCnxns. Sent by the server.
	SetLimits struct{ PerAddress, Total int }
	// acceptBarrier is a barrier from the accept goroutine: the actor closes the channel once it has handled all earlier
	// connections.
	acceptBarrier chan struct{}
	// freezeTick is the timer message by which the gateway notices that its process has been frozen.
	freezeTick struct{}
	// contactConfirmed says that the leader has confirmed the sessions.ContactCheck of that time.
	contactConfirmed struct{ checkedAt time.Time }
	// listenerFailed reports a fatal accept error. Sent by the accept goroutine.
	listenerFailed struct{ err error }
)

// Options configure the actor.
type Options struct {
	Listener        net.Listener // the actor owns both listeners; either may be nil
	TLSListener     net.Listener // for clients with TLS only
	TLS             *tlsserver.Policy
	Config          *config.Config
	Admission       *admission.Controller // the gateway starts and stops the controller
	FourLetterWords session.FourLetterWords
	State           *state.Server
	Metrics         *metrics.Registry
	Log             zerolog.Logger
	Events          *event.Bus
	MaxLeaderWait   time.Duration // 0 means syncLimit ticks
	HoldsReads      func() bool   // see connection.Limits
	Connections     *Connections  // may be nil
	OnListenerError func(error)   // called when a listener has failed, after which the process has to end
}

// Gateway is the actor that accepts clients.
type Gateway struct {
	o             Options
	limits        *connLimits
	silent        silentConns
	listeners     []net.Listener
	serve         *Serve // nil while the server does not serve
	expectsLeader bool   // the server has lost its leader, and new sessions wait for the next one
	settings      *session.Settings
	props         *actor.Props     // shared by all session actors
	spawning      *session.Session // the session actor being spawned, passed through this field because an actor.Producer takes no arguments
	next          watch.ConnID
	overflow      overflowQueue
	sessions      map[string]*client // connections by the id of their actor's PID

	freezes     connection.FreezeMeter
	freezeTimer *time.Timer // nil on a standalone server
}

// New returns the actor.
func New(o Options) *Gateway {
	cfg := o.Config
	if o.Connections == nil {
		o.Connections = new(Connections)
	}
	g := &Gateway{o: o, limits: newLimits(cfg.MaxClientCnxns, cfg.MaxCnxns, MaxClientSockets(cfg)),
		silent: silentConns{byIP: make(map[netip.Addr][]*client)}, sessions: make(map[string]*client)}
	syncLimit := time.Duration(cfg.SyncLimit) * cfg.TickTime
	g.settings = &session.Settings{
		Limits: connection.Limits{
			MaxLeaderWait: cmp.Or(o.MaxLeaderWait, syncLimit), SyncLimit: syncLimit, PeerTimeout: cfg.PeerTimeout, HoldsReads: o.HoldsReads,
			MinSessionTimeout: cfg.MinSessionTimeout, MaxSessionTimeout: cfg.MaxSessionTimeout,
			RequiredAuthSchemes: cfg.Secure.Login.Required, LinearizableReads: cfg.LinearizableReads,
			LocalSessions: cfg.UsesLocalSessions(), UpgradeSessions: cfg.UpgradeSessions,
		},
		SharedLimits: session.NewSharedLimits(o.Admission), MaxOutstanding: maxOutstandingPerConn,
		MaxFrameBytes: cfg.JuteMaxBuffer, ConnectTimeout: cfg.SessionlessTimeout, Leases: cfg.Ensemble() || len(cfg.Follow) > 0,
		Auth: authenticator(cfg, o.Log), FourLetterWords: o.FourLetterWords,
		Metrics: o.Metrics, Log: o.Log, Events: o.Events, DisconnectLog: disconnects.New(o.Events, o.Log).WithTraces(&o.Metrics.Traces),
	}
	if cfg.Grants != nil {
		g.settings.Grants = cfg.CurrentGrants
	}
	g.freezes.Limits = &g.settings.Limits
	g.props = supervise.GroupProps(o.Log, "session", &o.Connections.Sessions, func() actor.Actor { return g.spawning })
	return g
}

// Receive implements actor.Actor.
func (g *Gateway) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *connAccepted:
		g.onAccepted(c, m)
	case evictConnectionOf:
		g.evictNewest(c, netip.Addr(m))
	case acceptBarrier:
		close(m)
	case *SetLimits:
		g.limits.set(m.PerAddress, m.Total)
	case *AcceptInProcess:
		g.onAcceptInProcess(c, m)
	case *Serve:
		g.serve = m
		g.expectsLeader = false
		g.freezes.Take(time.Now()) // earlier freezes do not concern this leader
		if m.Service != connection.ServeAll {
			break
		}
		for _, s := range g.sessions {
			if g.admits(s.conn) {
				c.Send(s.pid, &session.LeaderFound{Tree: m.TreePID, Role: m.RolePID, Leader: m.Leader})
			}
		}
		c.Send(m.RolePID, &sessions.ConnectionsRouted{})
	case *CutOff:
		if m.IsCutOff {
			g.o.Metrics.Expiries.LeaderLost()
		}
		for _, s := range g.sessions {
			c.Send(s.pid, &session.CutOff{IsCutOff: m.IsCutOff})
		}
	case *TurnAway:
		g.expectsLeader = false
		for _, s := range g.sessions {
			c.Send(s.pid, &session.TurnAway{OnlyNew: m.OnlyNew})
		}
	case *LeaderLost:
		g.o.Metrics.Expiries.LeaderLost()
		g.expectsLeader = g.serve != nil && g.serve.Service == connection.ServeAll && !g.serve.Leader.IsZooKeeper
		g.serve = nil
		lost := &session.LeaderLost{FrozenFor: g.freezes.Take(time.Now()), ExpectsLeader: g.expectsLeader}
		for _, s := range g.sessions {
			c.Send(s.pid, lost)
		}
	case freezeTick:
		g.onFreezeTick(c)
	case contactConfirmed:
		g.freezes.OnContact(m.checkedAt)
	case *StopServing:
		g.o.Metrics.Expiries.LeaderLost()
		g.serve = nil
		g.expectsLeader = false
		why := error(disconnects.NewError(reasonReloading))
		if m.ShuttingDown {
			why = errStopping
		}
		for _, s := range g.sessions {
			c.Send(s.pid, &session.Close{Reason: why})
		}
	case *Ping:
		if g.serve == nil {
			c.Respond(m)
		} else {
			c.RequestWithCustomSender(g.serve.TreePID, &tree.GetStats{}, c.Sender())
		}
	case *session.Ended:
		g.removeConn(m.PID)
	case *supervise.ChildFailed:
		g.onFailed(c, m)
	case *listenerFailed:
		g.o.OnListenerError(m.err)
	case *actor.Started:
		g.o.Connections.Sessions.Register(c, "session")
		g.o.Admission.Start()
		g.open(c)
		if g.settings.Leases {
			self, root := c.Self(), c.ActorSystem().Root
			g.freezeTimer = time.AfterFunc(coalesce.Next(freezeTickInterval), func() { root.Send(self, freezeTick{}) })
		}
	case *actor.Stopping:
		if g.freezeTimer != nil {
			g.freezeTimer.Stop()
		}
		for _, ln := range g.listeners {
			_ = ln.Close() // closing the listener ends the accept goroutine
		}
	case *actor.Stopped:
		g.o.Admission.Stop()
		g.settings.DisconnectLog.Close()
	}
}

func (g *Gateway) onFreezeTick(c actor.Context) {
	now := time.Now()
	if g.freezes.Tick(now) && g.serve != nil {
		self, root := c.Self(), c.ActorSystem().Root
		c.Send(g.serve.RolePID, &sessions.ContactCheck{OnConfirmed: func() { root.Send(self, contactConfirmed{now}) }})
	}
	g.freezeTimer.Reset(coalesce.Next(freezeTickInterval))
}

// open begins to accept connections at all ports.
func (g *Gateway) open(c actor.Context) {
	unified := g.o.Config.Secure.Unified
	for _, ln := range []net.Listener{g.o.Listener, g.o.TLSListener} {
		switch {
		case ln == nil:
			continue
		case ln == g.o.TLSListener || unified:
			ln = g.o.TLS.Listen(ln, ln != g.o.TLSListener, g.settings.DisconnectLog, &g.o.Metrics.Traffic)
		}
		g.listeners = append(g.listeners, ln)
		g.acceptLoop(c, ln)
	}
}

// acceptLoop accepts connections in a goroutine until the listener is closed.
func (g *Gateway) acceptLoop(c actor.Context, ln net.Listener) {
	self, root := c.Self(), c.ActorSystem().Root
	go func() {
		for n := 1; ; n++ {
			if n%acceptBatch == 0 {
				g.paceAccepts(root, self)
			}
			conn, err := ln.Accept()
			switch {
			case err == nil:
				if m := g.admitOrOverflow(conn); m != nil {
					root.Send(self, m)
				}
			case errors.Is(err, net.ErrClosed):
				return
			case isRetryable(err):
				g.settings.DisconnectLog.Refuse(netip.AddrPort{}, disconnects.NewError(reasonAcceptFailed, "error", disconnects.Traceable(err.Error())))
				time.Sleep(10 * time.Millisecond) // wait for other connections to close
			default:
				root.Send(self, &listenerFailed{fmt.Errorf("cannot accept client connections: %w", err)})
				return
			}
		}
	}()
}

func (g *Gateway) onAccepted(c actor.Context, m *connAccepted) {
	g.next++
	remote := tlsserver.RemoteAddr(m.conn)
	socket := m.conn
	var identities []wire.ID
	switch s := m.conn.(type) {
	case *tlsserver.Conn:
		socket, identities = s.Socket(), s.Identities()
	case *InProcessConn:
		identities = s.IDs
	}
	if tc, ok := socket.(*net.TCPConn); ok {
		_ = tc.SetKeepAlive(g.o.Config.TCPKeepAlive)
	}
	s := &client{id: g.next, conn: m.conn, remote: remote.Addr(), acceptedAt: time.Now(), gateway: g,
		stats: g.o.Metrics.AddConnection(uint64(g.next), remote)}
	o := session.Options{Settings: g.settings, Gateway: c.Self(), Conn: m.conn, ReleaseSlot: s.releaseSlot, ID: g.next, Identities: identities,
		RemoteIP: wire.FormatIPLikeJava(remote.Addr().Unmap()), Stats: s.stats}
	o.Stats.TLS.Store(socket != m.conn)
	switch {
	case g.o.Connections.refusing.Load() || !g.admits(m.conn):
	case g.serve != nil:
		o.Tree, o.Role, o.ServiceLevel, o.Leader = g.serve.TreePID, g.serve.RolePID, g.serve.Service, g.serve.Leader
	case g.expectsLeader:
		o.ServiceLevel = connection.ServeSoon
	}
	if m.inOverflow {
		s.slot.Store(slotPending)
		self, root := c.Self(), c.ActorSystem().Root
		o.ClaimSlot = func() error {
			evict, err := g.claimSlot(s)
			if evict.IsValid() {
				root.Send(self, evictConnectionOf(evict))
			}
			return err
		}
	} else {
		g.silent.add(s)
	}
	s.grants.Store(g.o.Config.CurrentGrants())
	s.actor = session.New(o)
	s.rememberCertificate()
	g.spawning = s.actor
	s.pid = c.SpawnPrefix(g.props, "session")
	g.spawning = nil
	g.sessions[s.pid.Id] = s
	g.o.Connections.add(s)
	if user, why := s.revokedUser(g.o.Config); user != "" { // a reload has overtaken the TLS handshake
		s.disconnect(c.ActorSystem().Root, disconnects.Reason(why))
	}
}

// admits reports whether a connection may be served. Otherwise it is treated as on a server without a leader.
func (g *Gateway) admits(conn net.Conn) bool {
	_, isInProcess := conn.(*InProcessConn)
	return isInProcess || !g.o.State.RootACLPending()
}

// removeConn removes the connection of an actor that has ended.
func (g *Gateway) removeConn(who *actor.PID) {
	if s := g.sessions[who.Id]; s != nil {
		delete(g.sessions, who.Id)
		g.o.Connections.remove(s)
		s.releaseSlot()
	}
}

// onFailed ends the connection of a session's actor that has panicked and may not have closed it.
func (g *Gateway) onFailed(c actor.Context, m *supervise.ChildFailed) {
	if s := g.sessions[m.Child.Id]; s != nil {
		g.removeConn(m.Child)
		s.actor.ReleaseAfterPanic()
		g.reportPanic(s)
		_ = s.conn.Close() // the connection may be closed already
	}
	c.Stop(m.Child)
	supervise.RecordAction(c, m.Child, supervise.ClosedConnection)
}

func (g *Gateway) reportPanic(s *client) {
	id := wire.SessionID(s.stats.Session.Load())
	if id == 0 {
		g.settings.DisconnectLog.Refuse(s.stats.Remote, disconnects.NewError(reasonPanic))
		return
	}
	g.settings.DisconnectLog.Add(s.stats.Remote, disconnects.NewError(reasonPanic))
	g.o.Metrics.Traces.AddSessionLine(id, wire.ConnectionLoss, 0,
		requesttrace.Line{Op: requesttrace.OpDisconnect, Client: s.stats.Client().String(), Detail: string(reasonPanic)})
}
