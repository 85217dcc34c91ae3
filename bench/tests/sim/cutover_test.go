//go:build integration

package sim

import (
	"slices"
	"testing"
)

func TestChecks_DetectFaultsAtTheCutover(t *testing.T) {
	for bug, want := range map[PlantedBug]Invariant{
		RestartLowersAcceptedEpoch: OneLeader,
		RestartForgetsCutover:      Liveness,
		FirstEpochFromLogEnd:       Synchronization,
		StartEmptyWithoutSnapshot:  EqualTrees,
	} {
		t.Run(bug.String(), func(t *testing.T) {
			o := detectedBy[bug]
			o.PlantedBug = bug
			_, err := Run(o)
			if err == nil {
				o, err = search(t, bug)
			}
			t.Logf("seed %d: %.300s", o.Seed, err)
			if !slices.Contains(violatedInvariants(err), want) {
				t.Errorf("violated %v, want %v", violatedInvariants(err), want)
			}
			o.PlantedBug = NoPlantedBug
			if _, err := Run(o); err != nil {
				t.Errorf("seed %d also fails without the planted bug: %v", o.Seed, err)
			}
		})
	}
}
