//go:build integration

package backupcmd

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/commands/sharedflags"
)

func TestRestoreSubtree_SavedPlanNeedsNoSource(t *testing.T) {
	t.Parallel()
	s, other := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1"), cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1")
	cfg, dir, file := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "plan.json")
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "-p", "/app/a", "secret")
	before := exported(t, cfg, "--path", "/app")
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", dir)
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "deleteall", "/app")
	cmdtest.Expect(t, 1, "not a saved plan", "restore", cfg, "--from", dir, "--path", "/app", "--save-plan", cfg)
	apply := printedCommand(t, "restore", cfg, "--from", dir, "--path", "/app", "--save-plan", file)
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the plan's file: %v, %v; want mode 0600", info, err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}

	cmdtest.Expect(t, 0, "Timeline: 1", "restore", cfg, "--plan", file)
	cmdtest.Expect(t, 2, "cannot be combined with --plan", "restore", cfg, "--plan", file, "--overwrite")
	cmdtest.Expect(t, 1, "made for the ensemble with cluster id", "restore", cmdtest.ConfigOf(other), "--plan", file, "--apply")
	cmdtest.Expect(t, 1, "not a complete plan", "restore", cfg, "--plan", cmdtest.WriteConfig(t, string(content[:len(content)/2])), "--apply")
	cmdtest.Expect(t, 1, "edited or damaged", "restore", cfg, "--plan", cmdtest.WriteConfig(t, string(bytes.ReplaceAll(content, []byte("/app/a"), []byte("/app/b")))), "--apply")
	cmdtest.Expect(t, 0, "Applied: 2 created, 0 overwritten, 0 conflicts", apply...)
	if got := exported(t, cfg, "--path", "/app"); withoutCounters(got) != withoutCounters(before) {
		t.Errorf("restored:\n%s\nwant:\n%s", got, before)
	}
	cmdtest.Expect(t, 0, "There is nothing to write", apply...)
}

// The command may run on another machine than the one that has printed the plan.
func TestRestoreSubtree_PlanWithoutRecordIsAppliedOnlyIfUnchanged(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1")
	cfg, dir := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup")
	cli := func(args ...string) {
		cmdtest.Expect(t, 0, "", append([]string{"cli", "--server", s.Addr}, args...)...)
	}
	cli("create", "-p", "/unrecorded/a", dir) // makes the plans' ids unique
	cli("create", "/unrecorded/b", "b")
	cmdtest.Expect(t, 0, "has all data", "backup", cfg, "--to", dir)
	plan := func() []string {
		apply := printedCommand(t, "restore", cfg, "--from", dir, "--path", "/unrecorded", "--overwrite")
		records, err := filepath.Glob(filepath.Join(os.TempDir(), sharedflags.PlanRecordPrefix()+"*-"+apply[slices.Index(apply, "--plan-id")+1]+"-*"))
		if err != nil || len(records) == 0 || !strings.Contains(strings.Join(apply, " "), "--timeline 1") {
			t.Fatalf("command %q has the records %q, %v; want the timeline and a record", apply, records, err)
		}
		for _, path := range records {
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
		}
		return apply
	}
	cli("delete", "/unrecorded/a")
	apply := plan()
	cli("set", "/unrecorded/b", "a client's")
	cmdtest.Expect(t, 1, "Nothing was written", apply...)
	cmdtest.Expect(t, 0, "Applied: 1 created, 1 overwritten", plan()...)
}
