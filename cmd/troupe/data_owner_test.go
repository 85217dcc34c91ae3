package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

// A service runs as its own user, but operators restore and export as root.
func TestOfflineCommands_RunAsRootLeaveTheDataWithItsOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	const user = 65534
	s := foreground(t, "admin.serverAddress=127.0.0.1", adminPort(t))
	backup, outside := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "outside")
	create(t, dial(t, optionsOf(s.Addr)), "/a", wire.ModePersistent)
	expect(t, 0, "has all data", "backup", configOf(s), "--to", backup)
	require.NoError(t, s.Kill())
	dataDir := filepath.Join(filepath.Dir(configOf(s)), "data")
	require.NoError(t, os.Chown(dataDir, user, user))
	require.NoError(t, os.WriteFile(outside, nil, 0o600))
	require.NoError(t, os.Symlink(outside, filepath.Join(dataDir, "troupe", "link")))
	uid := func(path string) uint32 {
		info, err := os.Lstat(path)
		require.NoError(t, err)
		return info.Sys().(*syscall.Stat_t).Uid
	}
	for _, args := range [][]string{{"export", configOf(s), "--to", t.TempDir()}, {"compare", configOf(s), configOf(s)},
		{"restore", configOf(s), "--from", backup, "--replace"}} {
		expect(t, 0, "znodes", args...)
		require.NoError(t, filepath.WalkDir(filepath.Join(dataDir, "troupe"), func(path string, _ fs.DirEntry, err error) error {
			if got := uid(path); got != user {
				t.Errorf("after %s, the owner of %s = %d, want %d", args[0], path, got, user)
			}
			return err
		}))
	}
	if got := uid(outside); got != 0 {
		t.Errorf("the owner of a link's target = %d, want 0", got)
	}
}
