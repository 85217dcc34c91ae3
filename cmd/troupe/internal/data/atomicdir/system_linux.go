package atomicdir

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func changeTime(stat *syscall.Stat_t) int64 { return stat.Ctim.Nano() }

// syncFileSystem makes everything durable that was written to the file system of a file.
func syncFileSystem(f *os.File) error { return unix.Syncfs(int(f.Fd())) }
