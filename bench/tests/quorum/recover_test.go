//go:build integration

package quorum

import (
	"errors"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/checks"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/client"
)

// expect runs a command with a server's zoo.cfg, and checks its exit status and its output.
func (r *resizable) expect(server int, command string, wantStatus int, want string) {
	r.Helper()
	cmd := exec.CommandContext(r.ctx, binary(r.T), append(strings.Fields(command), filepath.Join(r.Dir(server), "zoo.cfg"))...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != wantStatus || !strings.Contains(string(out), want) {
		r.Fatalf("troupe %s on server.%d: %v: %s\nwant status %d and %q", command, server+1, err, out, wantStatus, want)
	}
}

func (r *resizable) copyDisk(from, to int) {
	r.Helper()
	require.NoError(r.T, os.CopyFS(filepath.Join(r.Dir(to), "data", "troupe"), os.DirFS(filepath.Join(r.Dir(from), "data", "troupe"))))
}

func (r *resizable) awaitText(server int, text string) {
	r.Helper()
	r.awaitReport(server, text, func(h health.Report) bool {
		return strings.Contains(strings.Join(append(h.Problems, h.Warnings...), " "), text)
	})
}

// deleteLines removes some servers from the zoo.cfg of another.
func (r *resizable) deleteLines(server int, removed ...int) {
	r.Helper()
	file := filepath.Join(r.Dir(server), "zoo.cfg")
	b, err := os.ReadFile(file)
	require.NoError(r.T, err)
	text := string(b)
	for _, i := range removed {
		key, _, _ := strings.Cut(r.lines[i], "=")
		text = strings.Replace(text, key+"=", "#", 1)
	}
	require.NoError(r.T, os.WriteFile(file, []byte(text), 0o600))
}

const recoverDisk = "ensemble recover --yes"

// Two of the three new servers get an outdated disk, and are a quorum.
func TestRecover_MovedEnsembleTakesTheNewestDisk(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 6, []int{0, 1, 2}, "reconfigEnabled=true", "skipACL=yes")
	r.use(0, func(c *client.Conn) error {
		_, _, err := c.Reconfig(r.ctx, &wire.Reconfig{Joining: r.lines[1] + ";" + r.Addr(1), ConfigID: -1})
		return err
	})
	l := r.load(3, 10)
	r.writable(0)
	r.expect(0, recoverDisk, 1, "stop it first")
	r.stop(0)
	l.awaitWrites(50)
	r.expect(0, recoverDisk, 1, "still has a leader")
	owner := r.session(1, waitTimeout)
	require.NoError(t, r.creating("/lock", wire.ModeEphemeral)(owner.API))
	l.end()
	r.kill(1, 2)

	r.copyDisk(1, 3)
	r.copyDisk(0, 4)
	r.copyDisk(0, 5)
	r.listed = []int{3, 4, 5}
	for _, i := range r.listed {
		r.startWithoutWaiting(i)
		r.awaitText(i, "troupe ensemble recover")
		r.stop(i)
	}
	r.expect(4, "ensemble recover", 1, "not confirmed")
	r.expect(4, recoverDisk, 0, "Recovered.")
	r.expect(4, recoverDisk, 0, "nothing was changed")
	r.expect(5, recoverDisk+" --json", 0, `"previous_data_dirs"`)
	r.startWithoutWaiting(4, 5)
	r.awaitText(4, "these are missing: 4;")
	r.expect(3, recoverDisk, 0, "Recovered.")
	r.up(r.listed...)

	if _, err := r.resume(owner, 4); !errors.Is(err, client.ErrSessionExpired) {
		t.Errorf("the lock's holder resumes its session: got %v, want %v", err, client.ErrSessionExpired)
	}
	require.NoError(t, r.creating("/lock", wire.ModeEphemeral)(r.session(4, waitTimeout).API))
	for _, violation := range checks.CheckWrites(l.LogsAfterRestore(math.MaxInt64), r.wantEqualTrees(r.listed...)) { // all but the ephemerals
		t.Error(violation)
	}
	r.awaitLog(3, `"may_have_lost_writes":false`)
	r.stop(4)
	r.expect(4, recoverDisk, 0, "nothing was changed")
	r.expect(4, "ensemble recover --undo", 1, "cannot be undone")
}

func TestRecover_LateObserverJoinsWithoutAnElection(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const observer = 3
	r := &resizable{ensemble: start(t, mesh.Spec{Observers: 1})}
	r.writable(observer)
	r.stop(observer, 0, 1, 2)
	for i := range observer {
		r.expect(i, recoverDisk, 0, "Recovered.")
	}
	r.up(0, 1, 2)
	epochOfWrite := func(server int) (epoch wire.Epoch) {
		r.use(server, func(c *client.Conn) error {
			stat, err := c.Set(r.ctx, "/", nil, -1)
			epoch = stat.Mzxid.Epoch()
			return err
		})
		return epoch
	}
	before := epochOfWrite(0)

	// Each recovery raises a voter's accepted epoch by thousands, so a corrected one would be far ahead of the leader.
	file := filepath.Join(r.Dir(observer), "zoo.cfg")
	correct, err := os.ReadFile(file)
	require.NoError(t, err)
	for _, text := range []string{strings.Replace(string(correct), "server.3=", "#", 1), string(correct)} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		r.expect(observer, recoverDisk, 0, "Recovered.")
	}
	r.up(observer)
	const unrelatedElections = 10 // on a busy machine
	if after := epochOfWrite(observer); after > before+unrelatedElections {
		t.Errorf("the epoch has risen from %d to %d, so the observer has deposed the leader", before, after)
	}
	r.wantEqualTrees(0, 1, 2, observer)
}

func TestRecover_ShrinksToOneAndReportsTheOldDisks(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "split_brain", "recovery_conflict")
	r := startResizable(t, 3, []int{0, 1, 2})
	r.put(0, mark)
	r.wantEqualTrees(r.listed...)
	r.stop(0, 1, 2)
	r.deleteLines(0, 1, 2)
	r.expect(0, recoverDisk, 0, "acknowledged writes may be lost")
	r.expect(0, "ensemble recover --undo", 0, "from before the recovery")
	r.expect(0, "check", 1, "belongs to an ensemble")
	r.expect(0, recoverDisk, 0, "Left out: servers 2 and 3")
	r.listed = []int{0}
	r.up(0)
	r.writable(0)
	r.stop(0)

	r.listed = []int{0, 1, 2}
	r.startWithoutWaiting(0, 1, 2)
	r.awaitReport(1, "a split brain, in which server 1 is not safe to stop", func(h health.Report) bool {
		return h.Status == health.Degraded && strings.Contains(h.Problems[0], "split brain") && h.CanStop(1) != nil
	})
	r.stop(1, 2)
	r.wipe(1, 2)
	r.up()
	r.awaitVoters(1, r.listed...)
	r.wantMarkKept()
	r.stop(0, 1, 2)
	r.expect(2, recoverDisk, 0, "nothing was changed") // in the start script of a server that has joined since
}

func TestResize_StandaloneServerGrowsWithOlderClones(t *testing.T) {
	t.Parallel()
	r := startResizable(t, 3, []int{0})
	r.writable(0)
	r.stop(0)
	r.copyDisk(0, 1)
	r.copyDisk(0, 2)
	r.up(0)
	r.put(0, mark)
	r.stop(0)
	r.listed = []int{0, 1, 2}
	r.up()
	r.awaitVoters(1, r.listed...)
	r.wantMarkKept()
}

func TestResize_CloneThatHasRunDoesNotReplaceItsOriginal(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	t.Run("plain data", func(t *testing.T) { growWithFork(t, false) })
	t.Run("recovered data", func(t *testing.T) { growWithFork(t, true) })
}

func growWithFork(t *testing.T, recovered bool) {
	t.Parallel()
	servertest.ExpectAlarms(t, "digest_mismatch")
	r := startResizable(t, 3, []int{0})
	r.writable(0)
	r.stop(0)
	if recovered { // the log goes on in a later epoch, as after an import or a restore
		r.expect(0, recoverDisk, 0, "Recovered.")
		r.up(0)
		r.writable(0)
		r.stop(0)
	}
	r.copyDisk(0, 1)
	r.up(0)
	r.put(0, mark)
	r.stop(0)
	r.listed = []int{1}
	r.up(1)
	for range 10 { // the clone gets the longer log
		r.writable(1)
	}
	r.stop(1)
	r.listed = []int{0, 1, 2}
	r.startWithoutWaiting(0, 1)
	r.awaitText(0, "their data differ")
	r.stop(0, 1)
	r.wipe(1)
	r.up()
	r.awaitVoters(1, r.listed...)
	r.wantMarkKept()
}

func TestResize_ClonesWarnOfALateOriginalAndRefuseIt(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "cluster_id_mismatch")
	r := startResizable(t, 3, []int{0}, tick, shortInitLimit)
	r.writable(0)
	r.stop(0)
	r.copyDisk(0, 1)
	r.copyDisk(0, 2)
	r.up(0)
	r.put(0, mark)
	r.stop(0)
	r.listed = []int{0, 1, 2}
	r.up(1, 2)
	r.awaitText(1, "while server 1, which may have data that the others lack")
	r.startWithoutWaiting(0)
	r.awaitLog(0, clusterIDMismatch)
	r.awaitText(1, "cluster id mismatch")
}
