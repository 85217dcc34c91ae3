package replica

import (
	"cmp"
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/reason"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/persistence/metadata"
	"troupe/wire"
)

// After the cutover, a server that still has follow= in its configuration watches the old ensemble whenever that
// ensemble has a leader. If a client writes there, this server reports a split brain until the old ensemble has stopped.
// It goes on serving: a stop would send its clients to the stale tree.

// watchOldEnsemble starts watching the old Apache ZooKeeper ensemble for client writes, if the cutover has happened.
func (r *Replica) watchOldEnsemble(c actor.Context, sessions apache.SessionTimeouts) {
	cfg := r.o.Config
	if len(cfg.Follow) == 0 || !r.takenOver {
		return
	}
	if r.known.SplitBrainReport != "" { // the old leader's log may no longer reach back to that write
		r.o.State.Warnings.Set(state.OldEnsembleWritesKey, health.Reason{Code: reason.TakeoverSplitBrain.Code(), Text: r.known.SplitBrainReport})
	}
	// A server that was down during the cutover does not know its zxid, and uses the last applied one.
	r.known.CutoverZxid = cmp.Or(r.known.CutoverZxid, wire.Zxid(r.o.State.AppliedZxid.Load()))
	ctx, cancel := context.WithCancel(context.Background())
	r.unwatch = cancel
	self := c.Self()
	root := c.ActorSystem().Root
	old := r.former
	cut := r.known.CutoverZxid
	go old.WatchForSplitBrain(ctx, cut, sessions, func(write string) { root.Send(self, &takeoverSplitBrain{write}) })
}

// endWatch stops watching the old ensemble.
func (r *Replica) endWatch() {
	if r.unwatch != nil {
		r.unwatch()
		r.unwatch = nil
	}
}

// onTakeoverSplitBrain reports that a split brain has begun or ended.
func (r *Replica) onTakeoverSplitBrain(m *takeoverSplitBrain) {
	isSplit := m.old != ""
	wasSplit := r.known.SplitBrainReport != ""
	if r.ending || r.unwatch == nil || isSplit == wasSplit {
		return
	}
	var what health.Reason
	if isSplit {
		what = reason.TakeoverSplitBrain.New(r.known.CutoverZxid, m.old)
		event.Event{Type: event.SplitBrain, Detail: what.Text}.Emit(r.o.Events, r.o.Log).Msg(what.Text)
	} else {
		event.SplitBrainEnded.Emit(r.o.Events, r.o.Log).Msg("the split brain warning is cleared: the other ensemble no longer answers")
	}
	r.o.State.Warnings.Set(state.OldEnsembleWritesKey, what)
	r.known.SplitBrainReport = what.Text
	r.persistMigrationState()
}

// persistMigrationState persists the migration state in the background.
func (r *Replica) persistMigrationState() {
	o := r.o
	known := r.known
	r.busy.Go(func() {
		if err := metadata.SaveMigrationState(o.Config.DataDir, o.Persistence.Files, known); err != nil {
			o.Log.Error().Str("code", "takeover_state_not_stored").Err(err).Msg("cannot store the state of the migration from Apache ZooKeeper")
		}
	})
}
