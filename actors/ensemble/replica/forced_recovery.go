package replica

import (
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/persistence/metadata"
)

// beginForcedRecovery records that the operator lets this server vote although it has lost writes.
func (r *Replica) beginForcedRecovery() {
	event.Event{Type: event.ForcedRecovery, By: event.Operator{Address: event.FromFileChange}}.Emit(r.o.Events, r.o.Log).
		Msg("forced recovery: the configuration lets this server vote although it may have lost acknowledged writes")
	r.warnIfNotRecorded(metadata.BeginForcedRecovery(r.o.Config.DataDir, r.o.Persistence.Files))
}

// completeForcedRecoveryWhenServing records the first epoch that this member serves in after a forced recovery, which
// 'troupe repair' may have begun too.
func (r *Replica) completeForcedRecoveryWhenServing() {
	if r.ensemble == nil {
		return
	}
	// The callback runs in the peer, so it must not read the fields that a restart sets.
	onRoleChange := r.peerOptions.OnRoleChange
	busy := r.busy
	log := r.disk.Log()
	dataDir := r.o.Config.DataDir
	files := r.o.Persistence.Files
	r.peerOptions.OnRoleChange = func(mode state.Role) {
		onRoleChange(mode)
		if mode == state.RoleNone || !log.IsIntact() {
			return
		}
		_, epoch := log.Epochs()
		busy.Go(func() { r.warnIfNotRecorded(metadata.CompleteForcedRecovery(dataDir, files, epoch)) })
	}
}

func (r *Replica) warnIfNotRecorded(err error) {
	if err != nil {
		r.o.Log.Warn().Str("code", "forced_recovery_not_recorded").Err(err).
			Msg("cannot update the record of forced recoveries; a later restore may ask for --timeline")
	}
}
