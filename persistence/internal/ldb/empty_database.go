package ldb

import (
	"bytes"
	"errors"
	"io"
	"sync"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
)

// HasOnlyFiles reports whether the directory has only the given manifest and journal, as a log segment does that LevelDB has
// never opened.
func (d *Disk) HasOnlyFiles(b emptyFiles) bool {
	data, err := d.List(storage.TypeJournal | storage.TypeTable | storage.TypeTemp) // include temporary files, because DataLossMarker has that file type
	meta, err2 := d.GetMeta()
	return err == nil && err2 == nil && meta == b.Manifest && len(data) == 1 && data[0] == b.Journal
}

// HasEmptyManifest reports whether the LevelDB manifest equals that of an empty database, as it must in a log segment
// that was written without LevelDB. Without this check, a corrupt manifest would go unnoticed until LevelDB opens the
// segment.
func (d *Disk) HasEmptyManifest() bool {
	want, err := EmptyDatabase()
	if err != nil {
		return false
	}
	r, err := d.Open(want.Manifest)
	if err != nil {
		return false
	}
	got, err := io.ReadAll(r)
	return errors.Join(err, r.Close()) == nil && bytes.Equal(got, want.Content)
}

// emptyFiles are the files of an empty LevelDB database: a manifest, which names a journal.
type emptyFiles struct {
	Manifest, Journal storage.FileDesc
	Content           []byte // the manifest's bytes
}

// EmptyDatabase returns the files of an empty LevelDB database, which it creates once in memory.
var EmptyDatabase = sync.OnceValues(func() (b emptyFiles, err error) {
	s := storage.NewMemStorage()
	db, err := leveldb.Open(s, &opt.Options{Compression: opt.NoCompression})
	if err != nil {
		return b, err
	}
	if err := db.Close(); err != nil {
		return b, err
	}
	b.Manifest, err = s.GetMeta()
	if err != nil {
		return b, err
	}
	m, err := readManifest(s, b.Manifest)
	if err != nil {
		return b, err
	}
	b.Journal = storage.FileDesc{Type: storage.TypeJournal, Num: int64(m.oldestJournal)}
	r, err := s.Open(b.Manifest)
	if err != nil {
		return b, err
	}
	b.Content, err = io.ReadAll(r)
	return b, errors.Join(err, r.Close())
})
