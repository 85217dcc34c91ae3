package snapshot

import (
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/ldb"
)

// closing is a storage that calls a callback whenever a written file is closed.
type closing struct {
	storage.Storage
	closed func()
}

type closingWriter struct {
	storage.Writer
	closed func()
}

func (c *closing) Create(fd storage.FileDesc) (storage.Writer, error) {
	w, err := c.Storage.Create(fd)
	return &closingWriter{w, c.closed}, err
}

func (w *closingWriter) Close() error {
	w.closed()
	return w.Writer.Close()
}

// TestSnapshot_CloseEndsCompactionThrottling checks that a running compaction is not throttled during Close, because it
// would delay the server's shutdown.
func TestSnapshot_CloseEndsCompactionThrottling(t *testing.T) {
	s, urgent := (*Snapshot)(nil), false
	s, err := Open("state", ldb.Options{Open: func(dir string) (storage.Storage, error) {
		files, err := faultfs.New(1, nil).Open(dir)
		return &closing{files, func() { urgent = s != nil && s.db.Disk.CompactionWaiters.Load() > 0 }}, err
	}})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil || !urgent {
		t.Errorf("throttling disabled during Close = %t, %v; want true", urgent, err)
	}
}
