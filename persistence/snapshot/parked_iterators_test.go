package snapshot

import (
	"bytes"
	"fmt"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

func TestExport_ReleasesIdleLevelDBIterator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := mustOpenState(t, "state", ldb.Options{Open: faultfs.New(1, nil).Open})
		for i := range 4 {
			node := disktest.Node{Path: fmt.Sprint("/", i), Value: fmt.Append(nil, "value ", i)}
			mustCommit(t, s, &Checkpoint{Zxid: wire.Zxid(1 + i), Nodes: disktest.Znodes(node)})
		}
		e, err := s.Export()
		if err != nil {
			t.Fatal(err)
		}
		defer e.Close()
		next := func(want string) {
			t.Helper()
			if chunk, _, err := e.NextChunk(1); err != nil || !bytes.HasSuffix(chunk, []byte(want)) {
				t.Fatalf("got %q, %v; want %q", chunk, err, want)
			}
		}
		parked := func() map[*Export]parkedIterator {
			s.parked.mu.Lock()
			defer s.parked.mu.Unlock()
			return maps.Clone(s.parked.byExport)
		}
		next("value 0")
		first := parked()[e].Iterator
		next("value 1")
		if first == nil || parked()[e].Iterator != first {
			t.Error("the second chunk was read with a new iterator, want that of the first")
		}
		time.Sleep(2 * maxIteratorIdle)
		synctest.Wait()
		if n := len(parked()); n != 0 {
			t.Errorf("a stalled export keeps %d iterators, want 0", n)
		}
		next("value 2")
		if err := s.Close(); err != nil || len(parked()) != 0 {
			t.Errorf("Close = %v, and leaves %d iterators; want nil and 0", err, len(parked()))
		}
		time.Sleep(2 * time.Second) // wait for a LevelDB goroutine that drains its memory pool for a second after Close
	})
}
