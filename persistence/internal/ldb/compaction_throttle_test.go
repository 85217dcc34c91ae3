package ldb

import (
	"testing"
	"time"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/faultfs"
)

// A compaction's writes to a table file are throttled, except while another operation waits for that table.
func TestDisk_ThrottlesCompactions(t *testing.T) {
	s, err := faultfs.New(1, nil).Open("state")
	if err != nil {
		t.Fatal(err)
	}
	d, err := NewDisk(s, nil, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		name    string
		pausing bool
		kind    storage.FileType
		urgent  bool
		pauses  bool
	}{
		{"a log's table", false, storage.TypeTable, false, false},
		{"a journal", true, storage.TypeJournal, false, false},
		{"a checkpoint", true, storage.TypeTable, true, false},
		{"a compaction", true, storage.TypeTable, false, true},
	} {
		d.ThrottleCompactions.Store(c.pausing)
		w, err := d.CreateFile(storage.FileDesc{Type: c.kind, Num: int64(i + 1)})
		if err != nil {
			t.Fatal(err)
		}
		done := func() {}
		if c.urgent {
			done = d.SuspendThrottling()
		}
		w.workStartedAt = time.Now().Add(-time.Millisecond) // as if the writer had worked for a millisecond
		began := w.workStartedAt
		if _, err := w.Write(make([]byte, maxUnsyncedBytes)); err != nil {
			t.Fatal(err)
		}
		if paused := w.workStartedAt != began; paused != c.pauses {
			t.Errorf("%s: paused = %t, want %t", c.name, paused, c.pauses)
		}
		done()
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
