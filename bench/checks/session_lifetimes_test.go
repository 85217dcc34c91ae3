//go:build integration

package checks

import (
	"testing"
	"time"

	"troupe/bench/internal/history"
)

func TestSessionLifetimes_OnlyALocalSessionMayExpireEarly(t *testing.T) {
	for name, c := range map[string]struct {
		localSessions bool
		create        history.Outcome
		violations    int
	}{
		"global":           {false, history.Unknown, 1},
		"upgraded":         {true, history.Succeeded, 1},
		"upgrade in doubt": {true, history.Unknown, 0},
	} {
		const s = time.Second
		found := checkSessionLifetimes(&RunRecord{LocalSessions: c.localSessions, Ops: []history.Op{
			{Session: 1, Kind: history.CreateEphemeral, Path: "/l/1", Timeout: 4 * s, Start: s, End: 2 * s, Outcome: c.create},
			{Session: 1, Kind: history.SessionExpired, Start: 3 * s, End: 3 * s, Outcome: history.Succeeded},
		}})
		if len(found) != c.violations {
			t.Errorf("%s: got %v, want %d violations", name, found, c.violations)
		}
	}
}
