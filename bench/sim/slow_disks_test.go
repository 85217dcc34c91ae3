package sim

import (
	"testing"

	"troupe/bench/servers/servertest"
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

// In this run, a paused follower applies a record after one of the servers that synced it has been wiped and lost its id.
func TestChecks_FsyncCountsAfterItsServerIsWiped(t *testing.T) {
	if _, err := Run(Options{Seed: 16, Scenario: SelfManagedScaling}); err != nil {
		t.Error(err)
	}
}

func TestChecks_AcceptRareCorrectRuns(t *testing.T) {
	for name, o := range map[string]Options{
		"a slow leader's seed draws no writer":          {Seed: 993, Scenario: SlowLeader},
		"a standalone server's seed draws no writer":    {Seed: 988073689, Scenario: StandaloneGrows},
		"a follower lags when the log is trimmed":       {Seed: 988073664, Scenario: StandaloneGrows},
		"only the wiped servers have accepted an epoch": {Seed: 988073642, Scenario: MajorityWiped},
		"an expired client asks for a longer timeout":   {Seed: 991227186, Scenario: SlowParts},
		"a session expires in three epochs in a row":    {Seed: 991227282, Scenario: SlowParts},
		"a notice about a local session is dropped":     {Seed: 991228181, Scenario: SlowParts},
	} {
		if _, err := Run(o); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
