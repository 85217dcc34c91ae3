//go:build integration

package chaos

import (
	"slices"
	"strings"
	"testing"
)

func TestPlanApplication_EightSeedsGiveEachFaultAnEarlyTurn(t *testing.T) {
	var leading []Fault
	for seed := range uint64(8) {
		first, later := planApplication(seed, defaultApplicationFaults, applicationDuration)
		round := newFirstRound(first)
		for range 2 {
			f := round.next(func(Fault) bool { return false })
			round.progress[f].attempts++
			leading = Union(leading, f)
		}
		all := slices.Clone(first)
		for _, step := range later[:6] {
			all = Union(all, step.Fault)
		}
		if len(first) != 8 || len(all) != len(defaultApplicationFaults) {
			t.Errorf("seed %d begins with %v, want each of the application's faults, and then each of the servers'", seed, all)
		}
		if seed == 1 && !slices.Equal(first, defaultApplicationFaults[:8]) {
			t.Errorf("the default seed has the order %v, want the given one", first)
		}
	}
	if len(leading) != 8 {
		t.Errorf("only %v come first or second", leading)
	}
}

// A short command that only reads, or has only brief sessions, would end without a fault, and fail.
func TestPlanApplication_NoSeedBeginsWithAWaitForATarget(t *testing.T) {
	faults := append(slices.Clone(defaultApplicationFaults), PauseClient)
	for seed := range uint64(20) {
		first, _ := planApplication(seed, faults, applicationDuration)
		if slices.Contains([]Fault{LoseReplies, LaggingServer, IsolateSession, PauseClient}, first[0]) {
			t.Errorf("seed %d begins with %s, want a fault that hits any command", seed, first[0])
		}
	}
}

func TestFirstRound_GoesOnUntilEachFaultHasHadItsEffect(t *testing.T) {
	const expire, lose, isolate, drop = ExpireSession, LoseReplies, IsolateSession, DropConnections
	const never = 100
	for name, c := range map[string]struct {
		targetsFrom, lossFrom int // the steps from which the faults have targets, and from which a write is hit
		want, unmet           []Fault
	}{
		"a busy program":   {0, 0, []Fault{expire, lose, isolate, drop}, nil},
		"a slow start":     {2, 2, []Fault{expire, lose, expire, lose, isolate, drop}, nil},
		"one idle session": {never, never, []Fault{expire, lose, drop, isolate}, []Fault{lose}},
		"rare writes":      {0, 5, []Fault{expire, lose, lose, isolate, drop, lose}, nil},
		"a single write":   {0, never, []Fault{expire, lose, lose, isolate, drop, lose}, []Fault{lose}},
	} {
		round := newFirstRound([]Fault{expire, lose, isolate, drop})
		var got []Fault
		hasTarget := func(Fault) bool { return len(got) >= c.targetsFrom }
		for f := round.next(hasTarget); f != "" && len(got) < never; f = round.next(hasTarget) {
			p := round.progress[f]
			p.attempts++
			p.isMet = f != lose || len(got) >= c.lossFrom
			p.hasHitTarget = p.isMet && hasTarget(f)
			got = append(got, f)
		}
		if !slices.Equal(got, c.want) || !slices.Equal(round.unmet(), c.unmet) {
			t.Errorf("%s: got %v with %v unmet, want %v with %v", name, got, round.unmet(), c.want, c.unmet)
		}
	}
}

func TestVerdict_NamesTheFaultsThatNoRoundHasMet(t *testing.T) {
	var total outcome
	total.add(outcome{hasApplication: true, unmet: []Fault{LongOutage, ShortPartition, LongPartition}})
	total.add(outcome{hasApplication: true, unmet: []Fault{IsolateSession, LongOutage, ShortPartition}})
	if got := total.verdict(); !strings.HasSuffix(got, "has not met long-outage, short-partition") {
		t.Errorf("got %q", got)
	}
}
