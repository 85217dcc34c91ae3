// Package durable makes directories and small files that a power loss cannot take away once the call has returned.
// A new name is durable only when the directory that has it is synced, and so is each new directory above it.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// SyncDir makes the names in a directory durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	err = d.Sync()
	if errors.Is(err, syscall.EINVAL) {
		err = nil // this file system has no syncs of directories, or needs none
	}
	return errors.Join(err, d.Close())
}

// MkdirAll is os.MkdirAll, and syncs the name of each directory that it creates.
func MkdirAll(dir string, mode fs.FileMode) error {
	var parents []string // parents of the missing directories
	for at := filepath.Clean(dir); at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Stat(at); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		parents = append(parents, filepath.Dir(at))
	}
	if err := os.MkdirAll(dir, mode); err != nil {
		return err
	}
	for _, parent := range parents {
		if err := SyncDir(parent); err != nil && !errors.Is(err, fs.ErrPermission) { // a directory that may not be read can't be synced
			return err
		}
	}
	return nil
}

// WriteFile creates or replaces a file. After a crash, the name has the earlier content or all of the new one. It writes
// path.tmp first, so only one process at a time may write a path.
func WriteFile(path string, content []byte, mode fs.FileMode) error {
	temp := path + ".tmp"
	f, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return Rename(temp, path)
}

// Rename is os.Rename, and syncs the directory of the new name.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}
