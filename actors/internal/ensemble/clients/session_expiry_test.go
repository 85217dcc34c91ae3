package clients

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/cluster/sessions"
	"troupe/wire"
)

// TestLogExpired_SummarizesAMassExpiry: thousands of sessions that expire together get one line in the log.
func TestLogExpired_SummarizesAMassExpiry(t *testing.T) {
	describe := func(wire.SessionID) sessions.Expired { return sessions.Expired{Timeout: 4 * time.Second} }
	for sessions, want := range map[int]int{0: 0, 1: 1, maxLoggedSessions: maxLoggedSessions, maxLoggedSessions + 1: 1, 10_000: 1} {
		var out bytes.Buffer
		log := zerolog.New(&out).Level(zerolog.InfoLevel)
		LogExpired(nil, &log, "session expired", make([]wire.SessionID, sessions), describe)
		if got := strings.Count(out.String(), `"timeout_ms":4000,"message":"session expired"`); got != want {
			t.Errorf("%d sessions get %d lines, not %d", sessions, got, want)
		}
	}
}
