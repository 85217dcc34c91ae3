//go:build integration

package sim

import (
	"fmt"
	"os"
	"slices"
	"testing"
)

// recoveryShapes are the former voters, the disks that are left, and the empty servers that join them.
var recoveryShapes = []struct{ former, disks, empty int }{
	{former: 3, disks: 3}, {former: 3, disks: 2}, {former: 3, disks: 1}, {former: 3, disks: 2, empty: 1}, {former: 3, disks: 1, empty: 2},
	{former: 5, disks: 3}, {former: 5, disks: 2, empty: 3},
}

func runRecovery(seed int, former int, p RecoveryPlan) (faults int, err error) {
	p.Moves = seed%2 == 0
	o := Options{Seed: uint64(seed), Scenario: OperatorMistakes, Recovery: &p,
		OperatorPlan: &OperatorPlan{Deployment: InitialDeployment(seed % int(FromStandalone)), Servers: former}}
	if os.Getenv("TROUPE_SIM_TRACE") != "" {
		o.Trace = func(line string) { fmt.Println(line) }
	}
	r, err := Run(o)
	return r.Faults, err
}

// eachRecoverySeed runs f in a subtest for each shape and seed.
func eachRecoverySeed(t *testing.T, seeds int, f func(t *testing.T, seed, former int, p RecoveryPlan)) {
	for i, s := range recoveryShapes {
		for k := range number(t, "TROUPE_SIM_RECOVERY_SEEDS", seeds) {
			seed := number(t, "TROUPE_SIM_FIRST", 0) + i + k
			t.Run(fmt.Sprintf("%d-%d-%d,seed=%d", s.former, s.disks, s.empty, seed), func(t *testing.T) {
				f(t, seed, s.former, RecoveryPlan{Disks: s.disks, EmptyServers: s.empty})
			})
		}
	}
}

func TestRecovery_SurvivesPowerLossAtEveryDiskWrite(t *testing.T) {
	eachRecoverySeed(t, 1, func(t *testing.T, seed, former int, p RecoveryPlan) {
		for p.FailAfterDiskWrites = 1; ; p.FailAfterDiskWrites++ {
			faults, err := runRecovery(seed, former, p)
			if err != nil {
				t.Fatalf("failure after disk write %d: %v", p.FailAfterDiskWrites, err)
			}
			if faults == 0 {
				break
			}
		}
		if p.FailAfterDiskWrites < 5 {
			t.Errorf("%d points of failure, want at least 5", p.FailAfterDiskWrites)
		}
	})
}

func TestRecovery_KeepsTheNewestDataDespiteMistakes(t *testing.T) {
	eachRecoverySeed(t, 3, func(t *testing.T, seed, former int, p RecoveryPlan) {
		for p.Mistake = range NumRecoveryMistakes {
			if p.Disks+p.EmptyServers == 1 && p.Mistake != LeftOutServersReturn { // the other mistakes take two voters
				continue
			}
			if _, err := runRecovery(seed, former, p); err != nil {
				t.Fatalf("mistake %d: %v", p.Mistake, err)
			}
		}
	})
}

func TestRecovery_ElectionByAQuorumLosesWrites(t *testing.T) {
	for seed := range 300 {
		_, err := runRecovery(seed, 5, RecoveryPlan{Disks: 3, ElectsByQuorum: true})
		if slices.Contains(violatedInvariants(err), LastCopyNeverDeleted) {
			return
		}
	}
	t.Error("no seed loses a write")
}
