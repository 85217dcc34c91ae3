package actors

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/clientconn/audit"
	"troupe/actors/clientconn/gateway"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/inject"
	"troupe/actors/internal/data/tree"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/wire"
)

// stopTimeout is how long Stop waits for a graceful shutdown.
const stopTimeout = 10 * time.Second

// Options are what a server needs besides its configuration. The zero value gives a complete server that logs nothing.
type Options struct {
	Log zerolog.Logger
	// Events is for a caller that emits events of its own into the server's history. If nil, the server has its own bus.
	Events      *event.Bus
	Persistence persistence.Options // the zero value uses real files; NoSync is set from the configuration
	// LastCounter is the zxid counter at which the leader rolls over to the next epoch. It is for tests; 0 means well
	// before the counter overflows.
	LastCounter uint32
	// MaxLeaderWait is how long a server without a leader keeps its clients. It is for tests; 0 means syncLimit ticks.
	// If it is set, a server that hears no quorum also gives up its role after peerTimeout instead of syncLimit ticks.
	MaxLeaderWait time.Duration
	// Audit, if not nil, receives the outcome of each applied transaction.
	Audit responder.Audit
	// AuditLog is the result of OpenAuditLog, for a caller that sets Words. It replaces Audit.
	AuditLog *audit.Log
	// World and Dial let tests replace the wall clock and the connections to peers. If nil, the real ones are used.
	World *inject.TestControl
	Dial  func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error)
	// Words, if not nil, creates the handler for four-letter words. A caller that sets it gets only the actors, and does
	// the rest itself: it prepares the data directories, calls ServeAdmin, and starts a self-managed server again after
	// Err has returned replica.ErrRestartAsMember.
	Words func(*config.Config, *metrics.Registry) session.FourLetterWords
}

// Server is a running server.
type Server struct {
	*lifecycle
	instance atomic.Pointer[instance] // replaced when a self-managed server restarts with another identity
	events   *event.Bus
	stopOnce sync.Once
	stopping chan struct{} // closed by Stop
}

// Start opens the server's ports, and recovers the data in the background. The client port accepts connections
// immediately.
//
// With the zero Options it runs what 'troupe server' runs. It creates and locks the data directories, finishes an
// interrupted restore, and serves the four-letter words, the admin server, the metrics and the audit log as cfg says.
// It handles no signals, does not reload the configuration, and leaves the Go runtime's settings alone.
//
// One such setting differs in 'troupe server': it accepts certificates with a negative serial number, as Java does. To
// do the same, put the directive "//go:debug x509negativeserial=1" in the program's main package.
func Start(cfg *config.Config, o Options) (*Server, error) {
	if o.Events == nil {
		o.Events = new(event.Bus)
	}
	s := &Server{events: o.Events, stopping: make(chan struct{})}
	if o.Words == nil {
		if err := s.startEmbedded(*cfg, o); err != nil {
			return nil, err
		}
		return s, nil
	}
	only, err := s.startInstance(cfg, o)
	if err != nil {
		return nil, err
	}
	s.lifecycle = only.lifecycle
	return s, nil
}

func (s *Server) current() *instance { return s.instance.Load() }

// send sends a message to the root actor.
func (s *Server) send(message any) {
	in := s.current()
	in.system.Root.Send(in.root, message)
}

// request sends a message to the root actor, and returns the future of its reply.
func (s *Server) request(message any, timeout time.Duration) *actor.Future {
	in := s.current()
	return in.system.Root.RequestFuture(in.root, message, timeout)
}

// Addr returns the address of the client port.
func (s *Server) Addr() net.Addr { return s.current().addr }

// Recovered is closed once the snapshot and the WAL are loaded, or once a member needs its peers to load them. After that, an
// ensemble member waits for its peers.
func (s *Server) Recovered() <-chan struct{} { return s.recovered }

// Serving is closed when the server first serves clients.
func (s *Server) Serving() <-chan struct{} { return s.serving }

// Done is closed when the server has stopped, because of Stop or an error.
func (s *Server) Done() <-chan struct{} { return s.done }

// ActorsStopped returns a channel that is closed when the last of the server's actors has stopped, which is after Done.
func (s *Server) ActorsStopped() <-chan struct{} { return s.gone }

// Err returns the error that has stopped the server, or nil after Stop. It is valid once Done is closed.
func (s *Server) Err() error { return s.err }

// Stop shuts the server down gracefully: it disconnects clients, completes pending disk writes and closes the files. It
// waits at most ten seconds.
func (s *Server) Stop() {
	s.stopOnce.Do(func() {
		close(s.stopping)
		s.current().auditLog.BeginShutdown()
		s.send(&stop{})
	})
	select {
	case <-s.done:
	case <-time.After(stopTimeout):
	}
}

// IsLive is the liveness check: it reports whether the actors respond in time, with or without a quorum. It also returns
// true once the server has stopped, and while a restart would lose its data, or events of a complete audit log.
func (s *Server) IsLive(within time.Duration) bool {
	select {
	case <-s.done:
		return true
	default:
	}
	switch stalls := s.current().stalls; {
	case stalls.onlyCopy.Load(), s.current().auditLog.Blocks():
		return true
	case stalls.needsRestart():
		return false
	}
	_, err := s.request(&gateway.Ping{}, within).Result()
	return err == nil
}

// Describe returns the data tree's statistics. If lists is true, they include all sessions and watches. The result is
// nil while the server is not serving.
func (s *Server) Describe(lists bool, within time.Duration) (*responder.TreeStats, error) {
	if lists {
		return s.TreeStats(responder.AllLists, within)
	}
	return s.TreeStats(0, within)
}

// TreeStats is Describe with a choice of lists.
func (s *Server) TreeStats(lists responder.Lists, within time.Duration) (*responder.TreeStats, error) {
	if s.current().stalls.isUnavailable() {
		return nil, nil
	}
	answer, err := s.request(&tree.GetStats{Lists: lists}, within).Result()
	if err != nil {
		return nil, fmt.Errorf("the server's data tree statistics could not be read within %v: %w", within, err)
	}
	d, _ := answer.(*responder.TreeStats)
	return d, nil
}
