//go:build integration

package sim

import "testing"

// TestSim_FairlyScheduledWritesKeepAllGuarantees runs TROUPE_SIM_SEEDS seeds in which the leader reorders the writes of
// different sessions.
func TestSim_FairlyScheduledWritesKeepAllGuarantees(t *testing.T) {
	t.Parallel()
	queued := 0
	for seed := range number(t, "TROUPE_SIM_SEEDS", 8) {
		r, err := Run(Options{Seed: uint64(seed), FairWriteScheduling: true})
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		queued += r.QueuedWrites
	}
	t.Logf("%d requests were queued", queued)
	if queued == 0 {
		t.Error("no request was queued, want some")
	}
}
