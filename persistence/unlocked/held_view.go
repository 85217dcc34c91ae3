package unlocked

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence"
	"troupe/persistence/internal/held"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/snapshot"
	"troupe/wire"
)

// heldView is a View of one snapshot and log as they were at one moment. It holds their files open, so that it can read them
// after the server has deleted them. It copies nothing but the small files.
type heldView struct {
	*View
	dirs        persistence.Directories
	directories map[string]*directory
	smallFiles  map[string]smallFile
	files       []heldFile
	kept        []wire.Zxid // the kept checkpoints, oldest first
	// isMixed says that the server added or removed a table or a segment meanwhile, so the files may not fit together.
	isMixed bool
}

type smallFile struct {
	content []byte
	err     error
}

type heldFile struct {
	*os.File
	neededBytes int64
}

// holdFiles holds the snapshot before the log, and reads the watermark before both, so that neither is ahead of the log.
func holdFiles(dirs persistence.Directories) (*heldView, error) {
	v := &heldView{View: New(), dirs: dirs, directories: make(map[string]*directory), smallFiles: make(map[string]smallFile)}
	v.copySmallFile(dirs.Watermark())
	err := v.holdDatabase(dirs.Snapshot, nil)
	if err == nil {
		v.holdKeptCheckpoints()
		err = v.holdDatabase(dirs.Log, v.holdSegments)
	}
	if err != nil {
		return nil, errors.Join(err, v.close())
	}
	return v, nil
}

func (v *heldView) copySmallFile(path string) {
	content, err := os.ReadFile(path)
	v.smallFiles[path] = smallFile{content, err}
}

// holdDatabase holds a directory and then the parts that it lists, and notes whether it has changed meanwhile.
func (v *heldView) holdDatabase(path string, holdParts func() error) error {
	err := v.holdDirectory(path)
	if err == nil && holdParts != nil {
		err = holdParts()
	}
	if err != nil {
		return err
	}
	now, err := v.readDirectory(path)
	if err == nil && now.version() != v.directories[path].version() {
		v.isMixed = true
	}
	return err
}

// holdKeptCheckpoints ignores errors: the log can be read without a kept checkpoint, and opening one reports what it lacks.
func (v *heldView) holdKeptCheckpoints() {
	v.kept, _ = snapshot.ListKept(v.dirs.Snapshot)
	for _, z := range v.kept {
		dir := snapshot.KeptDir(v.dirs.Snapshot, z)
		v.copySmallFile(filepath.Join(dir, ldb.TableListFile))
		_ = v.holdDirectory(dir)
	}
}

func (v *heldView) holdSegments() error {
	entries, err := os.ReadDir(v.dirs.Log)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // opening the log reports that
	}
	for _, e := range entries {
		if err == nil && e.IsDir() {
			err = v.holdDirectory(filepath.Join(v.dirs.Log, e.Name()))
		}
	}
	return err
}

// holdDirectory leaves out the files that are gone already. Most are obsolete, and opening the database misses the others.
func (v *heldView) holdDirectory(path string) error {
	d, err := v.readDirectory(path)
	if err != nil {
		return err
	}
	for fd, c := range d.files {
		if !c.onDisk {
			continue
		}
		c.detached, err = v.holdFile(filepath.Join(path, fd.String()), c.journal)
		if errors.Is(err, fs.ErrNotExist) {
			delete(d.files, fd)
		} else if err != nil {
			return err
		}
	}
	v.directories[path] = d
	return nil
}

// holdFile holds a journal, or a table if journal is nil.
func (v *heldView) holdFile(path string, journal *frozenJournal) (*io.SectionReader, error) {
	f, err := held.Open(path)
	if err != nil {
		return nil, err
	}
	if journal != nil {
		v.files = append(v.files, heldFile{f, journal.dataEnd})
		return journal.readFrom(f), nil
	}
	size, err := f.Seek(0, io.SeekEnd)
	v.files = append(v.files, heldFile{f, size})
	return io.NewSectionReader(f, 0, size), err
}

func (v *heldView) options() persistence.Options {
	o := v.Options()
	o.Open = v.open
	o.Files = v
	return o
}

// open shows a directory that the server has created since as empty.
func (v *heldView) open(path string) (storage.Storage, error) {
	if d := v.directories[path]; d != nil && !v.isRemoved(path) {
		return d, nil
	}
	return v.newDirectory(path), nil
}

// ReadFile implements durable.FileSystem.
func (v *heldView) ReadFile(name string) ([]byte, error) {
	if f, ok := v.smallFiles[name]; ok {
		return f.content, f.err
	}
	return v.View.ReadFile(name)
}

// isRevoked reports whether the server has taken back the space of a file. On NFS, a file that another machine has deleted
// is gone.
func (v *heldView) isRevoked() bool {
	return slices.ContainsFunc(v.files, func(f heldFile) bool {
		info, err := f.Stat()
		return err != nil || info.Size() < f.neededBytes
	})
}

func (v *heldView) close() (err error) {
	for _, f := range v.files {
		err = errors.Join(err, f.Close())
	}
	v.files = nil
	return err
}
