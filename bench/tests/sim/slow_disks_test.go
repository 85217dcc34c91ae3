//go:build integration

package sim

import (
	"testing"

	"troupe/bench/tests/servertest"
)

// TestSim_SlowDisksKeepEveryInvariant: all invariants hold while servers apply records that their own WAL has not
// synced yet, and leadership moves only from a slow disk to a faster one.
func TestSim_SlowDisksKeepEveryInvariant(t *testing.T) {
	seeds := 10
	if servertest.LongTestsEnabled() {
		seeds = 30
	}
	for _, s := range []Scenario{SlowDisks, SlowLeader} {
		for seed := range number(t, "TROUPE_SIM_SEEDS", seeds) {
			if _, err := Run(Options{Seed: uint64(seed), Scenario: s}); err != nil {
				t.Errorf("scenario %d, seed %d: %v", s, seed, err)
			}
		}
	}
}
