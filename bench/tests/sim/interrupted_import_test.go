//go:build integration

package sim

import (
	"fmt"
	"os"
	"testing"
)

// failAtEveryDiskWrite runs a plan with its failure after the first disk write, after the second, and so on, until the
// ensemble serves before the failure.
func failAtEveryDiskWrite(t *testing.T, setup InitialDeployment, servers int, p ImportFailurePlan) {
	t.Run(fmt.Sprintf("%v,%d,%+v", setup, servers, p), func(t *testing.T) {
		for p.FailAfterDiskWrites = 1; ; p.FailAfterDiskWrites++ {
			o := Options{Seed: uint64(number(t, "TROUPE_SIM_FIRST", 0)), Scenario: OperatorMistakes,
				OperatorPlan: &OperatorPlan{Deployment: setup, Servers: servers}, Import: &p}
			if os.Getenv("TROUPE_SIM_TRACE") != "" {
				o.Trace = func(line string) { fmt.Println(line) }
			}
			r, err := Run(o)
			if err != nil {
				t.Fatalf("failure after disk write %d: %v", p.FailAfterDiskWrites, err)
			}
			if r.Faults == 0 {
				break
			}
		}
		if p.FailAfterDiskWrites < 10 {
			t.Errorf("%d points of failure, want at least 10", p.FailAfterDiskWrites)
		}
	})
}

func TestImport_SurvivesPowerLossAtEveryDiskWrite(t *testing.T) {
	for _, setup := range []InitialDeployment{Static, SelfManaged} {
		for _, backup := range []bool{false, true} {
			for _, c := range []struct{ servers, withData int }{{3, 1}, {3, 2}, {3, 3}, {5, 2}} {
				if c.servers > 3 && setup != Static {
					continue // only the servers with data are initial voters, so more servers add nothing
				}
				failAtEveryDiskWrite(t, setup, c.servers,
					ImportFailurePlan{ServersWithData: c.withData, FromBackup: backup, FailingServer: PowerLossOnAllServers})
			}
		}
	}
}

func TestImport_OnAllServersSurvivesLossOfOneAtEveryDiskWrite(t *testing.T) {
	for _, backup := range []bool{false, true} {
		for victim := range 3 {
			failAtEveryDiskWrite(t, Static, 3, ImportFailurePlan{ServersWithData: 3, FromBackup: backup, FailingServer: victim})
			failAtEveryDiskWrite(t, Static, 3, ImportFailurePlan{ServersWithData: 3, FromBackup: backup, FailingServer: victim, LastServerStartsLate: true})
			failAtEveryDiskWrite(t, SelfManaged, 3, ImportFailurePlan{ServersWithData: 3, FromBackup: backup, FailingServer: victim})
		}
	}
}
