//go:build integration

package quorum

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestHandover_KeepsTheConnectionsOfWriters: a planned change of leader disconnects only the clients of a server that
// stops.
func TestHandover_KeepsTheConnectionsOfWriters(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{Config: []string{"reconfigEnabled=true", "skipACL=yes"}})
	e.handOver("transfer-leadership", func(leader int) []int {
		out, err := e.troupe("ensemble", "transfer-leadership", filepath.Join(e.Dir(leader), "zoo.cfg"), "--wait", waitTimeout.String())
		if err != nil && !strings.Contains(out, "was elected instead") { // on a stalled machine, the others become eligible again
			t.Fatalf("transfer-leadership: %v\n%s", err, out)
		}
		return e.others()
	})
	e.handOver("stop", e.stopLeader)
	e.handOver("demotion by reconfig", e.demoteLeader)
}

func TestHandover_FromThePreviousReleaseKeepsUpgradedWriters(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := start(t, mesh.Spec{Binary: servertest.ReleasedBinary(t, servertest.PreviousRelease)})
	leader := e.leader()
	for _, i := range e.others(leader) {
		e.Servers[i].SetBinary(binary(t))
		if err := e.Servers[i].Restart(wait.WithTimeout(e.T, waitTimeout)); err != nil {
			t.Fatal(err)
		}
		e.up(i)
	}
	if failures := e.failuresDuring(e.stopLeader); len(failures) > 0 {
		t.Errorf("%d writers failed, want 0:\n%s", len(failures), strings.Join(failures, "\n"))
	}
}

func (e *ensemble) stopLeader(leader int) (remaining []int) {
	e.stop(leader)
	return e.others(leader)
}

// demoteLeader makes the leader an observer and all other servers voters, and waits for the next leader.
func (e *ensemble) demoteLeader(leader int) (remaining []int) {
	members, _, _ := strings.Cut(strings.ReplaceAll(e.membership(leader), ":observer", ":participant"), "\nversion=")
	members = regexp.MustCompile(fmt.Sprintf(`(server\.%d=.*):participant`, leader+1)).ReplaceAllString(members, "$1:observer")
	wait.Within(e.T, waitTimeout, "the reconfig is accepted", func() (accepted bool) {
		e.use(leader, func(conn *client.Conn) error {
			_, _, err := conn.Reconfig(wait.WithTimeout(e.T, waitTimeout), &wire.Reconfig{NewMembers: members, ConfigID: -1})
			accepted = err == nil
			if errors.Is(err, wire.NewConfigNoQuorum) { // a stalled server has missed the leader's probe
				return nil
			}
			return err
		})
		return accepted
	})
	wait.Within(e.T, waitTimeout, "the leader is an observer", func() bool { return e.mode(leader) == "observer" })
	return e.others()
}

// handOver runs a leader change while clients write on all servers, and checks the clients of the servers that the
// callback returns. On a stalled machine the leader may time out waiting for a server; the attempt is then repeated.
func (e *ensemble) handOver(name string, change func(leader int) (remaining []int)) {
	e.Helper()
	timeouts := func() (n int) {
		for i := range e.Servers {
			n += strings.Count(e.log(i), "handed over, but a server did not answer in time")
		}
		return n
	}
	wait.Within(e.T, 3*waitTimeout, name+" without a timeout", func() bool {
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
			path, err := conn.Create(ctx, "/writer", nil, wire.OpenACL, wire.ModePersistentSequential)
			if err != nil {
				e.Fatal(err)
			}
			running.Go(func() {
				for version := int32(0); ; version++ { // a write that is applied twice fails with BadVersion
					if _, err := conn.Set(ctx, path, nil, version); err != nil {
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
				want := w.writes.Load() + 2 // wait for two writes, since the first may have been answered before this point
				wait.Within(e.T, waitTimeout, "a writer makes progress", func() bool { return w.writes.Load() >= want || w.err.Load() != nil })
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
