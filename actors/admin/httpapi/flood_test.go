package httpapi

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// withSlowTree returns a server whose tree takes a millisecond for its statistics and 30 s for a list, and counts its queries.
func withSlowTree(t *testing.T) (*Server, *atomic.Int64) {
	queries := new(atomic.Int64)
	c := &config.Config{Admin: config.Admin{CommandURL: "/commands"}, FourLetterWords: map[string]bool{"wchc": true}}
	s := New(Options{Info: monitor.New(c, metrics.NewRegistry()), TreeStats: func(lists responder.Lists, _ time.Duration) (*responder.TreeStats, error) {
		queries.Add(1)
		time.Sleep(time.Millisecond)
		if lists != 0 {
			time.Sleep(30 * time.Second)
		}
		return &responder.TreeStats{RootACL: wire.OpenACL}, nil
	}})
	t.Cleanup(s.Close)
	return s, queries
}

func statusOf(s *Server, path string) int {
	w := httptest.NewRecorder()
	s.route(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w.Code
}

// The clock is simulated, because the number of requests that wait together depends on how fast they arrive.
func TestFlood_SharesQueriesToTheTree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, queries := withSlowTree(t)
		var callers sync.WaitGroup
		for i := range 900 {
			path := []string{"/commands/watch_summary", "/commands/ruok", keeperWords + "/srvr"}[i%3]
			callers.Go(func() {
				if status := statusOf(s, path); status != http.StatusOK {
					t.Errorf("GET %s = %d, want 200", path, status)
				}
			})
		}
		callers.Wait()
		if got := queries.Load(); got == 0 || got > 10 {
			t.Errorf("900 concurrent requests made %d queries to the tree, want 1 to 10", got)
		}
	})
}

func TestFlood_OfListsDoesNotDelayMonitoring(t *testing.T) {
	for _, path := range []string{"/commands/watches", keeperWords + "/wchc"} {
		synctest.Test(t, func(t *testing.T) {
			s, queries := withSlowTree(t)
			var callers sync.WaitGroup
			defer callers.Wait()
			for range poolSize {
				callers.Go(func() {
					if status := statusOf(s, path); status != http.StatusOK {
						t.Errorf("GET %s = %d, want 200", path, status)
					}
				})
				time.Sleep(10 * time.Millisecond) // so that each request gets a worker of its own
			}
			if got := queries.Load(); got != 2*poolSize {
				t.Fatalf("%d queries to the tree, want one for the statistics and one for the list from each of %d requests", got, poolSize)
			}
			if status := statusOf(s, "/commands/watch_summary"); status != http.StatusOK {
				t.Errorf("during GET %s, watch_summary = %d, want 200", path, status)
			}
		})
	}
}
