package readonly

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/internal/ensemble/clients"
	"troupe/cluster/sessions"
)

// TestReadOnlyMode_PausesLocalSessionTimeouts: local sessions do not expire while the server has no leader, since a
// client that refuses read-only servers cannot reconnect. Their timeouts resume with the next leader.
func TestReadOnlyMode_PausesLocalSessionTimeouts(t *testing.T) {
	local := clients.NewLocalSessions(clients.LocalOptions{Self: 1, TickTime: time.Second, ReportCount: func(int) {},
		OnExpired: func(int) {}, Logger: zerolog.Nop()})
	if _, ok := local.Sessions().Admit(&sessions.Admit{TimeoutMillis: 1000}, local.Now()).(sessions.Attach); !ok {
		t.Fatal("the local session was not created")
	}
	New(Options{Self: 1, LocalSessions: local})
	at := time.Duration(0)
	expired := func() (n int) {
		for end := max(at, local.Now()) + time.Minute; at < end; at += tickInterval {
			n += len(local.Sessions().Tick(at))
		}
		return n
	}
	if n := expired(); n != 0 {
		t.Errorf("%d sessions expired without a leader, want 0", n)
	}
	clients.New(0, nil, true).OwnLocalSessions(&clients.OwnLocalSessions{Sessions: local})
	if n := expired(); n != 1 {
		t.Errorf("%d sessions expired under the next leader, want 1", n)
	}
}
