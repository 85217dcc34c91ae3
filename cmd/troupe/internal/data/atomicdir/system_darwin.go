package atomicdir

import (
	"errors"
	"os"
	"syscall"
)

func changeTime(stat *syscall.Stat_t) int64 { return stat.Ctimespec.Nano() }

// syncFileSystem makes everything durable that was written to the file system of a file. Syncing the file flushes the
// disk's cache.
func syncFileSystem(f *os.File) error { return errors.Join(syscall.Sync(), f.Sync()) }
