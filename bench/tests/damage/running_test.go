//go:build integration

package damage

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/client"
)

// corruptInPlace flips a bit in the newest file of a kind, while the server runs.
func (c *cluster) corruptInPlace(s *servers.Server, kind file) {
	c.Helper()
	var path string
	var content []byte
	wait.Within(c.T, timeout, "the server has a "+kind.name, func() bool {
		path, content = c.newest(s, kind)
		content = bytes.TrimRight(content, "\x00")
		return len(content) > 0
	})
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	require.NoError(c.T, err)
	at := len(content) / 3
	_, err = f.WriteAt([]byte{content[at] ^ 4}, int64(at))
	require.NoError(c.T, err)
	require.NoError(c.T, f.Close())
}

func (c *cluster) awaitRepairs(s *servers.Server, n int) {
	c.Helper()
	wait.Within(c.T, timeout, "the server has repaired itself", func() bool { return c.repairs(s) >= n || !s.Running() })
}

// awaitHealth waits until a server reports a status, with the given number of members in a state.
func (c *cluster) awaitHealth(s *servers.Server, status health.Status, state health.State, members int) (r health.Report) {
	c.Helper()
	wait.Within(c.T, timeout, fmt.Sprintf("the ensemble is %s, with %d members %s", status, members, state), func() bool {
		text, _ := s.FourLetterWord(c.ctx, "hlth") // on an error the text is empty, and does not parse
		r = health.Report{}
		if json.Unmarshal([]byte(text), &r) != nil {
			return false
		}
		found := 0
		for _, m := range r.Members {
			if m.State == state {
				found++
			}
		}
		return r.Status == status && found == members
	})
	return r
}

// leaderFirst returns the servers, with the leader first.
func (c *cluster) leaderFirst() []*servers.Server {
	var leader []int
	wait.Within(c.T, timeout, "there is a leader", func() bool {
		leader = servers.ServersInMode(c.ctx, c.servers, "leader")
		return len(leader) == 1
	})
	return append(append([]*servers.Server{}, c.servers[leader[0]:]...), c.servers[:leader[0]]...)
}

// restartAndWantAllWrites kills all servers, and checks that their files alone have every write.
func (c *cluster) restartAndWantAllWrites() {
	c.Helper()
	c.stop(true, c.servers...)
	for _, s := range c.servers {
		if p := c.check(s); p.Outcome != "start" || p.Damage != "" {
			c.Fatalf("troupe check says %+v of %s, want intact files", p, s.Dir)
		}
	}
	c.start(c.servers...)
	c.wantAllWrites(c.servers...)
}

func TestRewrite_AllServersRepairThemselvesWhileClientsWrite(t *testing.T) {
	for name, begin := range map[string]func(*testing.T) *cluster{
		"standalone":   func(t *testing.T) *cluster { return newCluster(t, 1, "scrub.interval=100") },
		"static":       func(t *testing.T) *cluster { return newCluster(t, 3, "scrub.interval=100") },
		"self-managed": func(t *testing.T) *cluster { return newSelfManaged(t, "scrub.interval=100", "snapCount=40") },
	} {
		t.Run(name, func(t *testing.T) {
			if name != "standalone" {
				servertest.SkipUnlessLong(t)
			}
			t.Parallel()
			c := begin(t)
			c.write(c.servers[0], 100)
			for round, kind := range []file{files[7], files[0]} {
				for _, s := range c.servers {
					c.corruptInPlace(s, kind)
				}
				for _, s := range c.servers {
					wait.Within(t, timeout, "the server has repaired itself", func() bool {
						c.write(s, 5)
						return c.repairs(s) > round
					})
				}
			}
			for _, s := range c.servers {
				if n := strings.Count(c.logOf(s), `"code":"recovered"`); n != 1 {
					t.Errorf("%s has loaded its data %d times, want once", s.Dir, n)
				}
			}
			c.write(c.servers[0], 50)
			c.restartAndWantAllWrites()
		})
	}
}

func TestRewrite_LeaderWithUnreadableSnapshotStillFillsAnEmptyServer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3, "autoRepair.enabled=false", "scrub.interval=0")
	c.write(c.servers[0], 100)
	c.stop(false, c.servers...) // a leader that still had the records in its cache would send no snapshot
	c.start(c.servers...)
	c.wantAllWrites(c.servers...)
	order := c.leaderFirst()
	c.stop(false, order[2])
	require.NoError(t, os.RemoveAll(dataOf(order[2])))
	// LevelDB may have cached any single block, so damage all of them.
	tables, err := filepath.Glob(filepath.Join(dataOf(order[0]), "state*", "*.ldb"))
	require.NoError(t, err)
	for _, table := range tables {
		info, err := os.Stat(table)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(table, make([]byte, info.Size()), 0o640))
	}
	c.start(order[2])
	c.wantAllWrites(order[2])
	c.awaitHealth(order[2], health.Degraded, health.DiskDamaged, 1)
}

func TestHealth_DamagedVotersDoNotCount(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 3, "autoRepair.enabled=false", "scrub.interval=100")
	c.write(c.servers[0], 50)
	order := c.leaderFirst()
	damaged, intact := order[:2], order[2]
	for _, s := range damaged {
		c.corruptInPlace(s, files[7])
	}
	for _, s := range order {
		r := c.awaitHealth(s, health.Degraded, health.DiskDamaged, 2)
		if err := r.CanStop(r.ReportedBy); err == nil || r.HealthyVoters != 1 {
			t.Errorf("%s: %d healthy voters, CanStop = %v; want 1 and a refusal", s.Dir, r.HealthyVoters, err)
		}
	}
	for _, s := range damaged {
		c.awaitStatus(s, "troupe repair")
		c.repairByHand(s)
	}
	c.awaitHealth(intact, health.Healthy, health.Serving, 3)
	c.restartAndWantAllWrites()
}

func TestLostDirectory_NothingIsAcknowledgedUntilItIsBack(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 1)
	s := c.servers[0]
	c.write(s, 50)
	conn, err := client.Dial(c.ctx, client.Options{Servers: []string{s.Addr}, SessionTimeout: 30 * time.Second})
	require.NoError(t, err)
	defer conn.Abandon()
	require.NoError(t, os.RemoveAll(dataOf(s)))
	ctx, cancel := context.WithCancel(c.ctx)
	created := make(chan error, 1)
	go func() {
		_, err := conn.Create(ctx, "/unlogged", nil, wire.OpenACL, wire.ModePersistent)
		created <- err
	}()
	c.awaitHealth(s, health.Unavailable, health.DiskLost, 1)
	c.awaitStatus(s, "create the directory "+dataOf(s))
	cancel()
	if <-created == nil {
		t.Fatal("a write was acknowledged without a log")
	}
	require.NoError(t, os.Mkdir(dataOf(s), 0o700))
	c.awaitRepairs(s, 1)
	c.write(s, 50)
	c.restartAndWantAllWrites()
}

func TestLostDirectory_FollowersShowInHealthAndRewriteTheirLogs(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newSelfManaged(t)
	c.write(c.servers[0], 50)
	order := c.leaderFirst()
	moved := filepath.Join(t.TempDir(), "moved")
	require.NoError(t, os.Rename(dataOf(order[1]), moved))
	require.NoError(t, os.RemoveAll(dataOf(order[2])))
	for _, s := range order[1:] {
		c.awaitStatus(s, "acknowledges no writes")
	}
	if out, err := c.troupe("ensemble", "health", configOf(order[0]), "--can-stop", "self"); err == nil {
		t.Errorf("the only server with a log is safe to stop:\n%s", out)
	}
	require.NoError(t, os.Rename(moved, dataOf(order[1])))
	c.write(order[0], 50)
	c.repairByHand(order[2])
	c.awaitHealth(order[0], health.Healthy, health.Serving, 3)
	c.restartAndWantAllWrites()
}

func TestRewrite_DeletedFileIsNoticedBeforeTheNextScrub(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	c := newCluster(t, 1)
	s := c.servers[0]
	c.write(s, 100)
	var path string
	wait.Within(t, timeout, "there is a checkpoint", func() bool {
		path, _ = c.newest(s, files[7])
		return path != ""
	})
	require.NoError(t, os.Remove(path))
	c.awaitRepairs(s, 1)
	c.restartAndWantAllWrites()
}
