//go:build integration

package quorum

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/client"
)

func startInterruptible(t *testing.T, config ...string) *ensemble {
	t.Helper()
	servertest.SkipUnlessLong(t)
	t.Parallel()
	return start(t, withDefaultPeerTimeout(mesh.Spec{Partitionable: true, Config: config}))
}

func (e *ensemble) awaitNoLeaderAt(server int) {
	e.Helper()
	wait.Within(e.T, waitTimeout, "the server does not hear its leader", func() bool { return !e.hasQuorum(server) })
}

func (e *ensemble) hasQuorum(server int) bool {
	e.Helper()
	metrics, err := e.Servers[server].FourLetterWord(wait.WithTimeout(e.T, waitTimeout), "mntr")
	require.NoError(e.T, err)
	return strings.Contains(metrics, "zk_has_quorum\t1\n")
}

func (e *ensemble) awaitSuccessor(leader int) {
	e.Helper()
	wait.Within(e.T, waitTimeout, "another server leads", func() bool {
		return slices.ContainsFunc(e.others(leader), func(i int) bool { return e.mode(i) == "leader" })
	})
}

// TestInterruption_KeepsTheConnectionsOfWriters uses conditional writes, which fail if one is lost or applied twice.
func TestInterruption_KeepsTheConnectionsOfWriters(t *testing.T) {
	e := startInterruptible(t)
	for name, interrupt := range map[string]func(leader int) (remaining []int){
		"a killed leader": func(leader int) []int {
			e.kill(leader)
			return e.others(leader)
		},
		"a paused leader": func(leader int) []int {
			e.signal(syscall.SIGSTOP, leader)
			e.awaitSuccessor(leader)
			e.signal(syscall.SIGCONT, leader)
			return e.others()
		},
		"a partitioned leader": func(leader int) []int {
			e.Isolate(leader)
			e.awaitSuccessor(leader)
			e.Heal()
			return e.others()
		},
		"a follower that rejoins": func(leader int) []int {
			follower := e.others(leader)[0]
			e.Isolate(follower)
			e.awaitNoLeaderAt(follower)
			e.Heal()
			return e.others()
		},
	} {
		e.up()
		if failures := e.failuresDuring(interrupt); len(failures) > 0 {
			t.Errorf("%s: %d writers failed, want 0:\n%s", name, len(failures), strings.Join(failures, "\n"))
		}
	}
}

func TestInterruption_ServerWithoutALeaderAnswersReadsAndHoldsWrites(t *testing.T) {
	e := startInterruptible(t)
	follower := e.others(e.leader())[0]
	conn := e.session(follower, 2*waitTimeout)
	ctx := wait.WithTimeout(t, waitTimeout)
	e.Isolate(follower)
	e.awaitNoLeaderAt(follower)
	if _, err := conn.Exists(ctx, "/held", false); !errors.Is(err, wire.NoNode) {
		t.Fatalf("a read without a leader returns %v, want NoNode", err)
	}
	require.NoError(t, conn.Go(&wire.Create{Kind: wire.OpCreate, Path: "/held", ACL: wire.OpenACL}, func(client.Reply) {}))
	e.Heal()
	if _, err := conn.Exists(ctx, "/held", false); err != nil {
		t.Errorf("the read behind the held write returns %v, want the znode", err)
	}
}

// TestInterruption_AbandonedWriteIsNeverApplied: only the leader sees a client leave its partitioned server, and then it dies.
func TestInterruption_AbandonedWriteIsNeverApplied(t *testing.T) {
	for name, config := range map[string]string{"global session": "localSessionsEnabled=false", "local session": "localSessionsEnabled=true"} {
		t.Run(name, func(t *testing.T) {
			e := startInterruptible(t, config)
			leader := e.leader()
			follower := e.others(leader)[0]
			e.writable(follower) // sessions are local from the first record on
			abandoned := e.session(follower, 2*waitTimeout)
			e.Isolate(follower)
			require.NoError(t, abandoned.Go(&wire.Create{Kind: wire.OpCreate, Path: "/late", ACL: wire.OpenACL}, func(client.Reply) {}))
			e.awaitNoLeaderAt(follower)
			moved, err := e.resume(abandoned, leader)
			if isLocal := name == "local session"; errors.Is(err, client.ErrSessionExpired) != isLocal {
				t.Fatalf("resuming the session returns %v", err)
			} else if isLocal {
				moved = e.session(leader, waitTimeout)
			}
			if _, err := moved.Exists(wait.WithTimeout(t, waitTimeout), "/late", false); !errors.Is(err, wire.NoNode) {
				t.Fatalf("the client's check returns %v, want NoNode", err)
			}
			e.kill(leader)
			e.Heal()
			select {
			case <-abandoned.Done():
			case <-time.After(waitTimeout):
				t.Error("the abandoned connection stays open")
			}
			if e.exists(follower, "/late") {
				t.Error("the abandoned write was applied after its client had found it missing")
			}
		})
	}
}

// TestInterruption_SilenceOfAllServersChangesNothing: the servers report the outage, but keep their roles, and serve a client
// that has arrived meanwhile.
func TestInterruption_SilenceOfAllServersChangesNothing(t *testing.T) {
	e := startInterruptible(t)
	leader := e.leader()
	elections := e.elections(leader)
	for _, i := range e.others() {
		e.Isolate(i)
	}
	for _, i := range e.others() {
		e.awaitReport(i, "no quorum, and no safe stop", func(r health.Report) bool {
			return r.Status == health.Unavailable && r.ReasonCode == "no_quorum" && r.CanStop(r.ReportedBy) != nil
		})
	}
	connected := make(chan error)
	go func() {
		conn, err := client.Dial(e.ctx, client.Options{Servers: []string{e.Addr(leader)}, SessionTimeout: waitTimeout, ConnectTimeout: waitTimeout})
		if err == nil {
			conn.Abandon()
		}
		connected <- err
	}()
	e.never("a server leaves its role", 2*time.Second, func() bool { return !e.serves(0) || !e.serves(1) || !e.serves(2) })
	e.Heal()
	if err := <-connected; err != nil {
		t.Errorf("the client that connected during the silence got %v", err)
	}
	e.awaitReport(leader, "healthy", func(r health.Report) bool { return r.Status == health.Healthy })
	if e.mode(leader) != "leader" || e.elections(leader) != elections {
		t.Error("the silence has caused an election")
	}
}
