package node

import (
	"testing"
	"time"

	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestDiagnose_EmptyServerWhoseEnsembleWasWipedIsToldToRejoin: an empty server has joined a group that was then fenced
// and wiped. The usual advice to start the other members cannot help it.
func TestDiagnose_EmptyServerWhoseEnsembleWasWipedIsToldToRejoin(t *testing.T) {
	config := quorum.Config{Voters: []wire.ServerID{other}, Observers: []wire.ServerID{self}}
	facts := LocalState{Config: config, Addresses: map[wire.ServerID]string{self: "self:1", other: "gone:1"}}
	serving := &peermsg.SplitBrainInfo{Server: 2, Address: "a:1", ClusterID: "e", Members: []string{"a:1", "b:1"}, Serving: true}
	m, position := New(Options{Self: self, SelfManaged: true, ProbeInterval: time.Second}), &zab.Position{}
	position.RestoreRetainedState(zab.RetainedState{Config: config})
	for _, phase := range []struct {
		name   string
		lasts  time.Duration
		answer *peermsg.SplitBrainInfo
		want   UnavailableCause
	}{
		{"the ensemble may still link", linkTimeout - time.Second, serving, NoQuorum},
		{"it has not linked", time.Second, serving, Removed},
		{"it has stopped answering", conflictTimeout, nil, NoQuorum},
	} {
		for range phase.lasts / time.Second {
			m.OnProbeResult(facts, "a:1", phase.answer)
			m.Tick(facts)
		}
		if got := m.Diagnose(position).UnavailableCause; got != phase.want {
			t.Errorf("%s: cause = %d, want %d", phase.name, got, phase.want)
		}
	}
}
