package ldb

import (
	"errors"
	"os"
	"syscall"
)

// Sync implements storage.Writer with fdatasync. Unlike fsync, that does not write the file's mtime, which saves a disk
// round trip.
func (f dataFile) Sync() error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); !errors.Is(err, syscall.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
