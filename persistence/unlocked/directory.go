package unlocked

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
)

// directory is a LevelDB storage that never changes the disk. It reads the server's tables and journals in place, and keeps all
// other files, including new ones, in memory.
type directory struct {
	path string
	view *View
	// corruption says why there is no meta, if the file CURRENT is malformed.
	corruption error

	mu    sync.Mutex
	meta  storage.FileDesc
	files map[storage.FileDesc]*content
}

// content is a file of a directory: either bytes in memory, or a reference to the file on disk.
type content struct {
	bytes    []byte
	onDisk   bool
	journal  *frozenJournal    // set for a journal on disk
	detached *io.SectionReader // replaces the file on disk in a heldView
}

func (v *View) newDirectory(path string) *directory {
	return &directory{path: path, view: v, files: make(map[storage.FileDesc]*content)}
}

// readDirectory copies a LevelDB directory's manifest into memory, and notes where its journals end. It reads the manifest
// before it lists the files, so tables that the server adds in between are ignored.
func (v *View) readDirectory(path string) (*directory, error) {
	d := v.newDirectory(path)
	meta, err := ldb.FindManifest(path)
	if err == nil {
		err = d.read(meta)
	}
	switch {
	case err == nil:
		d.meta = meta
	case errors.Is(err, diskerr.ErrCorrupt):
		d.corruption = err
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}
	entries, err := os.ReadDir(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		fd, ok := parse(e.Name())
		switch {
		case !ok || fd == d.meta:
		case fd.Type == storage.TypeTable:
			d.files[fd] = &content{onDisk: true}
		default:
			if err := d.read(fd); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
		}
	}
	return d, nil
}

func (d *directory) read(fd storage.FileDesc) error {
	path := filepath.Join(d.path, fd.String())
	if fd.Type == storage.TypeJournal {
		j, err := freezeJournal(path)
		if err == nil {
			d.files[fd] = &content{onDisk: true, journal: j}
		}
		return err
	}
	b, err := os.ReadFile(path)
	if err == nil {
		d.files[fd] = &content{bytes: b}
	}
	return err
}

// version changes with each write to the database.
func (d *directory) version() (v struct {
	manifest storage.FileDesc
	bytes    int64
}) {
	v.manifest = d.meta
	for fd, c := range d.files {
		if c.journal != nil {
			v.bytes += c.journal.dataEnd
		} else if fd == d.meta {
			v.bytes += int64(len(c.bytes))
		}
	}
	return v
}

// parse converts the name of one of LevelDB's files. ok is false if the name is not one.
func parse(name string) (fd storage.FileDesc, ok bool) {
	types := map[string]storage.FileType{".log": storage.TypeJournal, ".ldb": storage.TypeTable, ".tmp": storage.TypeTemp}
	fd.Type = types[filepath.Ext(name)]
	digits, manifest := strings.CutPrefix(name, "MANIFEST-")
	if manifest {
		fd.Type = storage.TypeManifest
	}
	n, err := strconv.ParseInt(strings.TrimSuffix(digits, filepath.Ext(digits)), 10, 64)
	fd.Num = n
	return fd, err == nil && fd.Type != 0 && fd.String() == name
}

// Lock implements storage.Storage. It locks nothing: no other process uses the files in memory.
func (d *directory) Lock() (storage.Locker, error) { return noLock{}, nil }

type noLock struct{}

func (noLock) Unlock() {}

// Log implements storage.Storage.
func (d *directory) Log(string) {}

// SetMeta implements storage.Storage.
func (d *directory) SetMeta(fd storage.FileDesc) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.meta = fd
	return nil
}

// GetMeta implements storage.Storage.
func (d *directory) GetMeta() (storage.FileDesc, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.meta.Zero() {
		return d.meta, cmp.Or(d.corruption, fs.ErrNotExist)
	}
	return d.meta, nil
}

// List implements storage.Storage.
func (d *directory) List(t storage.FileType) (list []storage.FileDesc, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for fd := range d.files {
		if fd.Type&t != 0 {
			list = append(list, fd)
		}
	}
	return list, nil
}

// Open implements storage.Storage.
func (d *directory) Open(fd storage.FileDesc) (storage.Reader, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.files[fd]
	switch {
	case c == nil:
		return nil, &fs.PathError{Op: "open", Path: filepath.Join(d.path, fd.String()), Err: fs.ErrNotExist}
	case c.detached != nil:
		return reader{io.NewSectionReader(c.detached, 0, c.detached.Size())}, nil
	case c.journal != nil:
		return c.journal.open()
	case c.onDisk:
		return os.Open(filepath.Join(d.path, fd.String()))
	}
	return reader{io.NewSectionReader(bytes.NewReader(c.bytes), 0, int64(len(c.bytes)))}, nil
}

type reader struct{ *io.SectionReader }

// Close implements io.Closer.
func (reader) Close() error { return nil }

// Create implements storage.Storage.
func (d *directory) Create(fd storage.FileDesc) (storage.Writer, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.view.countWritten(d.path, blockBytes)
	c := new(content)
	d.files[fd] = c
	return &writer{d, c}, nil
}

type writer struct {
	dir     *directory
	content *content
}

// Write implements io.Writer.
func (w *writer) Write(b []byte) (int, error) {
	w.dir.mu.Lock()
	defer w.dir.mu.Unlock()
	w.dir.view.countWritten(w.dir.path, len(b))
	w.content.bytes = append(w.content.bytes, b...)
	return len(b), nil
}

// Sync and Close implement storage.Writer.
func (*writer) Sync() error  { return nil }
func (*writer) Close() error { return nil }

// Reopen lets log recovery resume the newest segment's journal, as it would on a real disk. The returned file refuses
// writes; recovery appends nothing.
func (d *directory) Reopen(fd storage.FileDesc) (storage.Writer, error) {
	return reopenedJournal(filepath.Join(d.path, fd.String())), nil
}

// reopenedJournal is a stub for a reopened journal file, which refuses all writes.
type reopenedJournal string

func (r reopenedJournal) Write([]byte) (int, error) { return 0, readOnlyError("write", string(r)) }
func (r reopenedJournal) WriteAt([]byte, int64) (int, error) {
	return 0, readOnlyError("write", string(r))
}
func (reopenedJournal) Truncate(int64) error { return nil }
func (reopenedJournal) Sync() error          { return nil }
func (reopenedJournal) Close() error         { return nil }

// Remove implements storage.Storage. It does not remove the file on the disk.
func (d *directory) Remove(fd storage.FileDesc) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.files, fd)
	return nil
}

// Rename implements storage.Storage.
func (d *directory) Rename(from, to storage.FileDesc) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.files[from]
	if c == nil || c.onDisk {
		return readOnlyError("rename", filepath.Join(d.path, from.String()))
	}
	delete(d.files, from)
	d.files[to] = c
	return nil
}

// Close implements storage.Storage.
func (d *directory) Close() error { return nil }
