package quorum

import (
	"slices"
	"testing"

	"troupe/wire"
)

func TestConfig_ASoleVoterNeedsItsFormerPeersUntilTheChangeEnds(t *testing.T) {
	c := withVoters("1")
	c.Former = []Config{withVoters("123")}
	if voters, err := LastMultiServerVoters(1, c.Rules()); c.IsSoleQuorum(1) || !slices.Equal(voters, c.AllVoters()) {
		t.Errorf("during the change: sole quorum = %t, last voters = %v, %v; want all three", c.IsSoleQuorum(1), voters, err)
	}
	if done := c.WithoutFormerConfigs(); !done.IsSoleQuorum(1) || done.IsSoleQuorum(2) {
		t.Error("after the change, server 1 is not the only quorum")
	}
}

func TestConfig_AnObserverCountsAsAVoterDuringItsPromotion(t *testing.T) {
	c := Config{Voters: []wire.ServerID{1}, Observers: []wire.ServerID{2, 3, 4}, Next: new(withVoters("14"))}
	for id, want := range map[wire.ServerID]bool{1: false, 3: true, 4: false, 9: false} {
		if c.BothObserve(2, id) != want || c.BothObserve(id, 2) != want {
			t.Errorf("servers 2 and %d both observe: want %t in both directions", id, want)
		}
	}
}
