//go:build integration

package production

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/stuck"
	"troupe/bench/servers"
)

func TestPlanProduction_ALongerRunRepeatsAShorterOne(t *testing.T) {
	faults := chaos.AllFaultNames(Name)
	short := planProduction(7, faults, 3, time.Minute)
	long := planProduction(7, faults, 3, 2*time.Hour)
	if !slices.Equal(short, long[:len(short)]) {
		t.Errorf("the long plan begins with %v, want %v", long[:len(short)], short)
	}
}

func TestPlanProduction_RunsEachProcedureDuringEachFault(t *testing.T) {
	faults := chaos.AllFaultNames(Name)
	for voters, wantOmitted := range map[int]int{3: 10, 5: 0} {
		planned := make(map[[2]chaos.Fault]bool)
		for _, step := range planProduction(7, faults, voters, 20*time.Hour) {
			planned[[2]chaos.Fault{step.Fault, step.ConcurrentFault}] = true
		}
		var omitted []string
		for _, procedure := range faults {
			for _, f := range faults {
				if procedure.IsProcedure() && !f.IsProcedure() && !stuck.Has(f) && !planned[[2]chaos.Fault{procedure, f}] {
					omitted = append(omitted, chaos.StepName(procedure, f))
				}
			}
		}
		if len(omitted) != wantOmitted {
			t.Errorf("with %d voters, the plan omits %q, want only the %d in which a majority loses its data or vote", voters, omitted, wantOmitted)
		}
	}
}

func TestAdvisedCommand(t *testing.T) {
	for output, want := range map[string]string{
		"troupe: the log is damaged; run 'troupe repair' with this server's zoo.cfg. Else use 'troupe backup'": "troupe repair",
		"Warning: the address is wrong. Run 'troupe ensemble replace 1=zk1:2888:3888'":                         "troupe ensemble replace 1=zk1:2888:3888",
		"Nothing was changed. To apply this plan:\n  troupe restore zoo.cfg --path '/a b' --apply\nBye":        "troupe restore zoo.cfg --path '/a b' --apply",
		"troupe: see 'troupe help', or run 'troupe status' on the other voters":                                "",
	} {
		if got := AdvisedCommand(output); got != want {
			t.Errorf("advisedCommand(%q) = %q, want %q", output, got, want)
		}
	}
}

func TestGrowthTracker_ReportsOnlyGrowthThatGoesOn(t *testing.T) {
	for _, c := range []struct {
		name  string
		mib   func(minute int) int
		leaks bool
	}{
		{"leak", func(m int) int { return 60 + m }, true},
		{"leak below garbage", func(m int) int { return 60 + m + m%5*30 }, true},
		{"garbage", func(m int) int { return 60 + m%5*30 }, false},
		{"cache that fills", func(m int) int { return 60 + min(m, 40) }, false},
	} {
		tracker := make(growthTracker)
		var err error
		for minute := 0; minute < 120 && err == nil; minute++ {
			_, err = tracker.add(0, 1, time.Duration(minute)*time.Minute, servers.ResourceUsage{MemoryBytes: int64(c.mib(minute)) << 20})
		}
		if (err != nil) != c.leaks {
			t.Errorf("%s: got %v, want a violation: %t", c.name, err, c.leaks)
		}
	}
}

func TestRotateIfLarge_BoundsALog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "server.log")
	if err := os.WriteFile(path, make([]byte, maxLogBytes+1), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{true, false} {
		if rotated, err := rotateIfLarge(path); err != nil || rotated != want {
			t.Errorf("rotated = %t, %v; want %t", rotated, err, want)
		}
	}
}

func TestPlanProduction_StuckFaultsLeaveTheOtherStepsAsTheyWere(t *testing.T) {
	all := chaos.AllFaultNames(Name)
	isStuck := func(f chaos.Fault) bool { return stuck.Has(f) }
	steps := planProduction(7, all, 3, time.Hour)
	rest := slices.DeleteFunc(slices.Clone(steps), func(s chaos.FaultStep) bool { return isStuck(s.Fault) })
	if want := len(rest) / 2 / pairsPerStuckFault; len(steps)-len(rest) != want {
		t.Errorf("the plan has %d stuck faults, want %d", len(steps)-len(rest), want)
	}
	if !slices.Equal(rest, planProduction(7, slices.DeleteFunc(all, isStuck), 3, time.Hour)) {
		t.Error("the stuck faults have changed the other steps")
	}
}
