package sim

import "testing"

func TestSim_DamagedMinorityRepairsItself(t *testing.T) {
	for seed := range number(t, "TROUPE_SIM_DISKS", 16) {
		r, err := Run(Options{Seed: uint64(seed), Scenario: DiskCorruption})
		if want := (r.Servers - 1) / 2; err != nil || r.DiskRepairs != want {
			t.Errorf("seed %d: %d repairs, want %d: %v", seed, r.DiskRepairs, want, err)
		}
	}
}
