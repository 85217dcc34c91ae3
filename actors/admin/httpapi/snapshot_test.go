package httpapi

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/admin/monitor"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/persistence/snapshot"
)

func TestSnapshot_LogsNoErrorWhenTheServerStops(t *testing.T) {
	for cause, wantLogged := range map[error]bool{
		persistence.ErrClosed:  false,
		state.ErrNotServing:    false,
		actor.ErrDeadLetter:    false,
		actor.ErrTimeout:       true,
		persistence.ErrDamaged: true,
	} {
		var log strings.Builder
		s := &commandService{backend: &backend{o: Options{
			Info:         &monitor.ServerInfo{Metrics: new(metrics.Registry)},
			Log:          zerolog.New(&log),
			ReadSnapshot: func(time.Duration) (snapshot.Reader, error) { return nil, fmt.Errorf("snapshot: %w", cause) },
		}}}
		q := &commandRequest{Request: httptest.NewRequest(http.MethodGet, "/commands/snapshot", nil)}
		s.snapshot(q, &orderedObject{})
		if logged := strings.Contains(log.String(), "snapshot_request_failed"); logged != wantLogged || q.status != http.StatusInternalServerError {
			t.Errorf("%v: logged = %v, status = %d; want %v and 500", cause, logged, q.status, wantLogged)
		}
	}
}
