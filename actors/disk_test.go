//go:build integration

package actors

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/persistence"
	"troupe/persistence/faultfs"
	"troupe/wire"
	"troupe/wire/client"
)

// acknowledged are the writes that a server has acknowledged: path to data.
type acknowledged struct {
	mu    sync.Mutex
	nodes map[string]string
}

// writeUntil creates znodes and records the acknowledged ones, until the connection or ctx ends. The outcome of the
// last write is unknown.
func (a *acknowledged) writeUntil(ctx context.Context, c *client.Conn, prefix string) {
	for i := 0; ; i++ {
		path, data := fmt.Sprintf("/%s-%d", prefix, i), fmt.Sprint(rand.Int())
		if _, err := c.Create(ctx, path, []byte(data), wire.OpenACL, wire.ModePersistent); err != nil {
			return
		}
		a.mu.Lock()
		a.nodes[path] = data
		a.mu.Unlock()
	}
}

// startWriters starts n clients, each of which writes until it loses its connection.
func (a *acknowledged) startWriters(t *testing.T, s *Server, n int, name string) (ended *sync.WaitGroup, conns []*client.Conn) {
	ctx := wait.Context(t)
	ended = new(sync.WaitGroup)
	for i := range n {
		c := dial(t, s, client.Options{})
		conns = append(conns, c)
		ended.Go(func() { a.writeUntil(ctx, c, fmt.Sprintf("%s-%d", name, i)) })
	}
	return ended, conns
}

// check verifies that the server has every acknowledged write.
func (a *acknowledged) check(t *testing.T, s *Server) {
	t.Helper()
	if len(a.nodes) == 0 {
		t.Fatal("nothing was acknowledged: this test shows nothing")
	}
	c := dial(t, s, client.Options{})
	ctx := wait.Context(t)
	for path, want := range a.nodes {
		if got, _, err := c.Get(ctx, path, false); err != nil || string(got) != want {
			t.Fatalf("%s was acknowledged with %s and holds %q: %v", path, want, got, err)
		}
	}
}

func faultyDisk(seed int64) (*faultfs.Disk, persistence.Options) {
	d := faultfs.New(seed, nil)
	return d, persistence.Options{Open: d.Open}
}

// TestDisk_FailedFsyncRestartsTheReplica checks that no acknowledged write is lost, and that clients reconnect to their
// sessions.
func TestDisk_FailedFsyncRestartsTheReplica(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "actor_failed", "replica_restarting")
	for _, op := range []faultfs.Op{faultfs.Sync, faultfs.Write} {
		t.Run(op.String(), func(t *testing.T) {
			disk, options := faultyDisk(1)
			s, registry := startWith(t, testConfig(t), options)
			a := &acknowledged{nodes: map[string]string{}}
			for round := range 3 {
				ended, conns := a.startWriters(t, s, 4, fmt.Sprint(round))
				disk.FailNth(op, 20, syscall.EIO)
				ended.Wait()
				for _, c := range conns {
					again := dial(t, s, client.Options{Session: c.SessionID(), Password: c.Password(), LastZxidSeen: c.LastZxid()})
					if again.SessionID() != c.SessionID() {
						t.Errorf("session %v was resumed as %v, want the same id", c.SessionID(), again.SessionID())
					}
				}
				if n := registry.ReplicaStarts.Load(); n != int64(round+2) {
					t.Errorf("the replica started %d times after %d failures, want one restart per failure", n, round+1)
				}
			}
			a.check(t, s)
		})
	}
}

// TestDisk_PersistentFailureStopsTheServer also checks that the server reports the disk error as the cause.
func TestDisk_PersistentFailureStopsTheServer(t *testing.T) {
	servertest.ExpectAlarms(t, "actor_failed", "replica_restarting")
	disk, options := faultyDisk(2)
	cfg := testConfig(t)
	s, _ := startWith(t, cfg, options)
	a := &acknowledged{nodes: map[string]string{}}
	ended, _ := a.startWriters(t, s, 2, "w")
	wait.Until(t, "a write is acknowledged", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return len(a.nodes) > 10
	})
	for n := 1; n < 200; n++ {
		disk.FailNth(faultfs.Sync, n, syscall.EIO)
	}
	wantStopped(t, s, syscall.EIO)
	ended.Wait()
	mended, err := disk.KillProcess()
	if err != nil {
		t.Fatal(err)
	}
	again, _ := startWith(t, cfg, persistence.Options{Open: mended.Open})
	a.check(t, again)
}

// wantStopped waits until a server stops by itself with an error.
func wantStopped(t *testing.T, s *Server, why error) {
	t.Helper()
	select {
	case <-s.Done():
	case <-time.After(testTimeout):
		t.Fatal("the server is still running, want it stopped")
	}
	if !errors.Is(s.Err(), why) {
		t.Errorf("the server ended with %v, want %v", s.Err(), why)
	}
}

// TestDisk_NoSpaceStopsTheServerAndLosesNoWrite also checks that the error has a remedy, and that the server starts again
// once there is space.
func TestDisk_NoSpaceStopsTheServerAndLosesNoWrite(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "actor_failed", "replica_restarting")
	for seed := range int64(3) {
		disk, options := faultyDisk(10 + seed)
		cfg := testConfig(t)
		cfg.SnapCount = 200 // frequent checkpoints, so that they also hit the full disk
		s, _ := startWith(t, cfg, options)
		a := &acknowledged{nodes: map[string]string{}}
		ended, _ := a.startWriters(t, s, 4, "w")
		disk.SetQuota(disk.UsedBytes() + 60_000 + 10_000*seed)
		wantStopped(t, s, persistence.ErrDiskFull)
		ended.Wait()
		if s.Err() != nil && !strings.Contains(s.Err().Error(), "space") {
			t.Errorf("server error = %v, want it to mention disk space", s.Err())
		}
		disk.SetQuota(-1)
		again, _ := startWith(t, cfg, options)
		a.check(t, again)
		again.Stop()
	}
}

// TestDisk_PowerLossKeepsAcknowledgedWrites cuts the power under load.
func TestDisk_PowerLossKeepsAcknowledgedWrites(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "actor_failed", "replica_restarting")
	for seed := range int64(4) {
		disk, options := faultyDisk(20 + seed)
		cfg := testConfig(t)
		cfg.SnapCount = 50
		s, _ := startWith(t, cfg, options)
		a := &acknowledged{nodes: map[string]string{}}
		ended, _ := a.startWriters(t, s, 4, "w")
		disk.CrashAtNthOp(100 + 70*int(seed))
		ended.Wait()
		wantStopped(t, s, faultfs.ErrCrashed)
		after, err := disk.AfterPowerLoss()
		if err != nil {
			t.Fatal(err)
		}
		again, _ := startWith(t, cfg, persistence.Options{Open: after.Open})
		a.check(t, again)
		again.Stop()
	}
}

// TestDisk_GroupCommitSharesSlowFsyncs checks that writes are batched during an fsync, so that many clients need far
// fewer fsyncs than writes.
func TestDisk_GroupCommitSharesSlowFsyncs(t *testing.T) {
	disk, options := faultyDisk(30)
	s, _ := startWith(t, testConfig(t), options)
	const clients, each = 20, 5
	conns := make([]*client.Conn, clients)
	for i := range conns {
		conns[i] = dial(t, s, client.Options{})
	}
	disk.SlowSync(50 * time.Millisecond)
	ctx := wait.Context(t)
	before := disk.OpCount()
	var wg sync.WaitGroup
	for i, c := range conns {
		wg.Go(func() {
			for j := range each {
				if _, err := c.Create(ctx, fmt.Sprintf("/%d-%d", i, j), nil, wire.OpenACL, wire.ModePersistent); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if n := disk.OpCount() - before; n < each || n > clients*each {
		t.Errorf("%d requests took %d disk writes and fsyncs, want %d to %d", clients*each, n, each, clients*each)
	}
}

// TestRestart_KeepsZnodesACLsSessionsAndQuotas restarts repeatedly with znodes of every kind, ACLs, sessions and quotas, from both
// checkpoints and the WAL.
func TestRestart_KeepsZnodesACLsSessionsAndQuotas(t *testing.T) {
	_, options := faultyDisk(40)
	cfg := testConfig(t)
	cfg.SnapCount = 7
	var before string
	var session wire.SessionID
	var password []byte
	for round := range 6 {
		s, registry := startWith(t, cfg, options)
		if now := treeStats(t, s); round > 0 && now != before {
			t.Fatalf("after restart %d, tree statistics = %s, want %s as before", round, now, before)
		}
		c := dial(t, s, client.Options{Session: session, Password: password})
		session, password = c.SessionID(), c.Password()
		ctx := wait.Context(t)
		for _, q := range writesOfEveryKind(round) {
			if _, err := c.Do(ctx, q); err != nil {
				t.Fatalf("request %v failed: %v", q.Op(), err)
			}
		}
		before = treeStats(t, s)
		c.Abandon()
		s.Stop()
		if err := s.Err(); err != nil || registry.ReplicaStarts.Load() != 1 {
			t.Fatalf("run %d ended with error %v, want a clean stop without a replica restart", round, err)
		}
	}
}

// writesOfEveryKind returns one write of every kind, for the nth run of the restart test.
func writesOfEveryKind(n int) []wire.Request {
	at := func(name string) string { return fmt.Sprintf("/%s-%d", name, n) }
	make := func(kind wire.OpCode, name string, mode wire.CreateMode) *wire.Create {
		q := rawCreate(at(name), []byte(name))
		q.Kind, q.Mode = kind, mode
		if mode == wire.ModeTTL {
			q.TTL = 1 << 39
		}
		return q
	}
	all := []wire.Request{make(wire.OpCreate, "plain", 0), make(wire.OpCreate2, "ephemeral", wire.ModeEphemeral),
		make(wire.OpCreateContainer, "container", wire.ModeContainer), make(wire.OpCreateTTL, "ttl", wire.ModeTTL),
		make(wire.OpCreate, "sequential", wire.ModePersistentSequential), &wire.SetData{Path: at("plain"), Version: 0},
		&wire.SetACL{Path: at("ttl"), ACL: []wire.ACL{{Perms: 31, ID: wire.ID{Scheme: "ip", ID: "127.0.0.1"}}}, Version: -1},
		&wire.Multi{Ops: []wire.Request{make(wire.OpCreate, "gone", 0), &wire.Delete{Path: at("gone"), Version: -1}}},
		rawCreate("/zookeeper/quota"+at("plain"), nil), rawCreate("/zookeeper/quota"+at("plain")+"/zookeeper_limits", []byte("count=5")),
		rawCreate("/zookeeper/quota"+at("plain")+"/zookeeper_stats", nil), rawCreate(at("plain")+"/child", []byte("x"))}
	if n > 0 {
		all = append(all, &wire.Delete{Path: fmt.Sprintf("/ephemeral-%d", n-1), Version: -1})
	}
	return all
}
