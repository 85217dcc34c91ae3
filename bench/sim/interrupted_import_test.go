package sim

import (
	"fmt"
	"os"
	"testing"
)

// failAtEveryDiskWrite runs a plan with its failure after the first disk write, after the second, and so on, until the
// ensemble serves before the failure.
func failAtEveryDiskWrite(t *testing.T, setup Setup, servers int, p ImportPlan) {
	t.Run(fmt.Sprintf("%v,%d,%+v", setup, servers, p), func(t *testing.T) {
		for p.FailAfter = 1; ; p.FailAfter++ {
			o := Options{Seed: uint64(number(t, "TROUPE_SIM_FIRST", 0)), Scenario: OperatorMistakes, Plan: &Plan{Setup: setup, Servers: servers}, Import: &p}
			if os.Getenv("TROUPE_SIM_TRACE") != "" {
				o.Trace = func(line string) { fmt.Println(line) }
			}
			r, err := Run(o)
			if err != nil {
				t.Fatalf("failure after disk write %d: %v", p.FailAfter, err)
			}
			if r.Faults == 0 {
				break
			}
		}
		if p.FailAfter < 10 {
			t.Errorf("%d points of failure, want at least 10", p.FailAfter)
		}
	})
}

func TestImport_SurvivesPowerLossAtEveryDiskWrite(t *testing.T) {
	for _, setup := range []Setup{Static, SelfManaged} {
		for _, backup := range []bool{false, true} {
			for _, c := range []struct{ servers, withData int }{{3, 1}, {3, 2}, {3, 3}, {5, 2}} {
				if c.servers > 3 && setup != Static {
					continue // only the servers with data are initial voters, so more servers add nothing
				}
				failAtEveryDiskWrite(t, setup, c.servers, ImportPlan{WithData: c.withData, Backup: backup, Victim: PowerLoss})
			}
		}
	}
}

func TestImport_OnAllServersSurvivesLossOfOneAtEveryDiskWrite(t *testing.T) {
	for _, backup := range []bool{false, true} {
		for victim := range 3 {
			failAtEveryDiskWrite(t, Static, 3, ImportPlan{WithData: 3, Backup: backup, Victim: victim})
			failAtEveryDiskWrite(t, Static, 3, ImportPlan{WithData: 3, Backup: backup, Victim: victim, Late: true})
			failAtEveryDiskWrite(t, SelfManaged, 3, ImportPlan{WithData: 3, Backup: backup, Victim: victim})
		}
	}
}
