//go:build integration

package quorum

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/client"
)

const trustEmptyServers = "trustEmptyServers=true"

func (r *resizable) awaitTrustWarnings(server, want int) {
	r.Helper()
	r.awaitReport(server, fmt.Sprint(want, " servers have trustEmptyServers"), func(h health.Report) bool {
		return strings.Count(strings.Join(h.Warnings, " "), trustEmptyServers) == want
	})
}

func TestResize_StandaloneServerGrowsToThree(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 3, []int{0})
	r.put(0, mark)
	r.stop(0)
	r.listed = []int{0, 1, 2}
	r.inAnyOrder(r.listed...)
	r.up()
	r.awaitVoters(1, r.listed...)
	r.wantMarkKept()
}

func TestResize_ForgottenTrustDoesNotOverrideTheVoters(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2})
	l := r.load(3, 10)
	r.extra = []string{trustEmptyServers} // in a template, which each server reads only at its next start
	r.listed = []int{0, 1, 2, 3, 4}
	r.startWithoutWaiting(3, 4)
	r.restartUnder(l, 2)
	r.up(3, 4)
	r.awaitVoters(2, 0, 1, 2)
	r.restartUnder(l, 1, 0)
	r.awaitVoters(0, r.listed...)
	r.awaitTrustWarnings(0, 5)
	l.end()
	l.checkAckedWrites(r.wantEqualTrees(r.listed...))
}

func TestResize_CopiedDiskDoesNotJoinItsOriginal(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2}, "reconfigEnabled=true")
	r.writable(0)
	r.stop(0)
	require.NoError(t, os.CopyFS(filepath.Join(r.Dir(3), "data", "troupe"), os.DirFS(filepath.Join(r.Dir(0), "data", "troupe"))))
	r.listed = []int{3, 4}
	r.startWithoutWaiting(3)
	r.awaitLog(3, "this server does not dial it")
	if r.serves(3) {
		t.Error("the copy follows the original ensemble")
	}
}

// The copy cannot tell whether it is for a test system, or seeds a new member.
func TestResize_CopyOfAStoredMembershipWaitsUntilAMemberCalls(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2}, "reconfigEnabled=true", "skipACL=yes")
	join := func(i int) {
		r.use(1, func(c *client.Conn) error {
			_, _, err := c.Reconfig(r.ctx, &wire.Reconfig{Joining: r.lines[i] + ";" + r.Addr(i), ConfigID: -1})
			return err
		})
	}
	join(1)
	r.writable(0)
	r.stop(0)
	require.NoError(t, os.CopyFS(filepath.Join(r.Dir(3), "data", "troupe"), os.DirFS(filepath.Join(r.Dir(0), "data", "troupe"))))
	r.up(0)
	r.listed = []int{3, 4}
	r.startWithoutWaiting(3)
	r.awaitLog(3, "does not dial the stored members")
	if r.serves(3) {
		t.Fatal("the copy follows the original ensemble")
	}
	r.awaitVoters(1, 0, 1, 2)
	join(3)
	r.up(3)
	r.writable(3)
}

func TestResize_CopyStillWaitsAfterARestore(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	r := startResizable(t, 5, []int{0, 1, 2}, "reconfigEnabled=true", "skipACL=yes")
	source := manage(t, 1) // any backup will do, since the membership on the disk stays
	source.lines = func(int) []string { return []string{"ensemble.size=1"} }
	source.up()
	source.put(0, mark)
	r.use(1, func(c *client.Conn) error {
		_, _, err := c.Reconfig(r.ctx, &wire.Reconfig{Joining: r.lines[1] + ";" + r.Addr(1), ConfigID: -1})
		return err
	})
	r.writable(0)
	r.stop(0)
	require.NoError(t, os.CopyFS(filepath.Join(r.Dir(3), "data", "troupe"), os.DirFS(filepath.Join(r.Dir(0), "data", "troupe"))))
	r.listed = []int{3, 4}
	r.startWithoutWaiting(3)
	r.awaitLog(3, "does not dial the stored members")
	r.stop(3)
	restore := exec.CommandContext(r.ctx, binary(t), "restore", filepath.Join(r.Dir(3), "zoo.cfg"), "--from", source.backup(), "--replace")
	if out, err := restore.CombinedOutput(); err != nil {
		t.Fatalf("restore: %v: %s", err, out)
	}
	before := len(r.log(3))
	r.startWithoutWaiting(3)
	wait.Within(t, waitTimeout, "the restored copy holds its dials", func() bool {
		return strings.Contains(r.log(3)[before:], "does not dial the stored members")
	})
}
