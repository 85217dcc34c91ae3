//go:build integration

package stuck

import (
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/bench/chaos"
)

func newRunner() *Runner { return NewRunner(new(chaos.Defaults()), Settings{MaxPause: time.Second}) }

// drawScenarios returns the scenarios of a plan with one stuck fault.
func drawScenarios(o *Runner, fault chaos.Fault, span time.Duration) (all []Scenario) {
	var earlier []chaos.FaultEvent
	for _, step := range chaos.PlanFaults(o.Seed, []chaos.Fault{fault}, span) {
		all = append(all, o.DrawScenario(step, earlier))
		earlier = append(earlier, chaos.FaultEvent{Fault: fault})
	}
	return all
}

func TestDrawScenario_DrawsEveryCombinationThatIsNotRuledOut(t *testing.T) {
	for words, want := range map[string]int{"": 12, "quiet": 6, "leader observer restart": 4, "follower busy no-restart": 1} {
		o := newRunner()
		o.Observers = 1
		o.Words = strings.Fields(words)
		seen := make(map[Scenario]bool)
		for _, s := range drawScenarios(o, HangDisk, time.Hour) {
			seen[s] = true
		}
		if len(seen) != want {
			t.Errorf("--stuck %q draws %v, want %d scenarios", words, seen, want)
		}
	}
}

func TestDrawScenario_HitsEachKindOfActorInTurnWhereItExists(t *testing.T) {
	drawn := drawScenarios(newRunner(), StallActor, time.Hour)
	var firstKinds []string
	for _, s := range drawn[:len(stallableKinds)] {
		firstKinds = append(firstKinds, s.Actor)
	}
	if slices.Sort(firstKinds); !slices.Equal(firstKinds, slices.Sorted(slices.Values(stallableKinds))) {
		t.Errorf("the first steps hit %q, want each kind once", firstKinds)
	}
	for _, s := range drawn {
		if isRoleActor := s.Actor == "leader" || s.Actor == "follower"; isRoleActor && s.Role != s.Actor {
			t.Errorf("%v: the server has no such actor", s)
		}
	}
}

func TestSettings_RefuseWrongStuckScenarios(t *testing.T) {
	o := newRunner()
	o.Words = []string{"calm", roleObserver}
	o.Actors = []string{"nobody"}
	o.MaxPause = 0
	err := o.Check(0)
	for _, want := range []string{`"calm": want some of leader`, `"nobody": want some of txlog`, "needs --observers", "max-pause 0s"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDrawScenario_GivesASlowLinkItsBandwidth(t *testing.T) {
	rates := map[string][]int{}
	for _, s := range drawScenarios(newRunner(), SlowLink, time.Hour) {
		rates[s.Role] = append(rates[s.Role], s.BitsPerSecond/megabit)
	}
	for role, want := range map[string][]int{roleLeader: {1}, roleFollower: {1, 2, 3}} {
		if got := slices.Compact(slices.Sorted(slices.Values(rates[role]))); !slices.Equal(got, want) {
			t.Errorf("a %s gets %v Mbit/s, want %v", role, got, want)
		}
	}
}

func TestDrawScenario_SlowsALeadersLinksInOneDirectionOrBoth(t *testing.T) {
	drawn := drawScenarios(newRunner(), SlowLink, time.Hour)
	for _, both := range []bool{false, true} {
		if !slices.ContainsFunc(drawn, func(s Scenario) bool { return s.Role == roleLeader && s.BothWays == both }) {
			t.Errorf("no leader gets BothWays = %v", both)
		}
	}
}
