package snapshot

import (
	"fmt"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// received is the zxid of the snapshot that these tests receive.
var received = wire.MakeZxid(5, 7)

// chunksOf returns the transfer chunks of a test snapshot with n znodes and one session.
func chunksOf(t testing.TB, n, maxBytes int) [][]byte {
	t.Helper()
	o := ldb.Options{Open: faultfs.New(1, nil).Open} // use the default write buffer to avoid compactions: closing during one trips the race detector
	s, err := Open("from", o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var list []disktest.Node
	for i := range n {
		list = append(list, disktest.Node{Path: fmt.Sprintf("/new/%04d", i), Value: fmt.Appendf(nil, "value %d", i)})
	}
	c := &Checkpoint{Zxid: received, Digest: 77, Nodes: disktest.Znodes(list...), Sessions: []SessionValue{{-3, []byte("session")}}}
	if err := s.Commit(c); err != nil {
		t.Fatal(err)
	}
	return exportAll(t, s, maxBytes)
}

func exportAll(t testing.TB, s *Snapshot, maxBytes int) (chunks [][]byte) {
	t.Helper()
	e, err := s.Export()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	for done := false; !done; {
		var chunk []byte
		chunk, done, err = e.NextChunk(maxBytes)
		if err != nil {
			t.Fatal(err)
		}
		chunks = append(chunks, chunk)
	}
	return chunks
}
