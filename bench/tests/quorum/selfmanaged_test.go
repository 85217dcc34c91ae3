//go:build integration

package quorum

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
)

// TestSelfManaged_BootstrapsOnceAllServersAnswer: self-managed servers bootstrap once all of them answer. A restart needs no DNS.
func TestSelfManaged_BootstrapsOnceAllServersAnswer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 3)
	g.fail(dns.RcodeServerFailure)
	g.startWithoutWaiting(0, 1)
	g.awaitLog(0, "ensemble.servers does not resolve")
	g.setAddresses(g.at...)
	g.awaitLog(0, "the bootstrap needs all 3 servers, and 127.0.0.4:\\d+ does not answer")
	g.never("a server serves without the third", time.Second, func() bool { return g.serves(0) || g.serves(1) })
	g.up(2)
	g.up()
	g.put(1, mark)
	list := g.membership(0)
	for i, address := range g.at {
		if want := address; !strings.Contains(list, want) {
			t.Errorf("server %d is not a member:\n%s", i+1, list)
		}
	}
	g.wantEqualTrees()
	for i := range 3 {
		if strings.Contains(g.log(i), "myid") {
			t.Errorf("server %d mentions myid in its log, although a self-managed server has none", i+1)
		}
	}
	g.kill(0, 1, 2)
	g.fail(dns.RcodeNameError)
	g.setAddresses()
	g.up(0, 2)
	g.wantMarkKept(0, 2)
}

// voters returns the numbers of voters and observers in a server's membership.
func (g *selfManaged) voters(server int) (voters, observers int) {
	g.Helper()
	list := g.membership(server)
	return strings.Count(list, ":participant;"), strings.Count(list, ":observer;")
}

// awaitVoterCounts waits until the membership has these numbers of voters and observers.
func (g *selfManaged) awaitVoterCounts(server, voters, observers int) {
	g.Helper()
	wait.Within(g.T, waitTimeout, fmt.Sprintf("%d voters and %d observers", voters, observers), func() bool {
		v, o := g.voters(server)
		return v == voters && o == observers
	})
}

// command runs a command on a server's zoo.cfg.
func (g *selfManaged) command(server int, args ...string) ([]byte, error) {
	return exec.CommandContext(g.ctx, binary(g.T), append(args, filepath.Join(g.Dir(server), "zoo.cfg"))...).CombinedOutput()
}

// awaitOutput waits until a command on a server's zoo.cfg prints a text.
func (g *selfManaged) awaitOutput(server int, command, text string) {
	g.Helper()
	wait.Within(g.T, waitTimeout, command+" says "+text, func() bool {
		out, err := g.command(server, command)
		return err == nil && strings.Contains(string(out), text)
	})
}

// leave has servers leave the ensemble permanently, all at once.
func (g *selfManaged) leave(which ...int) {
	g.Helper()
	require.NoError(g.T, inParallel(len(which), func(i int) error {
		out, err := g.command(which[i], "ensemble", "leave")
		if err != nil {
			return fmt.Errorf("server.%d: %w: %s", which[i]+1, err, out)
		}
		return nil
	}))
}

// TestSelfManaged_GrowsShrinksAndRejoins: a running ensemble of one admits two servers that also have ensemble.size=1, and its data win. Two of the
// three then leave at the same time, and rejoin with their old disks.
func TestSelfManaged_GrowsShrinksAndRejoins(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 1)
	g.up(0)
	g.put(0, mark)
	g.setAddresses(g.at...)
	g.up(1, 2)
	g.awaitVoterCounts(0, 3, 0)
	g.awaitOutput(0, "status", "Servers: 3. Voters: 3. If all voters run, 1 may fail.")
	l := g.load(3, 10)
	l.awaitWrites(50)
	g.kill(0)
	l.awaitWrites(50)
	g.up(0)
	leader := g.leader()
	g.leave(leader, (leader+1)%3)
	last := (leader + 2) % 3
	g.awaitVoterCounts(last, 1, 0)
	g.awaitOutput(leader, "status", "Warning: this server is not a member of the ensemble")
	g.awaitOutput(last, "reload", "the configuration and credentials on disk are in use")
	g.awaitOutput(leader, "reload", "the configuration and credentials on disk are in use")
	if out, err := g.command(leader, "ensemble", "health", "--can-stop", "self", "--wait", waitTimeout.String()); err != nil {
		t.Errorf("health --can-stop self after leaving: %v: %s; want safe to stop", err, out)
	}
	g.stop(leader, (leader+1)%3)
	l.awaitWrites(50)
	g.up(leader, (leader+1)%3)
	g.awaitVoterCounts(last, 3, 0)
	l.end()
	tree := g.wantEqualTrees()
	l.checkAckedWrites(tree)
	if tree[mark].Data != mark {
		t.Errorf("the acknowledged write of %s is lost: got %+v", mark, tree[mark])
	}
}
