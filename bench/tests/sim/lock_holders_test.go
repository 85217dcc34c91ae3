//go:build integration

package sim

import "testing"

func TestSim_NoSequenceCounterWraps(t *testing.T) {
	r, err := Run(Options{Scenario: ExhaustedCounters})
	if err != nil || r.RefusedSequentialCreates == 0 {
		t.Errorf("%d creates were refused, want some; error: %v", r.RefusedSequentialCreates, err)
	}
	runScenario(t, ExhaustedCounters, 20)
}
