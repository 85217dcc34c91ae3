//go:build integration

package backupcmd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/s3test"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/wire"
)

func killServers(t *testing.T, all ...*servers.Server) {
	t.Helper()
	for _, s := range all {
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
	}
}

// createNumbered creates n znodes whose names begin with a prefix, and returns the last zxid.
func createNumbered(t *testing.T, s *servers.Server, prefix string, n int) wire.Zxid {
	t.Helper()
	c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	for i := range n {
		cmdtest.Create(t, c, fmt.Sprint(prefix, i), wire.ModePersistent)
	}
	return c.LastZxid()
}

func wantTimeline(t *testing.T, want int, args ...string) restorePointJSON {
	t.Helper()
	got := cmdtest.CommandJSON[restorePointJSON](t, 0, append([]string{"restore", "--dry-run"}, args...)...)
	if got.Timeline != want {
		t.Fatalf("troupe restore %q uses timeline %d, want %d", args, got.Timeline, want)
	}
	return got
}

// Production has nightly backups, so the drill's timeline ends last.
func TestRestore_BesideADrillAsks(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	production, drill, to := cmdtest.StartWithAdminPort(t), cmdtest.StartWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	early := createNumbered(t, production, "/early", 2)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(production), "--to", to)
	createNumbered(t, production, "/backed-up", 3)
	backedUp := cmdtest.CommandJSON[backupJSON](t, 0, "backup", cmdtest.ConfigOf(production), "--to", to)
	killServers(t, drill)
	cmdtest.Expect(t, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(drill), "--from", to, "--replace")
	cmdtest.Restart(t, drill)
	createNumbered(t, drill, "/drill", 2)
	ofDrill := cmdtest.CommandJSON[backupJSON](t, 0, "backup", cmdtest.ConfigOf(drill), "--to", to).Zxid.String()
	writeCheckpoint(t, production)
	trimTo(t, production, wire.Zxid(backedUp.Zxid))
	createNumbered(t, production, "/late", 4)

	cmdtest.Expect(t, 1, "Choose one with --timeline", "restore", "--from", to, "--dry-run", "--zxid", ofDrill)
	wantTimeline(t, 2, cmdtest.ConfigOf(drill), "--from", to, "--timeline", "2")
	got := wantTimeline(t, 1, cmdtest.ConfigOf(production), "--from", to, "--timeline", "1", "--zxid", early.String())
	if want := (backup.DiscardedWrites{Count: 7, Exact: true}); *got.Discarded != want {
		t.Errorf("discarded writes = %+v, want %+v", *got.Discarded, want)
	}
	cmdtest.Expect(t, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(production), "--from", to, "--path", "/early0")

	cmdtest.Expect(t, 0, "transactions were added", "backup", cmdtest.ConfigOf(production), "--to", to)
	for _, target := range []*servers.Server{production, drill} {
		cmdtest.Expect(t, 1, "Choose one with --timeline", "restore", cmdtest.ConfigOf(target), "--from", to, "--dry-run")
	}

	t.Log("a timeline of a newer format stops neither the others' backups nor their restores")
	manifest := filepath.Join(to, "timelines", "2", "manifest.json")
	cmdtest.WriteAtomically(t, manifest, `{"format": 99}`)
	cmdtest.Expect(t, 0, "", "backup", cmdtest.ConfigOf(production), "--to", to)
	wantTimeline(t, 1, cmdtest.ConfigOf(production), "--from", to, "--timeline", "1")
	cmdtest.Expect(t, 1, "newer version", "restore", cmdtest.ConfigOf(drill), "--from", to, "--dry-run")
	cmdtest.Expect(t, 1, "timeline 2 cannot be read", "backup", "list", to)
	if err := os.RemoveAll(filepath.Dir(manifest)); err != nil {
		t.Fatal(err)
	}

	t.Log("a restore that replaces production's data begins a timeline")
	createNumbered(t, production, "/lost", 5)
	killServers(t, production)
	cmdtest.Expect(t, 0, "has discarded 5 later writes", "restore", cmdtest.ConfigOf(production), "--from", to, "--replace")
	cmdtest.Restart(t, production)
	createNumbered(t, production, "/new", 2)
	cmdtest.Expect(t, 0, "would discard 2 later writes", "restore", cmdtest.ConfigOf(production), "--from", to, "--dry-run")
	cmdtest.Expect(t, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(production), "--to", to)
	cmdtest.Expect(t, 1, "Choose one with --timeline", "restore", "--from", to, "--dry-run")
	cmdtest.Expect(t, 1, "Choose one with --timeline", "log", "/new0", "--data", to)
	wantTimeline(t, 2, "--from", to, "--timeline", "latest")
	cmdtest.Expect(t, 0, "Timeline: 2", "restore", cmdtest.ConfigOf(production), "--from", to, "--path", "/early0")
	cmdtest.Expect(t, 1, "own timeline begins after the restore point", "restore", cmdtest.ConfigOf(production), "--from", to,
		"--path", "/early0", "--zxid", early.String())
}

func TestRestore_AsksBesideADrillOnACopyOfTheDisk(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	production, drill, to := cmdtest.StartWithAdminPort(t), cmdtest.StartWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	createNumbered(t, production, "/real", 1)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(production), "--to", to)
	createNumbered(t, production, "/late", 3)
	killServers(t, production, drill)
	data := filepath.Join(drill.Dir, "data", "troupe")
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}
	cmdtest.CopyFiles(t, filepath.Join(production.Dir, "data", "troupe"), data)
	cmdtest.Expect(t, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(drill), "--from", to, "--replace")
	cmdtest.Restart(t, drill)
	createNumbered(t, drill, "/drill", 1)
	cmdtest.Expect(t, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(drill), "--to", to)

	cmdtest.Expect(t, 1, "descends from timeline 1 at zxid", "restore", cmdtest.ConfigOf(production), "--from", to, "--replace")
	cmdtest.Expect(t, 1, "Choose one with --timeline", "restore", "--from", to, "--dry-run") // as on empty disks
	for timeline, want := range map[string]int{"1": 1, "latest": 2} {
		got := wantTimeline(t, want, cmdtest.ConfigOf(production), "--from", to, "--timeline", timeline)
		if want := (backup.DiscardedWrites{Count: 3, Exact: true}); *got.Discarded != want {
			t.Errorf("timeline %s: discarded writes = %+v, want %+v", timeline, *got.Discarded, want)
		}
	}
}

func drillInBucket(t *testing.T, store *s3test.Server) {
	const to = "s3://" + s3test.Bucket + "/drill"
	production, drill := cmdtest.StartWithAdminPort(t), cmdtest.StartWithAdminPort(t)
	createNumbered(t, production, "/real", 2)
	expectS3(t, store.URL, 0, "has all data", "backup", cmdtest.ConfigOf(production), "--to", to)
	killServers(t, drill)
	expectS3(t, store.URL, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(drill), "--from", to, "--replace")
	cmdtest.Restart(t, drill)
	expectS3(t, store.URL, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(drill), "--to", to)
	createNumbered(t, production, "/later", 1)
	expectS3(t, store.URL, 0, "transactions were added", "backup", cmdtest.ConfigOf(production), "--to", to)
	expectS3(t, store.URL, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(production), "--from", to, "--dry-run", "--timeline", "1")
	expectS3(t, store.URL, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(production), "--from", to, "--path", "/real0")
	createNumbered(t, drill, "/drill", 1)
	expectS3(t, store.URL, 0, "transactions were added", "backup", cmdtest.ConfigOf(drill), "--to", to)
	expectS3(t, store.URL, 1, "Choose one with --timeline", "restore", cmdtest.ConfigOf(drill), "--from", to, "--dry-run")
}

// In both cases the ensemble keeps its cluster id, and goes on without writes that the backup has.
func TestRestore_AfterAForcedRecoveryOrVolumeSnapshots(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for name, forced := range map[string]bool{"Forced": true, "VolumeSnapshots": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servertest.ExpectAlarms(t, alarms.OfReplacedLog...)
			servertest.ExpectAlarms(t, "writes_lost")
			e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t), Config: []string{"quorumSecret=0123456789abcdefghij"}})
			to, old := filepath.Join(t.TempDir(), "backup"), t.TempDir()
			createNumbered(t, e.Servers[0], "/kept", 1)
			cmdtest.AwaitOnAllDisks(t, e, "/kept0")
			killServers(t, e.Servers...)
			for i, s := range e.Servers {
				cmdtest.AppendConfig(t, s, "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t))
				cmdtest.CopyFiles(t, filepath.Join(s.Dir, "data", "troupe"), filepath.Join(old, fmt.Sprint(i)))
			}
			cmdtest.RestartEnded(t, e)
			cfg := cmdtest.ConfigOf(e.Servers[0])
			cmdtest.ExpectBackup(t, "has all data", cfg, "--to", to)
			lost := createNumbered(t, e.Servers[0], "/lost", 3)
			cmdtest.ExpectBackup(t, "transactions were added", cfg, "--to", to)

			killServers(t, e.Servers...)
			for i, s := range e.Servers {
				data := filepath.Join(s.Dir, "data", "troupe")
				if err := os.RemoveAll(data); err != nil {
					t.Fatal(err)
				}
				if forced && i > 0 {
					cmdtest.AppendConfig(t, s, "trustEmptyServers=true")
				} else {
					cmdtest.CopyFiles(t, filepath.Join(old, fmt.Sprint(i)), data)
				}
			}
			cmdtest.RestartEnded(t, e)
			cmdtest.Settled(t, e)
			cmdtest.ExpectBackup(t, "begins timeline 2", cfg, "--to", to)

			cmdtest.Expect(t, 0, "Timeline: 2", "restore", cfg, "--from", to, "--path", "/kept0")
			wantTimeline(t, 1, "--from", to, "--zxid", lost.String(), "--timeline", "1")
			cmdtest.Expect(t, 0, "/lost2", "log", "/lost2", "--data", to, "--timeline", "1")
			cmdtest.Expect(t, 1, "--timeline 2", "restore", cfg, "--from", to, "--dry-run")
		})
	}
}

func TestBackup_ByRootBelongsToTheDirectorysOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	const owner = 54321
	s, parent := cmdtest.StartWithAdminPort(t), t.TempDir()
	if err := os.Chown(parent, owner, owner); err != nil {
		t.Fatal(err)
	}
	to := filepath.Join(parent, "backups", "zk")
	for _, prefix := range []string{"/snapshot", "/log"} {
		createNumbered(t, s, prefix, 1)
		cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
	}
	killServers(t, s)
	cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(s), "--from", to, "--replace")
	cmdtest.Restart(t, s)
	cmdtest.Expect(t, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(s), "--to", to)
	err := filepath.Walk(parent, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != owner {
			t.Errorf("%s does not belong to the directory's owner", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
