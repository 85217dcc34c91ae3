package ldb

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/held"
)

// osStorage is a LevelDB storage in a directory of the operating system.
type osStorage struct {
	storage.Storage
	dir     string
	deleted *held.Deleted
}

// OpenFiles opens dir as a storage and locks it. It is the default of Options.Open. If dir is
// missing, OpenFiles creates it and syncs its entry.
func OpenFiles(dir string) (storage.Storage, error) { return openFiles(dir, nil) }

func openFiles(dir string, deleted *held.Deleted) (storage.Storage, error) {
	if err := durable.MakeDir(dir); err != nil {
		return nil, err
	}
	s, err := storage.OpenFile(dir, false)
	if err != nil {
		return nil, err
	}
	f := &osStorage{Storage: s, dir: dir, deleted: deleted}
	if err := f.removeHalfCreated(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return f, nil
}

// Create implements storage.Storage.
func (s *osStorage) Create(fd storage.FileDesc) (storage.Writer, error) {
	w, err := s.Storage.Create(fd)
	if file, ok := w.(osFile); ok && err == nil && fd.Type == storage.TypeJournal {
		return dataFile{file}, nil
	}
	return w, err
}

// Remove implements storage.Storage.
func (s *osStorage) Remove(fd storage.FileDesc) error {
	if fd.Type == storage.TypeTable && s.deleted.Remove(filepath.Join(s.dir, fd.String())) == nil {
		return nil
	}
	return s.Storage.Remove(fd)
}

// Reopen implements Reopener.
func (s *osStorage) Reopen(fd storage.FileDesc) (storage.Writer, error) {
	w, err := os.OpenFile(filepath.Join(s.dir, fmt.Sprintf("%06d.log", fd.Num)), os.O_WRONLY, 0)
	if err != nil {
		return nil, err
	}
	return dataFile{w}, nil
}

// osFile is the method set of the *os.File that LevelDB's storage returns for a new file.
type osFile interface {
	randomAccessFile
	Fd() uintptr
}

// dataFile wraps a journal file, so that on Linux it is synced by fdatasync instead of fsync.
type dataFile struct{ osFile }

// SyncDir makes the entries of the directory durable.
func (s *osStorage) SyncDir() error { return durable.SyncDir(s.dir) }

// removeHalfCreated removes the half-written CURRENT.<n> that a crash during the creation of a database leaves: LevelDB
// would refuse the directory forever. It removes nothing if there is a CURRENT, a journal or a table, since the
// database may then have data.
func (s *osStorage) removeHalfCreated() error {
	if _, err := s.GetMeta(); !diskerr.IsCorrupted(err) {
		return nil
	}
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	var torn []string
	for _, e := range entries {
		switch name := e.Name(); {
		case name == "CURRENT", name == "CURRENT.bak", IsJournalOrTable(name):
			return nil
		case strings.HasPrefix(name, "CURRENT."):
			torn = append(torn, name)
		}
	}
	for _, name := range torn {
		if err := os.Remove(filepath.Join(s.dir, name)); err != nil {
			return err
		}
	}
	return s.SyncDir()
}

// IsJournalOrTable reports whether a name is that of one of LevelDB's journals or tables.
func IsJournalOrTable(name string) bool {
	switch filepath.Ext(name) {
	case ".log", ".ldb", ".sst":
		return true
	}
	return false
}
