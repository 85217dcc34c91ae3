//go:build integration

package scenario

import (
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
)

// TestSizeScenarios_LargeScaleBenchmarksRunWhenScaledDown runs the size scenarios with real servers and tiny sizes. It
// checks counts, and no timings.
func TestSizeScenarios_LargeScaleBenchmarksRunWhenScaledDown(t *testing.T) {
	servertest.SkipUnlessLong(t)
	if testing.Short() {
		t.Skip("starts real servers")
	}
	binary := servertest.TroupeBinary(t)
	tiny := Defaults()
	tiny.Targets, tiny.Rounds, tiny.Binary, tiny.ChildProcessBinary = []string{"troupe"}, 1, binary, binary
	tiny.Duration, tiny.StableMemoryTimeout, tiny.ExtraConfig = 300*time.Millisecond, 100*time.Millisecond, []string{"peerTimeout=10000"}
	tiny.LargeScaleSizes = LargeScaleSizes{FailoverSessions: 300, FailoverWatches: 6000, ConnectStormSessions: 300,
		Watches: []int{1000, 20_000}, TreeZnodes: []int{12_000},
		FollowerJoinZnodes: 2000, FollowerJoinRequestRate: 200, SessionTimeout: 40 * time.Second}
	for name, wantRows := range map[string]int{"failover": 7, "storm": 8, "watches": 4, "large-tree": 13, "join": 8,
		"large-tree offline": 12, "join offline": 8} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := tiny
			name, offline := strings.CutSuffix(name, " offline")
			o.OfflineFill = offline
			s, _ := findScenario(name)
			o.Scenarios, o.EnsembleSize, o.Dir = []string{name}, s.minServers, t.TempDir()
			r, err := Run(t.Context(), o)
			if err != nil {
				t.Fatal(err)
			}
			if len(r.Rows) != wantRows {
				t.Errorf("got the rows %+v; want %d", r.Rows, wantRows)
			}
			for _, row := range r.Rows {
				got := row.ValuesByTarget["troupe"][0]
				if (strings.HasSuffix(row.Name, labelExpired) || strings.HasSuffix(row.Name, eventsLost)) && got != 0 {
					t.Errorf("%s = %v, want 0", row.Name, got)
				}
				if strings.HasSuffix(row.Name, "reconnects") && got == 0 {
					t.Errorf("%s = 0, want those of the killed leader", row.Name)
				}
			}
		})
	}
}

func TestSizeScenarios_LargeScaleBenchmarksAreOptIn(t *testing.T) {
	if got := slices.Concat(DefaultNames(1), DefaultNames(3)); slices.ContainsFunc(got, isSizeScenario) {
		t.Errorf("the default scenarios are %v, want no size scenario", got)
	}
}

func TestSizes_ValidationErrorNamesTheInvalidFlag(t *testing.T) {
	for flag, spoil := range map[string]func(*LargeScaleSizes){
		"failover-sessions": func(s *LargeScaleSizes) { s.FailoverSessions = 0 },
		"failover-watches":  func(s *LargeScaleSizes) { s.FailoverSessions = 1 },
		"watches":           func(s *LargeScaleSizes) { s.Watches = []int{10, 10} },
		"tree-znodes":       func(s *LargeScaleSizes) { s.TreeZnodes = []int{smallTreeZnodes} },
		"session-timeout":   func(s *LargeScaleSizes) { s.SessionTimeout = time.Hour },
	} {
		o := Defaults()
		spoil(&o.LargeScaleSizes)
		if err := o.check(); err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("got %v, want an error about %s", err, flag)
		}
	}
}
