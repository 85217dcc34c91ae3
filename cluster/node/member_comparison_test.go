package node

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const leaderProcess, cloneProcess = 300, 400

// follower is a member that serves under server 1, and is linked to the other follower, server 2.
type follower struct {
	startedMember
	leaderAnswer *peermsg.SplitBrainInfo
	dials        int // new connections to server 2
	// atAddress, if set, answers new connections to server 2.
	atAddress *peermsg.SplitBrainInfo
}

func newFollower() *follower {
	m := startMember(false)
	m.o.DeposedLeaderTimeout = DeposedLeaderTimeout(time.Second)
	m.leader = 1
	m.OnRoleServing()
	leader := with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.Server, l.ProcessID, l.Leading = 1, leaderProcess, true })
	leader.ConfirmedTenure = 11
	m.PeerConnected(1, leaderProcess, true)
	m.OnLinkLineage(m.state, 1, leader)
	m.PeerConnected(2, otherProcess, false)
	m.OnLinkLineage(m.state, 2, otherFollower())
	return &follower{startedMember: m, leaderAnswer: &leader}
}

func otherFollower() peermsg.SplitBrainInfo {
	return with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.ProcessID, l.ConfirmedTenure = otherProcess, 11 })
}

// followsClone makes a member serve under a second process of server 1, which has continued from zxid (1, 50).
func followsClone(l *peermsg.SplitBrainInfo) {
	l.EpochHistory = l.EpochHistory.AppendAfter(z(1, 50), peermsg.LeaderTenure{First: 2, Number: 22})
	l.ConfirmedTenure = 22
	l.LinkedProcesses = map[wire.ServerID]peermsg.LinkedProcess{1: {ProcessID: cloneProcess}}
}

// run ticks for some seconds, answers the queries, and returns the reports.
func (f *follower) run(t *testing.T, seconds int, second *peermsg.SplitBrainInfo) (reports []ReportSplitBrain) {
	t.Helper()
	answers := map[wire.ServerID]*peermsg.SplitBrainInfo{1: f.leaderAnswer, 2: second}
	for range seconds {
		for effects := f.Tick(f.state); len(effects) > 0; effects = effects[1:] {
			switch e := effects[0].(type) {
			case QueryMember:
				answer := answers[e.Member]
				if e.Member == 2 && e.NewConnection {
					f.dials++
					answer = cmp.Or(f.atAddress, answer)
				}
				effects = append(effects, f.OnQueryResult(f.state, e.Member, answer)...)
			case ReportSplitBrain:
				reports = append(reports, e)
			case StopRole, ReportFenced:
				t.Fatalf("a comparison has stopped the server: %v", effects)
			}
		}
	}
	return reports
}

func TestLinkedMembers_ReportDifferentHistoriesAtOnce(t *testing.T) {
	f := newFollower()
	f.state.AppliedZxid, f.state.LastZxid = z(1, 60), z(1, 60)
	other := with(otherFollower(), followsClone, func(l *peermsg.SplitBrainInfo) { l.AppliedZxid, l.LastZxid = z(2, 5), z(2, 5) })
	reports := f.run(t, 2, &other)
	if len(reports) != 1 || !slices.Equal(reports[0].Cloned, []wire.ServerID{1}) || !reports[0].SameClusterServes {
		t.Fatalf("reports = %+v, want one that names server 1 as cloned", reports)
	}
	if reports := f.run(t, 60, &other); len(reports) != 0 {
		t.Errorf("reports = %+v, want no change while the split brain lasts", reports)
	}
	if reports := f.run(t, 15, new(otherFollower())); len(reports) != 1 || reports[0].Peer != nil {
		t.Errorf("reports = %+v, want the end of the split brain", reports)
	}
}

func TestLinkedMembers_ReportTwoIdleLeadersWithinTenSeconds(t *testing.T) {
	f, other := newFollower(), with(otherFollower(), followsClone)
	if reports := f.run(t, 5, &other); len(reports) != 0 {
		t.Fatalf("reports = %+v, want none while one leader may be deposed", reports)
	}
	if reports := f.run(t, 4, &other); len(reports) != 1 {
		t.Errorf("reports = %+v, want one", reports)
	}
}

func TestLinkedMembers_CompareIdleLeadersWithDifferentClusterIDs(t *testing.T) {
	other := with(otherFollower(), followsClone, func(l *peermsg.SplitBrainInfo) { l.ClusterID = "chosen by the clone" })
	for ownLeaderLeads, want := range map[bool]int{true: 1, false: 0} {
		f := newFollower()
		f.leaderAnswer.Leading = ownLeaderLeads
		if reports := f.run(t, 60, &other); len(reports) != want {
			t.Errorf("own leader leads: %t; reports = %+v, want %d", ownLeaderLeads, reports, want)
		}
	}
}

func TestLinkedMembers_AnotherClusterIDDegradesOnlyIfALinkedProcessHasIt(t *testing.T) {
	other := with(otherFollower(), followsClone, func(l *peermsg.SplitBrainInfo) { l.Server, l.ClusterID = 2, "another" })
	if reports := newFollower().run(t, 70, &other); len(reports) != 1 || !reports[0].SameClusterServes {
		t.Errorf("a linked member: reports = %+v, want one of two leaders", reports)
	}
	f := newFollower()
	other.ProcessID = cloneProcess + 1
	f.atAddress = &other
	if reports := f.run(t, 70, new(otherFollower())); len(reports) != 1 || reports[0].SameClusterServes {
		t.Errorf("another ensemble at a member's address: reports = %+v, want one warning", reports)
	}
}

func TestLinkedMembers_FailoversAreNotReported(t *testing.T) {
	underNewLeader := with(otherFollower(), followsClone)
	for name, play := range map[string]func(*follower) []ReportSplitBrain{
		"the news of the step-down is stuck on a slow link": func(f *follower) []ReportSplitBrain {
			f.leaderAnswer.Leading = false
			return f.run(t, 60, &underNewLeader)
		},
		"the old leader does not answer": func(f *follower) []ReportSplitBrain {
			f.leaderAnswer = nil
			return f.run(t, 60, &underNewLeader)
		},
		"the other member's leader does not answer": func(f *follower) []ReportSplitBrain {
			return f.run(t, 60, new(with(underNewLeader, func(l *peermsg.SplitBrainInfo) { l.ConfirmedTenure = 0 })))
		},
		"the other member is paused in between": func(f *follower) []ReportSplitBrain {
			return slices.Concat(f.run(t, 2, &underNewLeader), f.run(t, 9, nil), f.run(t, 2, &underNewLeader))
		},
	} {
		if reports := play(newFollower()); len(reports) != 0 {
			t.Errorf("%s: reports = %+v, want none", name, reports)
		}
	}
}

func TestSoleVoter_KeepsProbingItsOwnAddress(t *testing.T) {
	for address, want := range map[string]bool{"first:2888": true, "0.0.0.0:2888": false} {
		m, f := New(Options{Self: self, ProbeInterval: time.Second, Reconfig: true}), facts(self)
		f.Addresses[self] = address
		m.leader = self
		m.OnRoleServing()
		if got := slices.Contains(m.Tick(f), Effect(Probe{address})); got != want {
			t.Errorf("%s is probed: %t, want %t", address, got, want)
		}
	}
}

func TestLinkedMembers_LeaderWhoseDiskLacksItsOwnTenureIsNotReported(t *testing.T) {
	f := newFollower()
	f.leader = self
	f.state.AppliedZxid = z(2, 5)
	member := with(otherFollower(), followsClone, func(l *peermsg.SplitBrainInfo) { l.AppliedZxid, l.LastZxid = z(2, 5), z(2, 5) })
	if reports := f.run(t, 60, &member); len(reports) != 0 {
		t.Errorf("reports = %+v, want none", reports)
	}
}

func TestLinkedMembers_DialOnceAMinuteWhileAllIsWell(t *testing.T) {
	f := newFollower()
	f.run(t, 4, new(otherFollower()))
	f.dials = 0
	if f.run(t, 600, new(otherFollower())); f.dials != 10 {
		t.Errorf("%d new connections in ten minutes, want 10", f.dials)
	}
}

func TestLinkedMembers_FindACloneThatOnlyANewConnectionReaches(t *testing.T) {
	for start := range 60 {
		f := newFollower()
		f.run(t, start, new(otherFollower()))
		f.atAddress = new(with(otherFollower(), followsClone, func(l *peermsg.SplitBrainInfo) { l.ProcessID = cloneProcess + 1 }))
		if reports := f.run(t, 70, new(otherFollower())); len(reports) != 1 {
			t.Fatalf("a clone from second %d on: reports = %+v, want one within 70 s", start, reports)
		}
		if reports := f.run(t, 120, new(otherFollower())); len(reports) != 0 {
			t.Fatalf("reports = %+v, want no change while the clone runs", reports)
		}
	}
}

func TestLinkedMembers_DialAfterASignOfTrouble(t *testing.T) {
	for name, sign := range map[string]func(*follower){
		"none":                 func(*follower) {},
		"another link is lost": func(f *follower) { f.PeerDisconnected(1) },
		"a query fails":        func(f *follower) { f.OnQueryResult(f.state, 2, nil) },
		"no leader":            func(f *follower) { f.serving = false },
		"another process calls": func(f *follower) {
			f.OnPeerLineage(f.state, with(otherFollower(), func(l *peermsg.SplitBrainInfo) { l.Server, l.ProcessID = 2, cloneProcess }), false)
		},
		"the leader knows another process": func(f *follower) {
			f.leaderAnswer.LinkedProcesses = map[wire.ServerID]peermsg.LinkedProcess{2: {ProcessID: cloneProcess}}
		},
	} {
		f := newFollower()
		f.run(t, 4, new(otherFollower()))
		f.dials = 0
		sign(f)
		if f.run(t, 4, new(otherFollower())); (f.dials == 0) != (name == "none") {
			t.Errorf("sign of trouble: %s; got %d new connections", name, f.dials)
		}
	}
}

func TestLinkedMembers_AreQueriedOneAtATimeAndFasterInADisagreement(t *testing.T) {
	f := newFollower()
	queries := func(want ...Effect) {
		t.Helper()
		server{f.Machine, t}.does(f.Tick(f.state), append(want, NextTick{time.Second})...)
	}
	answer := func(second peermsg.SplitBrainInfo) {
		f.OnQueryResult(f.state, 1, f.leaderAnswer)
		f.OnQueryResult(f.state, 2, &second)
	}
	f.leaderAnswer.LinkedProcesses = map[wire.ServerID]peermsg.LinkedProcess{2: {ProcessID: otherProcess}}
	queries(QueryMember{1, true}, QueryMember{2, true})
	answer(otherFollower())
	queries()
	queries(QueryMember{1, false}, QueryMember{2, false})
	answer(with(otherFollower(), followsClone))
	queries(QueryMember{1, true}, QueryMember{2, true})
	queries()
	f.PeerDisconnected(2)
	answer(otherFollower())
	queries(QueryMember{1, true})
}

func TestLinkedMembers_DivergedHistoriesAreASplitBrainOnlyIfBothServe(t *testing.T) {
	for name, change := range map[string]func(*follower, *peermsg.SplitBrainInfo){
		"both serve":                    func(*follower, *peermsg.SplitBrainInfo) {},
		"this server is syncing":        func(f *follower, _ *peermsg.SplitBrainInfo) { f.RoleEnded(zab.RoleEnded{}) },
		"the member is syncing":         func(_ *follower, l *peermsg.SplitBrainInfo) { l.Serving = false },
		"this server has no cluster id": func(f *follower, _ *peermsg.SplitBrainInfo) { f.state.Imported = true },
		"the member has no cluster id":  func(_ *follower, l *peermsg.SplitBrainInfo) { l.ClusterID = "" },
	} {
		f := newFollower()
		member := with(otherFollower(), forked)
		change(f, &member)
		if reports := f.run(t, 2, &member); (len(reports) == 1) != (name == "both serve") {
			t.Errorf("%s: reports = %+v", name, reports)
		}
	}
}

func TestLinkedMembers_DisagreementsInSuccessiveFailoversDoNotAddUp(t *testing.T) {
	f := newFollower()
	member := with(otherFollower(), followsClone)
	reports := f.run(t, 5, &member)
	f.state.History = f.state.History.AppendAfter(z(1, 50), peermsg.LeaderTenure{First: 3, Number: 33})
	f.leaderAnswer.EpochHistory = f.state.History
	f.leaderAnswer.ConfirmedTenure = 33
	reports = append(reports, f.run(t, 5, &member)...)
	member.EpochHistory = member.EpochHistory.AppendAfter(z(1, 50), peermsg.LeaderTenure{First: 4, Number: 44})
	member.ConfirmedTenure = 44
	if reports = append(reports, f.run(t, 5, &member)...); len(reports) != 0 {
		t.Errorf("reports = %+v, want none", reports)
	}
}

func TestIsLeftBehind_OnlyWhileALeaderAnswers(t *testing.T) {
	f := newFollower()
	f.RoleEnded(zab.RoleEnded{})
	answers := f.IsLeftBehind()
	f.OnQueryResult(f.state, 1, nil)
	if !answers || f.IsLeftBehind() {
		t.Errorf("left behind = %t, and %t once the leader is silent", answers, f.IsLeftBehind())
	}
}

func TestLinkedMembers_FollowerOfAStalledLeaderReportsNothing(t *testing.T) {
	f := newFollower()
	f.leaderAnswer.ConfirmedTenure = 0
	if reports := f.run(t, 60, new(with(otherFollower(), followsClone))); len(reports) != 0 {
		t.Errorf("reports = %+v, want none", reports)
	}
}
