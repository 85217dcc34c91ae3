//go:build integration

package quorum

import (
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/tests/servertest"
)

// These tests cover what happens to ensembles in containers: arbitrary start and stop orders, stale DNS, and volumes
// that vanish or return.

// TestSelfManaged_NewServersWaitForTheOriginalServer: one server is scaled to three, and dies before the new ones have
// reached it. They do not bootstrap without it, despite ensemble.size=1.
func TestSelfManaged_NewServersWaitForTheOriginalServer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 1)
	g.up(0)
	g.put(0, mark)
	g.kill(0)
	g.setAddresses(g.at...)
	g.startWithoutWaiting(1, 2)
	g.awaitLog(1, "the bootstrap needs all 1 servers, and 127.0.0.2:")
	g.never("they begin without the first one", time.Second, func() bool { return g.serves(1) || g.serves(2) })
	g.up(0)
	g.awaitVoterCounts(0, 3, 0)
	g.wantMarkKept()
}

// TestSelfManaged_ServersKilledWhileLeavingRejoin: two of three servers, including the leader, are killed while they
// leave. The quorum may be lost, but the membership never forks. After a restart all three are members.
func TestSelfManaged_ServersKilledWhileLeavingRejoin(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 3)
	g.up()
	l := g.load(3, 10)
	for range 2 {
		l.awaitWrites(20)
		leader := g.leader()
		leaving := []int{leader, (leader + 1) % 3}
		var commands []*subprocess.Child
		for _, i := range leaving {
			cmd, err := subprocess.Spawn(exec.CommandContext(g.ctx, binary(t), "ensemble", "leave", filepath.Join(g.Dir(i), "zoo.cfg")))
			require.NoError(g.T, err)
			commands = append(commands, cmd)
		}
		time.Sleep(time.Duration(rand.Intn(2500)) * time.Millisecond) // kill at a random moment: the outcome must not depend on the timing
		g.kill(leaving...)
		for _, cmd := range commands { // wait for the commands: a late one would reach the restarted server
			require.NoError(g.T, cmd.Kill())
		}
		g.up(leaving...)
		g.awaitVoterCounts((leader+2)%3, 3, 0)
	}
	l.end()
	l.checkAckedWrites(g.wantEqualTrees())
}

// TestSelfManaged_FormerMembersFormNoQuorum: four of five servers have left, and come back with their old disks while
// the fifth, which has later writes, is down. They do not form a quorum by their stale membership.
func TestSelfManaged_FormerMembersFormNoQuorum(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 5, 5)
	g.up()
	g.awaitVoterCounts(0, 5, 0)
	g.leave(1, 2, 3, 4)
	g.awaitVoterCounts(0, 1, 0)
	g.stop(1, 2, 3, 4)
	g.put(0, mark)
	g.kill(0)
	g.startWithoutWaiting(1, 2, 3, 4)
	g.awaitLog(1, "an ensemble exists, but none of its members answers")
	g.never("they serve by their old list", time.Second, func() bool { return g.serves(1) || g.serves(2) || g.serves(3) || g.serves(4) })
	g.up(0)
	g.awaitVoterCounts(0, 5, 0)
	g.wantMarkKept()
}

// TestSelfManaged_WipedMajorityWaitsForOperator: two of three disks are wiped, and the third server starts last. The
// ensemble is unavailable until the operator sets trustEmptyServers.
func TestSelfManaged_WipedMajorityWaitsForOperator(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 3)
	g.up()
	g.put(0, mark)
	g.wantEqualTrees()
	g.stop(0, 1, 2)
	g.empty(0, 1)
	g.startWithoutWaiting(0, 1)
	g.awaitLog(0, "the bootstrap needs all 3 servers")
	g.startWithoutWaiting(2)
	g.awaitLog(0, "belongs to an ensemble that has no leader")
	g.never("somebody serves", time.Second, func() bool { return g.serves(0) || g.serves(1) || g.serves(2) })
	g.kill(0, 1)
	g.more = []string{"trustEmptyServers=true"}
	g.up(0, 1)
	g.more = nil
	g.up()
	g.wantMarkKept()
}

// TestSelfManaged_WipedServerJoinsWithNewID: a server that has lost its disk comes back as a new one, while the others
// serve.
func TestSelfManaged_WipedServerJoinsWithNewID(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 3)
	g.up()
	l := g.load(3, 10)
	victim := g.leader()
	g.kill(victim)
	g.empty(victim)
	g.up(victim)
	g.awaitVoterCounts(victim, 3, 0)
	l.awaitWrites(20)
	wait.Within(g.T, waitTimeout, "the new server has replaced the old one in the membership", func() bool {
		list := g.membership(0)
		return strings.Contains(list, "server.4=") && strings.Count(list, "server.") == 3
	})
	l.end()
	l.checkAckedWrites(g.wantEqualTrees())
}

// TestSelfManaged_SplitDNSFormsOneEnsemble: DNS first returns two disjoint halves of the servers, then all. Only one
// ensemble forms, with three voters and an observer.
func TestSelfManaged_SplitDNSFormsOneEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 4, 4)
	g.size[3] = 2 // this server still has an outdated ensemble.size
	g.setAddresses(g.at[:2]...)
	g.startWithoutWaiting()
	g.awaitLog(0, "the bootstrap needs 4 servers, but discovery finds 2")
	g.setAddresses(g.at[2:]...)
	g.awaitLog(2, "the bootstrap needs 4 servers, but .* has ensemble.size=2")
	g.kill(3)
	g.size[3] = 4
	g.setAddresses(g.at...)
	g.up()
	g.awaitVoterCounts(2, 3, 1)
	g.wantEqualTrees()
}

// TestSelfManaged_InterruptedBootstrapFormsOneEnsemble: all servers are killed as soon as the first has stored the
// membership, and that one's disk is lost. Exactly one ensemble forms.
func TestSelfManaged_InterruptedBootstrapFormsOneEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 3)
	g.startWithoutWaiting()
	first := -1
	wait.Within(g.T, waitTimeout, "a server has its id", func() bool {
		for i := range g.Servers {
			text, _ := os.ReadFile(filepath.Join(g.Dir(i), "data", "troupe", "membership")) // the file may not exist yet
			if strings.Contains(string(text), "server.1=") {
				first = i
			}
		}
		return first >= 0
	})
	g.kill(0, 1, 2)
	g.empty(first)
	g.up()
	g.awaitVoterCounts(0, 3, 0)
	g.wantEqualTrees()
}

// TestSelfManaged_UnreachableVoterIsReplaced: a DNS outage demotes nobody. A voter that is unreachable for long is
// demoted, and does not vote if it returns during the next replacement.
func TestSelfManaged_UnreachableVoterIsReplaced(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 4, 4)
	g.more = []string{"ensemble.replaceAfter=3000", "peerTimeout=2000"}
	g.up()
	g.awaitVoterCounts(0, 3, 1)
	l := g.load(3, 10)
	g.fail(dns.RcodeNameError)
	before := g.membership(0)
	l.awaitWrites(50)
	g.never("the list changes", 4*time.Second, func() bool { return g.membership(0) != before })
	for range 2 {
		leader := g.leader()
		was := g.membership(leader)
		silent := slices.IndexFunc(g.at, func(address string) bool {
			line := was[strings.Index(was, address+":"):]
			line, _, _ = strings.Cut(line, "\n")
			return address != g.at[leader] && strings.Contains(line, ":participant;")
		})
		g.signal(syscall.SIGSTOP, silent)
		wait.Within(g.T, waitTimeout, "another server votes in its place", func() bool { return g.membership(g.leader()) != was })
		l.awaitWrites(50)
		g.signal(syscall.SIGCONT, silent)
	}
	g.awaitVoterCounts(g.leader(), 3, 1)
	l.end()
	l.checkAckedWrites(g.wantEqualTrees())
}

// TestSelfManaged_ReinstallKeepsData: all servers stop, and restart together with two new ones. The data are kept, and
// all five vote.
func TestSelfManaged_ReinstallKeepsData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 5, 3)
	g.up(0, 1, 2)
	g.put(0, mark)
	g.stop(0, 1, 2)
	g.size = []int{5, 5, 5, 5, 5}
	g.setAddresses(g.at...)
	g.up()
	g.awaitVoterCounts(0, 5, 0)
	g.wantMarkKept()
}

// TestSelfManaged_ServerStaysMemberIfItLeavesWhileAutopilotIsPaused: a server asks to leave while the autopilot is
// paused, and is restarted. It ends up a member, whether or not the leader still applies the request.
func TestSelfManaged_ServerStaysMemberIfItLeavesWhileAutopilotIsPaused(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 3)
	g.up()
	leader := g.leader()
	leaving := (leader + 1) % 3
	run := func(out []byte, err error) string {
		t.Helper()
		if err != nil {
			t.Fatalf("%v: got %s, want no error", err, out)
		}
		return string(out)
	}
	run(g.command(leader, "ensemble", "hold"))
	members := run(exec.CommandContext(g.ctx, binary(t), "ensemble", "members", "--server", g.Servers[leader].Addr).CombinedOutput())
	if !strings.Contains(members, "\nheld: ") || !strings.Contains(members, "\nlast change: an operator wants to hold") {
		t.Errorf("the members command printed\n%s\nwant it to show that the autopilot is paused", members)
	}
	timeout := time.Second
	wait.Within(g.T, 2*waitTimeout, "the server is told why it can't leave", func() bool {
		timeout *= 2 // double the timeout, since the command prints the leader's reason only if it arrived in time
		out, err := g.command(leaving, "ensemble", "leave", "--wait", timeout.String())
		return err != nil && strings.Contains(string(out), "automatic membership changes are paused")
	})
	for _, i := range []int{leader, leaving} { // both servers have a pending membership request, which they keep retrying
		if strings.Contains(g.log(i), "too many connections") {
			t.Errorf("server.%d logged too many connections on its quorum port", i+1)
		}
	}
	g.kill(leaving)
	g.up(leaving)
	run(g.command(leader, "ensemble", "resume"))
	wait.Within(g.T, waitTimeout, "the leave request is gone from the membership file", func() bool {
		text, err := os.ReadFile(filepath.Join(g.Dir(leaving), "data", "troupe", "membership"))
		return err == nil && !strings.Contains(string(text), `"Leaving"`)
	})
	g.awaitVoterCounts(leader, 3, 0)
	g.wantEqualTrees()
}
