//go:build integration

package quorum

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
)

// awaitCommand waits until a command on a server's zoo.cfg prints a text, whatever its exit status.
func (e *ensemble) awaitCommand(server int, text string, args ...string) {
	e.Helper()
	wait.Within(e.T, waitTimeout, fmt.Sprintf("%q on server %d prints %q", args, server+1, text), func() bool {
		out, _ := e.troupe(append(args, filepath.Join(e.Dir(server), "zoo.cfg"))...) // a degraded ensemble makes some commands fail
		return strings.Contains(out, text)
	})
}

// wantLostWrites checks the metric of each server.
func (e *ensemble) wantLostWrites(reports int, which ...int) {
	e.Helper()
	for _, i := range which {
		metrics, err := e.Servers[i].FourLetterWord(wait.WithTimeout(e.T, waitTimeout), "mntr")
		if want := fmt.Sprintf("zk_lost_writes_unacknowledged\t%d\n", reports); err != nil || !strings.Contains(metrics, want) {
			e.Errorf("mntr of server %d lacks %q: %v", i+1, want, err)
		}
	}
}

func TestLostWrites_AllMembersReportThemUntilAcknowledged(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, alarms.OfReplacedLog...)
	servertest.ExpectAlarms(t, "writes_lost")
	t.Parallel()
	e := start(t, mesh.Spec{})
	e.put(0, mark)
	e.wantEqualTrees()
	e.stop(0, 1, 2)
	yesterday := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(yesterday, "data"), os.DirFS(e.data(2))))
	e.up(0, 2)
	e.puts(0, "/today", 5)
	e.stop(0, 2)
	e.replaceData(2, yesterday)
	e.up(1, 2)
	e.puts(1, "/later", 20)
	e.wantLostWrites(0, 1, 2)
	e.up(0)

	const problem = "problem: the ensemble has lost committed writes (server 1 had"
	for i := range e.Servers {
		e.awaitCommand(i, problem, "ensemble", "health")
	}
	e.awaitCommand(1, "the ensemble has lost committed writes that server 1 had", "events")
	e.stop(0, 1, 2)
	e.up(1, 2) // the report outlives both a restart and the server that has found the loss
	e.wantLostWrites(1, 1, 2)
	e.awaitCommand(2, "Code: writes_lost", "status")

	e.awaitCommand(1, "failure tolerance 0", "ensemble", "health")
	e.awaitCommand(1, "acknowledged: server 1 had writes", "ensemble", "acknowledge")
	e.awaitCommand(2, "an operator acknowledged the loss", "events")
	e.up(0) // this server still has the unacknowledged report
	for i := range e.Servers {
		e.awaitCommand(i, "healthy: 3 of 3", "ensemble", "health")
	}
	e.stop(0, 1, 2)
	e.up()
	e.wantLostWrites(0, 0, 1, 2)
	e.awaitCommand(0, "no report of lost writes", "ensemble", "acknowledge")
}

// TestSplitBrain_LinkedFollowersOfALeaderAndItsCloneReportIt models two machines with one IP address by server.N lines:
// each follower reaches only one of the two.
func TestSplitBrain_LinkedFollowersOfALeaderAndItsCloneReportIt(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "split_brain")
	t.Parallel()
	const original, clone = 2, 3
	m, listed := twoEnsembles(t, true)
	nowhere := m.at[5]
	m.up(0, 1, original)
	m.put(0, mark)
	m.wantEqualTrees(0, 1, original)
	m.stop(0, 1, original)
	require.NoError(t, os.RemoveAll(m.data(clone)))
	require.NoError(t, os.CopyFS(m.data(clone), os.DirFS(m.data(original))))
	listed[1][2] = m.at[clone]
	listed[original][1] = nowhere
	listed[clone] = []string{nowhere, m.at[1], m.at[clone]}
	lines := m.lines
	m.lines = func(i int) []string {
		all := lines(i)
		if i == clone {
			require.NoError(t, os.WriteFile(filepath.Join(m.data(i), "myid"), []byte("3\n"), 0o600))
		}
		return all
	}
	m.up(0, original)
	wait.Within(t, waitTimeout, "the original leads", func() bool {
		_, _ = m.command(0, "ensemble", "transfer-leadership", "--to", "3") // it is refused until the first progress report
		return m.mode(original) == "leader"
	})
	m.up(1, clone)
	m.put(0, "/original")
	m.put(1, "/clone")

	for i := range 2 {
		m.awaitCommand(i, "each side has its own process of server 3", "status")
		m.awaitCommand(i, "problem: split brain", "ensemble", "health")
	}
	m.wantNeverFenced(0, 1, original, clone)
	if slices.ContainsFunc([]int{0, 1}, func(i int) bool { return strings.Contains(m.log(i), "writes_lost") }) {
		t.Error("lost writes are reported before either history was given up")
	}
}
