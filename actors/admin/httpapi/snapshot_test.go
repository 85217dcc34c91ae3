package httpapi

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/monitor"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/persistence/snapshot"
)

func TestSnapshot_LogsAndCountsNoErrorWhenTheServerStops(t *testing.T) {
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
		if n := s.o.Info.Metrics.Snapshots.Errors.Load(); (n == 1) != wantLogged {
			t.Errorf("%v: snapshot_error_count = %d, want it counted = %v", cause, n, wantLogged)
		}
	}
}

// brokenResponse is a response whose connection fails.
type brokenResponse struct {
	http.ResponseWriter
	err error
}

func (w brokenResponse) Write([]byte) (int, error) { return 0, &net.OpError{Op: "write", Err: w.err} }

func TestSnapshot_CountsNoErrorWhenTheServerStopsDuringTheDownload(t *testing.T) {
	stored, err := persistence.OpenSnapshot(t.TempDir(), persistence.Options{})
	require.NoError(t, err)
	export, err := stored.Export()
	require.NoError(t, err)
	defer export.Close()
	check := func(what string, out http.ResponseWriter, want int64) {
		s := &commandService{backend: &backend{o: Options{Info: &monitor.ServerInfo{Metrics: new(metrics.Registry)}}}}
		s.streamSnapshot(&commandRequest{Request: httptest.NewRequest(http.MethodGet, "/commands/snapshot", nil), out: out}, export, 1)
		if got := s.o.Info.Metrics.Snapshots.Errors.Load(); got != want {
			t.Errorf("after %s, snapshot_error_count = %d, want %d", what, got, want)
		}
	}
	check("the client has gone", brokenResponse{httptest.NewRecorder(), syscall.EPIPE}, 1)
	check("the server has closed its port", brokenResponse{httptest.NewRecorder(), net.ErrClosed}, 0)
	require.NoError(t, stored.Close())
	check("the server has closed its files", httptest.NewRecorder(), 0)
}
