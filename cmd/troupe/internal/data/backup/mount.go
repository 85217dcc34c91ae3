package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// mountPointOf returns the mount point of the file system that a directory is on, or would be created on.
func mountPointOf(dir string) string {
	for at := resolved(dir); ; at = filepath.Dir(at) {
		if isMountPoint(at) {
			return at
		}
	}
}

// checkMounted returns an error if a directory is below a former mount point, and so on the file system that the mount has hidden.
func checkMounted(dir, mountPoint string) error {
	for at := resolved(dir); !isMountPoint(at); at = filepath.Dir(at) {
		if at == mountPoint {
			return fmt.Errorf("the file system at %s, which has the backup, is no longer mounted: mount it, "+
				"or restart the backup to use the disk below it", at)
		}
	}
	return nil
}

// resolved returns the absolute form of a path, without the symbolic links in the part of it that exists.
func resolved(path string) string {
	path, _ = filepath.Abs(path) // without a working directory, the backup itself reports the error
	if real, err := filepath.EvalSymlinks(path); err == nil || path == filepath.Dir(path) {
		return real
	}
	return filepath.Join(resolved(filepath.Dir(path)), filepath.Base(path))
}

// isMountPoint reports whether a file system is mounted at a path. The top of the hierarchy always counts.
func isMountPoint(path string) bool {
	if path == filepath.Dir(path) || isMountRoot(path) {
		return true
	}
	own, err := os.Stat(path)
	parent, parentErr := os.Stat(filepath.Dir(path))
	return err == nil && parentErr == nil && own.Sys().(*syscall.Stat_t).Dev != parent.Sys().(*syscall.Stat_t).Dev
}
