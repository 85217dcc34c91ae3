package ldb

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/table"

	"troupe/persistence/internal/diskerr"
)

// ScrubTarget is a database whose checksums a scrub verifies, with the file sizes and records that it is expected to
// have.
type ScrubTarget struct {
	storage.Storage // always nil; embedded only to satisfy the interface, of which only Open is called

	Dir      string
	Throttle func(bytes int) error

	// The following callbacks are set only for a database that is no longer written, such as a full log segment.
	OnKey          func(key []byte)         // gets each key in the tables, with LevelDB's 8-byte trailer
	VerifyJournals func(*ScrubTarget) error // runs after the tables are verified

	// The following fields are set only for a database that is being written: the expected file sizes, and the
	// journal's end.
	sizes   map[storage.FileDesc]int64
	journal journalEnd
}

// ScrubTarget returns a description of the database's current files, whose checksums a scrub can then verify.
func (d *Disk) ScrubTarget(dir string) ScrubTarget {
	d.mu.Lock()
	defer d.mu.Unlock()
	return ScrubTarget{Dir: dir, sizes: maps.Clone(d.sizes), journal: d.journal}
}

// currentManifest returns the manifest that the file CURRENT in dir names. Unlike FindManifest, it tolerates no damage.
func currentManifest(dir string) (storage.FileDesc, error) {
	fd := storage.FileDesc{Type: storage.TypeManifest}
	b, err := os.ReadFile(filepath.Join(dir, "CURRENT"))
	if err != nil {
		return fd, err
	}
	if _, err := fmt.Sscanf(strings.TrimPrefix(string(b), "MANIFEST-"), "%d", &fd.Num); err != nil || string(b) != fd.String()+"\n" {
		return fd, diskerr.Corruptf("file CURRENT names no manifest")
	}
	return fd, nil
}

// Verify reads the database's files, checks their checksums, and returns an ErrDamaged for the first corruption.
func (t *ScrubTarget) Verify() error {
	if err := t.verifyFiles(); err != nil {
		return diskerr.WrapRead(t.Dir, err)
	}
	return nil
}

func (t *ScrubTarget) verifyFiles() error {
	fd, m, err := t.manifest()
	if err != nil {
		return err
	}
	for num, size := range m.tables {
		err := t.verifyTable(storage.FileDesc{Type: storage.TypeTable, Num: int64(num)}, size)
		if errors.Is(err, fs.ErrNotExist) {
			if _, now, unread := t.manifest(); unread == nil && now.tables[num] == 0 {
				continue // a compaction has removed this table meanwhile
			}
		}
		if err != nil {
			return err
		}
	}
	if t.sizes != nil {
		if err := t.verifyFragments(fd, t.sizes[fd]); err != nil || t.journal.fd.Zero() {
			return err
		}
		err := t.verifyFragments(t.journal.fd, t.journal.size)
		if _, now, unread := t.manifest(); errors.Is(err, fs.ErrNotExist) && unread == nil && now.oldestJournal > uint64(t.journal.fd.Num) {
			return nil // LevelDB has flushed the journal to a table
		}
		return err
	}
	return t.VerifyJournals(t)
}

func (t *ScrubTarget) manifest() (storage.FileDesc, *manifest, error) {
	fd, err := currentManifest(t.Dir)
	if err != nil {
		return fd, nil, err
	}
	m, err := readManifest(t, fd)
	return fd, m, err
}

// verifyTable reads all blocks of a table.
func (t *ScrubTarget) verifyTable(fd storage.FileDesc, size int64) error {
	f, err := t.Open(fd)
	if err != nil {
		return err
	}
	defer f.Close()
	if found, err := f.Seek(0, io.SeekEnd); err != nil {
		return err
	} else if found != size {
		return diskerr.Corruptf("file %s has %d bytes, not %d", fd, found, size)
	}
	r, err := table.NewReader(&aheadReader{Reader: f}, size, fd, nil, nil, &opt.Options{Strict: opt.DefaultStrict})
	if err != nil {
		return err
	}
	it := r.NewIterator(nil, nil)
	defer it.Release()
	for it.Next() {
		if t.OnKey != nil {
			t.OnKey(it.Key())
		}
	}
	return it.Error()
}

// verifyFragments verifies the checksums in the first size bytes of a journal or manifest. A shorter file is corrupt.
func (t *ScrubTarget) verifyFragments(fd storage.FileDesc, size int64) error {
	f, err := t.Open(fd)
	if err != nil {
		return err
	}
	defer f.Close()
	j := &JournalReader{R: io.NewSectionReader(f, 0, size)}
	for err == nil {
		_, err = j.Next()
	}
	if read := j.BlockOffset + int64(len(j.block)); errors.Is(err, io.EOF) && read < size {
		return diskerr.Corruptf("file %s has %d bytes, but %d were written", fd, read, size)
	}
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case errors.Is(err, diskerr.ErrCorrupt):
		return diskerr.Corruptf("file %s fails its checksum at offset %d", fd, j.Offset())
	}
	return err
}

// Open implements storage.Storage. It evicts the file from the page cache, so that the scrub reads the disk. The
// journal being written is exempt, because the next append would have to read its last page back.
func (t *ScrubTarget) Open(fd storage.FileDesc) (storage.Reader, error) {
	f, err := os.Open(filepath.Join(t.Dir, fd.String()))
	if err != nil {
		return nil, err
	}
	r := &pacedFile{File: f, pace: t.Throttle, uncached: fd != t.journal.fd && fd.Type != storage.TypeManifest}
	if r.uncached {
		dropCache(f)
	}
	return r, nil
}

// pacedFile reports the size of each read to a callback, which rate-limits the scrub.
type pacedFile struct {
	*os.File
	pace     func(bytes int) error
	uncached bool
}

func (f *pacedFile) Read(p []byte) (int, error) { return f.paced(f.File.Read(p)) }

func (f *pacedFile) ReadAt(p []byte, off int64) (int, error) { return f.paced(f.File.ReadAt(p, off)) }

func (f *pacedFile) paced(n int, err error) (int, error) {
	if stop := f.pace(n); stop != nil {
		return 0, stop
	}
	return n, err
}

func (f *pacedFile) Close() error {
	if f.uncached {
		dropCache(f.File)
	}
	return f.File.Close()
}

// SuspectFile returns the path of a file that is missing, or shorter than what was written to it, or "".
func (t *ScrubTarget) SuspectFile() string {
	sizes := map[string]int64{"CURRENT": 1}
	for fd, size := range t.sizes {
		if fd == t.journal.fd {
			sizes[fd.String()] = t.journal.size
		} else if fd.Type == storage.TypeTable || fd.Type == storage.TypeManifest {
			sizes[fd.String()] = size
		}
	}
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		path := filepath.Join(t.Dir, name)
		info, err := os.Stat(path)
		truncated := err == nil && info.Size() < sizes[name]
		if errors.Is(err, fs.ErrNotExist) || truncated {
			return path
		}
	}
	return ""
}

// JournalFile identifies a journal. The zero value means none.
type JournalFile struct {
	dir string
	fd  storage.FileDesc
}

// Path returns the journal's path.
func (j JournalFile) Path() string { return filepath.Join(j.dir, j.fd.String()) }

// JournalFile returns the journal that is being written in dir.
func (d *Disk) JournalFile(dir string) JournalFile {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.journal.fd.Zero() {
		return JournalFile{}
	}
	return JournalFile{dir, d.journal.fd}
}
