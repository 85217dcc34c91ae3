//go:build integration

package quorum

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/mesh"
	"troupe/bench/tests/servertest"
)

// loseLastWrite has servers 1 and 2 come back from copies that precede the last write, and serve. Server 0, which has that
// write, stays stopped.
func loseLastWrite(t *testing.T) *resizable {
	r := startResizable(t, 3, []int{0, 1, 2})
	r.writable(0)
	r.stop(1, 2)
	old := t.TempDir()
	require.NoError(t, os.CopyFS(old, os.DirFS(filepath.Join(r.data(1), "troupe"))))
	r.up(1, 2)
	r.put(0, mark)
	r.stop(0, 1, 2)
	r.wipe(1, 2)
	for _, i := range []int{1, 2} {
		require.NoError(t, os.CopyFS(filepath.Join(r.data(i), "troupe"), os.DirFS(old)))
	}
	r.up(1, 2)
	r.writable(1)
	return r
}

func TestRecover_WaitsForAChoiceBetweenTwoHistories(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "recovery_conflict")
	r := loseLastWrite(t)
	r.stop(1, 2)
	for _, i := range r.listed {
		r.expect(i, recoverDisk, 0, "Recovered.")
	}
	r.startWithoutWaiting(0, 1, 2)
	for _, i := range r.listed {
		r.awaitText(i, "have each committed writes that the other lacks")
	}
	r.stop(1, 2)
	r.wipe(1, 2)
	r.up(1, 2)
	if _, isKept := r.wantEqualTrees(r.listed...)[mark]; !isKept {
		t.Errorf("%s is lost", mark)
	}
}

func TestRecover_AgainAsAdvisedKeepsAReportOfLostWrites(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "log_diverged", "data_quarantined", "writes_lost")
	r := loseLastWrite(t)
	r.up(0)
	r.awaitText(0, "has lost committed writes")
	r.stop(0, 1, 2)
	for _, i := range r.listed {
		r.expect(i, recoverDisk, 0, "Recovered.")
	}
	r.up(0, 1, 2)
	r.awaitText(1, "has lost committed writes")
	r.writable(0)

	r.stop(1, 2)
	r.wipe(1, 2)
	r.startWithoutWaiting(1, 2)
	r.awaitText(0, "run 'troupe ensemble recover --again' on each")
	r.stop(0)
	r.expect(0, recoverDisk+" --again", 0, "Recovered.")
	r.up(0)
	r.writable(0)
}

// Server 0 has ZooKeeper's files, and waits for server 4 before it imports them again. The other three are a quorum.
func TestBootstrap_EmptyVotersWaitForAServerThatWaitsToImport(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	e := plan(t, mesh.Spec{Servers: 5})
	require.NoError(t, errors.Join(os.MkdirAll(filepath.Join(e.data(0), "version-2"), 0o700),
		os.WriteFile(filepath.Join(e.data(0), "version-2", "snapshot.1"), nil, 0o600),
		os.WriteFile(filepath.Join(e.data(0), "version-2.is-old.txt"), nil, 0o600)))
	e.startWithoutWaiting(0)
	e.awaitLog(0, `"code":"import_waiting"`)
	e.startWithoutWaiting(1, 2, 3)
	e.awaitLog(1, "server 1 may have data, .* waits for it without a time limit")
}
