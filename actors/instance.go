package actors

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/clientconn/audit"
	"troupe/actors/clientconn/gateway"
	"troupe/actors/config"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/ensemble/replica"
	"troupe/actors/ensemble/resolver"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
)

// lifecycle signals the stages of a server. Each channel is closed once.
type lifecycle struct {
	recovered, serving, done, gone chan struct{}
	err                            error // set before done is closed
}

func newLifecycle() *lifecycle {
	return &lifecycle{recovered: make(chan struct{}), serving: make(chan struct{}), done: make(chan struct{}), gone: make(chan struct{})}
}

// instance is a server's actor system and ports. It lasts as long as the server keeps its id.
type instance struct {
	*lifecycle
	system         *actor.ActorSystem
	root           *actor.PID
	actors         *supervise.Registry
	network        *link.Network       // nil for a standalone server
	credentials    *credentialComparer // nil for a standalone server
	addr           net.Addr
	tlsAddr        net.Addr // nil without a TLS-only port
	snapshot       atomic.Pointer[snapshot.Snapshot]
	wal            atomic.Pointer[wal.Log]
	config         *config.Config
	storageOptions persistence.Options
	stalls         *stallMonitor
	auditLog       *audit.Log // nil if it is disabled
}

// onFilesOpened stores the snapshot store and the WAL for Server's methods. It is called whenever the replica opens its files.
func (in *instance) onFilesOpened(state *snapshot.Snapshot, log *wal.Log) {
	in.snapshot.Store(state)
	in.wal.Store(log)
}

// startInstance opens the ports, spawns the actors, and makes them the current instance. It fails only if it cannot listen.
func (s *Server) startInstance(cfg *config.Config, o Options) (*instance, error) {
	in := &instance{lifecycle: newLifecycle(),
		system: actor.NewActorSystem(actor.WithDeadLetterThrottleCount(1),
			actor.WithDeadLetterThrottleInterval(10*time.Millisecond), actor.WithDeadLetterRequestLogging(false),
			actor.WithLoggerFactory(supervise.LoggerFactory(o.Log)))}
	in.actors = newActorRegistry(o.Events)
	in.system.Extensions.Register(in.actors) // before the first actor is spawned: extensions have no lock
	in.auditLog = o.AuditLog
	if o.AuditLog != nil {
		in.system.Extensions.Register(&tree.Auditor{OnRecord: o.AuditLog.Add, Log: o.AuditLog})
	} else if o.Audit != nil {
		in.system.Extensions.Register(&tree.Auditor{OnRecord: o.Audit})
	}
	control := newAdmission(cfg, o.Events, o.Log)
	in.system.Extensions.Register(control)
	if o.World != nil {
		in.system.Extensions.Register(o.World)
	}
	network, err := listenOnQuorumPort(in.system, cfg, o) // open the quorum port first, since an open client port signals that the server has started
	if err != nil {
		in.system.Shutdown()
		return nil, err
	}
	own := *cfg
	ports, err := openClientPorts(&own, o.Events, o.Log)
	if err != nil {
		if network != nil {
			network.Close()
		}
		return nil, err
	}
	// On macOS the admin socket is a file in this directory, and is bound while the replica is still starting. The ports come
	// first: if root's attempt fails on them, it must not leave a directory that the server's user cannot open.
	if o.Persistence.Files == nil {
		_ = persistence.CreateDataDir(cfg.DataDir, cfg.DataLogDir) // the replica meets the same error, and reports it
	}
	in.addr, in.tlsAddr = ports.addrs()
	o.Persistence.NoSync = !cfg.ForceSync
	in.config, in.storageOptions = &own, o.Persistence
	published := state.New()
	registry := metrics.NewRegistryOf(published)
	in.stalls = newStallMonitor(in, published, o)
	o.Persistence.OnAppend = func(last wire.Zxid, records int, took time.Duration) {
		published.NoteLogged(last, time.Now())
		registry.ObserveWALAppend(last, records, took)
	}
	o.Persistence.OnCheckpoint = registry.ObserveCheckpoint
	o.Persistence.OnOpen = in.onFilesOpened
	r := &root{server: in, log: o.Log, replica: replica.Options{Config: &own, Persistence: o.Persistence,
		State: published, Metrics: registry, Log: o.Log, Events: o.Events, Network: network, ProcessID: rand.Uint64() | 1, RolloverCounter: o.LastCounter,
		OthersAreQuorum: &in.stalls.othersAreQuorum, OnLeftBehind: in.stalls.leftBehind.Store, RoleMayBeStale: in.stalls.roleMayBeStale,
		MaxSilence: maxSilence(cfg, o), OnStoppingAfterFailure: in.stalls.setStoppingAfterFailure},
		gateway: gateway.Options{Admission: control, Listener: ports.plain, TLSListener: ports.secure, TLS: ports.tlsPolicy, Config: &own,
			FourLetterWords: o.Words(&own, registry), State: published, Metrics: registry, Log: o.Log, Events: o.Events, Connections: &in.stalls.connections,
			MaxLeaderWait: o.MaxLeaderWait}}
	if o.World != nil {
		r.gateway.HoldsReads = o.World.HoldsReads
	}
	props := supervise.Props(o.Log, "server", func() actor.Actor { return r }).Configure(actor.WithGuardian(r))
	runningServers.serverStarted()
	in.root, err = in.system.Root.SpawnNamed(props, "server")
	if err != nil {
		runningServers.serverStopped()
		return nil, errors.Join(fmt.Errorf("root actor: %w", err), ports.close())
	}
	in.network = network
	if network != nil {
		in.credentials = startCredentialComparer(in.config, network, in.done)
	}
	s.instance.Store(in)
	go in.stalls.run()
	if network != nil {
		network.Requests().Handle(func(h *peerrpc.Handlers) { h.Usage = s.usageForPeers })
	}
	return in, nil
}

// maxSilence returns how long a server that hears no quorum keeps its links. A test that shortens the wait for a leader
// expects a partition to take effect after peerTimeout.
func maxSilence(cfg *config.Config, o Options) time.Duration {
	if o.MaxLeaderWait != 0 {
		return 0
	}
	return time.Duration(cfg.SyncLimit) * cfg.TickTime
}

// listenOnQuorumPort opens the quorum port, which a standalone server does not need.
func listenOnQuorumPort(system *actor.ActorSystem, cfg *config.Config, options Options) (*link.Network, error) {
	if !cfg.Ensemble() {
		return nil, nil
	}
	security, err := peerSecurity(cfg, options.Events, options.Log)
	if err != nil {
		return nil, err
	}
	o := link.NetworkOptions{System: system, Self: cfg.MyID, Security: security, Log: options.Log, PeerTimeout: cfg.PeerTimeout,
		MaxSilence: maxSilence(cfg, options), Dial: options.Dial, LocalAddress: cfg.SourceAddress(), SelfManaged: cfg.Gather.Enabled(),
		NoServerID: cfg.Gather.Enabled() && cfg.MyID == 0, Bind: cfg.BindAddress(), IPv4Only: cfg.Keeper.RaftIPv4, Addresses: make(map[wire.ServerID]string)}
	for _, s := range cfg.OtherServers() {
		o.Addresses[s.ID] = s.QuorumAddress()
	}
	o.Resolver = resolver.New(resolver.Options{NameServer: cfg.Gather.DNS,
		CacheStore: resolver.DiskCache{DataDir: cfg.DataDir, Options: options.Persistence}, Log: options.Log})
	o.FallBackToAnyPort = o.SelfManaged && cfg.NeedsBootstrap() && cfg.Gather.IsPortAmbiguous()
	return link.Listen(o)
}

// peerSecurity returns how peers are authenticated: by certificates, by the quorum secret, or only by address.
func peerSecurity(cfg *config.Config, events *event.Bus, log zerolog.Logger) (quorumport.Security, error) {
	switch {
	case cfg.QuorumTLS != nil:
		return certificateSecurity(cfg, events, log)
	case len(cfg.QuorumSecret) > 0:
		return secretSecurity(cfg)
	}
	return quorumport.AuthByAddress(), nil
}
