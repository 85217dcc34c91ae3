package node

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestSplitBrain_IsReportedAgainOnlyIfItChangesOrWorsens(t *testing.T) {
	foreign := with(grownLineage(), func(l *peermsg.SplitBrainInfo) { l.ClusterID = "other"; l.Server = 7 })
	clone := with(otherFollower(), forked, func(l *peermsg.SplitBrainInfo) { l.ProcessID = cloneProcess })
	f := newFollower()
	f.state.HasClientWrites = true
	for i, c := range []struct {
		after            int // seconds
		address          string
		peer             peermsg.SplitBrainInfo
		reported, severe bool
	}{
		{1, "x", foreign, true, false},
		{1, "y", foreign, false, false},
		{8, "x", foreign, false, false},
		{8, "y", foreign, false, false},
		{8, "y", foreign, true, false}, // x has gone
		{0, "y", with(foreign, notServing), true, false},
		{0, "y", with(foreign, hasFencedItself), true, false},
		{0, "c", with(clone, hasFencedItself), false, false},
		{0, "c", clone, true, true},
		{0, "d", clone, false, false},
	} {
		f.run(t, c.after, new(otherFollower()))
		c.peer.Address = c.address
		effects := f.OnPeerLineage(f.state, c.peer, true)
		if has[ReportSplitBrain](effects) != c.reported {
			t.Fatalf("step %d: effects = %+v, want reported = %t", i, effects, c.reported)
		}
		if c.reported && effects[0].(ReportSplitBrain).SameClusterServes != c.severe {
			t.Errorf("step %d: got %+v, want SameClusterServes = %t", i, effects, c.severe)
		}
	}
}

func TestSplitBrain_NamesClonesOnlyWithinOneCluster(t *testing.T) {
	for cluster, want := range map[string]ids{"e": {2}, "other": nil} {
		f := newFollower()
		f.state.HasClientWrites = true
		f.PeerDisconnected(1)
		peer := with(otherFollower(), forked)
		peer.ClusterID = cluster
		peer.ProcessID = cloneProcess
		peer.LinkedProcesses = map[wire.ServerID]peermsg.LinkedProcess{1: {ProcessID: leaderProcess}}
		if got := f.OnPeerLineage(f.state, peer, true)[0].(ReportSplitBrain).Cloned; !slices.Equal(got, want) {
			t.Errorf("cluster %s: cloned = %v, want %v", cluster, got, want)
		}
	}
}

func TestProbe_ReachesAPeersGroupOnlyInAConflict(t *testing.T) {
	for name, c := range map[string]struct {
		peer            peermsg.SplitBrainInfo
		trusted, probes bool
	}{
		"the same leader":    {otherFollower(), true, false},
		"another history":    {with(otherFollower(), forked), true, true},
		"another leader":     {with(otherFollower(), followsClone), true, true},
		"an untrusted claim": {with(otherFollower(), followsClone), false, false},
	} {
		f := newFollower()
		var effects []Effect
		for range 10 {
			effects = slices.Concat(effects, f.OnPeerLineage(f.state, c.peer, c.trusted), f.Tick(f.state))
		}
		if slices.Contains(effects, Effect(Probe{"c"})) != c.probes || has[ReportSplitBrain](effects) != c.probes {
			t.Errorf("%s: effects = %+v, want a probe and a report: %t", name, effects, c.probes)
		}
	}
}

func TestProbe_KeepsTheLastSeedsAfterAFailedLookup(t *testing.T) {
	s := start(t, 0)
	f := facts(1)
	s.OnSeedsResolved(f, []string{"seed", "self"})
	s.OnProbeResult(f, "seed", nil)
	s.does(s.OnSeedsResolved(f, nil), Probe{"seed"})
}

func TestProbe_OfTheOwnAddressIsOnlyForASoleVoterThatCouldGrow(t *testing.T) {
	const address = "192.0.2.1:2888"
	for _, c := range []struct {
		voters            ids
		reconfig, answers bool
		want              int // in ten seconds
	}{{ids{self}, true, true, 5}, {ids{self}, true, false, 1}, {ids{self}, false, true, 0}, {ids{1, self}, true, true, 0}} {
		s := server{New(Options{Self: self, ProbeInterval: time.Second, Reconfig: c.reconfig}), t}
		f := facts(c.voters...)
		f.Addresses[self] = address
		s.elect(self)
		s.OnRoleServing()
		probes := 0
		for range 10 {
			if slices.Contains(s.Tick(f), Effect(Probe{address})) {
				probes++
			}
			if c.answers {
				s.OnProbeResult(f, address, nil)
			}
		}
		if probes != c.want {
			t.Errorf("%+v: got %d probes", c, probes)
		}
	}
}

// Each probe would otherwise restart the election, and might keep it from ever ending.
func TestProbe_OfALaterMembershipRestartsTheElectionOnce(t *testing.T) {
	s := start(t, 0)
	f := startMember(false).state
	later := with(grownLineage(), reconfiguredLater)
	s.OnLogFlushed(whole)
	s.does(s.OnPeerLineage(f, later, true), ResignLeadership{}, FlushLog{})
	s.does(s.OnPeerLineage(f, later, true))
}

func TestProbe_RemembersABoundedNumberOfConflictingServers(t *testing.T) {
	f := newFollower()
	peer := with(otherFollower(), followsClone)
	for range 2 * maxAddresses {
		peer.ProcessID++
		peer.Members = []string{fmt.Sprint("a", peer.ProcessID), fmt.Sprint("b", peer.ProcessID)}
		f.OnPeerLineage(f.state, peer, true)
	}
	if len(f.disagreements) != maxAddresses || len(f.suspects) != maxAddresses {
		t.Errorf("%d processes and %d addresses are remembered, want %d of each", len(f.disagreements), len(f.suspects), maxAddresses)
	}
}

func TestFence_IsTheOnlyReportOfAFencedServer(t *testing.T) {
	s := start(t, 0)
	f := startMember(false).state
	s.OnLogFlushed(whole)
	s.Fence(Fence{})
	s.does(s.OnPeerLineage(f, with(grownLineage(), forked), true))
	s.does(s.OnPeerLineage(f, with(grownLineage(), reconfiguredLater), true))
}
