// Package held lets a reader in another process hold files of a running server, and lets the server take their space back.
//
// An open file outlives its name. But the server truncates a deleted journal to free its space gradually, so a reader also
// takes a shared flock, and the server leaves a locked file whole. It keeps a descriptor of that file, through which it
// truncates the file if the disk runs short of space. So a paused reader cannot fill the disk.
//
// Nothing is locked or truncated on a network volume, where a lock can make the server's writes fail.
package held

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"troupe/persistence/durable"
)

// Open opens a file for reading, and holds it until it is closed. The error is an fs.ErrNotExist if the server has deleted
// the file, or is about to.
func Open(path string) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil || durable.IsOnNetwork(path) {
		return f, err
	}
	if isLockedByOther(f, syscall.LOCK_SH) || isUnlinked(f) {
		return nil, errors.Join(&fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}, f.Close())
	}
	return f, nil
}

// isLockedByOther tries to lock f. On a file system without locks, nobody holds a file.
func isLockedByOther(f *os.File, how int) bool {
	return syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB) == syscall.EWOULDBLOCK
}

func isUnlinked(f *os.File) bool {
	var s syscall.Stat_t
	return syscall.Fstat(int(f.Fd()), &s) == nil && s.Nlink == 0
}

// Deleted is the set of files that a server has deleted while a reader held them. A nil *Deleted deletes files in the same
// way, but cannot take their space back.
type Deleted struct {
	mu    sync.Mutex
	files []*os.File
}

// Remove is like os.Remove.
func (d *Deleted) Remove(path string) error { return d.remove(path, func(*os.File) {}) }

// RemoveGradually is like Remove, but frees the file's space in steps.
func (d *Deleted) RemoveGradually(path string) error { return d.remove(path, truncateGradually) }

func (d *Deleted) remove(path string, free func(*os.File)) error {
	if durable.IsOnNetwork(path) {
		return os.Remove(path)
	}
	f, unopened := os.OpenFile(path, os.O_WRONLY, 0)
	err := os.Remove(path)
	if unopened != nil {
		return err
	}
	switch {
	case !isUnlinked(f): // the file has another hard link, such as in a kept checkpoint or in a backup
	case !isLockedByOther(f, syscall.LOCK_EX):
		free(f)
	case d != nil:
		d.mu.Lock()
		defer d.mu.Unlock()
		d.files = append(d.files, f)
		return nil
	}
	_ = f.Close() // nothing was written; closing the unlinked file frees its remaining space
	return err
}

// releaseStep is how many bytes of a deleted log file are freed at once. On a file system with discard (TRIM), freeing
// a whole segment stalls the log's syncs for about 15 ms.
const releaseStep = 1 << 20

// truncateGradually truncates a file in steps, and sleeps after each step for as long as it took.
func truncateGradually(f *os.File) {
	info, err := f.Stat()
	if err != nil {
		return
	}
	for size := info.Size() - releaseStep; size > 0; size -= releaseStep {
		began := time.Now()
		if f.Truncate(size) != nil {
			return
		}
		time.Sleep(time.Since(began))
	}
}

// FreeReleased frees the space of the files that no reader holds any more.
func (d *Deleted) FreeReleased() {
	for _, f := range d.take(func(f *os.File) bool { return !isLockedByOther(f, syscall.LOCK_EX) }) {
		truncateGradually(f)
		_ = f.Close() // nothing was written
	}
}

// Revoke frees the space of all files, so that their readers fail. It returns the number of files.
func (d *Deleted) Revoke() int {
	files := d.take(func(*os.File) bool { return true })
	for _, f := range files {
		_, _ = f.Truncate(0), f.Close() // after an error, the reader frees the space when it ends
	}
	return len(files)
}

// Close leaves the files to their readers.
func (d *Deleted) Close() {
	for _, f := range d.take(func(*os.File) bool { return true }) {
		_ = f.Close() // nothing was written
	}
}

// take removes the matching files from the set, and returns them.
func (d *Deleted) take(matches func(*os.File) bool) (taken []*os.File) {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.files = slices.DeleteFunc(d.files, func(f *os.File) bool {
		if !matches(f) {
			return false
		}
		taken = append(taken, f)
		return true
	})
	return taken
}
