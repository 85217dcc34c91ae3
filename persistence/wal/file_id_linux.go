package wal

import (
	"os"

	"golang.org/x/sys/unix"
)

// fileIdentity returns a file's inode number and creation time, which distinguish it from a copy.
func fileIdentity(path string) (fileID, error) {
	var s unix.Stat_t
	if err := unix.Stat(path, &s); err != nil {
		return fileID{}, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	id := fileID{Inode: s.Ino}
	var x unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &x) == nil && x.Mask&unix.STATX_BTIME != 0 { // old kernels have no statx
		id.Birth = x.Btime.Sec*1e9 + int64(x.Btime.Nsec)
	}
	return id, nil
}
