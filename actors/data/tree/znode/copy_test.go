package znode

import (
	"fmt"
	"maps"
	"math/rand"
	"testing"

	"troupe/wire"
)

// storedDigests stands for a snapshot on disk. It has the digest of each znode.
type storedDigests map[string]uint64

func (s storedDigests) commit(changes *Snapshot) {
	for path, z := range changes.Nodes {
		delete(s, path)
		if z != nil {
			s[path] = Digest(path, z)
		}
	}
}

func TestCopy_PartsAndChangesAddUpToTheTree(t *testing.T) {
	for seed := range int64(10) {
		w, rnd := newFixture(t), rand.New(rand.NewSource(seed))
		churn := func(writes int) {
			for range writes {
				path := fmt.Sprint("/", rnd.Intn(40))
				w.do([]wire.Request{
					&wire.Create{Path: path, ACL: wire.OpenACL},
					&wire.Delete{Path: path, Version: -1},
					&wire.SetData{Path: path, Data: []byte{byte(rnd.Intn(256))}, Version: -1},
				}[rnd.Intn(3)])
			}
		}
		capture := func() *Snapshot {
			w.tree.BeginSnapshot()
			return w.tree.ContinueSnapshot(1 << 20)
		}
		check := func(what string, got storedDigests) {
			want := storedDigests{}
			for path, z := range w.tree.All() {
				want[path] = Digest(path, z)
			}
			if !maps.Equal(got, want) {
				t.Fatalf("seed %d: %s has %v, want %v", seed, what, got, want)
			}
		}
		churn(80)
		old, copied := storedDigests{}, storedDigests{}
		for path, z := range New().All() { // loading begins with the built-in znodes
			old[path] = Digest(path, z)
		}
		old.commit(capture())
		for cursor := (CopyCursor{}); !cursor.Done(); churn(3) {
			part := w.tree.Copy(cursor, 2, 1<<20)
			for _, v := range part.Nodes {
				copied[v.Path] = Digest(v.Path, v.Znode)
			}
			cursor = part.Next
		}
		changes := capture()
		copied.commit(changes)
		check("the copy", copied)

		churn(10)
		w.tree.MarkUnsaved(changes)
		churn(10)
		old.commit(capture())
		check("the old snapshot, after an abandoned copy,", old)
	}
}
