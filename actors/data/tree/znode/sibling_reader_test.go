package znode

import (
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestSiblingReader_AgreesWithReadForEveryPairOfPaths(t *testing.T) {
	tree, existing := New(), []string{"/a", "/b", "/a/a", "/a/b", "/b/a", "/a/a/a"}
	for i, path := range existing {
		tree.insert(path, &schema.Znode{ACL: &wire.OpenACL, Mzxid: wire.Zxid(i + 1)})
	}
	paths := append(existing, "", "/", "//", "//a", "a", "a/a", "aa/a", "/a/", "/a//a", "//a/a", "/c", "/c/a", "/b/b", "/a/a/b", ConfigPath)
	for _, first := range paths {
		for _, path := range paths {
			var got, want schema.Znode
			r := tree.SiblingReader()
			r.Read(first, new(schema.Znode))
			_, wantExists := tree.Read(path, &want)
			if exists := r.Read(path, &got); exists != wantExists || got.Mzxid != want.Mzxid {
				t.Errorf("Read(%q) after %q = %v with mzxid %v, want %v with %v", path, first, exists, got.Mzxid, wantExists, want.Mzxid)
			}
		}
	}
}
