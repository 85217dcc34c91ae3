// Package durable creates directories and small files so that they survive a power loss once the call has returned. A
// new directory entry is durable only after an fsync of its parent directory, and of each new directory above that.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// SyncDir fsyncs a directory, which makes its entries durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	err = d.Sync()
	if errors.Is(err, syscall.EINVAL) {
		err = nil // this file system does not support, or does not need, fsync on directories
	}
	return errors.Join(err, d.Close())
}

// MkdirAll is like os.MkdirAll, but also syncs the parent of each directory that it creates.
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
		// ignore a permission error: a directory that cannot be opened cannot be synced
		if err := SyncDir(parent); err != nil && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

// WriteFile atomically and durably creates or replaces a file: after a crash, it has either the old or the new content.
// WriteFile writes path.tmp first, so only one process at a time may write a path.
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

// Rename is like RenameUnsynced, but also syncs the destination's directory.
func Rename(from, to string) error {
	if err := RenameUnsynced(from, to); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(to))
}
