//go:build integration

package backup

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/actortest/require"
)

// These tests remove a directory while its lock is held. bench/tests/volumes also runs them on NFS and SMB.

func TestRemoveLocked_ExpiredTimeline(t *testing.T) {
	parent := t.TempDir()
	dir := &Store{storage: dirStorage(filepath.Join(parent, "2"))}
	require.NoError(t, os.Mkdir(dir.String(), 0o700))
	m := &Manifest{State: stateExpired, Time: time.Now()}
	require.NoError(t, m.store(dir))
	r := &run{firstBarrier: new(barrier)}
	require.NoError(t, r.maintainOtherTimeline(timeline{number: 2, dir: dir, m: m}, false))
	wantEmptyDir(t, parent)
}

func TestRemoveLocked_FailedFirstBackup(t *testing.T) {
	parent := t.TempDir()
	dir := filepath.Join(parent, unfinishedName("new"))
	unlock, err := dirStorage(dir).lock()
	require.NoError(t, err)
	defer unlock()
	require.NoError(t, abandonDirectory(dir, filepath.Join(parent, "new"), unlock))
	wantEmptyDir(t, parent)
}

func wantEmptyDir(t *testing.T, dir string) {
	t.Helper()
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%s has %v (%v), want nothing", dir, left, err)
	}
}
