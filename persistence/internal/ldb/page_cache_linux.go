package ldb

import (
	"os"

	"golang.org/x/sys/unix"
)

// dropCache evicts a file from the page cache, so that the next read comes from the disk.
func dropCache(f *os.File) {
	_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) // best effort
}
