//go:build integration

package zktest_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/actors/actortest/clienttest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/client"
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(8) // most tests wait for timeouts
	os.Exit(m.Run())
}

// ephemeral connects a client that creates an ephemeral node, and that can be closed while its server does not answer.
func ephemeral(t *testing.T, path string, addrs ...string) {
	t.Helper()
	conn, err := client.Dial(t.Context(), client.Options{Servers: addrs, SessionTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Abandon)
	if _, err := conn.Create(t.Context(), path, nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
}

// TestCleanup_LeaksNoGoroutinePortOrFile: no goroutine, port or file is left after a test.
func TestCleanup_LeaksNoGoroutinePortOrFile(t *testing.T) {
	var addrs []string
	t.Run("servers in every state", func(t *testing.T) {
		alone, ensemble := zktest.Start(t), zktest.Ensemble(t, 3)
		addrs = append(ensemble.Addrs(), alone.Addr())
		ephemeral(t, "/a", alone.Addr())
		ephemeral(t, "/a", ensemble.Addrs()...)
		time.Sleep(50 * time.Millisecond) // long enough for the server to treat the connections as idle
		ensemble.Servers[0].Kill()
		ensemble.Servers[0].Restore()
		ensemble.Servers[0].CutOff()
		ensemble.Servers[1].Kill()
		ensemble.Servers[2].Pause()
		alone.Pause()
	})
	wait.Until(t, "all goroutines have ended", func() bool {
		var stacks bytes.Buffer
		if err := pprof.Lookup("goroutine").WriteTo(&stacks, 2); err != nil {
			t.Fatal(err)
		}
		left := 0
		for stack := range strings.SplitSeq(stacks.String(), "\n\n") {
			if !strings.Contains(stack, "testing.") && !strings.Contains(stack, "os/signal") {
				left++
			}
		}
		return left == 0
	})
	for _, addr := range addrs {
		l, err := net.Listen("tcp", addr)
		if err != nil {
			t.Errorf("a port is still in use: %v", err)
			continue
		}
		l.Close()
	}
	if names, err := os.ReadDir("."); err != nil || strings.Contains(fmt.Sprint(names), "troupe") {
		t.Errorf("the working directory has %v (error %v), want no server files", names, err)
	}
}

// TestServer_KillAndRestoreKeepDataAndSessions: a single server comes back at its port with its data, and the client
// keeps its session.
func TestServer_KillAndRestoreKeepDataAndSessions(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t)
	conn := connect(t, 20*time.Second, server.Addr())
	create(t, conn, "/a", zk.FlagEphemeral)
	session := conn.SessionID()
	server.Kill()
	if c, err := net.Dial("tcp", server.Addr()); err == nil {
		c.Close()
		t.Error("a killed server accepts connections")
	}
	server.Kill() // a second Kill must have no effect
	server.Restore()
	wait.Until(t, "the client is back", func() bool { there, _, err := conn.Exists("/a"); return err == nil && there })
	if conn.SessionID() != session {
		t.Errorf("session %x was replaced by %x, want it resumed", session, conn.SessionID())
	}
}

// TestServer_PauseDoesNotExpireSessions pauses a server for longer than a session's timeout. A stalled machine can
// expire a short session by itself, so the test then retries with a long one.
func TestServer_PauseDoesNotExpireSessions(t *testing.T) {
	t.Parallel()
	if err := outlivesPause(t, time.Second); err != nil {
		t.Logf("with a timeout of a second: %v", err)
		if err := outlivesPause(t, 15*time.Second); err != nil {
			t.Error(err)
		}
	}
}

// outlivesPause returns an error if a session or its ephemeral is gone after a pause that is longer than its timeout.
func outlivesPause(t *testing.T, timeout time.Duration) error {
	server := zktest.Start(t)
	session, err := client.Open(client.Options{Servers: []string{server.Addr()}, SessionTimeout: timeout, ConnectTimeout: timeout / 10}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer session.Abandon()
	if _, err := session.Create(t.Context(), "/a", nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		return err
	}
	before, err := session.Wait(t.Context())
	if err != nil {
		return err
	}
	server.Pause()
	paused, cancel := context.WithTimeout(t.Context(), timeout*5/4)
	defer cancel()
	for paused.Err() == nil {
		if _, err := session.Exists(paused, "/a", false); err == nil {
			t.Fatal("a paused server has answered")
		}
	}
	server.Restore()
	after, err := session.Wait(t.Context())
	if err != nil || after.SessionID() != before.SessionID() {
		return fmt.Errorf("the session does not go on: %v", err)
	}
	_, err = session.Exists(t.Context(), "/a", false)
	return err
}

func TestCutOff_DisconnectsClientsSoonUnlessTheTestSetsSyncLimit(t *testing.T) {
	t.Parallel()
	cutOff := func(lines ...string) (wasDisconnected func() bool) {
		ensemble := zktest.Ensemble(t, 3, zktest.Config(lines...))
		server := ensemble.Leader()
		var disconnected atomic.Bool
		conn, _, err := zk.Connect([]string{server.Addr()}, time.Hour, zk.WithLogger(silent{}), zk.WithEventCallback(func(e zk.Event) {
			if e.State == zk.StateDisconnected {
				disconnected.Store(true)
			}
		}))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(conn.Close)
		create(t, conn, "/connected", 0)
		server.CutOff()
		ensemble.Leader() // the others have elected one, so the server has lost its own
		return disconnected.Load
	}
	// With these ticks, either syncLimit outlasts the test.
	withLimit := cutOff("tickTime=20000", "syncLimit=50")
	wait.Until(t, "the client is disconnected", cutOff("tickTime=20000"))
	if withLimit() {
		t.Error("the client was disconnected before syncLimit")
	}
}

func TestKill_OfAQuorumEndsReadsUntilItIsRestored(t *testing.T) {
	t.Parallel()
	for name, onLeader := range map[string]bool{"the leader survives": true, "a follower survives": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ensemble := zktest.Ensemble(t, 3, zktest.Config("tickTime=20000", "syncLimit=50")) // it keeps its clients
			leader := ensemble.Leader()
			i := slices.IndexFunc(ensemble.Servers, func(s *zktest.Server) bool { return (s == leader) == onLeader })
			conn := clienttest.Dial(t, client.Options{Servers: []string{ensemble.Servers[i].Addr()}, SessionTimeout: time.Hour})
			read := func(ctx context.Context) error {
				_, _, err := conn.Get(ctx, "/", false)
				return err
			}
			ensemble.Servers[(i+1)%3].Kill()
			require.NoError(t, read(wait.Context(t)))
			ensemble.Servers[(i+2)%3].Kill()
			briefly, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			if read(briefly) == nil {
				t.Error("a server has answered a read after its quorum was killed")
			}
			ensemble.Servers[(i+1)%3].Restore()
			require.NoError(t, read(wait.Context(t)))
		})
	}
}

// TestCluster_PartitionedServerRejectsWritesAndCatchesUp partitions the leader. The majority must keep serving, and the
// partitioned server must reject writes until it is restored.
func TestCluster_PartitionedServerRejectsWritesAndCatchesUp(t *testing.T) {
	t.Parallel()
	ensemble := zktest.Ensemble(t, 3)
	old := ensemble.Leader()
	old.CutOff()
	leader := ensemble.Leader()
	if leader == old {
		t.Fatal("the partitioned server is still the leader")
	}
	create(t, connect(t, 10*time.Second, leader.Addr()), "/a", 0)
	alone, _, err := zk.Connect([]string{old.Addr()}, time.Second, zk.WithLogger(silent{}))
	if err != nil {
		t.Fatal(err)
	}
	defer alone.Close()
	wrote := make(chan error, 1)
	go func() {
		_, err := alone.Create("/b", nil, 0, zk.WorldACL(zk.PermAll))
		wrote <- err
	}()
	select {
	case err := <-wrote:
		if err == nil {
			t.Error("a partitioned server has accepted a write")
		}
	case <-time.After(300 * time.Millisecond):
	}
	old.Restore()
	conn := connect(t, 10*time.Second, old.Addr())
	if !exists(t, conn, "/a") {
		t.Error("the restored server lacks a write of the others")
	}
	if at := ensemble.ServerOf(conn.SessionID()); at != old {
		t.Errorf("the client is connected to %v, want the former leader", at)
	}
	if at := ensemble.ServerOf(1); at != nil {
		t.Errorf("ServerOf(unknown session) = %v, want nil", at.Addr())
	}
}

type silent struct{}

func (silent) Printf(string, ...any) {}

// TestCluster_PausedLeaderIsReplaced: another server becomes the leader, and the old one then follows it.
func TestCluster_PausedLeaderIsReplaced(t *testing.T) {
	t.Parallel()
	ensemble := zktest.Ensemble(t, 3)
	old := ensemble.Leader()
	old.Pause()
	leader := ensemble.Leader()
	create(t, connect(t, 10*time.Second, leader.Addr()), "/a", 0)
	old.Restore()
	if !exists(t, connect(t, 10*time.Second, old.Addr()), "/a") {
		t.Error("the restored server lacks a write of the others")
	}
}

// TestCluster_AdvanceExpiresOnlyTimedOutSessionsAndZnodes: sessions and TTL znodes survive until their timeout has been
// reached, and successive calls of Advance add up.
func TestCluster_AdvanceExpiresOnlyTimedOutSessionsAndZnodes(t *testing.T) {
	t.Parallel()
	ensemble := zktest.Ensemble(t, 3)
	follower := ensemble.Servers[0]
	if follower == ensemble.Leader() {
		follower = ensemble.Servers[1]
	}
	patient, hasty := connect(t, 3*time.Hour, follower.Addr()), connect(t, time.Hour, follower.Addr())
	create(t, patient, "/patient", zk.FlagEphemeral)
	create(t, hasty, "/hasty", zk.FlagEphemeral)
	for path, ttl := range map[string]time.Duration{"/short": time.Hour, "/long": 2 * time.Hour} {
		if _, err := patient.CreateTTL(path, nil, zk.FlagTTL, zk.WorldACL(zk.PermAll), ttl); err != nil {
			t.Fatal(err)
		}
		if _, err := patient.CreateTTL(path+"/below", nil, zk.FlagTTL, zk.WorldACL(zk.PermAll), ttl); err != nil {
			t.Fatal(err)
		}
	}
	want := func(paths string) {
		t.Helper()
		got, _, err := patient.Children("/")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"patient", "hasty", "short", "long"} {
			if there := strings.Contains(fmt.Sprint(got), name); there != strings.Contains(paths, name) {
				t.Errorf("there are %v, want %s", got, paths)
			}
		}
	}
	want("patient hasty short long")
	ensemble.Advance(59 * time.Minute)
	want("patient hasty short long")
	ensemble.Advance(time.Minute)
	want("patient long")
	ensemble.Advance(time.Hour)
	want("patient")
	if _, stat, err := patient.Get("/patient"); err != nil || time.Until(time.UnixMilli(stat.Ctime)) > 0 {
		t.Errorf("got Stat %v, error %v; want a ctime before the clock was advanced", stat, err)
	}
	create(t, patient, "/now", 0)
	if _, stat, err := patient.Get("/now"); err != nil || time.Until(time.UnixMilli(stat.Ctime)).Round(time.Minute) != 2*time.Hour {
		t.Errorf("got Stat %v, error %v; want a ctime two hours ahead", stat, err)
	}
}

// failureRecorder is a TB that records its first failure and stops there.
type failureRecorder struct {
	*testing.T
	why string
}

func (f *failureRecorder) Fatalf(format string, args ...any) {
	f.why = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestStart_FailsTheTestWithAReason(t *testing.T) {
	t.Parallel()
	for want, do := range map[string]func(t zktest.TB){
		"an ensemble of 0 servers":             func(t zktest.TB) { zktest.Ensemble(t, 0) },
		"zktest.Config:2: tickTime=soon":       func(t zktest.TB) { zktest.Start(t, zktest.Config("maxClientCnxns=1", "tickTime=soon")) },
		"there is no session 0x7":              func(t zktest.TB) { zktest.Start(t).EndSession(7) },
		"time cannot go back by 1s":            func(t zktest.TB) { zktest.Start(t).Advance(-time.Second) },
		"client port: listen tcp 127.0.0.1:80": func(t zktest.TB) { zktest.Start(t, zktest.Config(fmt.Sprintf("clientPort=%d", occupiedPort(t)))) },
	} {
		f := &failureRecorder{T: t}
		done := make(chan struct{})
		go func() { defer close(done); do(f) }()
		<-done
		want, _, _ = strings.Cut(want, ":80")
		if !strings.Contains(f.why, want) {
			t.Errorf("the failure is %q, want %q", f.why, want)
		}
	}
}

// occupiedPort returns a port on which a listener is open.
func occupiedPort(t zktest.TB) int {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatalf("listening on a free port: %v", err)
	}
	t.Cleanup(func() { l.Close() })
	return l.Addr().(*net.TCPAddr).Port
}

// TestConfig_SetsTheClientPort: a server listens on the port that its configuration names.
func TestConfig_SetsTheClientPort(t *testing.T) {
	t.Parallel()
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	defer servers.ReleasePorts(ports...)
	server := zktest.Start(t, zktest.Config(fmt.Sprintf("clientPort=%d", ports[0])))
	if server.Port() != ports[0] {
		t.Errorf("port %d, want %d", server.Port(), ports[0])
	}
	create(t, connect(t, 10*time.Second, fmt.Sprintf("127.0.0.1:%d", ports[0])), "/a", 0)
}

// By then its client may have found the znode missing in a new session.
func TestPause_ForLongerThanSyncLimitDropsAWriteInFlight(t *testing.T) {
	t.Parallel()
	ensemble := zktest.Ensemble(t, 3, zktest.Config("syncLimit=15"))
	server := ensemble.Leader()
	conn := clienttest.Dial(t, client.Options{Servers: []string{server.Addr()}, SessionTimeout: time.Hour})
	server.Pause()
	paused, cancel := context.WithTimeout(t.Context(), 3500*time.Millisecond)
	defer cancel()
	if _, err := conn.Create(paused, "/late", nil, wire.OpenACL, wire.ModePersistent); err == nil {
		t.Fatal("a paused server has answered")
	}
	ensemble.Leader()
	server.Restore()
	wait.Receive(t, conn.Done())
	if exists(t, connect(t, time.Minute, server.Addr()), "/late") {
		t.Error("the write was applied after the pause")
	}
}
