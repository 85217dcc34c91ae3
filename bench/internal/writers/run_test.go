//go:build integration

package writers

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/tests/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Run(m)) }

// TestRun_MeasuresAMixOnADiskForEachServer checks only lower bounds of times, which a slow machine cannot break.
func TestRun_MeasuresAMixOnADiskForEachServer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	o := Defaults()
	o.Targets = []string{load.Troupe}
	o.Loads = []Load{{Looping: 2, Rate: 200}}
	o.Rounds = 1
	o.Duration = 500 * time.Millisecond
	o.Warmup = 0
	o.RoundTrip = 4 * time.Millisecond
	o.ExtraConfig = []string{"peerTimeout=10000"}
	o.Binary = servertest.TroupeBinary(t)
	o.Dir = t.TempDir()
	o.Disks = []string{t.TempDir(), t.TempDir(), t.TempDir()}
	var ids []string
	o.OnMeasured = func() error {
		for _, disk := range o.Disks {
			files, _ := filepath.Glob(filepath.Join(disk, "*", load.Troupe, "myid"))
			for _, file := range files {
				id, err := os.ReadFile(file)
				require.NoError(t, err)
				ids = append(ids, strings.TrimSpace(string(id)))
			}
		}
		return nil
	}
	r, err := Run(t.Context(), o)
	require.NoError(t, err)
	if got := strings.Join(ids, ","); got != "1,2,3" {
		t.Errorf("the disks had the data of the servers %q, want 1,2,3", got)
	}
	for _, disk := range o.Disks {
		if left, err := os.ReadDir(disk); err != nil || len(left) > 0 {
			t.Errorf("%s still has %v (%v)", disk, left, err)
		}
	}
	s := r.Rows[0].Targets[0].Samples[0]
	if min(s.LoopingMean, s.IndependentMean, r.Limit.RoundTripMillis) < report.Millis(o.RoundTrip) || r.Limit.DiskMillis <= 0 {
		t.Errorf("got %+v with the limit %+v, want at least a round trip for each kind of writer, and in the limit", s, r.Limit)
	}
	if table := r.Document().Markdown(); !strings.Contains(table, "| 2 writers in a loop and 200 independent writes/s | troupe |") {
		t.Errorf("the load is not in the table:\n%s", table)
	}
}
