package actors

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/ensemble/repair"
	"troupe/actors/ensemble/replica"
	"troupe/actors/ensemble/resolver"
	"troupe/actors/supervise"
	"troupe/persistence"
	"troupe/wire/peermsg"
)

// Messages from the root actor's repair goroutine.
type (
	// repairBegun reports that the server's files are damaged, and that it may repair them.
	repairBegun struct{}
	// repairFinished reports the outcome of a repair.
	repairFinished struct{ err error }
	// repairRefused reports the error with which a damaged server exits.
	repairRefused struct{ err error }
)

// diskTask is a goroutine that watches the data files or repairs them. Invariant: at most one
// runs at a time.
type diskTask struct {
	cancel context.CancelFunc
	done   chan struct{}
}

// startRepairer creates the Repairer, and lets it answer peers that ask for this server's health before they repair
// their own corrupt data.
func (r *root) startRepairer() {
	o := r.replica
	r.repairer = &repair.Repairer{Config: o.Config, State: o.State, Metrics: o.Metrics, Log: o.Log, Events: o.Events,
		LogWait: r.server.stalls.storageWait, FilesUnusable: &r.server.stalls.onlyCopy}
	if o.Network != nil {
		r.repairer.Peers = o.Network.Requests()
		o.Network.Requests().Handle(func(h *peerrpc.Handlers) {
			h.Health = func() peermsg.Health { return r.repairer.Health(r.server.wal.Load()) }
		})
	}
}

// startTask cancels the running task, and calls the given function in a new goroutine once that task has
// ended.
func (r *root) startTask(do func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	previous, t := r.diskTask, &diskTask{cancel, make(chan struct{})}
	r.diskTask = t
	go func() {
		defer close(t.done)
		previous.stop()
		do(ctx)
	}()
}

// stop cancels the task, and waits until it has finished reading a file or moving corrupt files aside. t may be nil.
func (t *diskTask) stop() {
	if t != nil {
		t.cancel()
		<-t.done
	}
}

// watchFiles looks after the files that the replica has just opened.
func (r *root) watchFiles(c actor.Context, m *replica.Recovered) {
	r.store = m.Store
	if !m.Store.Watched() { // a simulated disk
		return
	}
	watched := repair.Replica{Store: m.Store, Tree: m.Tree, Root: c.ActorSystem().Root}
	r.startTask(func(ctx context.Context) {
		r.repairer.LoadRepairHistory()
		r.repairer.Watch(ctx, watched)
	})
}

// onReplicaEnded starts a repair if err is repairable corruption, and otherwise stops the server with err.
func (r *root) onReplicaEnded(c actor.Context, err error) {
	if !errors.Is(err, persistence.ErrDamaged) || r.stopping {
		r.exit(c, err)
		return
	}
	self, sys := c.Self(), c.ActorSystem().Root
	r.startTask(func(ctx context.Context) {
		if refused := repair.CheckRepairable(r.replica.Config, err, time.Now()); refused != nil {
			sys.Send(self, &repairRefused{refused})
			return
		}
		sys.Send(self, &repairBegun{})
		r.repairer.LoadRepairHistory()
		sys.Send(self, &repairFinished{r.repairer.Repair(ctx, err)})
	})
}

// exit stops a server whose replica has ended.
func (r *root) exit(c actor.Context, err error) {
	r.beginShutdown(c, err)
	r.stopAllActors(c)
}

func (r *root) onRepaired(c actor.Context, m *repairFinished) {
	switch {
	case r.stopping:
	case m.err != nil:
		r.beginShutdown(c, m.err)
	case r.replica.Config.Gather.Enabled(): // the quarantined files include the server's id, so the configuration must be reloaded
		r.beginShutdown(c, replica.ErrRestartAsMember)
	default:
		c.Stop(r.replicaPID)
		r.spawnReplica(c)
	}
}

func (r *root) spawnReplica(c actor.Context) {
	r.replicaPID = c.SpawnPrefix(supervise.Props(r.log, "replica", func() actor.Actor { return replica.New(r.replica) }), "replica")
}

func (r *root) markRecovered() {
	if !r.hasRecovered {
		r.hasRecovered = true
		close(r.server.recovered)
	}
}

// NewPeerClient returns a client for the quorum ports of a server's peers, for offline commands. The caller closes its
// resolver. It is not part of the stable API.
func NewPeerClient(cfg *config.Config) (*peerrpc.Client, error) {
	auth, err := peerSecurity(cfg, nil, zerolog.Nop())
	if err != nil {
		return nil, err
	}
	names := resolver.New(resolver.Options{NameServer: cfg.Gather.DNS, Log: zerolog.Nop()})
	return &peerrpc.Client{Dialer: quorumport.Dialer{Security: auth, Resolver: names, LocalAddress: cfg.SourceAddress()}}, nil
}
