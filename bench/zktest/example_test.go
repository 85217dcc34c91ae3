//go:build integration

package zktest_test

import (
	"errors"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"troupe/bench/zktest"
)

// connect returns a client with an established session.
func connect(t *testing.T, timeout time.Duration, addrs ...string) *zk.Conn {
	t.Helper()
	conn, events, err := zk.Connect(addrs, timeout, zk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	for event := range events {
		if event.State == zk.StateHasSession {
			break
		}
	}
	return conn
}

func create(t *testing.T, conn *zk.Conn, path string, flags int32) {
	t.Helper()
	if _, err := conn.Create(path, nil, flags, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
}

func exists(t *testing.T, conn *zk.Conn, path string) bool {
	t.Helper()
	there, _, err := conn.Exists(path)
	if err != nil {
		t.Fatal(err)
	}
	return there
}

// TestStart_ServesAClient is the example of a test with one server.
func TestStart_ServesAClient(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t)
	conn, _, err := zk.Connect([]string{server.Addr()}, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Create("/config", []byte("on"), 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
}

// TestServer_EndSessionDeletesEphemerals shows what other clients see when a client has died.
func TestServer_EndSessionDeletesEphemerals(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t)
	worker, watcher := connect(t, 10*time.Second, server.Addr()), connect(t, 10*time.Second, server.Addr())
	create(t, worker, "/worker", zk.FlagEphemeral)

	server.EndSession(worker.SessionID())
	if exists(t, watcher, "/worker") {
		t.Error("/worker exists after EndSession, want it deleted")
	}
}

// TestServer_AdvanceMovesClockForwardAnHour shows how to fast-forward time.
func TestServer_AdvanceMovesClockForwardAnHour(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t)
	lazy := connect(t, 30*time.Minute, server.Addr())
	create(t, lazy, "/lazy", zk.FlagEphemeral)
	if _, err := lazy.CreateTTL("/token", nil, zk.FlagTTL, zk.WorldACL(zk.PermAll), 50*time.Minute); err != nil {
		t.Fatal(err)
	}

	server.Advance(time.Hour)
	conn := connect(t, 10*time.Second, server.Addr())
	if exists(t, conn, "/lazy") || exists(t, conn, "/token") {
		t.Error("/lazy or /token exists after Advance, want both expired")
	}
}

// TestEnsemble_ClientSurvivesLeaderKill shows a client continuing after the leader is killed.
func TestEnsemble_ClientSurvivesLeaderKill(t *testing.T) {
	t.Parallel()
	ensemble := zktest.Ensemble(t, 3)
	conn := connect(t, 10*time.Second, ensemble.Addrs()...)
	create(t, conn, "/job", 0)

	leader := ensemble.Leader()
	leader.Kill()
	for {
		_, err := conn.Set("/job", []byte("half done"), -1)
		if err == nil {
			break
		}
		if !errors.Is(err, zk.ErrConnectionClosed) && !errors.Is(err, zk.ErrNoServer) {
			t.Fatal(err)
		}
	}
	leader.Restore()

	own := connect(t, 10*time.Second, leader.Addr())
	if data, _, err := own.Get("/job"); err != nil || string(data) != "half done" {
		t.Errorf("the restored server has %q, %v; want \"half done\"", data, err)
	}
}
