package quorum

import (
	"cmp"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
)

// grouped returns a random configuration with groups, in which some members have no vote or no weight.
func grouped(rnd *rand.Rand) Config {
	c := Config{Groups: Groups{Of: map[wire.ServerID]int64{}, Weights: map[wire.ServerID]int64{}}}
	for id := wire.ServerID(1); id <= wire.ServerID(3+rnd.Intn(7)); id++ {
		c.Groups.Of[id] = int64(rnd.Intn(4))
		if rnd.Intn(2) == 0 {
			c.Groups.Weights[id] = int64(rnd.Intn(4))
		}
		if rnd.Intn(6) > 0 {
			c.Voters = append(c.Voters, id)
		}
	}
	return c
}

// TestHierarchy_MatchesBruteForce: a zxid is committed if the servers that have acked it are a quorum.
func TestHierarchy_MatchesBruteForce(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	for range 5000 {
		c := grouped(rnd)
		acked := map[wire.ServerID]wire.Zxid{}
		for id := range c.Groups.Of {
			acked[id] = wire.Zxid(rnd.Intn(6))
		}
		want := wire.Zxid(0)
		for z := wire.Zxid(1); z < 6; z++ {
			have := reached(acked, z)
			if isQuorum(c, have) {
				want = z
			}
			if got := c.Quorum().IsQuorum(have); got != isQuorum(c, have) {
				t.Fatalf("%+v: IsQuorum(%v) = %t, want %t", c, have, got, !got)
			}
		}
		if got := c.Quorum().Committed(acked); got != want {
			t.Fatalf("%+v, acks %v: committed %v, want %v", c, acked, got, want)
		}
	}
}

func reached(acked map[wire.ServerID]wire.Zxid, z wire.Zxid) map[wire.ServerID]bool {
	have := map[wire.ServerID]bool{}
	for id, last := range acked {
		have[id] = last >= z
	}
	return have
}

// isQuorum implements Apache ZooKeeper's rule: a quorum has more than half of the weight in more than half of the groups
// with nonzero weight.
func isQuorum(c Config, votes map[wire.ServerID]bool) bool {
	total, sum := map[int64]int64{}, map[int64]int64{}
	for id, g := range c.Groups.Of {
		total[g] += c.Groups.weight(id)
		if votes[id] && slices.Contains(c.Voters, id) {
			sum[g] += c.Groups.weight(id)
		}
	}
	groups, won := 0, 0
	for g := range total {
		if total[g] > 0 {
			groups++
		}
		if 2*sum[g] > total[g] {
			won++
		}
	}
	return 2*won > groups
}

// TestHierarchy_AnyTwoQuorumsIntersect: no two quorums are without a server in common.
func TestHierarchy_AnyTwoQuorumsIntersect(t *testing.T) {
	rnd := rand.New(rand.NewSource(2))
	for range 5000 {
		c, one, other := grouped(rnd), map[wire.ServerID]bool{}, map[wire.ServerID]bool{}
		for id := range c.Groups.Of {
			one[id] = rnd.Intn(2) == 0
			other[id] = !one[id]
		}
		if q := c.Quorum(); q.IsQuorum(one) && q.IsQuorum(other) {
			t.Fatalf("%+v: both %v and its complement are quorums", c, one)
		}
	}
}

func TestGroups_RoundTripAsText(t *testing.T) {
	const servers = "server.1=participant\nserver.2=participant\n"
	for lines, want := range map[string]string{
		"":                                 "",
		"group.1=2:1":                      "group.1=1:2\nweight.1=1\nweight.2=1\n",
		"weight.2=0\ngroup.7=1:2":          "group.7=1:2\nweight.1=1\nweight.2=0\n",
		"group.1=1\ngroup.2=2\nweight.3=5": "group.1=1\ngroup.2=2\nweight.1=1\nweight.2=1\nweight.3=5\n",
	} {
		c, err := ParseRule(servers + lines)
		if got := c.Groups.String(c.Voters); got != want || err != nil || c.Groups.CheckAllVotersGrouped(c.Voters) != nil {
			t.Errorf("groups %q format as %q, %v; want %q", lines, got, err, want)
		}
	}
	for lines, want := range map[string]string{
		"group.1=1":                           "server 2 is in no group",
		"weight.1=1":                          "server 1 is in no group",
		"group.1=1:2\ngroup.2=2":              "in several groups",
		"group.1=1:2\nweight.1=-1":            "want a weight",
		"group.1=1:x":                         "want server ids",
		"group=1:2":                           "after the dot",
		"group.1=1:2\nweight.1=0\nweight.2=0": "no quorum",
		"group.1=1:2:3\nweight.3=9":           "no quorum",
	} {
		c, err := ParseRule(servers + lines)
		if err == nil {
			err = cmp.Or(c.Groups.CheckAllVotersGrouped(c.Voters), c.Groups.CheckQuorumPossible(c.Voters))
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", lines, err, want)
		}
	}
}

// TestConfig_OnlyVotersWithWeightMayLead: voters may lead, but not those of weight 0.
func TestConfig_OnlyVotersWithWeightMayLead(t *testing.T) {
	c, err := ParseRule("server.1=participant\nserver.2=participant\ngroup.1=1:2\nweight.2=0")
	if err != nil || !c.MayLead(1) || c.MayLead(2) || c.MayLead(3) || !c.IsVoter(2) {
		t.Errorf("config = %+v, %v; want only server 1 eligible to lead, and server 2 a voter", c, err)
	}
	if !(Config{Next: &c}).MayLead(1) {
		t.Error("MayLead = false for a voter of the next configuration")
	}
}

func TestGroups_AreRefusedOnlyIfNoQuorumIsPossible(t *testing.T) {
	for groups, possible := range map[string]bool{"": true, "group.1=1 group.2=2": true, "group.1=1:2 group.2=3": false} {
		c, err := ParseRule(groups)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Groups.CheckQuorumPossible([]wire.ServerID{1, 2}); (err == nil) != possible {
			t.Errorf("voters 1 and 2 with %q: %v, want possible = %t", groups, err, possible)
		}
	}
}
