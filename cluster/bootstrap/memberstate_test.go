package bootstrap

import (
	"testing"
	"time"

	"troupe/wire/peermsg"
)

// diskHost is a Host that keeps what would survive a crash.
type diskHost struct {
	state, disk MemberState
	request     peermsg.NodeInfo
}

func (h *diskHost) PersistState()                        { h.disk = h.state }
func (h *diskHost) Join(_ string, info peermsg.NodeInfo) { h.request = info }
func (*diskHost) Restart(BecomeMember)                   {}
func (*diskHost) ReportWait(Wait)                        {}
func (*diskHost) NextRound(time.Duration)                {}

func TestPerformStep_DecisionsSurviveARestart(t *testing.T) {
	h := diskHost{disk: MemberState{DiskID: "a", FormerSize: 1}}
	restart := func() *Bootstrapper {
		h.state = h.disk
		return h.state.Bootstrapper(peermsg.NodeInfo{EnsembleSize: 1}, false)
	}
	PerformStep(restart(), &h.state, &h, PromiseInitialCluster{clusterOf("a")})
	if got := restart().NodeInfo().InitialCluster; got != string(clusterOf("a")) {
		t.Errorf("announces %q, want its promise", got)
	}
	PerformStep(restart(), &h.state, &h, PersistEnsembleExists{})
	if wait, _ := restart().Step(DiscoveryRound{ServerLine: lineAt("a")}).(Wait); wait.Cause != MembersUnreachable {
		t.Errorf("got %+v, want to wait for the ensemble that it has seen", wait)
	}
	PerformStep(restart(), &h.state, &h, RequestJoin{"b"})
	if h.request.Request != peermsg.RequestJoin || h.request.DiskID != "a" {
		t.Errorf("sends %+v, want a join request with its disk id", h.request)
	}
	PerformStep(restart(), &h.state, &h, BecomeMember{ID: 4, Membership: "members"})
	if want := (MemberState{DiskID: "a", ServerID: 4, Config: "members", EnsembleExists: true}); h.disk != want {
		t.Errorf("stores %+v, want %+v", h.disk, want)
	}
}

func TestMemberState_RejoinsIfAnOldRequestToLeaveIsCarriedOutAgain(t *testing.T) {
	var m MemberState
	if m.ConfirmLeave(); m.HasLeft {
		t.Error("has left without a request")
	}
	m.RequestLeave()
	m.Observe(MembershipObservation{InMembership: true, Leaving: true, ServedFor: time.Hour})
	if m.ConfirmLeave(); !m.HasLeft {
		t.Error("has not left after the leader's answer")
	}
	if m.RecordStep(BecomeMember{ID: 1}); m.HasLeft {
		t.Error("is no member after it has rejoined")
	}
	if !m.Observe(MembershipObservation{ConfigIsFinal: true}) {
		t.Error("stays removed")
	}
}

func TestMemberState_StaysRemovedByAnOperatorUnlessItAlwaysRejoins(t *testing.T) {
	for _, always := range []bool{false, true} {
		var m MemberState
		m.Observe(MembershipObservation{InMembership: true, Config: "with"})
		rejoins := m.Observe(MembershipObservation{ConfigIsFinal: true, Config: "without", AlwaysRejoin: always})
		if rejoins != always || m != (MemberState{Config: "with", HasLeft: always}) {
			t.Errorf("ensemble.rejoin=%t: rejoins = %t, with the state %+v", always, rejoins, m)
		}
	}
}

func TestMemberState_RejoinsIfItWasRemovedDuringARestartAfterItsRequest(t *testing.T) {
	var m MemberState
	m.RequestLeave()
	if !m.Observe(MembershipObservation{ConfigIsFinal: true}) {
		t.Error("stays removed")
	}
}
