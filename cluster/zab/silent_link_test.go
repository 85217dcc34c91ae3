package zab

import (
	"testing"

	"troupe/wire"
)

func TestLeader_KeepsASilentLearnerButReportsItAsDown(t *testing.T) {
	r := withWriteInFlight(t)
	r.step(LinkBacklog{Peer: 2, IsSilent: true})
	if p := r.l.Stats().Progress; !r.l.HasSilentLearner() || len(p) != 2 || p[0].Server != 3 {
		t.Errorf("progress = %+v, silent = %v; want no server 2, and a silent learner", p, r.l.HasSilentLearner())
	}
	wantEffect[ProgressReport](t, r.step(Flush{}).out, true)
	r.step(LinkBacklog{Peer: 2, IsSilent: true})
	wantEffect[ProgressReport](t, r.step(Flush{}).out, false)
	r.step(LinkBacklog{Peer: 2})
	if p := r.l.Stats().Progress; r.l.HasSilentLearner() || len(p) != 3 {
		t.Errorf("progress = %+v, silent = %v; want all learners back", p, r.l.HasSilentLearner())
	}
}

func TestLeader_StatsCountOnlyLearnersThatAreHeard(t *testing.T) {
	r := servingThree(t)
	for _, id := range []wire.ServerID{2, 4} {
		r.step(LinkBacklog{Peer: id, IsSilent: true})
	}
	if s := r.l.Stats(); s.Learners != 1 || s.Followers != 1 || s.Observers != 0 {
		t.Errorf("stats = %+v, want only server 3", s)
	}
}
