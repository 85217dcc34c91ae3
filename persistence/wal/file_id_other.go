//go:build !linux

package wal

import (
	"os"

	"golang.org/x/sys/unix"
)

// fileIdentity returns the file system's identifier of a file, which distinguishes it from a copy.
func fileIdentity(path string) (fileID, error) {
	var s unix.Stat_t
	if err := unix.Stat(path, &s); err != nil {
		return fileID{}, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return fileID{Inode: s.Ino}, nil
}
