package zab

import (
	"testing"

	"troupe/cluster/backlog"
)

func TestLeader_KeepsASilentLearnerButReportsItAsDown(t *testing.T) {
	r := withWriteInFlight(t)
	r.step(LinkBacklog{Peer: 2, Estimate: backlog.Estimate{IsSilent: true}})
	if p := r.l.Stats().Progress; !r.l.HasSilentLearner() || len(p) != 2 || p[0].Server != 3 {
		t.Errorf("progress = %+v, silent = %v; want no server 2, and a silent learner", p, r.l.HasSilentLearner())
	}
	wantEffect[ProgressReport](t, r.step(Flush{}).out, true)
	r.step(LinkBacklog{Peer: 2, Estimate: backlog.Estimate{IsSilent: true}})
	wantEffect[ProgressReport](t, r.step(Flush{}).out, false)
	r.step(LinkBacklog{Peer: 2})
	if p := r.l.Stats().Progress; r.l.HasSilentLearner() || len(p) != 3 {
		t.Errorf("progress = %+v, silent = %v; want all learners back", p, r.l.HasSilentLearner())
	}
}
