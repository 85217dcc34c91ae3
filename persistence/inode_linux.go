package persistence

import (
	"errors"

	"golang.org/x/sys/unix"
)

// inodeOf returns a file's inode number. It does not ask for the timestamps, as stat does: since Linux 6.13, the next
// write to a file whose timestamps were read has to update its inode, which would slow down every write to the WAL.
func inodeOf(path string) (uint64, error) {
	var found unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO, &found)
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) { // an old kernel, or a seccomp profile without statx
		var whole unix.Stat_t
		err = unix.Stat(path, &whole)
		return whole.Ino, err
	}
	return found.Ino, err
}
