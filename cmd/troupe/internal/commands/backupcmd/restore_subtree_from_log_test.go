//go:build integration

package backupcmd

import (
	"errors"
	"net/http"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestRestoreSubtree_UndoesADeletionFromTheServersLog(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "extendedTypesEnabled=true", cmdtest.SuperDigest)
	cfg, dir := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup")
	cli := func(args ...string) {
		cmdtest.Expect(t, 0, "", append([]string{"cli", "--server", s.Addr}, args...)...)
	}
	cli("create", "-p", "/app/old", "older than the log")
	cli("create", "/app/kept", "in the checkpoint")
	before := exported(t, cfg, "--path", "/app")
	cli("deleteall", "/app")
	cmdtest.Expect(t, 0, "Applied: 3 created", printedCommand(t, printedCommand(t, "log", "/app", cfg)...)...)
	if got := exported(t, cfg, "--path", "/app"); withoutCounters(got) != withoutCounters(before) {
		t.Errorf("restored:\n%s\nwant:\n%s", got, before)
	}
	cmdtest.Expect(t, 2, "needs --zxid or --time", "restore", cfg, "--path", "/app")
	cmdtest.Expect(t, 1, "ends before the restore point", "restore", cfg, "--path", "/app", "--zxid", "0x900000000")

	// A full restore leaves a log that does not reach back to the first write.
	restoreInPlace(t, s, dir)
	cli("create", "/app/new", "first")
	cli("set", "/app/new", "second")
	ctx, c := wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	_, stat, err := c.Get(ctx, "/app/new", false)
	if err := errors.Join(err, c.Delete(ctx, "/app/old", -1), c.Delete(ctx, "/app/new", -1)); err != nil {
		t.Fatal(err)
	}
	undo := []string{"restore", cfg, "--path", "/app", "--zxid", stat.Mzxid.String()}
	cmdtest.Expect(t, 0, "Applied: 4 created", append(undo, "--as", "/exact", "--apply")...)
	cmdtest.Expect(t, 1, "begins after the restore point", "restore", cfg, "--path", "/app", "--zxid", "0x2")

	writeCheckpoint(t, s) // the server keeps the one at which its log begins
	cli("delete", "/app/kept")
	cmdtest.Expect(t, 0, "Applied: 3 created", append(undo, "--apply")...)
	for path, want := range map[string]string{"/app/old": "older than the log", "/app/new": "second", "/app/kept": "in the checkpoint"} {
		if data, _, err := c.Get(ctx, path, false); err != nil || string(data) != want {
			t.Errorf("%s = %q, %v, want %q", path, data, err, want)
		}
	}
}

// adminGet sends an admin command to a server, and discards the response.
func adminGet(t *testing.T, s *servers.Server, command string) {
	t.Helper()
	cfg, _, err := target.LoadAsAnyUser(t.Context(), cmdtest.ConfigOf(s))
	if err != nil {
		t.Fatal(err)
	}
	ctx := wait.WithTimeout(t, cmdtest.Timeout)
	admin, err := target.Of(cfg).OwnAdmin(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	if _, err := admin.Fetch(ctx, http.MethodGet, admin.CommandPath(command)); err != nil {
		t.Fatalf("%s: %v", command, err)
	}
}

func writeCheckpoint(t *testing.T, s *servers.Server) {
	t.Helper()
	adminGet(t, s, "snapshot?streaming=false")
}

// restoreInPlace backs up a standalone server and restores it, which leaves it with an empty, trimmed log.
func restoreInPlace(t *testing.T, s *servers.Server, dir string) {
	t.Helper()
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", dir)
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(s), "--from", dir, "--replace")
	cmdtest.Restart(t, s)
}

func TestRestoreSubtree_BackupsAndReadsDoNotEndTheUndo(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1")
	cfg, old, first := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "old"), filepath.Join(t.TempDir(), "first")
	cli := func(args ...string) {
		cmdtest.Expect(t, 0, "", append([]string{"cli", "--server", s.Addr}, args...)...)
	}
	cli("create", "-p", "/app/a", "older than the log")
	cli("create", "/kept", "in the checkpoint")
	restoreInPlace(t, s, filepath.Join(t.TempDir(), "origin"))
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", old) // before the restored server's first write
	cli("create", "/app/b", "in the log")
	cli("set", "/kept", "changed since the checkpoint")
	before := exported(t, cfg, "--path", "/app")
	cli("deleteall", "/app")

	undo := printedCommand(t, "log", "/app", cfg)
	cmdtest.Expect(t, 0, "3 to create", "restore", cfg, "--from", old, "--path", "/app", "--undo", undo[len(undo)-1])
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", first)
	cmdtest.Expect(t, 0, "transactions were added", "backup", cfg, "--to", old)
	adminGet(t, s, "snapshot")
	cmdtest.Expect(t, 0, "Applied: 3 created", printedCommand(t, undo...)...)
	if got := exported(t, cfg, "--path", "/app"); withoutCounters(got) != withoutCounters(before) {
		t.Errorf("restored:\n%s\nwant:\n%s", got, before)
	}
	for _, dir := range []string{old, first} {
		cmdtest.Expect(t, 0, "transactions were added", "backup", cfg, "--to", dir)
		cmdtest.Expect(t, 0, "No gaps.", "backup", "verify", dir)
	}
}
