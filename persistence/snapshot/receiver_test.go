package snapshot

import (
	"sync/atomic"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
)

// journalCounter is a storage that counts the bytes written to LevelDB's journals, and the tables created.
type journalCounter struct {
	storage.Storage
	journalBytes, tables atomic.Int64
}

type countedJournal struct {
	storage.Writer
	bytes *atomic.Int64
}

func (c *journalCounter) Create(fd storage.FileDesc) (storage.Writer, error) {
	w, err := c.Storage.Create(fd)
	if fd.Type == storage.TypeTable {
		c.tables.Add(1)
	}
	if err != nil || fd.Type != storage.TypeJournal {
		return w, err
	}
	return countedJournal{w, &c.journalBytes}, nil
}

func (w countedJournal) Write(p []byte) (int, error) {
	w.bytes.Add(int64(len(p)))
	return w.Writer.Write(p)
}

func TestReceiver_WritesFullTablesAndNoJournal(t *testing.T) {
	const znodes = 10_000
	for _, chunkBytes := range []int{1 << 10, 4 * disktest.SmallBuffer} {
		disk, counter := faultfs.New(1, nil), new(journalCounter)
		o := disktest.InMemory(disk)
		o.Open = func(dir string) (_ storage.Storage, err error) {
			counter.Storage, err = disk.Open(dir)
			return counter, err
		}
		s := mustOpenState(t, "to", o)
		journalBefore, r, size := counter.journalBytes.Load(), s.Receive(received, 77), 0
		chunks := chunksOf(t, znodes, chunkBytes)
		for i, chunk := range chunks {
			if complete, err := r.Put(chunk); err != nil || complete != (i == len(chunks)-1) {
				t.Fatalf("Put(chunk %d of %d) = %v, %v; want no error, and complete only at the end", i, len(chunks), complete, err)
			}
			size += len(chunk)
		}
		if got := counter.journalBytes.Load() - journalBefore; got != 0 {
			t.Errorf("chunks of %d bytes: wrote %d bytes to the journal, want 0", chunkBytes, got)
		}
		// The format marker and the zxid have a table each, and the last table is not full.
		if got, want := counter.tables.Load(), int64(size/disktest.SmallBuffer+4); got > want {
			t.Errorf("chunks of %d bytes: wrote %d tables, want at most %d", chunkBytes, got, want)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = mustOpenState(t, "to", disktest.InMemory(disk))
		nodes, sessions, _ := disktest.Load(t, s)
		if zxid, digest := s.Applied(); len(nodes) != znodes || len(sessions) != 1 || zxid != received || digest != 77 {
			t.Errorf("chunks of %d bytes: got %d znodes, %d sessions, zxid %v and digest %d; want %d, 1, %v and 77",
				chunkBytes, len(nodes), len(sessions), zxid, digest, znodes, received)
		}
	}
}
