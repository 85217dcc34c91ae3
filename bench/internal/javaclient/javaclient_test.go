//go:build integration

package javaclient

import (
	"os"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/load"
	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Run(m)) }

func TestRun_MeasuresWithoutAndWithTheRoundTrip(t *testing.T) {
	servertest.SkipUnlessLong(t)
	o := Defaults()
	o.Targets = []string{load.Troupe}
	o.Rounds = 1
	o.Duration = 50 * time.Millisecond
	o.Warmup = 0
	o.RoundTrip = 20 * time.Millisecond
	o.ExtraConfig = []string{"peerTimeout=10000"}
	o.Binary = servertest.TroupeBinary(t)
	o.ClassPath = servertest.ClassPath(t)
	o.Dir = t.TempDir()
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	table := r.Document().Markdown()
	for _, w := range Workloads {
		for _, network := range []string{"no delay", "a round trip of 20 ms"} {
			if !strings.Contains(table, "| "+network+" | "+string(w.Name)+" | troupe |") {
				t.Errorf("%s with %s is not in the table:\n%s", w.Name, network, table)
			}
		}
	}
	if rate := r.Networks[1].Rows[0].Targets[0].Median.OpsPerSecond; rate <= 0 || rate > 1/o.RoundTrip.Seconds() {
		t.Errorf("one writer has %v writes per second, want at most one per round trip", rate)
	}
}
