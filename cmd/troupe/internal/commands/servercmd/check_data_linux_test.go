//go:build integration

package servercmd

import (
	"io"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
)

func TestCheckSpace_NamesTheLackOfInodes(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=128m,nr_inodes=1"); err != nil {
		t.Skipf("needs root, to mount a small file system: %v", err)
	}
	t.Cleanup(func() { require.NoError(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	err := (&checkReport{errs: io.Discard}).checkSpace(&config.Config{DataDir: dir, DataLogDir: dir}, nil)
	if err == nil || !strings.Contains(err.Error(), "no free inodes") {
		t.Errorf("got %v, want an error about inodes", err)
	}
}
