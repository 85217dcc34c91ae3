//go:build integration

package backupcmd

import (
	"path/filepath"
	"slices"
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestRestoreSubtree_PrunesAllOrNothing(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1")
	cfg, dir := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup")
	cli := func(want string, args ...string) {
		t.Helper()
		cmdtest.Expect(t, 0, want, append([]string{"cli", "--server", s.Addr}, args...)...)
	}
	cli("", "create", "-p", "/app/config", "good")
	before := exported(t, cfg, "--path", "/app")
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", dir)
	restore := []string{"restore", cfg, "--from", dir, "--path", "/app", "--overwrite", "--prune", "--diff"}
	for _, plan := range [][]string{restore, slices.Concat(restore, []string{"--save-plan", filepath.Join(t.TempDir(), "plan")})} {
		cli("", "set", "/app/config", "bad")
		cli("", "create", "-p", "/app/new/x", "1")
		cmdtest.Expect(t, 0, "-bad\n", plan...)
		apply := printedCommand(t, plan...)
		cli("", "set", "/app/new/x", "2")
		cmdtest.Expect(t, 1, "nothing was written", apply...)
		cli("bad", "get", "/app/config")
		cmdtest.Expect(t, 0, "Applied: 0 created, 1 overwritten, 2 deleted, 0 conflicts", printedCommand(t, plan...)...)
		if got := exported(t, cfg, "--path", "/app"); withoutCounters(got) != withoutCounters(before) {
			t.Errorf("restored:\n%s\nwant:\n%s", got, before)
		}
	}
}
