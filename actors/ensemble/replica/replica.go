package replica

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/checkpoint"
	"troupe/actors/data/memory"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/members"
	"troupe/actors/ensemble/reason"
	"troupe/actors/inject"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/internal/ensemble/peer"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	"troupe/cluster/sessions"
	"troupe/persistence"
	"troupe/wire"
)

const (
	// The replica gives up if it has been started maxIncarnations times within incarnationWindow.
	maxIncarnations   = 6
	incarnationWindow = time.Minute
)

// ErrRestartAsMember is the error of a replica whose server has received an id and a membership, and must restart with them.
var ErrRestartAsMember = members.ErrRestartAsMember

// Messages to the parent, the server's root actor.
type (
	// Recovered says that the replica has finished recovering from disk, after a start or restart.
	Recovered struct {
		Store *persistence.Store
		Tree  *actor.PID
	}
	// AwaitingPeers says that the start cannot go on until other servers answer, which may be started only later.
	AwaitingPeers struct{}
	// Serving says that the tree actor and the leader or follower actor (Role) are ready to serve clients.
	Serving struct {
		Tree, Role *actor.PID
		Leader     sessions.LeaderInfo
	}
	// Suspended says that there is no leader. Clients may stay connected and wait for the next one.
	Suspended struct{}
	// Ended says that the replica is stopping its child actors. It restarts them from disk, unless it has received
	// Close or sends Fatal next.
	Ended struct{}
	// RemovedFromEnsemble says that this server is no longer a member, and must restart to rejoin.
	RemovedFromEnsemble struct{}
	// Fatal says that the replica has given up, and why.
	Fatal struct{ Err error }
	// Closed reports that a graceful Close is complete, with any error from closing the files.
	Closed struct{ Err error }
)

// Messages from the parent, the server's root actor. It also sends members.Request, which the replica passes on.
type (
	// Close asks for a graceful shutdown; answered by Closed.
	Close struct{}
)

// Messages that the replica sends to itself.
type (
	// recoveryDone carries the result of recovery from disk.
	recoveryDone struct {
		spawn func(actor.Context) // starts the child actors
		err   error
	}
	// filesClosed says that the WAL and snapshot files are closed, after all child actors have stopped.
	filesClosed struct {
		err      error
		replaced bool // a snapshot from the leader was installed
	}
	// restartIncarnation restarts the replica from disk once the backoff after a failure has elapsed.
	restartIncarnation struct{}
	// takeoverSplitBrain reports a split brain: a client wrote to the old Apache ensemble after the cutover. old describes the
	// write, or is "" once that ensemble has stopped.
	takeoverSplitBrain struct{ old string }
)

// Options configure a Replica.
type Options struct {
	Config          *config.Config
	Persistence     persistence.Options
	State           *state.Server
	Metrics         *metrics.Registry
	Log             zerolog.Logger
	Events          *event.Bus
	Network         *link.Network // nil for a standalone server
	ProcessID       uint64        // identifies this OS process; restarts of the replica do not change it
	RolloverCounter uint32        // the zxid counter at which the epoch rolls over; 0 selects the default
	MaxSilence      time.Duration // see silence.Options
	// The next two tell the stall monitor about the other servers. Both may be nil.
	OthersAreQuorum *atomic.Pointer[func() bool] // gets members.Ensemble.OthersAreQuorum
	OnLeftBehind    func(bool)                   // see peer.Options

	RoleMayBeStale func() bool // see peer.Options
	// OnStoppingAfterFailure is called with true when an actor has failed, and with false once all actors have stopped and the
	// files are closed. It may be nil.
	OnStoppingAfterFailure func(bool)
}

// Replica is the actor that recovers the data from disk, and supervises the WAL, tree, checkpoint and peer actors.
type Replica struct {
	o               Options
	disk            *persistence.Store // nil while no files are open
	busy            *sync.WaitGroup    // goroutines that use the disk, which must end before the files close
	children        map[string]bool    // ids of the children that have not terminated
	starts          []time.Time        // times of the recent restarts, to detect a crash loop
	booting         bool               // recovery from disk is in progress
	ending          bool               // the child actors are stopping, and the files are not closed yet
	closing         bool               // the replica is shutting down, and will not restart
	replace         func() error       // installs a snapshot received from the leader; nil if there is none
	tree            *actor.PID
	peer            *actor.PID
	failure         error             // the error that has stopped the child actors
	members         *actor.PID        // nil unless the peer of an ensemble runs
	ensemble        *members.Ensemble // nil for a standalone server
	peerOptions     peer.Options
	cancelStart     func()      // cancels the recovery
	hasClientWrites atomic.Bool // a client has changed the tree
	oldEnsemble
}

// New returns a Replica actor.
func New(o Options) *Replica {
	return &Replica{o: o, children: make(map[string]bool), oldEnsemble: oldEnsemble{migration: newMigration(o)}}
}

// Receive implements actor.Actor.
func (r *Replica) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started, *restartIncarnation:
		r.start(c)
	case *recoveryDone:
		r.onRecoveryDone(c, m)
	case *apache.TakeoverDone:
		r.onCutover(c, m)
	case *apache.NoLeaderAfterCutover:
		r.onNoLeaderAfterCutover(c)
	case *takeoverSplitBrain:
		r.onTakeoverSplitBrain(m)
	case *peer.Serving:
		if !r.ending {
			if r.members != nil {
				c.Send(r.members, &members.RoleServing{})
			}
			r.onRoleServing(c, m.Role)
			supervise.RecordServing(c)
			r.notifyParent(c, &Serving{Tree: r.tree, Role: m.Role, Leader: m.Leader})
		}
	case *peer.ServingReadOnly:
		if !r.ending {
			r.notifyParent(c, &ServingReadOnly{Tree: r.tree, Role: m.Role})
		}
	case *peer.Unavailable:
		r.o.State.SetUnavailableReason(m.Why)
	case *role.TurnAwayClients, *role.CutOff:
		r.notifyParent(c, m)
	case *peer.Suspended:
		r.notifyParent(c, &Suspended{})
	case *peer.RestartFromSnapshot:
		if !r.ending { // while the children are stopping, the files may already be closed, so the snapshot is discarded
			r.replace = m.Finish
		}
		r.end(c)
	case *peer.Stopped:
		r.end(c)
	case *supervise.ChildFailed:
		r.onFailed(c, m)
	case *actor.Terminated:
		delete(r.children, m.Who.Id)
		r.closeWhenStopped(c)
	case *members.Removed:
		r.notifyParent(c, &RemovedFromEnsemble{})
	case *members.Request:
		if r.members == nil || r.disk == nil || r.ending {
			c.Respond(&members.Reply{PendingReason: "this server has not joined an ensemble yet"})
		} else {
			c.RequestWithCustomSender(r.members, m, c.Sender())
		}
	case *Close:
		r.onClose(c)
	case *filesClosed:
		r.onFilesClosed(c, m)
	}
}

// spawnDataActors starts the WAL, checkpoint and tree actors from the recovered state. It returns the options of the peer.
func (r *Replica) spawnDataActors(c actor.Context, m *logreplay.Data) peer.Options {
	// Read the tree now, because only the tree actor may access it once that is spawned.
	r.observeTree(m.Tree)
	r.o.State.AppliedZxid.Store(uint64(m.Tree.AppliedZxid()))
	r.o.Metrics.Disk.ObserveRecovery(m.Took, m.ReplayTook, m.Replayed.Records)
	cfg := r.o.Config
	log := r.child(c, "txlog", func() actor.Actor { return txlog.New(logreplay.NewRetainingLog(m), r.busy) })
	saver := r.child(c, "checkpoint", func() actor.Actor {
		return checkpoint.New(checkpoint.CountFailures(m.Store, &r.o.Metrics.Checkpoint.Failed), log, m.CheckpointZxid, r.busy)
	})
	r.tree = r.child(c, "tree", func() actor.Actor {
		var onGuessable func(int)
		if cfg.Grants != nil {
			onGuessable = func(n int) { r.o.State.GuessableSessions.Store(int64(n)) }
		}
		t := tree.New(tree.Options{
			Tree: m.Tree, Replayed: m.Replayed, CheckpointWriter: saver,
			CheckpointPolicy: checkpoint.Policy{SnapCount: cfg.SnapCount, MemoryLimit: memory.GoMemoryLimit()},
			ApacheDigest:     r.oldDigest(), Flags: flags(cfg), Log: r.o.Log, Events: r.o.Events, OnApplied: r.onAppliedFunc(m),
			InitialConfigData: listed(cfg.ConfigZnodeData(), m.Tree), ContainerAgeBase: m.ContainerAgeBase, ServingSince: inject.ServerTime(c).UnixMilli(),
			ConfigFilter: cfg.ConfigZnodeFilter(), Expiries: r.o.Metrics.Expiries, OnGuessableSessions: onGuessable,
			Keeper: responder.KeeperInfo{
				Features: wire.AllFeatures &^ cfg.Keeper.Hidden, MaxRequestSize: cfg.JuteMaxBuffer,
				AvailabilityZone: cfg.Keeper.Zone, StandaloneServerLine: cfg.StandaloneServerLine(),
			},
		})
		t.SetTracing(r.o.Metrics.Traces.IsActive)
		if cfg.Grants != nil {
			t.SetGrants(cfg.CurrentGrants)
		}
		t.SetMultiReadLimits(responder.MultiReadLimits{MaxOps: cfg.MultiReadMaxOps, MaxPayloadBytes: cfg.MultiReadMaxBytes})
		return t
	})
	options := r.newPeerOptions(m, log)
	options.ReadOnlyOptions = r.readOnlyOptions()
	options.Node = r.nodeOptions()
	options.PeerTimeout = cfg.PeerTimeout
	options.MaxSilence = r.o.MaxSilence
	options.OnCutOff = r.o.State.SetCutOff
	options.Leader.MaxSnapshotTransfers = cfg.MaxSnapSyncs
	options.LocalSessions = r.newLocalSessions(options.Self)
	options.Leader.LocalSessions = options.LocalSessions != nil
	options.Follower.LocalSessions = options.LocalSessions != nil
	return options
}

// onAppliedFunc returns the function that the tree's actor calls after it has applied records.
func (r *Replica) onAppliedFunc(m *logreplay.Data) func(wire.Zxid, int) {
	return func(last wire.Zxid, records int) {
		r.observeTree(m.Tree)
		r.o.State.AppliedZxid.Store(uint64(last))
		r.o.Metrics.ObserveApplied(last, records)
		m.SetApplied(last)
	}
}

// observeTree publishes the size of the tree, and whether a client has ever changed it.
func (r *Replica) observeTree(t *znode.Tree) {
	r.o.State.Znodes.Store(int64(t.Counts().Nodes))
	if !r.hasClientWrites.Load() {
		root, _ := t.Lookup("/")
		r.hasClientWrites.Store(root.Pzxid != 0 || root.Mzxid != 0)
	}
}

func (r *Replica) child(c actor.Context, kind string, producer actor.Producer) *actor.PID {
	return r.watchChild(c, c.SpawnPrefix(supervise.Props(r.o.Log, kind, producer), kind))
}

// watchChild makes the replica wait for a child before it closes the files.
func (r *Replica) watchChild(c actor.Context, pid *actor.PID) *actor.PID {
	c.Watch(pid)
	r.children[pid.Id] = true
	return pid
}

// onFailed stops all child actors after one of them has failed, so that the replica can restart from disk.
func (r *Replica) onFailed(c actor.Context, m *supervise.ChildFailed) {
	if r.failure == nil {
		r.failure = fmt.Errorf("%s: %v", m.Child.Id, m.Reason)
		if err, ok := m.Reason.(error); ok {
			r.failure = err
		}
		r.reportStoppingAfterFailure(true)
	}
	r.end(c)
}

func (r *Replica) reportStoppingAfterFailure(isStopping bool) {
	if r.o.OnStoppingAfterFailure != nil {
		r.o.OnStoppingAfterFailure(isStopping)
	}
}

// end stops all children. When they have stopped, the files are closed.
func (r *Replica) end(c actor.Context) {
	if r.ending {
		return
	}
	r.ending = true
	r.endWatch()
	if r.disk != nil {
		r.disk.Interrupt()
	}
	r.notifyParent(c, &Ended{})
	for _, pid := range c.Children() {
		c.Stop(pid)
	}
	r.closeWhenStopped(c)
}

func (r *Replica) closeWhenStopped(c actor.Context) {
	if !r.ending || len(r.children) > 0 || r.disk == nil {
		return
	}
	d := r.disk
	busy := r.busy
	replace := r.replace
	r.disk = nil
	r.replace = nil
	self := c.Self()
	root := c.ActorSystem().Root
	go func() {
		busy.Wait()
		d.AwaitRewrite()
		var err error
		if replace != nil {
			err = replace()
		}
		root.Send(self, &filesClosed{errors.Join(err, d.Close()), replace != nil})
	}()
}

// onClose shuts the replica down gracefully and prevents further restarts. If recovery is still running, the files are
// closed as soon as it returns.
func (r *Replica) onClose(c actor.Context) {
	r.closing = true
	r.cancelStart()
	switch {
	case r.disk != nil && !r.ending:
		c.Send(r.peer, &peer.Shutdown{})
	case !r.booting && !r.ending:
		r.notifyParent(c, &Closed{})
	}
}

func (r *Replica) onFilesClosed(c actor.Context, m *filesClosed) {
	r.ending = false
	r.reportStoppingAfterFailure(false)
	r.o.State.SetCutOff(health.Reason{})
	if m.replaced && r.failure == nil {
		r.failure = m.err
	}
	switch {
	case r.closing:
		r.notifyParent(c, &Closed{m.err})
	case m.replaced && m.err == nil:
		r.o.Log.Info().Str("code", "snapshot_loading").Msg("loading the snapshot that was received from the leader")
		supervise.RecordAction(c, c.Self(), supervise.RestartedReplica) // an actor may have failed meanwhile
		r.start(c)
	case errors.Is(r.failure, persistence.ErrDamaged): // a restart would find the same corruption
		r.notifyParent(c, &Fatal{r.failure})
	case r.inCrashLoop():
		r.notifyParent(c, &Fatal{fmt.Errorf("giving up after the server failed and restarted internally %d times within %v; last error: %w",
			len(r.starts), incarnationWindow, r.failure)})
	default:
		pause := 50 * time.Millisecond << len(r.starts)
		r.o.State.SetRole(state.RoleNone)
		r.o.State.SetUnavailableReason(reason.Restarting.New(r.failure))
		restarting := event.Event{Type: event.ReplicaRestarting}
		if failed := supervise.RecordAction(c, c.Self(), supervise.RestartedReplica); len(failed) > 0 {
			restarting.Detail = "actor " + strings.Join(failed, ", ")
		}
		restarting.Emit(r.o.Events, r.o.Log).AnErr("cause", r.failure).AnErr("closing_files", m.err).Int("incarnation",
			len(r.starts)+1).Dur("pause_ms", pause).
			Msg("the server is reloading its data from disk after an internal failure; clients will reconnect and keep their sessions")
		self := c.Self()
		root := c.ActorSystem().Root
		time.AfterFunc(pause, func() { root.Send(self, &restartIncarnation{}) })
	}
}

// inCrashLoop reports whether the replica has been started maxIncarnations times within incarnationWindow.
func (r *Replica) inCrashLoop() bool {
	for len(r.starts) > 0 && time.Since(r.starts[0]) > incarnationWindow {
		r.starts = r.starts[1:]
	}
	return len(r.starts) >= maxIncarnations
}

func (r *Replica) notifyParent(c actor.Context, m any) { c.Send(c.Parent(), m) }
