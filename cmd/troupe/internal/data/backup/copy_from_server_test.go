//go:build integration

package backup

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"troupe/actors/actortest/require"
)

// failingLogAPI is a server that takes writes before it sends a snapshot, and fails all requests for its log.
type failingLogAPI struct {
	adminAPI
	fail func() (*http.Response, error)
}

func (a failingLogAPI) RoundTrip(q *http.Request) (*http.Response, error) {
	switch path.Base(q.URL.Path) {
	case "snapshot":
		a.world.runClients(10 * time.Second)
	case "transactions":
		return a.fail()
	}
	return a.adminAPI.RoundTrip(q)
}

func TestSnapshot_IsDatedByAnotherServerAfterATransientError(t *testing.T) {
	for name, fail := range map[string]func() (*http.Response, error){
		"reset before the response": func() (*http.Response, error) { return nil, syscall.ECONNRESET },
		"reset within the response": func() (*http.Response, error) {
			return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Last_zxid": {"0x1"}},
				Body: io.NopCloser(iotest.ErrReader(io.ErrUnexpectedEOF))}, nil
		},
		"busy with another backup": func() (*http.Response, error) {
			return (&httptest.ResponseRecorder{Code: http.StatusTooManyRequests}).Result(), nil
		},
	} {
		withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
			h.dir = t.TempDir()
			servers := h.sources(h.production)
			servers[0].endpoint.Transport = failingLogAPI{servers[0].endpoint.Transport.(adminAPI), fail}
			done, err := takeFrom(t.Context(), servers, Options{Store: h.store()})
			require.NoError(t, err)
			if got, _, err := h.restoreOwn(h.production, RecoveryTarget{Time: done.Time}); err != nil || got != h.digestAt(h.production, done.Time) {
				t.Errorf("%s: the backup's time does not restore the state at that time: %v", name, err)
			}
		})
	}
}

func TestSnapshot_IsCopiedFromAServerThatCannotServeItsLog(t *testing.T) {
	for _, status := range []int{http.StatusGone, http.StatusInternalServerError} {
		withDirectoryBackup(t, func(t *testing.T, h *historyWorld) {
			h.dir = t.TempDir()
			server := h.sources(h.production)[0]
			server.endpoint.Transport = failingLogAPI{server.endpoint.Transport.(adminAPI), func() (*http.Response, error) {
				return (&httptest.ResponseRecorder{Code: status}).Result(), nil
			}}
			if done, err := takeFrom(t.Context(), []*backupSource{server}, Options{Store: h.store()}); err != nil || !done.CopiedSnapshot {
				t.Errorf("status %d: got %+v, %v; want a snapshot", status, done, err)
			}
		})
	}
}
