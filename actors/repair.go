package actors

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/repair"
	"troupe/actors/ensemble/replica"
	"troupe/actors/supervise"
	"troupe/wire/peermsg"
)

// Messages from the root actor's scrub and repair goroutines.
type (
	// scrubbed reports that the background check of the data files (scrub) has found corruption, and that the ensemble
	// keeps its quorum if this server goes offline for a repair.
	scrubbed struct {
		task   *diskTask
		damage error
	}
	// repaired reports the outcome of a repair.
	repaired struct{ err error }
)

// diskTask is a goroutine that checks the data files for corruption (scrub) or repairs them. Invariant: at most one
// runs at a time.
type diskTask struct {
	cancel context.CancelFunc
	done   chan struct{}
}

// startRepairer creates the Repairer, and lets it answer peers that ask for this server's health before they repair
// their own corrupt data.
func (r *root) startRepairer() {
	o := r.replica
	r.repairer = &repair.Repairer{Config: o.Config, Network: o.Network, Metrics: o.Metrics, Log: o.Log}
	if o.Network != nil {
		o.Network.SetHealthHandler(func() peermsg.Health { return r.repairer.Health(r.server.txlog.Load()) })
	}
}

// startTask cancels the running scrub or repair, and calls the given function in a new goroutine once that task has
// ended.
func (r *root) startTask(do func(context.Context, *diskTask)) {
	ctx, cancel := context.WithCancel(context.Background())
	previous, t := r.task, &diskTask{cancel, make(chan struct{})}
	r.task = t
	go func() {
		defer close(t.done)
		previous.stop()
		do(ctx, t)
	}()
}

// stop cancels the task, and waits until it has finished reading a file or moving corrupt files aside. t may be nil.
func (t *diskTask) stop() {
	if t != nil {
		t.cancel()
		<-t.done
	}
}

// startScrub starts the background check for corruption on the files that the replica has just opened.
func (r *root) startScrub(c actor.Context) {
	if r.replica.Persistence.Open != nil { // an in-memory or fault-injecting disk is not scrubbed
		r.replica.Metrics.Disk.Damaged.Store(false)
		return
	}
	self, sys, state, log := c.Self(), c.ActorSystem().Root, r.server.state.Load(), r.server.txlog.Load()
	r.startTask(func(ctx context.Context, t *diskTask) {
		r.repairer.LoadRepairHistory()
		if damage := r.repairer.Scrub(ctx, state, log); damage != nil {
			sys.Send(self, &scrubbed{t, damage})
		}
	})
}

// onScrubbed handles corruption that the scrub has found. It shuts the replica down gracefully before the repair, so
// that a leader transfers its leadership first.
func (r *root) onScrubbed(c actor.Context, m *scrubbed) {
	if m.task == r.task && !r.stopping { // ignore a stale result: the replica has reopened its files since
		r.corruption = m.damage
		c.Send(r.replicaPID, &replica.Close{})
	}
}

// onReplicaEnded starts a repair if err is repairable corruption, and otherwise stops the server with err.
func (r *root) onReplicaEnded(c actor.Context, err error) {
	r.corruption = nil
	if err == nil || r.stopping {
		r.beginShutdown(c, err)
		r.finish(c)
		return
	}
	if refused := repair.CheckRepairable(r.replica.Config, err, time.Now()); refused != nil {
		r.beginShutdown(c, refused)
		r.finish(c)
		return
	}
	r.markRecovered() // local recovery is over: from now on, startup waits only for the peers
	self, sys := c.Self(), c.ActorSystem().Root
	r.startTask(func(ctx context.Context, _ *diskTask) {
		r.repairer.LoadRepairHistory()
		sys.Send(self, &repaired{r.repairer.Repair(ctx, err)})
	})
}

func (r *root) onRepaired(c actor.Context, m *repaired) {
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
	if !r.recovered {
		r.recovered = true
		close(r.server.recovered)
	}
}
