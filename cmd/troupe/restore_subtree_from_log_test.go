package main

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/wire"
)

func TestRestoreSubtree_UndoesADeletionFromTheServersLog(t *testing.T) {
	t.Parallel()
	s := foreground(t, adminPort(t), "admin.serverAddress=127.0.0.1", "extendedTypesEnabled=true", testSuper)
	cfg, dir := configOf(s), filepath.Join(t.TempDir(), "backup")
	cli := func(args ...string) { expect(t, 0, "", append([]string{"cli", "--server", s.Addr}, args...)...) }
	cli("create", "-p", "/app/old", "older than the log")
	cli("create", "/app/kept", "in the checkpoint")
	before := exported(t, cfg, "--path", "/app")
	cli("deleteall", "/app")
	expect(t, 0, "Applied: 3 created", printedCommand(t, printedCommand(t, "log", "/app", cfg)...)...)
	if got := exported(t, cfg, "--path", "/app"); withoutCounters(got) != withoutCounters(before) {
		t.Errorf("restored:\n%s\nwant:\n%s", got, before)
	}
	expect(t, 2, "needs --zxid or --time", "restore", cfg, "--path", "/app")
	expect(t, 1, "ends before the restore point", "restore", cfg, "--path", "/app", "--zxid", "0x900000000")

	// A full restore leaves a log that does not reach back to the first write.
	expect(t, 0, "has all data", "backup", cfg, "--to", dir)
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	expect(t, 0, "has the backup", "restore", cfg, "--from", dir, "--replace")
	restart(t, s)
	ready(t, s)
	cli("create", "/app/new", "first")
	cli("set", "/app/new", "second")
	ctx, c := wait.WithTimeout(t, testTimeout), dial(t, optionsOf(s.Addr))
	_, stat, err := c.Get(ctx, "/app/new", false)
	if err := errors.Join(err, c.Delete(ctx, "/app/old", -1), c.Delete(ctx, "/app/new", -1)); err != nil {
		t.Fatal(err)
	}
	undo := []string{"restore", cfg, "--path", "/app", "--zxid", stat.Mzxid.String()}
	expect(t, 0, "Applied: 4 created", append(undo, "--as", "/exact", "--apply")...)
	expect(t, 1, "begins after the restore point", "restore", cfg, "--path", "/app", "--zxid", "0x2")

	expect(t, 0, "has all data", "backup", cfg, "--to", dir, "--whole") // which writes a checkpoint
	cli("delete", "/app/kept")
	status, out, errs := command(t, append(undo, "--apply")...)
	for _, want := range []string{"lost       /app/old", "unverified /app/new", "Applied: 1 created"} {
		if status != 1 || !strings.Contains(out, want) {
			t.Errorf("status %d, output %s%s; want status 1 and %q", status, out, errs, want)
		}
	}
	if _, err := c.Exists(ctx, "/app/new", false); !errors.Is(err, wire.NoNode) {
		t.Errorf("the unverified znode: got %v, want NoNode", err)
	}
	expect(t, 1, "1 znodes were not restored", append(undo, "--apply", "--unverified")...)
	for path, want := range map[string]string{"/app/new": "second", "/app/kept": "in the checkpoint"} {
		if data, _, err := c.Get(ctx, path, false); err != nil || string(data) != want {
			t.Errorf("%s = %q, %v, want %q", path, data, err, want)
		}
	}
}
