//go:build integration

package sim

import "testing"

// A leader's first trial of lockstep comes later than most runs last, so these runs begin it at once.
func TestSim_LockstepKeepsTheInvariants(t *testing.T) {
	for seed := range scenarioSeeds(t, 5, 30) {
		o := seeded(seed)
		o.FirstLockstepTrial = 1
		if _, err := Run(o); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}
