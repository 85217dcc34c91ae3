//go:build integration

package quorum

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
)

// expect runs a command on a server's zoo.cfg, and checks its outcome.
func (g *selfManaged) expect(server int, succeeds bool, want string, args ...string) {
	g.Helper()
	if out, err := g.command(server, args...); (err == nil) != succeeds || !strings.Contains(string(out), want) {
		g.Fatalf("troupe %q: %v: %s; want success = %t, and %q", args, err, out, succeeds, want)
	}
}

// idOf returns the id of a running server.
func (g *selfManaged) idOf(server int) string {
	g.Helper()
	out, _ := g.command(server, "ensemble", "health", "--json") // the exit status depends on the other servers
	var report struct {
		ID int `json:"reported_by"`
	}
	require.NoError(g.T, json.Unmarshal(out, &report))
	return fmt.Sprint(report.ID)
}

func TestSelfManaged_RemovalsAndReplacementsCanBeRunAgain(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	g := planSelfManaged(t, 3, 3)
	g.setAddresses(g.at...)
	g.up()
	g.put(0, mark)
	leader := g.leader()
	leaving, dead := (leader+1)%3, (leader+2)%3

	id := g.idOf(dead)
	g.expect(leader, false, "is a live member", "ensemble", "replace", id)
	g.expect(leader, true, "paused", "ensemble", "hold")
	g.expect(leaving, false, "is still a member", "ensemble", "leave", "--wait", "5s")
	g.expect(leader, true, "resumed", "ensemble", "resume")
	for range 2 {
		g.expect(leaving, true, "has left the ensemble", "ensemble", "leave")
	}
	g.awaitVoterCounts(leader, 1, 1)

	g.kill(dead)
	wait.Within(t, waitTimeout, "the leader misses the server", func() bool {
		out, _ := g.command(leader, "ensemble", "health") // the exit status says degraded
		return strings.Contains(string(out), "server "+id+" is down")
	})
	for range 2 {
		g.expect(leader, true, "was removed", "ensemble", "force-leave", id)
	}
	g.expect(leader, true, "removed earlier", "ensemble", "remove", id)
	g.expect(leader, false, "not a member", "ensemble", "force-leave", "9")
	g.expect(leader, false, "not a member", "ensemble", "remove", "9")
	g.awaitVoterCounts(leader, 1, 0)
}
