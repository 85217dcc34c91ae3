//go:build integration

package procedure

import (
	"testing"

	"troupe/bench/chaos"
)

func TestProcedures_ImplementExactlyTheListedOnes(t *testing.T) {
	for _, f := range chaos.Faults {
		if runs := procedures[f.Fault] != nil; runs != f.Fault.IsProcedure() {
			t.Errorf("%s runs as a procedure: %t, want %t", f.Fault, runs, !runs)
		}
	}
}
