package faultfs_test

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/persistence/faultfs"
)

// leaves simulates a power loss or a kill with many seeds, and counts how often the directory ends up with each set of
// files and contents.
func leaves(t *testing.T, run func(d *faultfs.Disk), kill bool) map[string]int {
	t.Helper()
	all := make(map[string]int)
	for seed := range int64(200) {
		d := faultfs.New(seed, nil)
		run(d)
		var err error
		if kill {
			d, err = d.KillProcess()
			require.NoError(t, err)
		}
		d, err = d.AfterPowerLoss()
		if err != nil {
			t.Fatal(err)
		}
		names, err := d.ReadDir("dir")
		require.NoError(t, err)
		var found []string
		for _, name := range names {
			b, err := d.ReadFile("dir/" + name)
			if errors.Is(err, fs.ErrNotExist) {
				b = []byte("directory")
			}
			found = append(found, name+"="+string(b))
		}
		all[strings.Join(found, " ")]++
	}
	return all
}

func TestPlainFiles_SurvivePowerLossOnlyOnceSynced(t *testing.T) {
	for _, kill := range []bool{false, true} {
		t.Run(fmt.Sprint("killed before ", kill), func(t *testing.T) {
			only(t, leaves(t, func(d *faultfs.Disk) {
				require.NoError(t, d.WriteFile("dir/a", []byte("1")))
			}, kill), "", "a=1")
			only(t, leaves(t, func(d *faultfs.Disk) {
				require.NoError(t, d.WriteFile("dir/a", []byte("1")))
				require.NoError(t, d.SyncDir("dir"))
				require.NoError(t, d.WriteFile("dir/b", []byte("2")))
				require.NoError(t, d.RenameFile("dir/b", "dir/a"))
			}, kill), "a=1", "a=2")
			only(t, leaves(t, func(d *faultfs.Disk) {
				require.NoError(t, d.WriteFile("dir/a", []byte("1")))
				require.NoError(t, d.SyncDir("dir"))
				require.NoError(t, d.WriteFile("dir/b", []byte("2")))
				require.NoError(t, d.RenameFile("dir/b", "dir/a"))
				require.NoError(t, d.SyncDir("dir"))
			}, kill), "a=2")
			only(t, leaves(t, func(d *faultfs.Disk) {
				require.NoError(t, d.WriteFile("dir/a", nil))
				require.NoError(t, d.SyncDir("dir"))
				d.FailNth(faultfs.Sync, 1, syscall.EIO)
				if err := d.WriteFile("dir/a", []byte("12")); !errors.Is(err, syscall.EIO) {
					t.Fatal(err)
				}
			}, kill), "a=", "a=1", "a=12")
			only(t, leaves(t, func(d *faultfs.Disk) {
				d.IgnoreSyncDir()
				require.NoError(t, d.WriteFile("dir/a", []byte("1")))
				require.NoError(t, d.SyncDir("dir"))
			}, kill), "", "a=1")
			only(t, leaves(t, func(d *faultfs.Disk) {
				s, err := d.Open("dir/sub")
				require.NoError(t, err)
				syncDir(t, s)
				require.NoError(t, s.Close())
				require.NoError(t, d.RemoveAll("dir/sub"))
			}, kill), "", "sub=directory")
			only(t, leaves(t, func(d *faultfs.Disk) {
				s, err := d.Open("dir/sub")
				require.NoError(t, errors.Join(err, s.Close(), d.RemoveAll("dir/sub"), d.SyncDir("dir"), d.RemoveAll("dir/none")))
			}, kill), "")
		})
	}
}

func TestPlainFiles_UnsyncedRemovalMayBeUndone(t *testing.T) {
	d := faultfs.New(1, nil)
	s, err := d.Open("dir/sub")
	require.NoError(t, err)
	require.NoError(t, create(t, s, journal, "12345").Close())
	if err := d.RemoveAll("dir/sub"); !errors.Is(err, syscall.EBUSY) {
		t.Errorf("RemoveAll of an open directory = %v, want EBUSY", err)
	}
	require.NoError(t, errors.Join(s.Close(), d.RemoveAll("dir/sub")))
	if names, err := d.ReadDir("dir"); err != nil || len(names) != 0 || d.UsedBytes() != 0 {
		t.Errorf("remaining files = %v with %d bytes, %v; want none", names, d.UsedBytes(), err)
	}
	require.NoError(t, d.WriteFile("dir/b", nil))
	require.NoError(t, d.WriteFile("dir/a", nil))
	if names, err := d.ReadDir("dir/"); err != nil || !slices.Equal(names, []string{"a", "b"}) {
		t.Errorf("ReadDir = %v, %v; want a and b", names, err)
	}
	d.CrashAtNthOp(1)
	if err := d.SyncDir("dir"); !errors.Is(err, faultfs.ErrCrashed) {
		t.Errorf("SyncDir after a crash: %v, want ErrCrashed", err)
	}
	if _, err := d.ReadDir("dir"); !errors.Is(err, faultfs.ErrCrashed) {
		t.Errorf("ReadDir after a crash: %v, want ErrCrashed", err)
	}
	if _, err := d.ReadFile("dir/a"); !errors.Is(err, faultfs.ErrCrashed) {
		t.Errorf("ReadFile after a crash: %v, want ErrCrashed", err)
	}
}
