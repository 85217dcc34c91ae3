package replica

import (
	"slices"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/health"
	"troupe/persistence/metadata"
	"troupe/wire"
)

// An ensemble may have bootstrapped empty while a voter with data was down. The members persist which voters were
// unreachable, and warn the operator until those have connected.

// loadAbsentVoters restores the warnings about voters that were unreachable at bootstrap.
func (e *ensemble) loadAbsentVoters() error {
	unreachableAtBootstrap, err := metadata.UnreachableAtBootstrap(e.r.o.Config.DataDir, e.r.o.Persistence.Files)
	e.warnAbsentVoters(unreachableAtBootstrap)
	return err
}

func (e *ensemble) warnAbsentVoters(unreachableAtBootstrap []wire.ServerID) {
	for _, id := range unreachableAtBootstrap {
		what := reason.BootstrappedWithoutVoters.New(id)
		e.unreachableAtBootstrap.Store(id, true)
		e.r.o.Metrics.PeerWarnings.Set(id, what)
		e.r.o.Log.Warn().Str("code", reason.BootstrappedWithoutVoters.Code()).Int64("peer", int64(id)).Msg(what.Text)
	}
}

// RecordAbsentVoters implements peer.Ensemble. It persists which voters were unreachable when the ensemble
// bootstrapped empty, and warns about them.
func (e *ensemble) RecordAbsentVoters(unreachableAtBootstrap []wire.ServerID) {
	if len(unreachableAtBootstrap) > 0 {
		e.warnAbsentVoters(unreachableAtBootstrap)
		e.r.busy.Go(e.storeUnreachable)
	}
}

// SetPeerWarning implements peer.Ensemble.
func (e *ensemble) SetPeerWarning(about wire.ServerID, what health.Reason) {
	e.r.o.Metrics.PeerWarnings.Set(about, what)
	if _, was := e.unreachableAtBootstrap.Load(about); was && what.Text == "" {
		e.unreachableAtBootstrap.Delete(about)
		e.r.busy.Go(e.storeUnreachable)
	}
}

// DataConflict implements peer.Ensemble.
func (e *ensemble) DataConflict(id wire.ServerID) health.Reason {
	if w := e.r.o.Metrics.PeerWarnings.Get(id); w.Code == reason.RestoreConflict.Code() || w.Code == reason.ClusterIDMismatch.Code() {
		return w
	}
	return health.Reason{}
}

func (e *ensemble) storeUnreachable() {
	e.storing.Lock()
	defer e.storing.Unlock()
	var ids []wire.ServerID
	for id := range e.unreachableAtBootstrap.Range {
		ids = append(ids, id.(wire.ServerID))
	}
	slices.Sort(ids)
	if err := metadata.SetUnreachableAtBootstrap(e.r.o.Config.DataDir, e.r.o.Persistence.Files, ids); err != nil {
		e.r.o.Log.Warn().Str("code", "absent_voters_not_stored").Err(err).Msg("cannot save the list of voters that were unreachable at bootstrap; after a restart, this server will no longer warn that those voters may have other data")
	}
}
