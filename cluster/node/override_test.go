package node

import (
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func votersUpTo(last wire.ServerID) (c quorum.Config) {
	for id := range last {
		c.Voters = append(c.Voters, id+1)
	}
	return c
}

func TestMachine_OverridesTheVotersOnlyWhileTheirQuorumIsUnreachable(t *testing.T) {
	for name, c := range map[string]struct {
		stored, file    wire.ServerID // the number of voters
		linked, answers wire.ServerID
		peersLeader     wire.ServerID
		peerIsEmpty     bool
		forgotten       bool
		hasServed       bool
		want            bool
	}{
		"three of five are lost":         {stored: 5, file: 2, linked: 2, want: true},
		"half are lost, and one is new":  {stored: 4, file: 5, linked: 2, want: true},
		"the key is forgotten":           {stored: 5, file: 2, linked: 2, forgotten: true},
		"the outage is a later one":      {stored: 5, file: 2, linked: 2, hasServed: true},
		"no edit":                        {stored: 5, file: 5, linked: 2},
		"a quorum is linked":             {stored: 3, file: 1, linked: 2},
		"a lost voter runs again, empty": {stored: 3, file: 1, linked: 2, peerIsEmpty: true, want: true},
		"a quorum answers probes":        {stored: 5, file: 2, linked: 2, answers: 3},
		"a peer has a leader":            {stored: 5, file: 2, linked: 2, peersLeader: 5},
		"a linked peer leads":            {stored: 5, file: 2, linked: 2, peersLeader: 2, want: true},
		"growth during a partition":      {stored: 3, file: 5, linked: 4},
	} {
		config, err := votersUpTo(c.file).WithStoredRules(votersUpTo(c.stored).Rules())
		if err != nil {
			t.Fatal(err)
		}
		f := LocalState{Config: config}
		m := New(Options{Self: 1, ProbeInterval: time.Second, InitTimeout: time.Minute, MayOverrideRules: !c.forgotten})
		m.hasServed = c.hasServed
		m.PeerConnected(c.linked, 0, false)
		if c.peersLeader != 0 {
			m.Received(c.linked, &peermsg.Notification{State: peermsg.Following, Leader: c.peersLeader})
		}
		if c.peerIsEmpty {
			m.Received(c.linked, &peermsg.Notification{LogPosition: peermsg.LogPosition{LostLog: true}})
		}
		for second := 1; second <= 12; second++ {
			m.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: c.answers}, true)
			m.Tick(f)
			if want := c.want && second > 10; m.OverridesRules() != want {
				t.Errorf("%s: overrides after %d s: %t, want %t", name, second, !want, want)
			}
		}
		m.PeerConnected(3, 0, false)
		if m.Tick(f); m.OverridesRules() {
			t.Errorf("%s: the override outlasts the return of a quorum", name)
		}
	}
}

func TestOverride_RestartsTheElectionOnceAndEndsWhenTheServerServes(t *testing.T) {
	file := quorum.Config{Voters: ids{1, 4, 5, 6}}
	config, err := file.WithStoredRules(votersUpTo(3).Rules())
	if err != nil {
		t.Fatal(err)
	}
	f := LocalState{Config: config}
	m := New(Options{Self: 1, ProbeInterval: time.Second, InitTimeout: time.Minute, MayOverrideRules: true})
	countsByFile := func() bool {
		effects := m.OnLogFlushed(whole)
		return !effects[len(effects)-1].(StartElection).Electorate(config).IsVoter(2)
	}
	m.OnPeerLineage(f, peermsg.SplitBrainInfo{Server: 2}, true) // its last answer
	before := countsByFile()
	restarts := 0
	for range 60 {
		if has[FlushLog](m.Tick(f)) {
			restarts++
		}
	}
	if after := countsByFile(); before || !after || restarts != 1 {
		t.Errorf("counts by the file: %t, and %t after %d restarts; want false, and true after 1", before, after, restarts)
	}
	m.Elected(m.lastElectionID, 1)
	if m.OnRoleServing(); m.OverridesRules() {
		t.Error("the override outlasts the outage")
	}
}

func TestOverride_ForcesNewWeightsButNoHalfFinishedGrowth(t *testing.T) {
	weighted := votersUpTo(3)
	require.NoError(t, weighted.Groups.Set("group.1", "1:2:3"))
	require.NoError(t, weighted.Groups.Set("weight.1", "3"))
	reweighted, err := weighted.WithStoredRules(votersUpTo(3).Rules())
	require.NoError(t, err)
	growing, err := votersUpTo(5).WithStoredRules(append(votersUpTo(3).Rules(), votersUpTo(5).Rules()...))
	require.NoError(t, err)
	m := New(Options{Self: 1})
	if weights, growth := m.storedQuorumSeemsLost(reweighted), m.storedQuorumSeemsLost(growing); !weights || growth {
		t.Errorf("forces the weights: %t, the growth: %t; want only the weights", weights, growth)
	}
}
