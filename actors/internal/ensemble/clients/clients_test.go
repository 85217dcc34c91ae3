package clients

import (
	"testing"
	"time"

	"github.com/rs/zerolog"
)

// TestOwnLocalSessions_IsIgnoredByAStoppedLeaderOrFollower: local sessions that are handed over just after a role has
// ended belong to the next role.
func TestOwnLocalSessions_IsIgnoredByAStoppedLeaderOrFollower(t *testing.T) {
	local := NewLocalSessions(LocalOptions{Self: 1, TickTime: time.Second, ReportCount: func(int) {}, Logger: zerolog.Nop()})
	ended, next := New(1, nil, true), New(2, nil, true)
	ended.End()
	ended.OwnLocalSessions(&OwnLocalSessions{Sessions: local})
	next.OwnLocalSessions(&OwnLocalSessions{Sessions: local})
	if ended.localSessions != nil || next.localSessions != local {
		t.Errorf("local sessions owned by the ended role = %v, by the next role = %v; want false and true",
			ended.localSessions != nil, next.localSessions != nil)
	}
}
