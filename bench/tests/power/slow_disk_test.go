//go:build integration

package power

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// slowDiskConfig makes checkpoints due while a WAL is stalled. No timeout ends the stall, and no automatic repair hides
// a checkpoint that is ahead of its log.
var slowDiskConfig = []string{"snapCount=10", "syncLimit=60", "autoRepair.enabled=false"}

// TestSlowDisk_FollowerServesWhileItsWALSyncIsStalled: a follower whose WAL completes no sync answers its clients'
// writes. After a power loss, that follower and any one other server have them all.
func TestSlowDisk_FollowerServesWhileItsWALSyncIsStalled(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s, leader := startForSlowDisk(t)
	slow := (leader + 1) % 3
	s.write(slow)
	from, release := s.steps(), s.stallLog(slow)
	s.awaitWrites(20)
	stalled := s.steps()
	release()
	s.awaitWrites(2)
	s.simulateLosses(powerLossPlan{from: from, defaultCount: 1, after: []int{stalled}, check: s.recoversWith(slow)})
}

// TestSlowDisk_LeaderWithStalledWALServesAndStepsDown: a leader whose WAL completes no sync answers its clients, and
// transfers leadership once the records that wait for it have filled their memory.
func TestSlowDisk_LeaderWithStalledWALServesAndStepsDown(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s, slow := startForSlowDisk(t)
	conn, err := client.Dial(wait.WithTimeout(s.T, waitTimeout), client.Options{Servers: []string{s.addr(slow)}, SessionTimeout: waitTimeout})
	require.NoError(s.T, err)
	defer conn.Abandon()
	from, release := s.steps(), s.stallLog(slow)
	_, err = conn.Create(wait.WithTimeout(s.T, waitTimeout), "/ahead", nil, wire.OpenACL, wire.ModePersistent)
	require.NoError(s.T, err)
	s.write((slow+1)%3, (slow+2)%3)
	s.awaitWrites(20)
	require.NoError(s.T, s.load.Stop())
	leading := s.steps()
	fillLeadersMemory(s, (slow+1)%3)
	require.NoError(s.T, wait.Retry(s.T, func(context.Context) error {
		if leader, err := s.leader(); err != nil || leader == slow {
			return fmt.Errorf("leader = server.%d (%v), want another", leader+1, err)
		}
		return nil
	}))
	if log, _ := os.ReadFile(filepath.Join(s.home(slow), "server.log")); !strings.Contains(string(log), "leader_disk_slow") {
		t.Error("the former leader's log lacks the code leader_disk_slow")
	}
	release()
	require.NoError(s.T, s.running[slow].WaitServing(wait.WithTimeout(s.T, waitTimeout)))
	require.NoError(s.T, s.checkTrees(s.load.RequestLogs(), s.all()...))
	s.simulateLosses(powerLossPlan{from: from, after: []int{leading}, check: s.recoversWith(slow)})
}

// fillLeadersMemory writes more through server i than a leader keeps for its log. The last writes wait for the next leader.
func fillLeadersMemory(s *site, i int) {
	conn, err := client.Dial(wait.WithTimeout(s.T, waitTimeout), client.Options{Servers: []string{s.addr(i)}, SessionTimeout: waitTimeout})
	require.NoError(s.T, err)
	defer conn.Abandon()
	for range 24 {
		_, err = conn.Set(wait.WithTimeout(s.T, waitTimeout), "/ahead", make([]byte, 1_000_000), client.AnyVersion)
		require.NoError(s.T, err)
	}
}

// startForSlowDisk starts three servers, and returns their leader.
func startForSlowDisk(t *testing.T) (s *site, leader int) {
	s = newSite(t, 3, slowDiskConfig...)
	s.mount()
	require.NoError(s.T, s.start(0, 1, 2))
	leader, err := s.leader()
	require.NoError(s.T, err)
	return s, leader
}

// stallLog blocks the syncs of a server's WAL until release is called. Its checkpoints stay fast, as on another disk.
func (s *site) stallLog(i int) (release func()) {
	release = s.disk.StallSyncs(fmt.Sprint(i+1, "/data/troupe/log"))
	s.Cleanup(release)
	return release
}

// recoversWith returns a check that server i and one other server together have every acknowledged write, while the
// third stays down.
func (s *site) recoversWith(i int) func(powerLoss) error {
	return func(c powerLoss) error {
		pair := []int{i, (i + 1 + c.steps%2) % 3}
		if err := s.start(pair...); err != nil {
			return err
		}
		return s.checkTrees(s.requestLogsAt(c.at), pair...)
	}
}
