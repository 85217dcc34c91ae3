package zookeeper

import (
	"bytes"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// FuzzSnapshot reads arbitrary bytes as a ZooKeeper snapshot. They must be refused, or yield a tree with a root.
func FuzzSnapshot(f *testing.F) {
	var b bytes.Buffer
	tree := newPlainTree()
	tree.Insert("/a", &schema.Znode{Data: []byte("data"), ACL: &wire.ReadACL, Czxid: 1, Mzxid: 2, Kind: wire.Ephemeral, OwnerOrTTL: 7})
	if err := WriteSnapshot(&b, &SnapshotContent{Zxid: 2, Sessions: map[wire.SessionID]int32{7: 4000}, Nodes: func(yield func(string, *schema.Znode) bool) {
		for _, path := range []string{"/", "/zookeeper", "/a"} {
			if !yield(path, tree.nodes[path]) {
				return
			}
		}
	}}); err != nil {
		f.Fatal(err)
	}
	f.Add(b.Bytes())
	f.Add(b.Bytes()[:b.Len()-33])
	f.Fuzz(func(t *testing.T, b []byte) {
		tree := newPlainTree()
		r := newReplay(tree)
		if _, _, err := r.load(bytes.NewReader(b), func(int64, int) {}); err == nil && tree.Lookup("/") == nil {
			t.Error("the snapshot was accepted, but its tree has no root")
		}
	})
}

// FuzzTxn decodes arbitrary bytes as a transaction and applies it. The incrementally updated digest must equal the
// tree's.
func FuzzTxn(f *testing.F) {
	for kind, body := range map[wire.OpCode]string{wire.OpCreateSession: "\x00\x00\x0f\xa0", wire.OpCloseSession: "\x00\x00\x00\x01\x00\x00\x00\x02/a",
		wire.OpMulti:  "\x00\x00\x00\x01\x00\x00\x00\x02\x00\x00\x00\x06\x00\x00\x00\x02/a",
		wire.OpCreate: "\x00\x00\x00\x02/b\x00\x00\x00\x01x\x00\x00\x00\x00\x01\x00\x00\x00\x01"} {
		b := record(3, 5, kind, 7, []byte(body), false, 3)
		f.Add(b[12 : len(b)-1])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		txn, err := decodeTxn(b)
		if err != nil {
			return
		}
		tree := newPlainTree()
		tree.Insert("/a", &schema.Znode{ACL: &wire.ReadACL})
		r := newReplay(tree)
		for path, z := range tree.nodes {
			r.digest.Add(path, z)
		}
		r.apply(txn)
		if r.digest.utf8 != digestOf(tree) {
			t.Errorf("after %+v: incremental digest = %x, want the tree's %x", txn, r.digest.utf8, digestOf(tree))
		}
	})
}
