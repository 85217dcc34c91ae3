package members

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/bootstrap"
	"troupe/cluster/health"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// An ensemble may have had its first election while a voter with data was down. The members persist which voters were
// unreachable, and warn the operator until those have connected.

// peerWarnings shows operators what is wrong with other servers.
type peerWarnings struct {
	o      Options
	actors *actorRefs
	absent sync.Map // the ids for which WarnOfAbsentVoters holds, also while another warning is shown instead
	// hasEarlierMigration says by id whether the last handshake has shown the tree of an earlier migration.
	hasEarlierMigration sync.Map
}

// StoreAbsentVoters implements peer.Ensemble.
func (w *peerWarnings) StoreAbsentVoters(voters []wire.ServerID) {
	w.actors.send(&votersAbsent{voters})
}

// WarnOfAbsentVoters implements peer.Ensemble. A refused handshake says more, so its warning stays.
func (w *peerWarnings) WarnOfAbsentVoters(voters []wire.ServerID) {
	for _, id := range voters {
		w.absent.Store(id, true)
		if w.o.State.Warnings.Get(id).Text != "" {
			continue
		}
		what := reason.BootstrappedWithoutVoters.New(id)
		w.o.State.Warnings.Set(id, what)
		w.o.Log.Warn().Str("code", reason.BootstrappedWithoutVoters.Code()).Int64("peer", int64(id)).Msg(what.Text)
	}
}

// SetPeerWarning implements peer.Ensemble.
func (w *peerWarnings) SetPeerWarning(about wire.ServerID, what health.Reason) {
	w.o.State.Warnings.Set(about, what)
	if what.Text == "" {
		w.absent.Delete(about)
		w.actors.send(&warningCleared{about})
	}
}

// EndStandaloneWarning implements peer.Ensemble.
func (w *peerWarnings) EndStandaloneWarning(id wire.ServerID) {
	w.o.State.Warnings.Set(id, health.Reason{})
	if _, isAbsent := w.absent.Load(id); isAbsent {
		w.WarnOfAbsentVoters([]wire.ServerID{id})
	}
}

// DataConflict implements peer.Ensemble.
func (w *peerWarnings) DataConflict(id wire.ServerID) health.Reason {
	switch what := w.o.State.Warnings.Get(id); what.Code {
	case reason.RestoreConflict.Code(), reason.RecoveryConflict.Code(), reason.ClusterIDMismatch.Code(), reason.StandaloneDataDiffer.Code():
		return what
	}
	return health.Reason{}
}

func (a *membersActor) onVotersAbsent(m *votersAbsent) {
	a.absentVoters = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.absentVoters, m.voters))))
	a.storeAbsentVoters()
}

func (a *membersActor) onWarningCleared(m *warningCleared) {
	if i := slices.Index(a.absentVoters, m.peer); i >= 0 {
		a.absentVoters = slices.Delete(a.absentVoters, i, i+1)
		a.storeAbsentVoters()
	}
}

func (a *membersActor) storeAbsentVoters() {
	text := quorum.JoinIDs(a.absentVoters, " ")
	a.writeMetadata("absent_voters_not_stored", func() error {
		return a.updateMemberState(func(p *bootstrap.MemberState) { p.AbsentVoters = text })
	})
}

// parseServerIDs parses ids that spaces separate. The text comes from a checksummed file, so it is well-formed.
func parseServerIDs(text string) (ids []wire.ServerID) {
	for word := range strings.FieldsSeq(text) {
		if id, err := strconv.ParseInt(word, 10, 64); err == nil {
			ids = append(ids, wire.ServerID(id))
		}
	}
	return ids
}
