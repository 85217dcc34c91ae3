//go:build integration

package servercmd

import (
	"math"
	"strings"
	"testing"

	"troupe/cluster/sequence"
)

func TestCheck_NamesOnlyTheSequenceCountersThatAreUsedUp(t *testing.T) {
	var errs strings.Builder
	warnOfExhaustedCounters([]sequence.Counter{{Path: "/end", Next: math.MaxInt32}, {Path: "/near", Next: sequence.High}, {Path: "/wrapped", Next: -5}}, &errs)
	if got := errs.String(); !strings.Contains(got, `"/end"`) || !strings.Contains(got, `"/wrapped"`) || strings.Contains(got, "/near") {
		t.Errorf("got %q, want warnings about /end and /wrapped", got)
	}
}
