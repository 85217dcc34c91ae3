package sim

import (
	"fmt"
	"os"
	"testing"

	"troupe/bench/servers/servertest"
)

func TestSim_SilencesCauseOnlyElectionsThatHelp(t *testing.T) {
	sum := runScenario(t, Silences, 40)
	if servertest.LongTestsEnabled() && (sum.SilencesOutlasted == 0 || sum.Failovers == 0) {
		t.Errorf("some kinds of silences never occurred: %+v", sum)
	}
}

// TestSim_LeadersWithoutAQuorumKeepAllGuarantees runs the seeds of TestSim, and some other scenarios, with servers that keep
// their silent links.
func TestSim_LeadersWithoutAQuorumKeepAllGuarantees(t *testing.T) {
	t.Parallel()
	others := []Scenario{DeposedLeader, DeposedMinority, Interruptions, Reconfiguring, ChangedQuorumWeights, SlowParts}
	first := number(t, "TROUPE_SIM_FIRST", 0)
	cutOffs := 0
	for i := range scenarioSeeds(t, 6, 48) {
		seed := first + i
		for _, o := range []Options{seeded(seed), {Seed: uint64(seed), Scenario: others[seed%len(others)]}} {
			o.KeepsSilentLinks = true
			if os.Getenv("TROUPE_SIM_TRACE") != "" {
				o.Trace = func(line string) { fmt.Println(line) }
			}
			r, err := Run(o)
			if err != nil {
				t.Errorf("seed %d, scenario %d: %v", seed, o.Scenario, err)
			}
			cutOffs += r.CutOffs
		}
	}
	if cutOffs == 0 {
		t.Error("no server was cut off")
	}
}
