//go:build integration

package quorum

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
)

// backup takes a backup at the first server, and returns its directory.
func (m *managed) backup() string {
	m.Helper()
	to := filepath.Join(m.TempDir(), "backup")
	if out, err := m.command(0, "backup", "--to", to); err != nil {
		m.Fatalf("backup: %v: %s", err, out)
	}
	return to
}

var undoCommand = regexp.MustCompile(` --from (\S+) --replace\n`)

// restore restores stopped servers from a backup. For each server it returns the undo directory that the command
// printed.
func (m *managed) restore(from string, which ...int) (undo []string) {
	m.Helper()
	for _, i := range which {
		out, err := m.command(i, "restore", "--from", from, "--replace")
		if err != nil {
			m.Fatalf("restore on server %d: %v: %s", i+1, err, out)
		}
		if found := undoCommand.FindSubmatch(out); found != nil {
			undo = append(undo, string(found[1]))
		}
	}
	return undo
}

// awaitStatus waits until 'troupe status' matches a pattern, whether or not the server serves.
func (m *managed) awaitStatus(server int, pattern string) {
	m.Helper()
	want := regexp.MustCompile(pattern)
	wait.Within(m.T, waitTimeout, "status matches "+pattern, func() bool {
		out, _ := m.command(server, "status") // the command fails while the server is not serving
		return want.Match(out)
	})
}

var (
	backedUp = map[string]bool{mark: true, "/later": false}
	live     = map[string]bool{mark: true, "/later": true}
)

// withBackup starts three servers, and returns a backup that lacks their last write.
func withBackup(t *testing.T) (m *managed, backup string) {
	t.Helper()
	m = manage(t, 3)
	m.up()
	m.put(0, mark)
	backup = m.backup()
	m.put(0, "/later")
	m.wantPaths(live)
	return m, backup
}

func TestRestore_SelfManagedEnsembleRestoresInPlaceAndCanUndo(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	m, backup := withBackup(t)
	m.stop(0, 1, 2)
	undo := m.restore(backup, 0, 1, 2)
	m.up()
	m.wantPaths(backedUp)
	m.awaitMembership(0, m.at...)
	m.stop(0, 1, 2)
	for i, from := range undo {
		m.restore(from, i)
	}
	m.up()
	m.wantPaths(live)
	m.wantNoStaticAdvice()
}

// A command whose output was lost, or that a configuration tool repeats, runs twice.
func TestRestore_RepeatedRestoreAndRepeatedUndoBringTheLiveDataBack(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	m, backup := withBackup(t)
	m.stop(0, 1, 2)
	m.restore(backup, 0, 1)
	for i, from := range m.restore(backup, 0, 1, 2) {
		m.restore(from, i)
		if i == 2 {
			m.restore(from, i)
		}
	}
	m.up()
	m.wantPaths(live)
}

func TestRestore_ServerRestoredAloneIsRejectedUntilUndone(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	servertest.ExpectAlarms(t, "restore_conflict")
	m, backup := withBackup(t)
	m.stop(0)
	undo := m.restore(backup, 0)
	m.startWithoutWaiting(0)
	m.awaitStatus(1, `server 1 was restored from a backup of 20.*server 2 has live data.* serving with a quorum`)
	if m.serves(0) {
		t.Error("the restored server serves, want it refused")
	}
	m.stop(0)
	m.restore(undo[0], 0)
	m.up()
	m.wantPaths(live)
	m.awaitMembership(0, m.at...)
}

func TestRestore_FormerMemberBootstrapsAloneOnlyOnceEmptied(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	m, backup := withBackup(t)
	m.expect(0, true, "has left the ensemble", "ensemble", "leave")
	m.stop(0, 1, 2)
	m.setAddresses(m.at[0])
	m.lines = func(int) []string { return []string{"ensemble.size=1"} }
	for range 2 { // the second restore finds a server without an id
		m.expect(0, true, "does not bootstrap a smaller one", "restore", "--from", backup, "--replace")
		m.startWithoutWaiting(0)
		m.awaitStatusText(0, "Code: members_unreachable")
		m.stop(0)
		m.expect(0, true, "does not bootstrap a smaller one", "check")
	}
	m.empty(0)
	m.restore(backup, 0)
	m.up(0)
	m.wantPaths(backedUp, 0)
}

func TestRestore_SelfManagedEnsembleRestoresOntoEmptyDisks(t *testing.T) {
	servertest.SkipUnlessLong(t)
	thoroughOnly(t)
	t.Parallel()
	m, backup := withBackup(t)
	for _, c := range []struct{ emptied, restored []int }{{[]int{1, 2}, []int{0, 1, 2}}, {[]int{0, 1, 2}, []int{0, 1, 2}}, {[]int{0, 1, 2}, []int{1}}} {
		m.stop(0, 1, 2)
		m.empty(c.emptied...)
		m.restore(backup, c.restored...)
		m.up()
		m.wantPaths(backedUp)
		m.put(2, "/later")
	}
}

func TestRestore_RestoredCloneNeverContactsOriginalEnsemble(t *testing.T) {
	servertest.SkipUnlessLong(t)
	thoroughOnly(t)
	t.Parallel()
	production, _ := withBackup(t)
	production.stop(2)
	production.at[2] = "127.0.0.5" // a membership change stores the membership in the tree, and so in the backup
	production.setAddresses(production.at...)
	production.up(2)
	production.awaitMembership(0, production.at...)
	backup, drill := production.backup(), manage(t, 3)
	drill.at = []string{"127.0.0.32", "127.0.0.33", "127.0.0.34"}
	drill.setAddresses(drill.at...)
	drill.startWithoutWaiting() // start the test copy once, only to write its configuration files
	for round := range 2 {
		drill.kill(0, 1, 2)
		if round == 0 {
			drill.empty(0, 1, 2)
		}
		drill.restore(backup, 0, 1, 2)
		drill.up()
		drill.wantPaths(live)
		drill.awaitMembership(0, drill.at...)
	}
	for i := range 3 {
		for j := range 3 {
			if strings.Contains(drill.log(i), production.at[j]+":") || strings.Contains(production.log(i), drill.at[j]+":") {
				t.Errorf("server %d of the test copy or of production logged the address of server %d of the other ensemble", i+1, j+1)
			}
		}
	}
}

func TestRestore_ServersRestoredFromDifferentBackupsKeepTheirData(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "restore_conflict")
	thoroughOnly(t)
	t.Parallel()
	m, monday := withBackup(t)
	tuesday := m.backup()
	m.stop(0, 1, 2)
	m.restore(monday, 0, 1)
	m.restore(tuesday, 2)
	m.startWithoutWaiting(2)
	m.up(0, 1)
	for i := range 3 {
		m.awaitStatus(i, "different backups were restored")
	}
	m.wantPaths(backedUp, 0, 1)
	m.stop(0, 1)
	m.restore(tuesday, 0, 1)
	m.up() // the third server still has the data restored from the other backup
	m.wantPaths(live)
}

func TestRestore_EnsembleReplacesAMemberThatHasNeverServed(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	m, backup := withBackup(t)
	m.stop(0, 1, 2)
	m.restore(backup, 0, 1, 2)
	m.up(0, 1)
	m.put(0, "/written-without-the-third")
	m.stop(0, 1)
	m.up(0, 1)
	m.wipe(2)
	m.up(2)
	m.wantPaths(backedUp)
}
