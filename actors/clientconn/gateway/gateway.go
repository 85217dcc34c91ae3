package gateway

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/config"
	"troupe/actors/data/tree"
	"troupe/actors/data/tree/watch"
	"troupe/actors/security/tlsserver"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/disconnects"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// maxOutstandingPerConn is the maximum number of outstanding operations per connection.
const maxOutstandingPerConn = 512

// Reasons why the gateway refuses or disconnects clients.
const (
	tooManyOfAddress   disconnects.Reason = "connection refused: too many connections from this address (maxClientCnxns)"
	tooManyConnections disconnects.Reason = "connection refused: too many connections in total (maxCnxns)"
	silentEvicted      disconnects.Reason = "connection closed: it was idle without a session, and another client needs its slot (maxClientCnxns, maxCnxns)"
	noDescriptors      disconnects.Reason = "connection refused: file descriptors are running out, and this address has the most connections (ulimit -n)"
	evicted            disconnects.Reason = "connection closed: file descriptors are running out, and this address has the most connections (ulimit -n)"
	cannotAccept       disconnects.Reason = "no client connections can be accepted at the moment"
	rebuilding         disconnects.Reason = "connection closed: this server is reloading its data from disk"
	failed             disconnects.Reason = "connection closed: the server failed while it processed this client's request"
)

// leaderWaitPeerTimeouts is how long clients wait for a new leader, in multiples of peerTimeout. An election takes at
// most one peerTimeout, since it ignores servers that are silent for that long.
const leaderWaitPeerTimeouts = 2

// leaderWaitSpread returns the period over which a leaderless server staggers the disconnection of its clients. In
// read-only mode it is 0, so that read-only clients can reconnect at once.
func leaderWaitSpread(cfg *config.Config) time.Duration {
	if cfg.ReadOnlyMode {
		return 0
	}
	return 3 * leaderWaitPeerTimeouts * cfg.PeerTimeout
}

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
	// PauseWrites makes all connections hold new writes until the next LeaderLost. Once they do, Reply is sent to RolePID.
	PauseWrites struct {
		RolePID *actor.PID
		Reply   any
	}
	// LeaderLost reports that there is no leader. Connections stay open and wait for the next one.
	LeaderLost struct{}
	// StopServing closes all connections because the tree has stopped. ShuttingDown is set if the server is shutting down.
	StopServing struct{ ShuttingDown bool }
	// Ping is the liveness probe. While serving, the tree actor answers it, so that a hung tree is detected.
	Ping struct{}
	// AcceptInProcess adds a connection from within this process. Sent by the server.
	AcceptInProcess struct{ Conn *InProcessConn }
	// accepted carries a new connection from the accept goroutine. If its field evict is a valid IP address, one
	// connection from that address must be closed to make room.
	accepted struct {
		conn  net.Conn
		evict netip.Addr
	}
	// SetLimits replaces maxClientCnxns and maxCnxns. Sent by the server.
	SetLimits struct{ PerAddress, Total int }
	// caughtUp is a barrier from the accept goroutine: the actor closes the channel once it has handled all earlier
	// connections.
	caughtUp chan struct{}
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
	Metrics         *metrics.Registry
	Log             zerolog.Logger
	OnListenerError func(error) // called when a listener has failed, after which the process has to end
}

// Gateway is the actor that accepts clients.
type Gateway struct {
	o           Options
	limits      *limits
	silent      silent
	listeners   []net.Listener
	serve       *Serve // nil while the server does not serve
	settings    *session.Settings
	props       *actor.Props     // shared by all session actors
	spawning    *session.Session // the session actor being spawned, passed through this field because an actor.Producer takes no arguments
	next        watch.ConnID
	releaseSlot func(*client)      // forgets a connection; may be called from any goroutine
	sessions    map[string]*client // connections by the id of their actor's PID
	pause       *pause             // nil unless writes are paused
}

// client is a connection and its actor.
type client struct {
	pid    *actor.PID
	actor  *session.Session
	id     watch.ConnID
	conn   net.Conn
	remote netip.Addr
	since  time.Time
	stats  *metrics.Connection
	free   func(*client)
	left   atomic.Bool
}

// silent reports whether the client has sent nothing yet.
func (s *client) silent() bool { return !s.left.Load() && s.stats.Received.Load() == 0 }

// leave frees the connection's slot in the connection limits. It is idempotent.
func (s *client) leave() {
	if !s.left.Swap(true) {
		s.free(s)
	}
}

// New returns the actor.
func New(o Options) *Gateway {
	g := &Gateway{o: o, limits: newLimits(o.Config.MaxClientCnxns, o.Config.MaxCnxns, MaxClientSockets(o.Config)), silent: silent{byIP: make(map[netip.Addr][]*client)}, sessions: make(map[string]*client),
		settings: &session.Settings{SharedLimits: session.NewSharedLimits(o.Admission),
			MaxOutstanding: maxOutstandingPerConn, MaxFrameBytes: o.Config.JuteMaxBuffer, ConnectTimeout: o.Config.SessionlessTimeout,
			Limits: connection.Limits{MaxLeaderWait: leaderWaitPeerTimeouts * o.Config.PeerTimeout, MaxDisconnectStagger: leaderWaitSpread(o.Config), MinSessionTimeout: o.Config.MinSessionTimeout, MaxSessionTimeout: o.Config.MaxSessionTimeout,
				RequiredAuthSchemes: o.Config.Secure.Login.Required,
				LocalSessions:       o.Config.UsesLocalSessions(), UpgradeSessions: o.Config.UpgradeSessions, LinearizableReads: o.Config.LinearizableReads},
			Auth:            authenticator(o.Config, o.Log),
			FourLetterWords: o.FourLetterWords, Metrics: o.Metrics, Log: o.Log, DisconnectLog: disconnects.New(o.Log)}}
	g.releaseSlot = func(s *client) {
		g.limits.leave(s.remote)
		g.silent.forget(s.remote)
		g.o.Metrics.RemoveConnection(uint64(s.id))
	}
	g.props = supervise.Props(o.Log, "session", func() actor.Actor { return g.spawning })
	return g
}

// Receive implements actor.Actor.
func (g *Gateway) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *accepted:
		g.onAccepted(c, m)
	case caughtUp:
		close(m)
	case *SetLimits:
		g.limits.set(m.PerAddress, m.Total)
	case *AcceptInProcess:
		g.onAcceptInProcess(c, m)
	case *Serve:
		if g.serve = m; m.Service != connection.ServeAll {
			break
		}
		for _, s := range g.sessions {
			c.Send(s.pid, &session.LeaderFound{Tree: m.TreePID, Role: m.RolePID, Leader: m.Leader})
		}
	case *PauseWrites:
		g.onPauseWrites(c, m)
	case *session.WritesPaused:
		g.confirmPause(c, m.PID)
	case *LeaderLost:
		g.serve, g.pause = nil, nil
		for _, s := range g.sessions {
			c.Send(s.pid, &session.LeaderLost{})
		}
	case *StopServing:
		g.serve, g.pause = nil, nil
		why := error(disconnects.NewError(rebuilding))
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
		g.forget(m.PID)
		g.confirmPause(c, m.PID)
	case *supervise.ChildFailed:
		g.onFailed(c, m)
		g.confirmPause(c, m.Child)
	case *listenerFailed:
		g.o.OnListenerError(m.err)
	case *actor.Started:
		g.o.Admission.Start()
		g.open(c)
	case *actor.Stopping:
		for _, ln := range g.listeners {
			_ = ln.Close() // closing the listener ends the accept goroutine
		}
	case *actor.Stopped:
		g.o.Admission.Stop()
		g.settings.DisconnectLog.Close()
	}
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
		g.listen(c, ln)
	}
}

// listen accepts connections in a goroutine until the listener is closed. A connection over a
// limit is closed at once, without an answer.
func (g *Gateway) listen(c actor.Context, ln net.Listener) {
	self, root := c.Self(), c.ActorSystem().Root
	go func() {
		for n := 1; ; n++ {
			if n%acceptBatch == 0 {
				g.paceAccepts(root, self)
			}
			conn, err := ln.Accept()
			switch {
			case err == nil:
				evict, refusal := g.admit(tlsserver.RemoteAddr(conn).Addr())
				if refusal != nil {
					g.o.Metrics.RejectedConnections.Add(1)
					g.settings.DisconnectLog.Add(tlsserver.RemoteAddr(conn), refusal)
					_ = conn.Close() // the connection was not used
					continue
				}
				root.Send(self, &accepted{conn, evict})
			case errors.Is(err, net.ErrClosed):
				return
			case isRetryable(err):
				g.settings.DisconnectLog.Add(netip.AddrPort{}, disconnects.NewError(cannotAccept, "error", err.Error()))
				time.Sleep(10 * time.Millisecond) // wait for other connections to close
			default:
				root.Send(self, &listenerFailed{fmt.Errorf("cannot accept client connections: %w", err)})
				return
			}
		}
	}()
}

// admit counts a new connection against the limits. At a limit it first evicts a connection that has sent nothing, so
// that silent connections can't lock clients out.
func (g *Gateway) admit(ip netip.Addr) (evict netip.Addr, refusal *disconnects.Error) {
	if evict, refusal = g.limits.admit(ip); refusal == nil {
		return evict, nil
	}
	over := g.silent.oldest(ip, refusal.Reason == tooManyConnections, time.Now())
	if over == nil {
		return evict, refusal
	}
	g.settings.DisconnectLog.Add(tlsserver.RemoteAddr(over.conn), disconnects.NewError(silentEvicted))
	over.leave()
	_ = over.conn.Close() // the evicted connection has sent nothing
	return g.limits.admit(ip)
}

// evict closes the newest connection of an address. Its older ones are more likely to be in use.
func (g *Gateway) evict(c actor.Context, address netip.Addr) {
	var newest *client
	count := 0
	for _, s := range g.sessions {
		if s.remote != address || s.left.Load() {
			continue
		}
		if count++; newest == nil || s.id > newest.id {
			newest = s
		}
	}
	if newest != nil {
		newest.leave()
		c.Send(newest.pid, &session.Close{Reason: disconnects.NewError(evicted, "code", "descriptors_evicted", "connections", count)})
	}
}

func (g *Gateway) onAccepted(c actor.Context, m *accepted) {
	if m.evict.IsValid() {
		g.evict(c, m.evict)
	}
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
	s := &client{id: g.next, conn: m.conn, remote: remote.Addr(), since: time.Now(), stats: g.o.Metrics.AddConnection(uint64(g.next), remote), free: g.releaseSlot}
	o := session.Options{Settings: g.settings, Gateway: c.Self(), Conn: m.conn, ReleaseSlot: s.leave, ID: g.next, Identities: identities,
		RemoteIP: tlsserver.FormatIPLikeJava(remote.Addr().Unmap()), Stats: s.stats, WritesPaused: g.pause != nil}
	o.Stats.TLS.Store(socket != m.conn)
	if g.serve != nil {
		o.Tree, o.Role, o.ServiceLevel, o.Leader = g.serve.TreePID, g.serve.RolePID, g.serve.Service, g.serve.Leader
	}
	g.silent.add(s)
	s.actor = session.New(o)
	g.spawning = s.actor
	s.pid = c.SpawnPrefix(g.props, "session")
	g.spawning = nil
	g.sessions[s.pid.Id] = s
}

// forget removes the connection of an actor that has ended.
func (g *Gateway) forget(who *actor.PID) {
	if s := g.sessions[who.Id]; s != nil {
		delete(g.sessions, who.Id)
		s.leave()
	}
}

// onFailed ends the connection of a session's actor that has panicked and may not have closed it.
func (g *Gateway) onFailed(c actor.Context, m *supervise.ChildFailed) {
	if s := g.sessions[m.Child.Id]; s != nil {
		g.forget(m.Child)
		s.actor.ReleaseAfterPanic()
		g.settings.DisconnectLog.Add(tlsserver.RemoteAddr(s.conn), disconnects.NewError(failed))
		_ = s.conn.Close() // the connection may be closed already
	}
	c.Stop(m.Child)
}
