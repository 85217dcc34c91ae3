package importer

import (
	"bytes"
	"errors"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/zookeeper"
)

// TestStream_EmptyTreeHasBuiltInZnodes: the snapshot of an empty server can be read, and has the znodes that every tree
// has.
func TestStream_EmptyTreeHasBuiltInZnodes(t *testing.T) {
	dir := t.TempDir()
	state, log, _, err := persistence.Open(dir, dir, persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := errors.Join(log.Close(), state.Close()); err != nil {
			t.Error(err)
		}
	}()
	e, err := state.Export()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	var to bytes.Buffer
	if err := StreamSnapshot(&to, e); err != nil {
		t.Fatal(err)
	}
	r := znode.NewRestorer(zookeeper.SessionPassword)
	found, err := zookeeper.ReadSnapshot(&to, r)
	if err != nil || !found.ConsistentAtZxid {
		t.Fatalf("ReadSnapshot = %+v, %v; want an exact snapshot", found, err)
	}
	if got, want := r.TreeAt(0).Digest(), znode.New().Digest(); got != want {
		t.Errorf("its digest is %x, not %x", got, want)
	}
}
