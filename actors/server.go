package actors

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/clientconn/gateway"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/tree"
	"troupe/actors/data/tree/responder"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/replica"
	"troupe/actors/ensemble/resolver"
	"troupe/actors/inject"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
)

// stopTimeout is how long Stop waits for a graceful shutdown.
const stopTimeout = 10 * time.Second

// Options are what a server needs besides its configuration.
type Options struct {
	Log         zerolog.Logger
	Persistence persistence.Options // the zero value uses real files; NoSync is set from the configuration
	// LastCounter is the zxid counter at which the leader rolls over to the next epoch. It is for tests; 0 means well
	// before the counter overflows.
	LastCounter uint32
	// Audit, if not nil, receives the outcome of each applied transaction.
	Audit responder.Audit
	// World and Dial let tests replace the wall clock and the connections to peers. If nil, the real ones are used.
	World *inject.TestControl
	Dial  func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error)
	// Words creates the handler for four-letter words.
	Words func(*config.Config, *metrics.Registry) session.FourLetterWords
}

// Server is a running server.
type Server struct {
	system    *actor.ActorSystem
	root      *actor.PID
	network   *link.Network // nil for a standalone server
	addr      net.Addr
	secure    net.Addr // nil without a TLS-only port
	recovered chan struct{}
	serving   chan struct{}
	done      chan struct{}
	gone      chan struct{}
	stopOnce  sync.Once
	err       error // set before done is closed
	state     atomic.Pointer[snapshot.Snapshot]
	txlog     atomic.Pointer[wal.Log]
	config    *config.Config
	files     persistence.Options
}

// Start opens the server's ports, and recovers the data in the background. The client port accepts connections
// immediately. Start fails only if it cannot listen.
func Start(cfg *config.Config, o Options) (*Server, error) {
	s := &Server{recovered: make(chan struct{}), serving: make(chan struct{}), done: make(chan struct{}), gone: make(chan struct{}),
		system: actor.NewActorSystem(actor.WithDeadLetterThrottleCount(1),
			actor.WithDeadLetterThrottleInterval(10*time.Millisecond), actor.WithDeadLetterRequestLogging(false),
			actor.WithLoggerFactory(supervise.LoggerFactory(o.Log)))}
	if o.Audit != nil {
		s.system.Extensions.Register(&tree.Auditor{OnRecord: o.Audit})
	}
	control := newAdmission(cfg, o.Log)
	s.system.Extensions.Register(control)
	if o.World != nil {
		s.system.Extensions.Register(o.World)
	}
	network, err := listen(s.system, cfg, o) // open the quorum port first, since an open client port signals that the server has started
	if err != nil {
		s.system.Shutdown()
		return nil, err
	}
	own := *cfg
	ports, err := openClientPorts(&own, o.Log)
	if err != nil {
		if network != nil {
			network.Close()
		}
		return nil, err
	}
	s.addr, s.secure = ports.addrs()
	o.Persistence.NoSync = !cfg.ForceSync
	s.config, s.files = &own, o.Persistence
	registry := metrics.NewRegistry()
	o.Persistence.OnAppend, o.Persistence.OnCheckpoint, o.Persistence.OnOpen = registry.ObserveWALAppend, registry.ObserveCheckpoint, s.opened
	r := &root{server: s, log: o.Log, replica: replica.Options{Config: &own, Persistence: o.Persistence,
		Metrics: registry, Log: o.Log, Network: network, ProcessID: rand.Uint64() | 1, RolloverCounter: o.LastCounter},
		gateway: gateway.Options{Admission: control, Listener: ports.plain, TLSListener: ports.secure, TLS: ports.tlsPolicy, Config: &own, FourLetterWords: o.Words(&own, registry), Metrics: registry, Log: o.Log}}
	props := supervise.Props(o.Log, "server", func() actor.Actor { return r }).Configure(actor.WithGuardian(r))
	shared.enter()
	s.root, err = s.system.Root.SpawnNamed(props, "server")
	if err != nil {
		shared.leave()
		return nil, errors.Join(fmt.Errorf("root actor: %w", err), ports.close())
	}
	if s.network = network; network != nil {
		network.SetClientUsageHandler(s.usageForPeers)
	}
	return s, nil
}

// listen opens the quorum port, which a standalone server does not need.
func listen(system *actor.ActorSystem, cfg *config.Config, options Options) (*link.Network, error) {
	if !cfg.Ensemble() {
		return nil, nil
	}
	security, err := security(cfg, options.Log)
	if err != nil {
		return nil, err
	}
	self := cfg.Self()
	o := link.NetworkOptions{System: system, Self: cfg.MyID, Security: security, Log: options.Log, PeerTimeout: cfg.PeerTimeout, Dial: options.Dial, SelfManaged: cfg.Gather.Enabled(),
		NoServerID: cfg.Gather.Enabled() && cfg.MyID == 0, Bind: cfg.BindAddress(), IPv4Only: cfg.Keeper.RaftIPv4, Addresses: make(map[wire.ServerID]string)}
	for _, s := range cfg.OtherServers() {
		o.Addresses[s.ID] = s.QuorumAddress()
	}
	o.Resolver = resolver.New(resolver.Options{NameServer: cfg.Gather.DNS, CacheStore: resolver.DiskCache{DataDir: cfg.DataDir, Options: options.Persistence}, Log: options.Log})
	if o.SelfManaged { // with discovery, use the advertised address, since the stored one may be outdated
		o.FallBackToAnyPort = cfg.NeedsBootstrap() && cfg.Gather.IsPortAmbiguous()
		self.Host, _, _ = net.SplitHostPort(cfg.Gather.Own) // the host stays "" if ensemble.address is not set
	}
	if ip := net.ParseIP(self.Host); ip != nil && !ip.IsUnspecified() && len(self.More) == 0 {
		o.LocalAddress = self.Host
	}
	return link.Listen(o)
}

// security returns how peers are authenticated: by certificates, by the quorum secret, or only by address.
func security(cfg *config.Config, log zerolog.Logger) (link.Security, error) {
	switch {
	case cfg.QuorumTLS != nil:
		return certificateSecurity(cfg.QuorumTLS, log)
	case len(cfg.QuorumSecret) > 0:
		return secretSecurity(cfg)
	}
	return link.AuthByAddress(), nil
}

// Addr returns the address of the client port.
func (s *Server) Addr() net.Addr { return s.addr }

// Recovered is closed once the snapshot and the WAL are loaded. After that, an ensemble member waits only for its
// peers.
func (s *Server) Recovered() <-chan struct{} { return s.recovered }

// Serving is closed when the server first serves clients.
func (s *Server) Serving() <-chan struct{} { return s.serving }

// Done is closed when the server has stopped, because of Stop or an error.
func (s *Server) Done() <-chan struct{} { return s.done }

// Gone returns a channel that is closed when the last of the server's actors has stopped, which is after Done.
func (s *Server) Gone() <-chan struct{} { return s.gone }

// Err returns the error that has stopped the server, or nil after Stop. It is valid once Done is closed.
func (s *Server) Err() error { return s.err }

// Stop shuts the server down gracefully: it disconnects clients, completes pending disk writes and closes the files. It
// waits at most ten seconds.
func (s *Server) Stop() {
	s.stopOnce.Do(func() { s.system.Root.Send(s.root, &stop{}) })
	select {
	case <-s.done:
	case <-time.After(stopTimeout):
	}
}

// Lives is the liveness check: it reports whether the actors respond in time, with or without a quorum. It also returns
// true once the server has stopped.
func (s *Server) Lives(within time.Duration) bool {
	select {
	case <-s.done:
		return true
	default:
	}
	_, err := s.system.Root.RequestFuture(s.root, &gateway.Ping{}, within).Result()
	return err == nil
}

// Describe returns the data tree's statistics. If lists is true, they include all sessions and watches. The result is
// nil while the server is not serving.
func (s *Server) Describe(lists bool, within time.Duration) (*responder.TreeStats, error) {
	answer, err := s.system.Root.RequestFuture(s.root, &tree.GetStats{IncludeLists: lists}, within).Result()
	if err != nil {
		return nil, fmt.Errorf("the server's data tree statistics could not be read within %v: %w", within, err)
	}
	d, _ := answer.(*responder.TreeStats)
	return d, nil
}

// pids returns the PIDs of all actors of a kind.
func (s *Server) pids(kind string) (pids []*actor.PID) {
	for _, shard := range s.system.ProcessRegistry.LocalPIDs.LocalPIDs {
		shard.IterCb(func(id string, _ any) {
			if supervise.ActorKind(id) == kind {
				pids = append(pids, actor.NewPID(s.system.Address(), id))
			}
		})
	}
	return pids
}
