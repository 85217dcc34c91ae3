package quorum

import (
	"math/rand"
	"reflect"
	"slices"
	"testing"

	"troupe/wire"
)

// TestQuorumsIntersect_MatchesBruteForce compares QuorumsIntersect with a search through all pairs of disjoint sets.
func TestQuorumsIntersect_MatchesBruteForce(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	meet := 0
	for range 100 {
		a, b := grouped(rnd), grouped(rnd)
		for _, c := range []*Config{&a, &b} {
			if rnd.Intn(2) == 0 {
				c.Groups = Groups{}
			}
		}
		got := QuorumsIntersect(a, b)
		if got {
			meet++
		}
		if want := !haveDisjointQuorums(a, b); got != want || QuorumsIntersect(b, a) != want {
			t.Fatalf("%+v and %+v: %v, want %v", a, b, got, want)
		}
	}
	if meet == 0 || meet == 100 {
		t.Errorf("%d of 100 pairs intersect, want some but not all", meet)
	}
}

// haveDisjointQuorums reports whether two rules have disjoint quorums.
func haveDisjointQuorums(a, b Config) bool {
	all := union(a.Voters, b.Voters)
	for set := range 1 << len(all) {
		in, out := map[wire.ServerID]bool{}, map[wire.ServerID]bool{}
		for i, id := range all {
			if set>>i&1 == 1 {
				in[id] = true
			} else {
				out[id] = true
			}
		}
		if a.Quorum().IsQuorum(in) && b.Quorum().IsQuorum(out) {
			return true
		}
	}
	return false
}

func TestQuorumsIntersect_HandlesManyVoters(t *testing.T) {
	var many Config
	for id := range wire.ServerID(40) {
		many.Voters = append(many.Voters, id)
	}
	fewer, weighted := Config{Voters: many.Voters[1:]},
		Config{Voters: many.Voters, Groups: Groups{Of: map[wire.ServerID]int64{}, Weights: map[wire.ServerID]int64{}}}
	for _, id := range many.Voters {
		weighted.Groups.Of[id] = 1
	}
	if !QuorumsIntersect(many, fewer) || !QuorumsIntersect(weighted, weighted) || QuorumsIntersect(many, weighted) {
		t.Errorf("QuorumsIntersect(many, fewer) = %v, (weighted, weighted) = %v, (many, weighted) = %v; want true, true, false",
			QuorumsIntersect(many, fewer), QuorumsIntersect(weighted, weighted), QuorumsIntersect(many, weighted))
	}
}

func TestConfig_QuorumRuleRoundTripsAsText(t *testing.T) {
	rnd := rand.New(rand.NewSource(2))
	for range 100 {
		c := grouped(rnd)
		got, err := ParseRule(c.QuorumRuleText())
		if err != nil || !slices.Equal(got.Voters, c.Voters) || got.QuorumRuleText() != c.QuorumRuleText() || !reflect.DeepEqual(got.Groups.Of, c.Groups.Of) {
			t.Fatalf("%+v was parsed back as %+v, %v", c, got, err)
		}
	}
}
