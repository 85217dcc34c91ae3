package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"troupe/persistence/durable"
)

// unfinished is the suffix of files and directories that are still being written.
const unfinished = ".unfinished"

// directory implements storage on the local file system.
type directory string

func (d directory) String() string { return string(d) }

func (d directory) path(name string) string { return filepath.Join(string(d), name) }

func (d directory) exclusive() bool { return true }

func (d directory) manifest() ([]byte, string, error) {
	content, err := os.ReadFile(d.path(manifestFile))
	return content, "", err
}

func (d directory) publish(content []byte, _ string) (string, error) {
	return "", d.replace(manifestFile, content)
}

func (d directory) open(name string) (io.ReadCloser, error) { return os.Open(d.path(name)) }

func (d directory) size(name string) (int64, error) {
	at, err := os.Stat(d.path(name))
	if err != nil {
		return 0, err
	}
	return at.Size(), nil
}

func (d directory) put(name string, from io.Reader) error {
	parent := filepath.Dir(d.path(name))
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return err
	}
	if err := write(d.path(name), from); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(parent), durable.SyncDir(string(d)))
}

func (d directory) replace(name string, content []byte) error {
	path := d.path(name)
	if err := write(path+unfinished, bytes.NewReader(content)); err != nil {
		return errors.Join(err, os.RemoveAll(path+unfinished))
	}
	if err := os.Rename(path+unfinished, path); err != nil {
		return err
	}
	return durable.SyncDir(string(d))
}

func (d directory) list(prefix string) ([]string, error) {
	return fs.Glob(os.DirFS(string(d)), prefix+"*")
}

func (d directory) remove(name string) error { return os.Remove(d.path(name)) }

// write writes a file, and syncs it.
func write(path string, from io.Reader) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(f, from); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// lockDir locks a directory against other backups until release is called. It does nothing on a file system without
// flock.
func lockDir(dir string) (release func(), err error) {
	if err := unix.Access(dir, unix.W_OK); err != nil {
		return nil, &fs.PathError{Op: "the backup is read-only", Path: dir, Err: err}
	}
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(d.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return nil, errors.Join(fmt.Errorf("another backup to %s is in progress", dir), d.Close())
	}
	return func() { _ = d.Close() }, nil
}
