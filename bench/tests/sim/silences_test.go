//go:build integration

package sim

import (
	"testing"

	"troupe/bench/tests/servertest"
)

func TestSim_SilencesCauseOnlyElectionsThatHelp(t *testing.T) {
	sum := runScenario(t, Silences, 40)
	if servertest.LongTestsEnabled() && (sum.SilencesOutlasted == 0 || sum.Failovers == 0 || sum.DeadConnections == 0) {
		t.Errorf("some kinds of silences never occurred: %+v", sum)
	}
}
