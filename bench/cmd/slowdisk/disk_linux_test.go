//go:build integration

package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

// TestDisk_DelaysDurableWritesAndIsRemoved checks only a lower bound, which a slow machine cannot break.
func TestDisk_DelaysDurableWritesAndIsRemoved(t *testing.T) {
	servertest.SkipUnlessLong(t)
	const latency = 30 * time.Millisecond
	d := new(disk)
	defer func() {
		require.NoError(t, d.remove())
		if _, err := os.Stat(d.dir); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s is left (%v)", d.dir, err)
		}
	}()
	servertest.RequireDependency(t, d.mount(latency))
	file, err := os.OpenFile(filepath.Join(d.dir, "file"), os.O_CREATE|os.O_WRONLY|syscall.O_DSYNC, 0o600)
	require.NoError(t, err)
	defer file.Close()
	for range 2 { // the first write allocates the block
		begun := time.Now()
		_, err := file.WriteAt([]byte("x"), 0)
		require.NoError(t, err)
		if took := time.Since(begun); took < latency {
			t.Errorf("a durable write took %v, want at least %v", took, latency)
		}
	}
}
