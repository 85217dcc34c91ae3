package main

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/servers/s3test"
	"troupe/bench/servers/servertest"
	"troupe/cmd/troupe/backup"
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
	c := dial(t, optionsOf(s.Addr))
	for i := range n {
		create(t, c, fmt.Sprint(prefix, i), wire.ModePersistent)
	}
	return c.LastZxid()
}

func wantTimeline(t *testing.T, want int, args ...string) restorePointJSON {
	t.Helper()
	got := commandJSON[restorePointJSON](t, 0, append([]string{"restore", "--dry-run"}, args...)...)
	if got.Timeline != want {
		t.Fatalf("troupe restore %q uses timeline %d, want %d", args, got.Timeline, want)
	}
	return got
}

// Production has nightly backups, so the drill's timeline ends last.
func TestRestore_BesideADrillWarnsOrAsksWhateverTheTargetHas(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	production, drill, to := startWithAdminPort(t), startWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	early := createNumbered(t, production, "/early", 2)
	expect(t, 0, "has all data", "backup", configOf(production), "--to", to)
	createNumbered(t, production, "/backed-up", 3)
	backedUp := commandJSON[backupJSON](t, 0, "backup", configOf(production), "--to", to)
	killServers(t, drill)
	expect(t, 0, "Timeline: 1", "restore", configOf(drill), "--from", to, "--replace")
	restart(t, drill)
	createNumbered(t, drill, "/drill", 2)
	expect(t, 0, "begins timeline 2", "backup", configOf(drill), "--to", to)
	writeCheckpoint(t, production)
	trimTo(t, production, wire.Zxid(backedUp.Zxid))
	createNumbered(t, production, "/late", 4)

	for _, target := range []*servers.Server{production, drill} { // so far, this could be a failover
		expect(t, 0, "If it is only a drill, pass --timeline 1", "restore", configOf(target), "--from", to, "--dry-run")
	}
	warnings := wantTimeline(t, 2, "--from", to).Warnings
	_, lastBackedUp, err := dial(t, optionsOf(production.Addr)).Get(t.Context(), "/backed-up2", false)
	require.NoError(t, err)
	lastWrite := ", last write at " + time.UnixMilli(lastBackedUp.Mtime).UTC().Format("2006-01-02T15:04:05.000Z")
	if len(warnings) != 1 || !strings.Contains(warnings[0], "timeline 2 (selected): ") || !strings.HasSuffix(warnings[0], lastWrite) {
		t.Errorf("warnings = %q, want one that names both timelines, and ends with %q", warnings, lastWrite)
	}
	got := wantTimeline(t, 1, configOf(production), "--from", to, "--zxid", early.String())
	if want := (backup.DiscardedWrites{Count: 7, Exact: true}); *got.Discarded != want {
		t.Errorf("discarded writes = %+v, want %+v", *got.Discarded, want)
	}
	expect(t, 0, "Timeline: 1", "restore", configOf(production), "--from", to, "--path", "/early0")

	expect(t, 0, "transactions were added", "backup", configOf(production), "--to", to)
	for _, target := range []*servers.Server{production, drill} {
		expect(t, 1, "Choose one with --timeline", "restore", configOf(target), "--from", to, "--dry-run")
	}

	t.Log("a timeline of a newer format stops neither the others' backups nor their restores")
	manifest := filepath.Join(to, "timelines", "2", "manifest.json")
	writeAtomically(t, manifest, `{"format": 99}`)
	expect(t, 0, "", "backup", configOf(production), "--to", to)
	wantTimeline(t, 1, configOf(production), "--from", to, "--timeline", "1")
	expect(t, 1, "newer version", "restore", configOf(drill), "--from", to, "--dry-run")
	expect(t, 1, "timeline 2 cannot be read", "backup", "list", to)
	if err := os.RemoveAll(filepath.Dir(manifest)); err != nil {
		t.Fatal(err)
	}

	t.Log("a restore that replaces production's data is recorded as its successor")
	createNumbered(t, production, "/lost", 5)
	killServers(t, production)
	expect(t, 0, "has discarded 5 later writes", "restore", configOf(production), "--from", to, "--replace")
	restart(t, production)
	createNumbered(t, production, "/new", 2)
	expect(t, 0, "would discard 2 later writes", "restore", configOf(production), "--from", to, "--dry-run")
	expect(t, 0, "begins timeline 2", "backup", configOf(production), "--to", to)
	wantTimeline(t, 2, "--from", to)
	wantTimeline(t, 1, configOf(production), "--from", to, "--zxid", early.String())
}

// Production was rebuilt on empty disks, and a test server that has the data from before is restored every night.
func TestRestore_TestServerFollowsARebuiltProduction(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	lost, rebuilt, test, to := startWithAdminPort(t), startWithAdminPort(t), startWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	create(t, dial(t, optionsOf(lost.Addr)), "/ephemeral", wire.ModeEphemeral)
	createNumbered(t, lost, "/old", 2)
	expect(t, 0, "has all data", "backup", configOf(lost), "--to", to)
	killServers(t, lost, rebuilt, test)
	for _, s := range []*servers.Server{test, rebuilt} {
		if err := os.RemoveAll(filepath.Join(s.Dir, "data")); err != nil {
			t.Fatal(err)
		}
		expect(t, 0, "Timeline: 1", "restore", configOf(s), "--from", to)
	}
	restart(t, rebuilt)
	expect(t, 0, "begins timeline 2", "backup", configOf(rebuilt), "--to", to)
	wantTimeline(t, 1, "--from", to) // the same writes
	createNumbered(t, rebuilt, "/new", 1)
	expect(t, 0, "transactions were added", "backup", configOf(rebuilt), "--to", to)
	expect(t, 0, "Timeline: 2", "restore", configOf(test), "--from", to, "--replace")
	expect(t, 0, "/old1", "log", "/old1", "--data", to)
	restart(t, test)
	expect(t, 0, "new0", "cli", "-server", test.Addr, "ls", "/")
}

func drillInBucket(t *testing.T, store *s3test.Server) {
	const to = "s3://" + s3test.Bucket + "/drill"
	production, drill := startWithAdminPort(t), startWithAdminPort(t)
	createNumbered(t, production, "/real", 2)
	expectS3(t, store.URL, 0, "has all data", "backup", configOf(production), "--to", to)
	killServers(t, drill)
	expectS3(t, store.URL, 0, "Timeline: 1", "restore", configOf(drill), "--from", to, "--replace")
	restart(t, drill)
	expectS3(t, store.URL, 0, "begins timeline 2", "backup", configOf(drill), "--to", to)
	createNumbered(t, production, "/later", 1)
	expectS3(t, store.URL, 0, "transactions were added", "backup", configOf(production), "--to", to)
	expectS3(t, store.URL, 0, "Timeline: 1", "restore", configOf(production), "--from", to, "--dry-run")
	expectS3(t, store.URL, 0, "Timeline: 1", "restore", configOf(production), "--from", to, "--path", "/real0")
	createNumbered(t, drill, "/drill", 1)
	expectS3(t, store.URL, 0, "transactions were added", "backup", configOf(drill), "--to", to)
	expectS3(t, store.URL, 1, "Choose one with --timeline", "restore", configOf(drill), "--from", to, "--dry-run")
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
			e := startEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: binary(t), Config: []string{"quorumSecret=0123456789abcdefghij"}})
			to, old := filepath.Join(t.TempDir(), "backup"), t.TempDir()
			createNumbered(t, e.Servers[0], "/kept", 1)
			awaitOnAllDisks(t, e, "/kept0")
			killServers(t, e.Servers...)
			for i, s := range e.Servers {
				appendConfig(t, s, "admin.serverAddress=127.0.0.1", adminPort(t))
				copyFiles(t, filepath.Join(s.Dir, "data", "troupe"), filepath.Join(old, fmt.Sprint(i)))
			}
			restartEnded(t, e)
			cfg := configOf(e.Servers[0])
			expectBackup(t, "has all data", cfg, "--to", to)
			lost := createNumbered(t, e.Servers[0], "/lost", 3)
			expectBackup(t, "transactions were added", cfg, "--to", to)

			killServers(t, e.Servers...)
			for i, s := range e.Servers {
				data := filepath.Join(s.Dir, "data", "troupe")
				if err := os.RemoveAll(data); err != nil {
					t.Fatal(err)
				}
				if forced && i > 0 {
					appendConfig(t, s, "trustEmptyServers=true")
				} else {
					copyFiles(t, filepath.Join(old, fmt.Sprint(i)), data)
				}
			}
			restartEnded(t, e)
			settled(t, e)
			expectBackup(t, "begins timeline 2", cfg, "--to", to) // from the survivor, which has no record of the forced recovery

			expect(t, 0, "Timeline: 2", "restore", cfg, "--from", to, "--path", "/kept0")
			wantTimeline(t, 1, "--from", to, "--zxid", lost.String(), "--timeline", "1")
			if forced {
				wantTimeline(t, 2, "--from", to)
				expect(t, 0, "/lost2", "log", "/lost2", "--data", to)
			} else if _, _, errs := command(t, "restore", cfg, "--from", to, "--dry-run"); !strings.Contains(errs, "--timeline 2") || strings.Contains(errs, "drill") {
				t.Errorf("the server is told %q, want both timelines and no drill", errs)
			}
		})
	}
}

func TestRestore_RepairThatLosesWritesIsASuccessor(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, alarms.OfDiskFault...)
	s, to := startWithAdminPort(t), filepath.Join(t.TempDir(), "backup")
	createNumbered(t, s, "/kept", 1)
	createNumbered(t, s, "/damaged", 1)
	createNumbered(t, s, "/lost", 3)
	expect(t, 0, "has all data", "backup", configOf(s), "--to", to)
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
	expect(t, 0, "Lost: ", "repair", "--accept-data-loss", configOf(s))
	restart(t, s)
	expect(t, 0, "begins timeline 2", "backup", configOf(s), "--to", to)
	wantTimeline(t, 2, "--from", to)
}

func TestBackup_ByRootBelongsToTheDirectorysOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	const owner = 54321
	s, parent := startWithAdminPort(t), t.TempDir()
	if err := os.Chown(parent, owner, owner); err != nil {
		t.Fatal(err)
	}
	to := filepath.Join(parent, "backups", "zk")
	for _, prefix := range []string{"/snapshot", "/log"} {
		createNumbered(t, s, prefix, 1)
		expect(t, 0, "has all data", "backup", configOf(s), "--to", to)
	}
	killServers(t, s)
	expect(t, 0, "has the backup", "restore", configOf(s), "--from", to, "--replace")
	restart(t, s)
	expect(t, 0, "begins timeline 2", "backup", configOf(s), "--to", to)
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
