package peer

import (
	"slices"
	"testing"

	"troupe/cluster/health"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
)

// warningEnsemble is a fake Ensemble that records the servers whose warnings are cleared.
type warningEnsemble struct {
	Ensemble
	cleared []wire.ServerID
}

// SetPeerWarning implements Ensemble.
func (e *warningEnsemble) SetPeerWarning(about wire.ServerID, _ health.Reason) {
	e.cleared = append(e.cleared, about)
}

// While a standalone server grows, the other voters observe for a moment. Their warnings of an absent voter must outlast that.
func TestPeer_KeepsTheWarningAboutAVoterThatObservesDuringGrowth(t *testing.T) {
	file := quorum.Config{Voters: []wire.ServerID{1, 2, 3}, Observers: []wire.ServerID{4}}
	growing := quorum.Config{Voters: []wire.ServerID{1}, Observers: []wire.ServerID{2, 3, 4}, Static: &quorum.Static{File: file}}
	e := &warningEnsemble{}
	p := New(Options{Self: 2, Ensemble: e, RecoveredLog: zab.RetainedState{Config: growing}})
	p.reviewOptionalLinks(nil)
	if want := []wire.ServerID{4}; !slices.Equal(e.cleared, want) {
		t.Errorf("cleared the warnings about %v, want only %v", e.cleared, want)
	}
}
