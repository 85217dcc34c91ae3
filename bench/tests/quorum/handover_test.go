package quorum

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"troupe/bench/servers/mesh"
	"troupe/wire/client"
)

// TestHandover_KeepsTheConnectionsOfWriters: a planned change of leader disconnects only the clients of a server that
// stops.
func TestHandover_KeepsTheConnectionsOfWriters(t *testing.T) {
	t.Parallel()
	e := start(t, mesh.Spec{})
	e.handOver("transfer-leadership", func(leader int) []int {
		out, err := e.troupe("ensemble", "transfer-leadership", filepath.Join(e.Dir(leader), "zoo.cfg"), "--wait", waitTimeout.String())
		if err != nil {
			t.Fatalf("transfer-leadership: %v\n%s", err, out)
		}
		return e.others()
	})
	e.handOver("stop", func(leader int) []int {
		e.stop(leader)
		return e.others(leader)
	})
}

// handOver calls change while clients write on all servers, and checks the clients of the servers that it returns. On a
// stalled machine the leader may give up waiting for a server. It logs that, and the attempt is repeated.
func (e *ensemble) handOver(name string, change func(leader int) (remaining []int)) {
	e.Helper()
	timeouts := func() (n int) {
		for i := range e.Servers {
			n += strings.Count(e.log(i), "handed over, but a server did not answer in time")
		}
		return n
	}
	e.until(name+" without a timeout", 3*waitTimeout, func() bool {
		e.up()
		before := timeouts()
		failures := e.failuresDuring(change)
		if len(failures) > 0 && timeouts() == before {
			e.Fatalf("%s: %d writers failed, want 0:\n%s", name, len(failures), strings.Join(failures, "\n"))
		}
		return len(failures) == 0
	})
}

// failuresDuring runs closed-loop writers on all servers before, during and after change. It returns the errors of those
// on the remaining servers.
func (e *ensemble) failuresDuring(change func(leader int) (remaining []int)) (failures []string) {
	e.Helper()
	type writer struct {
		writes atomic.Int64
		err    atomic.Pointer[error]
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(e.ctx)
	defer cancel()
	writers := make([][4]writer, len(e.Servers))
	for server := range writers {
		for i := range writers[server] {
			w, conn := &writers[server][i], e.session(server, waitTimeout)
			running.Go(func() {
				for {
					if _, err := conn.Set(ctx, "/", nil, client.AnyVersion); err != nil {
						w.err.Store(&err)
						return
					}
					w.writes.Add(1)
				}
			})
		}
	}
	awaitWrites := func(servers []int) {
		for _, server := range servers {
			for i := range writers[server] {
				w := &writers[server][i]
				want := w.writes.Load() + 2 // the first may have been answered already
				e.until("a writer makes progress", waitTimeout, func() bool { return w.writes.Load() >= want || w.err.Load() != nil })
				if err := w.err.Load(); err != nil {
					failures = append(failures, fmt.Sprintf("server.%d: %v", server+1, *err))
				}
			}
		}
	}
	awaitWrites(e.others())
	awaitWrites(change(e.leader()))
	return failures
}
