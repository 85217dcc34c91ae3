//go:build integration

package backupcmd

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// A service runs as its own user, but operators restore and export as root.
func TestOfflineCommands_RunAsRootLeaveTheDataWithItsOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	const user = 65534
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t))
	backup, outside := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "outside")
	cmdtest.Create(t, cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), "/a", wire.ModePersistent)
	cmdtest.Expect(t, 0, "has all data", "backup", cmdtest.ConfigOf(s), "--to", backup)
	require.NoError(t, s.Kill())
	dataDir := filepath.Join(filepath.Dir(cmdtest.ConfigOf(s)), "data")
	require.NoError(t, os.Chown(dataDir, user, user))
	require.NoError(t, os.WriteFile(outside, nil, 0o600))
	require.NoError(t, os.Symlink(outside, filepath.Join(dataDir, "troupe", "link")))
	uid := func(path string) uint32 {
		info, err := os.Lstat(path)
		require.NoError(t, err)
		return info.Sys().(*syscall.Stat_t).Uid
	}
	for _, args := range [][]string{{"export", cmdtest.ConfigOf(s), "--to", t.TempDir()}, {"compare", cmdtest.ConfigOf(s), cmdtest.ConfigOf(s)},
		{"restore", cmdtest.ConfigOf(s), "--from", backup, "--replace"}} {
		cmdtest.Expect(t, 0, "znodes", args...)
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
