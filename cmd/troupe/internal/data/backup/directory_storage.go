package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"troupe/persistence/durable"
)

// unfinishedSuffix is the suffix of files and directories that are still being written.
const unfinishedSuffix = ".unfinished"

// dirStorage implements storage on the local file system.
type dirStorage string

func (d dirStorage) String() string { return string(d) }

func (d dirStorage) path(name string) string { return filepath.Join(string(d), name) }

func (d dirStorage) exclusive() bool { return true }

func (d dirStorage) prepareWriting() error { return nil }

func (d dirStorage) checkReceived(string, int64) error { return nil }

func (d dirStorage) checkOnlyTimeline() error { return nil }

func (d dirStorage) abortUploads(func(string) bool) error { return nil }

func (d dirStorage) sub(name string) storage { return dirStorage(d.path(name)) }

func (d dirStorage) laterTimelines() ([]int, error) {
	entries, err := os.ReadDir(d.path(timelinesDir))
	if isMissing(err) {
		return nil, nil
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return timelineNumbers(names), err
}

func (d dirStorage) manifest() ([]byte, string, error) {
	content, err := d.readManifest(manifestFile)
	return content, "", err
}

func (d dirStorage) manifestCopy() ([]byte, error) { return d.readManifest(manifestCopyFile) }

func (d dirStorage) readManifest(name string) ([]byte, error) {
	f, size, err := d.openRegular(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readManifestText(d.path(name), f, size)
}

// openRegular opens a file, and refuses a pipe or a device, from which reading might never end.
func (d dirStorage) openRegular(name string) (f *os.File, size int64, err error) {
	f, err = os.OpenFile(d.path(name), os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = &fs.PathError{Op: "read", Path: f.Name(), Err: errors.New("not a regular file")}
	}
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, info.Size(), nil
}

func (d dirStorage) putManifestCopy(content []byte) error {
	return d.replace(manifestCopyFile, content)
}

func (d dirStorage) removeManifest() error { return os.RemoveAll(string(d)) }

func (d dirStorage) publish(content []byte, _ string) (string, error) {
	return "", d.replace(manifestFile, content)
}

func (d dirStorage) open(name string) (io.ReadCloser, error) {
	f, _, err := d.openRegular(name)
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (d dirStorage) size(name string) (int64, error) {
	at, err := os.Stat(d.path(name))
	if err != nil {
		return 0, err
	}
	return at.Size(), nil
}

func (d dirStorage) put(name string, from io.Reader) error {
	parent := filepath.Dir(d.path(name))
	if err := makeDirs(parent, 0o700); err != nil {
		return err
	}
	if err := write(d.path(name), from); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(parent), durable.SyncDir(string(d)))
}

func (d dirStorage) replace(name string, content []byte) error {
	path := d.path(name)
	if err := write(path+unfinishedSuffix, bytes.NewReader(content)); err != nil {
		return errors.Join(err, os.RemoveAll(path+unfinishedSuffix))
	}
	if err := durable.RenameUnsynced(path+unfinishedSuffix, path); err != nil {
		return err
	}
	return durable.SyncDir(string(d))
}

// list does not use fs.Glob, which ignores I/O errors: a manifest that was rebuilt from a partial listing would turn the
// other files into garbage.
func (d dirStorage) list(prefix string) (names []string, err error) {
	parent, start := filepath.Split(prefix)
	entries, err := os.ReadDir(d.path(parent))
	if err != nil && !isMissing(err) {
		return nil, err
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), start) {
			names = append(names, parent+e.Name())
		}
	}
	return names, nil
}

func (d dirStorage) remove(name string) error { return os.Remove(d.path(name)) }

// write writes a new file in place of any that has the name, and syncs it.
func write(path string, from io.Reader) error {
	if err := unix.Unlink(path); err != nil && !isMissing(err) {
		return &fs.PathError{Op: "replace", Path: path, Err: err}
	}
	f, err := createFile(path)
	if err != nil {
		return err
	}
	if _, err = io.Copy(f, from); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// lockFile is the file whose lock excludes other writers.
const lockFile = "backup.lock"

// errLocked means that another backup is writing to a directory.
var errLocked = errors.New("is in progress")

// lock creates the directory, and locks it against other backups. NFS passes only the lock of a regular file on to its
// server. A reader may find no such file, and locks the directory, so lock takes both. The returned function may be called twice.
func (d dirStorage) lock() (unlock func(), err error) {
	if err := makeDirs(string(d), 0o700); err != nil {
		return nil, err
	}
	if err := unix.Access(string(d), unix.W_OK); err != nil {
		return nil, &fs.PathError{Op: "the backup is read-only", Path: string(d), Err: err}
	}
	dir, err := d.flock(string(d), os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	file, err := createFile(d.path(lockFile))
	if err == nil {
		err = file.Close()
	}
	if err == nil || errors.Is(err, fs.ErrExist) {
		file, err = d.flock(d.path(lockFile), os.O_RDWR|os.O_CREATE)
	}
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	return sync.OnceFunc(func() { _, _ = file.Close(), dir.Close() }), nil // nothing was written, so closing cannot lose data
}

// finishRemoval is given the result of removing a locked directory. NFS and SMB keep the open lock file, and with it the
// directory, so finishRemoval unlocks the directory and removes it if it is empty then.
func finishRemoval(dir string, removal error, unlock func()) error {
	if !durable.IsStillOpen(dir, removal) {
		return removal
	}
	unlock()
	if err := durable.Remove(dir); !isMissing(err) {
		return err
	}
	return nil
}

// LockShared waits until no backup writes to the directory of a timeline, and keeps backups out until unlock is called.
func LockShared(dir string) (unlock func(), err error) {
	var held []*os.File
	unlock = func() {
		for _, f := range held {
			_ = f.Close() // the file was only read
		}
	}
	for _, path := range []string{dir, filepath.Join(dir, lockFile)} {
		f, err := os.Open(path)
		if path != dir && isMissing(err) { // the oldest backups have no lock file
			break
		}
		if err == nil {
			held = append(held, f)
			err = os.NewSyscallError("locking "+path, unix.Flock(int(f.Fd()), unix.LOCK_SH))
		}
		if err != nil {
			unlock()
			return nil, err
		}
	}
	return unlock, nil
}

// flock opens and locks a file. On a file system that has no locks at all, it only opens it.
func (d dirStorage) flock(path string, flags int) (*os.File, error) {
	f, err := os.OpenFile(path, flags, 0o600)
	if err != nil {
		return nil, err
	}
	err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	switch {
	case durable.IsLockConflict(err), err == nil && wasUnlinked(f):
		return nil, errors.Join(fmt.Errorf("another backup to %s %w", d, errLocked), f.Close())
	case errors.Is(err, unix.ENOLCK) && flags != os.O_RDONLY: // the NFS server's lock service has failed
		return nil, errors.Join(&fs.PathError{Op: "lock", Path: path, Err: err}, f.Close())
	}
	return f, nil
}

// wasUnlinked reports whether an open file no longer has its name, because a failed first backup has removed it.
func wasUnlinked(f *os.File) bool {
	opened, err := f.Stat()
	named, gone := os.Stat(f.Name())
	return isMissing(gone) || err == nil && gone == nil && !os.SameFile(opened, named)
}
