//go:build integration

package sim

import (
	"slices"
	"testing"
)

func TestSim_StuckPartStopsNeitherWritesNorLocks(t *testing.T) {
	first := number(t, "TROUPE_SIM_FIRST", 0)
	for seed := first; seed < first+scenarioSeeds(t, 10, 60); seed++ {
		if _, err := Run(Options{Seed: uint64(seed), Scenario: StuckPart}); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

func TestChecks_ClientsThatOnlyReadAreNoWriteOutage(t *testing.T) {
	const onlyReaders = 311
	if _, err := Run(Options{Seed: onlyReaders, Scenario: StuckPart}); err != nil {
		t.Error(err)
	}
}

func TestChecks_DetectBothHarmsOfAStuckPart(t *testing.T) {
	missing := []Invariant{Liveness, SessionSemantics}
	for seed := 0; len(missing) > 0; seed++ {
		if seed == 100 {
			t.Fatalf("no run without the stall monitor violates %v", missing)
		}
		_, err := Run(Options{Seed: uint64(seed), Scenario: StuckPart, PlantedBug: IgnoreStuckParts})
		missing = slices.DeleteFunc(missing, func(i Invariant) bool { return slices.Contains(violatedInvariants(err), i) })
	}
}
