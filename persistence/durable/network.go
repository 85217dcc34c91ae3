package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// A local file system removes and renames files whether or not they are open. Network file systems do not:
//
//   - NFS renames an open file to .nfsXXXX instead of removing it, and SMB keeps its name. The directory cannot be
//     removed until the file is closed, and the client may tell its server of a close only later.
//   - SMB refuses to rename a directory that has an open file, and to replace an open file.
//
// So callers close their own files first, and the functions below wait a moment for those of other readers.

const (
	closeTimeout      = 3 * time.Second
	closePollInterval = 50 * time.Millisecond
)

// IsStillOpen reports whether the removal of path has failed because a network file system keeps an open file in it.
func IsStillOpen(path string, err error) bool {
	isKept := errors.Is(err, syscall.ENOTEMPTY) || errors.Is(err, syscall.EEXIST) || errors.Is(err, syscall.EBUSY)
	return isKept && IsOnNetwork(filepath.Dir(path))
}

// Remove is like os.Remove, but waits for open files on a network file system.
func Remove(path string) error {
	return retryWhile(func() error { return os.Remove(path) }, func(err error) bool { return IsStillOpen(path, err) })
}

// RemoveAll is like os.RemoveAll, but waits for open files on a network file system.
func RemoveAll(path string) error {
	return retryWhile(func() error { return os.RemoveAll(path) }, func(err error) bool { return IsStillOpen(path, err) })
}

// RenameUnsynced is like os.Rename, but waits for open files on a network file system.
func RenameUnsynced(from, to string) error {
	return retryWhile(func() error { return os.Rename(from, to) }, func(err error) bool {
		// If the target is open, Linux's SMB client removes it, and fails with ENOENT until its reader has closed it.
		if errors.Is(err, fs.ErrNotExist) {
			_, missing := os.Lstat(from)
			return missing == nil && IsOnNetwork(filepath.Dir(to))
		}
		isRefused := errors.Is(err, syscall.EACCES) || errors.Is(err, syscall.EBUSY)
		return isRefused && IsOnNetwork(filepath.Dir(to))
	})
}

func retryWhile(do func() error, isTransient func(error) bool) error {
	err := do()
	for waited := time.Duration(0); err != nil && waited < closeTimeout && isTransient(err); waited += closePollInterval {
		time.Sleep(closePollInterval)
		err = do()
	}
	return err
}

// IsLockConflict reports whether flock(2) has failed because somebody else holds the lock. SMB says so with EACCES. The
// error must be that of the system call itself: one from opening the file is no conflict.
func IsLockConflict(err error) bool { return err == syscall.EWOULDBLOCK || err == syscall.EACCES }
