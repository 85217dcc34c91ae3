package faultfs_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/persistence"
	"troupe/persistence/faultfs"
)

// TestLosePower_DropsUnsyncedDataOfRealFiles checks that synced data survive a power loss, and unsynced data may not.
func TestLosePower_DropsUnsyncedDataOfRealFiles(t *testing.T) {
	found := map[string]int{}
	for seed := range int64(60) {
		dir := t.TempDir()
		d := faultfs.New(seed, persistence.OpenFiles)
		s, err := d.Open(dir)
		require.NoError(t, err)
		w := create(t, s, journal, "ab")
		syncDir(t, s)
		require.NoError(t, w.Sync())
		_, err = w.Write([]byte("cd"))
		require.NoError(t, err)
		create(t, s, table, "t") // the file's directory entry is not synced
		require.NoError(t, d.PowerLossOnRealFiles())
		if _, err := w.Write([]byte("e")); !errors.Is(err, faultfs.ErrCrashed) {
			t.Fatalf("Write to a crashed disk = %v, want ErrCrashed", err)
		}
		require.NoError(t, s.Close())
		b, err := os.ReadFile(filepath.Join(dir, "000001.log"))
		require.NoError(t, err)
		_, err = os.Stat(filepath.Join(dir, "000002.ldb"))
		if !strings.HasPrefix(string(b), "ab") {
			t.Fatalf("the file has %q, want it to start with the synced bytes ab", b)
		}
		found[string(b)]++
		found["no table"] += map[bool]int{true: 1}[errors.Is(err, fs.ErrNotExist)]
	}
	for _, want := range []string{"ab", "abcd", "ab\x00\x00", "no table"} {
		if found[want] == 0 || found[want] == 60 {
			t.Errorf("%d of 60 power losses left %q, want some but not all; outcomes: %v", found[want], want, found)
		}
	}
}

// TestLosePower_DoesNotAffectClosedDirectories checks that a power loss does not change the files of a closed directory.
func TestLosePower_DoesNotAffectClosedDirectories(t *testing.T) {
	dir := t.TempDir()
	d := faultfs.New(1, persistence.OpenFiles)
	s, err := d.Open(dir)
	require.NoError(t, err)
	require.NoError(t, errors.Join(create(t, s, journal, "ab").Close(), s.Close()))
	require.NoError(t, d.PowerLossOnRealFiles())
	if b, err := os.ReadFile(filepath.Join(dir, "000001.log")); err != nil || string(b) != "ab" {
		t.Errorf("file content = %q, %v; want \"ab\"", b, err)
	}
}

func TestFailAlways_FailsEveryOperationOfAKind(t *testing.T) {
	d := faultfs.New(1, nil)
	w := create(t, open(t, d), journal, "a")
	d.FailAlways(faultfs.Sync, syscall.EIO)
	for range 2 {
		if err := w.Sync(); !errors.Is(err, syscall.EIO) {
			t.Errorf("sync: %v; want syscall.EIO", err)
		}
	}
	d.FailAlways(faultfs.Sync, nil)
	require.NoError(t, w.Sync())
}
