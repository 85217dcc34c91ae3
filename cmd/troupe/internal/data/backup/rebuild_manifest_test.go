//go:build integration

package backup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// The sample has no copy of its manifest, like every backup of an earlier release.
func TestRebuildManifest_LostOrDamagedManifestIsRestorableAndRewritten(t *testing.T) {
	cfg := fakeServer(t, true)
	for name, harm := range map[string]func(path string) error{
		"missing":   os.Remove,
		"empty":     func(path string) error { return os.Truncate(path, 0) },
		"truncated": func(path string) error { return os.Truncate(path, 200) },
	} {
		dir, original := sampleBackup(t)
		if err := harm(filepath.Join(dir, manifestFile)); err != nil {
			t.Fatal(err)
		}
		store := &Store{storage: dirStorage(dir)}
		done, err := DryRunRestore(nil, store, RecoveryTarget{}, zerolog.Nop())
		if err != nil || Zxid(done.Zxid) != original.Zxid || done.DamagedFileErr == nil {
			t.Fatalf("%s: restore = %+v, %v; want zxid %v and a warning", name, done, err, original.Zxid)
		}
		if r, err := store.Verify(); err != nil || len(r.DamagedFiles) != 1 || len(r.Gaps) > 0 {
			t.Errorf("%s: verify = %+v, %v; want the manifest as the only damage", name, r, err)
		}
		taken, err := TakeBackup(t.Context(), cfg, Options{Destination: dir})
		if err != nil || taken.RebuiltBecause == "" || taken.CopiedSnapshot {
			t.Fatalf("%s: backup = %+v, %v; want an incremental one that reports the rebuild", name, taken, err)
		}
		m, err := read(dirStorage(dir))
		if err != nil || m.rebuiltBecause != "" || m.Logs[0].FileEntry != original.Logs[0].FileEntry || *m.LastTxn != *original.LastTxn {
			t.Errorf("%s: rewritten manifest = %+v, %v; want the files of %+v", name, m, err, original)
		}
	}
}

func TestRebuildManifest_ReadsSnapshotWithSessions(t *testing.T) {
	dir, _ := sampleBackup(t)
	taken, err := TakeBackup(t.Context(), fakeServer(t, true), Options{Destination: dir, ForceSnapshot: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Remove(filepath.Join(dir, manifestFile)), os.Remove(filepath.Join(dir, manifestCopyFile))); err != nil {
		t.Fatal(err)
	}
	m, err := read(dirStorage(dir))
	if err != nil || len(m.Snapshots) != 2 || m.Snapshots[1].Zxid != Zxid(taken.Zxid) {
		t.Errorf("rebuilt manifest = %+v, %v; want a second snapshot, at zxid %v", m, err, taken.Zxid)
	}
}

func TestRebuildManifest_OutdatedCopyGivesIdentityAndFilesGiveTheRest(t *testing.T) {
	dir, m := manyLogs(t)
	m.ClusterID = "production"
	if err := m.storeCopy(dir); err != nil {
		t.Fatal(err)
	}
	merged, _, err := m.compact(dir, m.uniqueName("")) // leaves the merged file beside its parts
	if err := errors.Join(err, dir.remove(manifestFile), dir.remove(m.Logs[5].File)); err != nil {
		t.Fatal(err)
	}
	got, err := read(dir)
	if err != nil || got.ClusterID != "production" || len(got.Logs) != len(merged.Logs) || got.Logs[0].FileEntry != merged.Logs[0].FileEntry {
		t.Errorf("got %+v, %v; want the cluster id of the copy, and the logs %+v", got, err, merged.Logs)
	}
}

func TestRebuildManifest_LeavesApacheDataDirectoryAlone(t *testing.T) {
	dir, m := sampleBackup(t)
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, logDir)), os.Remove(filepath.Join(dir, manifestFile))); err != nil {
		t.Fatal(err)
	}
	if _, err := read(dirStorage(dir)); !errors.Is(err, errNoBackup) {
		t.Errorf("read = %v, want that it is not a backup", err)
	}
	_, err := TakeBackup(t.Context(), fakeServer(t, true), Options{Destination: dir})
	if err == nil || !strings.Contains(err.Error(), "refusing to write") || !m.Snapshots[0].intact(dirStorage(dir)) {
		t.Errorf("backup = %v, want a refusal that leaves the snapshot", err)
	}
}

func TestReadManifest_RefusesHugeAndEndlessFiles(t *testing.T) {
	for want, create := range map[string]func(path string) error{
		"128 MiB": func(path string) error { return errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, 1<<32)) },
		"500000 files": func(path string) error {
			return os.WriteFile(path, []byte(`{"logs":[`+strings.Repeat("{},", maxManifestObjects)+"{}]}"), 0o600)
		},
		"not a regular file": func(path string) error { return unix.Mkfifo(path, 0o600) },
	} {
		dir := t.TempDir()
		if err := create(filepath.Join(dir, manifestFile)); err != nil {
			t.Fatal(err)
		}
		if _, err := read(dirStorage(dir)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestReadManifest_ControlCharactersReachNoMessage(t *testing.T) {
	sample, err := os.ReadFile("testdata/format1/manifest.json")
	if err != nil {
		t.Fatal(err)
	}
	const escape = `\u001b]0;title\u0007`
	for old, replacement := range map[string]string{
		`"ensemble": {}`: `"ensemble": {"1": "` + escape + `"}`,
		`"format": 1`:    `"format": 1, "digest": "` + escape + `"`,
		`"bytes": 350`:   `"bytes": 350, "cluster_id": "` + escape + `"`,
		`"file"`:         `"servers": "` + escape + `", "file"`,
		`"0x9"`:          `"` + escape + `"`,
		`"2026-`:         `"` + escape,
	} {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, manifestFile), []byte(strings.Replace(string(sample), old, replacement, 1)))
		if _, err := read(dirStorage(dir)); !errors.Is(err, errDamaged) || strings.ContainsAny(err.Error(), "\x1b\a") {
			t.Errorf("%s: got %q, want damage without control characters", replacement, err)
		}
	}
}

// On NFS, only the lock of a regular file excludes other machines.
func TestDirectoryLock_ExcludesByFileAndByDirectory(t *testing.T) {
	dir := dirStorage(t.TempDir())
	for path, flags := range map[string]int{dir.path(lockFile): os.O_RDWR | os.O_CREATE, string(dir): os.O_RDONLY} {
		held, err := dir.flock(path, flags)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := dir.lock(); !errors.Is(err, errLocked) {
			t.Errorf("with %s locked: got %v, want %v", path, err, errLocked)
		}
		if err := held.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
