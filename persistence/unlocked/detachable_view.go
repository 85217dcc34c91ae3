package unlocked

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence"
)

// DetachableView is a View for a read that may last longer than the server keeps its files.
type DetachableView struct {
	view *View

	mu          sync.Mutex
	directories []*directory // the latest of each path, in the order of their first opening, so the oldest segment comes first
	journals    []*frozenJournal
	isDetached  bool
	held        []*os.File
}

// NewDetachable returns a new DetachableView, which the caller must close.
func NewDetachable() *DetachableView { return &DetachableView{view: New()} }

// Options is like View.Options.
func (v *DetachableView) Options() persistence.Options {
	o := v.view.Options()
	o.Open = v.open
	return o
}

func (v *DetachableView) open(path string) (storage.Storage, error) {
	if v.view.isRemoved(path) {
		return v.view.newDirectory(path), nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	i := slices.IndexFunc(v.directories, func(d *directory) bool { return d.path == path })
	if i >= 0 && v.isDetached {
		return v.directories[i], nil
	}
	d, err := v.view.readDirectory(path)
	if err != nil {
		return nil, err
	}
	for _, c := range d.files {
		if c.journal != nil {
			v.journals = append(v.journals, c.journal)
		}
	}
	if i >= 0 {
		v.directories[i] = d
	} else {
		v.directories = append(v.directories, d)
	}
	return d, nil
}

// HasServerWritten reports whether a journal has grown or disappeared since the view first saw it.
func (v *DetachableView) HasServerWritten() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.ContainsFunc(v.journals, func(j *frozenJournal) bool {
		now, err := freezeJournal(j.path)
		return err != nil || now.dataEnd != j.dataEnd
	})
}

// Detach makes the log and the snapshot that are open independent of the server's files. It keeps the tables open. It
// copies the journals, because the server truncates a journal to delete it. The error is an fs.ErrNotExist if the server
// has deleted a file already.
func (v *DetachableView) Detach() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.isDetached = true
	for _, fileType := range []storage.FileType{storage.TypeTable, storage.TypeJournal} { // copying takes longer, so it comes last
		for _, d := range v.directories {
			if v.view.isRemoved(d.path) {
				continue
			}
			if err := v.detachFiles(d, fileType); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *DetachableView) detachFiles(d *directory, fileType storage.FileType) (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for fd, c := range d.files {
		switch {
		case !c.onDisk || fd.Type != fileType:
		case c.journal != nil:
			c.detached, err = v.copyJournal(c.journal)
		default:
			c.detached, err = v.holdTable(filepath.Join(d.path, fd.String()))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (v *DetachableView) holdTable(path string) (*io.SectionReader, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	v.held = append(v.held, f)
	size, err := f.Seek(0, io.SeekEnd)
	return io.NewSectionReader(f, 0, size), err
}

// copyJournal copies a journal to a temporary file, or else into memory: a container may have no writable $TMPDIR.
func (v *DetachableView) copyJournal(j *frozenJournal) (*io.SectionReader, error) {
	source, err := j.open()
	if err != nil {
		return nil, err
	}
	defer source.Close()
	if f := newTempFile(j.dataEnd); f != nil {
		if _, err := io.CopyBuffer(struct{ io.Writer }{f}, io.LimitReader(source, j.dataEnd), make([]byte, 1<<20)); err == nil {
			v.held = append(v.held, f)
			return j.readFrom(f), nil
		}
		_ = f.Close() // if it was the source that failed, it fails again below
	}
	data := make([]byte, j.dataEnd)
	_, err = io.ReadFull(source, data)
	return j.readFrom(bytes.NewReader(data)), err
}

// minFreeTempBytes is the space that the copies leave free, because the server's data may be on the same file system.
// It is a variable for tests.
var minFreeTempBytes int64 = 1 << 30

// newTempFile returns a file without a name, which disappears however the process ends, or nil if $TMPDIR cannot take it.
func newTempFile(size int64) *os.File {
	if free, err := persistence.FreeBytes(os.TempDir()); err != nil || free-size < minFreeTempBytes {
		return nil
	}
	f, err := os.CreateTemp("", "troupe-log-")
	if err != nil {
		return nil
	}
	if os.Remove(f.Name()) != nil {
		_ = f.Close() // nothing was written
		return nil
	}
	return f
}

// Close frees what Detach has kept.
func (v *DetachableView) Close() (err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, f := range v.held {
		err = errors.Join(err, f.Close())
	}
	v.held = nil
	return err
}
