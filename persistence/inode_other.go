//go:build !linux

package persistence

import "golang.org/x/sys/unix"

// inodeOf returns a file's inode number.
func inodeOf(path string) (uint64, error) {
	var found unix.Stat_t
	err := unix.Stat(path, &found)
	return found.Ino, err
}
