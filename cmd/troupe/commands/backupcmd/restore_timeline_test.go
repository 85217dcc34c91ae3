//go:build integration

package backupcmd

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/servers/s3test"
	"troupe/bench/servers/servertest"
	"troupe/cmd/troupe/commands/cmdtest"
	"troupe/cmd/troupe/data/backup"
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
func TestRestore_BesideADrillAsksUnlessTheTargetIsTheDrill(t *testing.T) {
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

	// So far, this could be a failover.
	cmdtest.Expect(t, 1, "a failover or only a drill. Choose one with --timeline", "restore", cmdtest.ConfigOf(production), "--from", to, "--dry-run")
	cmdtest.Expect(t, 1, "a failover or only a drill", "restore", "--from", to, "--dry-run")
	cmdtest.Expect(t, 1, "a failover or only a drill", "restore", "--from", to, "--dry-run", "--zxid", ofDrill)
	wantTimeline(t, 2, cmdtest.ConfigOf(drill), "--from", to)
	wantTimeline(t, 2, cmdtest.ConfigOf(drill), "--from", to, "--zxid", ofDrill)
	got := wantTimeline(t, 1, cmdtest.ConfigOf(production), "--from", to, "--zxid", early.String())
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

	t.Log("a restore that replaces production's data is recorded as its successor")
	createNumbered(t, production, "/lost", 5)
	killServers(t, production)
	cmdtest.Expect(t, 0, "has discarded 5 later writes", "restore", cmdtest.ConfigOf(production), "--from", to, "--replace")
	cmdtest.Restart(t, production)
	createNumbered(t, production, "/new", 2)
	cmdtest.Expect(t, 0, "would discard 2 later writes", "restore", cmdtest.ConfigOf(production), "--from", to, "--dry-run")
	cmdtest.Expect(t, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(production), "--to", to)
	wantTimeline(t, 2, "--from", to)
	wantTimeline(t, 1, cmdtest.ConfigOf(production), "--from", to, "--zxid", early.String())
}

func TestRestore_AsksBesideADrillOnACopyOfTheDisk(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	production, drill, to := cmdtest.StartWithAdminPort(t), cmdtest.StartWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	createNumbered(t, production, "/real", 1)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(production), "--to", to)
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

	cmdtest.Expect(t, 1, "a drill on a copy of the disks", "restore", cmdtest.ConfigOf(production), "--from", to, "--replace")
	wantTimeline(t, 1, cmdtest.ConfigOf(production), "--from", to, "--timeline", "1")

	t.Log("a server that has had the later timeline can go back and forth without a question")
	killServers(t, drill)
	cmdtest.Expect(t, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(drill), "--from", to, "--replace", "--timeline", "1")
	wantTimeline(t, 2, cmdtest.ConfigOf(drill), "--from", to)
}

// Production was rebuilt on empty disks, and a test server that has the data from before is restored every night.
func TestRestore_TestServerFollowsARebuiltProduction(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	lost, rebuilt, test, to := cmdtest.StartWithAdminPort(t), cmdtest.StartWithAdminPort(t), cmdtest.StartWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	cmdtest.Create(t, cmdtest.Dial(t, cmdtest.OptionsOf(lost.Addr)), "/ephemeral", wire.ModeEphemeral)
	createNumbered(t, lost, "/old", 2)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(lost), "--to", to)
	killServers(t, lost, rebuilt, test)
	for _, s := range []*servers.Server{test, rebuilt} {
		if err := os.RemoveAll(filepath.Join(s.Dir, "data")); err != nil {
			t.Fatal(err)
		}
		cmdtest.Expect(t, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(s), "--from", to)
	}
	cmdtest.Restart(t, rebuilt)
	cmdtest.Expect(t, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(rebuilt), "--to", to)
	wantTimeline(t, 1, "--from", to) // the same writes
	createNumbered(t, rebuilt, "/new", 1)
	cmdtest.Expect(t, 0, "transactions were added", "backup", cmdtest.ConfigOf(rebuilt), "--to", to)
	wantTimeline(t, 2, cmdtest.ConfigOf(rebuilt), "--from", to)
	cmdtest.Expect(t, 1, "--timeline 2: ", "restore", cmdtest.ConfigOf(test), "--from", to, "--replace")
	cmdtest.Expect(t, 0, "Timeline: 2", "restore", cmdtest.ConfigOf(test), "--from", to, "--replace", "--timeline", "2")
	cmdtest.Expect(t, 0, "Timeline: 2", "restore", cmdtest.ConfigOf(test), "--from", to, "--replace") // its data now show its origin
	cmdtest.Expect(t, 0, "/old1", "log", "/old1", "--data", to)
	cmdtest.Restart(t, test)
	cmdtest.Expect(t, 0, "new0", "cli", "-server", test.Addr, "ls", "/")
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
	expectS3(t, store.URL, 0, "Timeline: 1", "restore", cmdtest.ConfigOf(production), "--from", to, "--dry-run")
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
			cmdtest.ExpectBackup(t, "begins timeline 2", cfg, "--to", to) // from the survivor, which has no record of the forced recovery

			cmdtest.Expect(t, 0, "Timeline: 2", "restore", cfg, "--from", to, "--path", "/kept0")
			wantTimeline(t, 1, "--from", to, "--zxid", lost.String(), "--timeline", "1")
			if forced {
				wantTimeline(t, 2, "--from", to)
				cmdtest.Expect(t, 0, "/lost2", "log", "/lost2", "--data", to)
			} else if _, _, errs := cmdtest.Run(t, "restore", cfg, "--from", to, "--dry-run"); !strings.Contains(errs, "--timeline 2") || strings.Contains(errs, "drill") {
				t.Errorf("the server is told %q, want both timelines and no drill", errs)
			}
		})
	}
}

func TestRestore_RepairThatLosesWritesIsASuccessor(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, alarms.OfDiskFault...)
	s, to := cmdtest.StartWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	createNumbered(t, s, "/kept", 1)
	createNumbered(t, s, "/damaged", 1)
	createNumbered(t, s, "/lost", 3)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", to)
	killServers(t, s)
	err := filepath.Walk(filepath.Join(s.Dir, "data", "troupe", "log"), func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, bytes.ReplaceAll(content, []byte("/damaged"), []byte("/DAMAGED")), 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "Lost: ", "repair", "--accept-data-loss", cmdtest.ConfigOf(s))
	cmdtest.Restart(t, s)
	cmdtest.Expect(t, 0, "begins timeline 2", "backup", cmdtest.ConfigOf(s), "--to", to)
	wantTimeline(t, 2, "--from", to)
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
