//go:build integration

package sim

import (
	"fmt"
	"os"
	"testing"
)

func TestSim_DamagedMinorityRepairsItself(t *testing.T) {
	for seed := range scenarioSeeds(t, 16, 40) {
		r, err := Run(Options{Seed: uint64(seed), Scenario: DiskCorruption})
		if want := (r.Servers - 1) / 2; err != nil || r.DiskRepairs != want {
			t.Errorf("seed %d: %d repairs, want %d: %v", seed, r.DiskRepairs, want, err)
		}
	}
}

func TestSim_PairsOfDiskFaultsLoseNothingRecoverable(t *testing.T) {
	for name, c := range map[string]struct {
		scenario Scenario
		reached  func(Result) int // counts what shows that the scenario has had its effect
	}{
		"running servers":   {DamageWhileRunning, func(r Result) int { return r.UnsafeStopsRefused }},
		"stopped majority":  {DamagedMajority, func(r Result) int { return r.OperatorRepairs }},
		"rolled-back peers": {RolledBackPeers, func(r Result) int { return r.OperatorRepairs }},
	} {
		t.Run(name, func(t *testing.T) {
			reached := 0
			seeds := scenarioSeeds(t, 6, 40)
			// Any change to the protocol's messages changes which seeds reach the situation.
			const searchLimit = 40
			for seed := 0; seed < seeds || reached == 0 && seed < searchLimit; seed++ {
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					o := Options{Seed: uint64(seed), Scenario: c.scenario}
					if os.Getenv("TROUPE_SIM_TRACE") != "" {
						o.Trace = func(line string) { fmt.Println(line) }
					}
					r, err := Run(o)
					if err != nil {
						t.Error(err)
					}
					reached += c.reached(r)
				})
			}
			if reached == 0 {
				t.Error("no run has reached the situation under test")
			}
		})
	}
}
