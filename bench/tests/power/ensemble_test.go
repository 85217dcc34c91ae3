//go:build integration

package power

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/internal/disk"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

const listPath = "/zookeeper/config"

// TestBootstrap_SurvivesPowerLoss: power is lost while three servers without data bootstrap an ensemble.
func TestBootstrap_SurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 3)
	s.mount()
	require.NoError(s.T, s.start(0, 1, 2))
	s.write(0, 1, 2)
	s.awaitWrites(2)
	s.simulateLosses(powerLossPlan{defaultCount: 1, check: s.recovers})
}

// TestElection_SurvivesPowerLoss: the leader is killed, and comes back as a follower. After the power loss, any two
// servers have all acknowledged writes, and the third joins them.
func TestElection_SurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 3, "snapCount=50")
	s.mount()
	require.NoError(s.T, s.start(0, 1, 2))
	s.write(0, 1, 2)
	from := s.steps()
	s.awaitWrites(3)
	leader, err := s.leader()
	require.NoError(s.T, err)
	s.kill(leader)
	s.awaitWrites(8)
	require.NoError(s.T, s.start(leader))
	s.awaitWrites(3)
	s.simulateLosses(powerLossPlan{from: from, defaultCount: 1, check: func(c powerLoss) error {
		late := (c.steps + int(c.loss)) % 3
		first := slices.Delete(s.all(), late, late+1)
		for _, which := range [][]int{first, {late}} {
			if err := s.start(which...); err != nil {
				return err
			}
		}
		return s.checkTrees(s.requestLogsAt(c.at), s.all()...)
	}})
}

// TestReconfig_SurvivesPowerLoss: a fourth server is added, and the leader is removed. Each server keeps the membership
// in a dynamicConfigFile. After the power loss, the membership is the last acknowledged one or the next, and all of its
// servers serve.
func TestReconfig_SurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 4, "reconfigEnabled=true", "skipACL=yes", "server.1=", "server.2=", "server.3=", "server.4=")
	lists := [][]int{{0, 1, 2}, {0, 1, 2, 3}}
	s.writeDynamicConfig(lists[0], 0, 1, 2)
	s.writeDynamicConfig(lists[1], 3)
	s.mount()
	require.NoError(s.T, s.start(0, 1, 2))
	s.write(0, 1, 2, 3)
	from := s.steps()
	require.NoError(s.T, s.launch(3))
	s.change(&wire.Reconfig{Joining: s.lines(3)[0], ConfigID: -1}, lists[1])
	changed := []time.Time{time.Now()}
	s.awaitWrites(2)
	leader, err := s.leader()
	require.NoError(s.T, err)
	lists = append(lists, slices.Delete(s.all(), leader, leader+1))
	s.change(&wire.Reconfig{Leaving: fmt.Sprint(leader + 1), ConfigID: -1}, lists[2])
	changed = append(changed, time.Now())
	s.awaitWrites(2)
	s.simulateLosses(powerLossPlan{from: from, defaultCount: 1, check: func(c powerLoss) error {
		if err := s.launch(s.all()...); err != nil {
			return err
		}
		stays := (leader + 1) % 3 // this server is a member throughout
		tree, err := s.tree(stays)
		if err != nil {
			return err
		}
		sure, _ := slices.BinarySearchFunc(changed, c.at, time.Time.Compare)
		for _, list := range lists[sure:min(sure+2, len(lists))] {
			if slices.Equal(s.members(tree[listPath].Data), list) {
				return s.checkTrees(s.requestLogsAt(c.at), list...)
			}
		}
		return fmt.Errorf("after %d acknowledged reconfigurations, the membership is\n%s", sure, tree[listPath].Data)
	}})
}

// TestReconfig_RecoversWithDynamicFileAheadOfLog: the first reconfig removes a server. The other two may write the new
// membership to their dynamicConfigFile before their logs record its commit. The test writes these files itself, as
// soon as both servers have logged the change.
func TestReconfig_RecoversWithDynamicFileAheadOfLog(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := newSite(t, 3, "reconfigEnabled=true", "skipACL=yes", "server.1=", "server.2=", "server.3=")
	s.writeDynamicConfig(s.all(), s.all()...)
	s.mount()
	require.NoError(s.T, s.start(0, 1, 2))
	s.write(0, 1)
	require.NoError(s.T, s.load.Stop())
	s.change(&wire.Reconfig{Leaving: "3", ConfigID: -1}, []int{0, 1})
	s.awaitDiskOp(0, "rename .* to 1/servers")
	s.awaitDiskOp(0, "rename .* to 2/servers")
	r := s.unmount()
	for steps := 1; steps <= len(r.Steps); steps++ {
		if image := r.ImageAfterPowerLoss(steps, disk.LoseNothing); logsMembership(image, "1/") && logsMembership(image, "2/") {
			require.NoError(s.T, s.after(image, cutAfter(r, steps, disk.LoseNothing), func(c powerLoss) error {
				s.writeDynamicConfig([]int{0, 1}, 0, 1)
				if err := s.start(0, 1); err != nil {
					return err
				}
				return s.checkTrees(s.requestLogsAt(c.at), 0, 1)
			}))
			return
		}
	}
	t.Fatal("the servers have not logged the change")
}

// logsMembership reports whether a server's WAL in a disk image contains a membership change.
func logsMembership(image disk.Image, folder string) bool {
	for name, f := range image {
		if strings.HasPrefix(name, folder+"data/troupe/log") && bytes.Contains(f.Data, []byte("server.2=")) {
			return true
		}
	}
	return false
}

// writeDynamicConfig writes a dynamicConfigFile with the given members for each of the listed servers.
func (s *site) writeDynamicConfig(members []int, which ...int) {
	s.Helper()
	for _, i := range which {
		s.set(i, "dynamicConfigFile="+s.path(i, "servers"))
		require.NoError(s.T, os.WriteFile(s.path(i, "servers"), []byte(strings.Join(s.lines(members...), "\n")), 0o644))
	}
}

// members returns the servers in a membership.
func (s *site) members(list string) []int {
	return slices.DeleteFunc(s.all(), func(i int) bool {
		return !strings.Contains(list, fmt.Sprintf("server.%d=", i+1))
	})
}

// change retries a reconfig until it is acknowledged, or a server shows the new membership.
func (s *site) change(req *wire.Reconfig, want []int) {
	s.Helper()
	require.NoError(s.T, wait.Retry(s.T, func(ctx context.Context) error {
		conn, err := client.Dial(ctx, client.Options{Servers: []string{s.addr(want[0])}, SessionTimeout: waitTimeout})
		if err != nil {
			return err
		}
		defer conn.Abandon()
		list, _, err := conn.Get(ctx, listPath, false)
		if err == nil && !slices.Equal(s.members(string(list)), want) {
			_, _, err = conn.Reconfig(ctx, req)
		}
		return err
	}))
}
