package znode

import (
	"fmt"
	"maps"
	"math/rand"
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func restoring() *Restorer {
	return NewRestorer(func(id wire.SessionID) []byte { return fmt.Append(nil, int64(id)) })
}

func put(t *testing.T, r *Restorer, path string, z schema.Znode) {
	t.Helper()
	if z.ACL == nil {
		z.ACL = &wire.OpenACL
	}
	if !r.Insert(path, &z) {
		t.Fatalf("%s has no parent", path)
	}
}

// TestRestorer_BuildsSameTreeAsRecords: a restored tree equals one with the same znodes and sessions that was made by
// records.
func TestRestorer_BuildsSameTreeAsRecords(t *testing.T) {
	for seed := range int64(20) {
		g, tree := &workload{Rand: rand.New(rand.NewSource(seed))}, New()
		for range 500 {
			apply(tree, g.next(tree))
		}
		r := restoring()
		for path, z := range tree.All() {
			put(t, r, path, *z)
		}
		tree.Sessions(func(id wire.SessionID, s schema.Session, _ int) {
			r.password = func(wire.SessionID) []byte { return s.Password }
			r.OpenSession(id, s.Timeout)
		})
		for _, path := range tree.quotaPaths() {
			tree.recomputeQuotaUsage(path)
		}
		was, _ := tree.Lookup(ConfigPath)
		config := schema.Znode{Data: was.Data, ACL: was.ACL, Aversion: was.Aversion}
		tree.replace(tree.find(ConfigPath), ConfigPath, &config)
		got := r.Tree(tree.AppliedZxid(), config.Data)
		if got.Digest() != tree.Digest() || got.Counts() != tree.Counts() || got.changed() != 0 {
			t.Fatalf("seed %d: %+v, want %+v", seed, got.Counts(), tree.Counts())
		}
	}
}

// TestTree_AllIteratesInByteOrder: All returns paths in byte order, even if names contain characters that sort before
// "/".
func TestTree_AllIteratesInByteOrder(t *testing.T) {
	r := restoring()
	paths := []string{"/", "/a", "/a!", "/a!/x", "/a-b", "/a-b/c", "/a.", "/a/a", "/a/a/a", "/a/b", "/a0", "/a0/0", "/b", ConfigPath, quotaPath, systemPath}
	slices.Sort(paths)
	for _, p := range paths {
		put(t, r, p, schema.Znode{})
	}
	if got := slices.Collect(maps.Keys(maps.Collect(r.tree.All()))); len(got) != len(paths) {
		t.Errorf("got %d paths, want %d", len(got), len(paths))
	}
	var got []string
	for p := range r.tree.All() {
		got = append(got, p)
	}
	if !slices.Equal(got, paths) {
		t.Errorf("paths = %q, want %q", got, paths)
	}
	for range r.tree.All() {
		break // checks that the iterator supports stopping early
	}
}

// In a fuzzy snapshot, znodes may be created before their sessions, deleted together with their children, and created
// twice.
func TestRestorer_ToleratesFuzzySnapshot(t *testing.T) {
	r := restoring()
	put(t, r, "/a", schema.Znode{})
	put(t, r, "/a/b", schema.Znode{Kind: wire.Ephemeral, OwnerOrTTL: 7})
	put(t, r, "/a/b", schema.Znode{Kind: wire.Ephemeral, OwnerOrTTL: 8})
	put(t, r, "/a/c", schema.Znode{Kind: wire.Ephemeral, OwnerOrTTL: 7})
	if missing := r.MissingEphemeralOwners(); !slices.Equal(missing, []wire.SessionID{7, 8}) {
		t.Errorf("MissingEphemeralOwners() = %v, want 7 and 8", missing)
	}
	r.OpenSession(7, 4000)
	r.OpenSession(8, 4000)
	if r.MissingEphemeralOwners() != nil || !slices.Equal(r.Ephemerals(7), []string{"/a/c"}) || !slices.Equal(r.Ephemerals(8), []string{"/a/b"}) {
		t.Errorf("missing owners %v, ephemerals %q and %q, want none, /a/c and /a/b", r.MissingEphemeralOwners(), r.Ephemerals(7), r.Ephemerals(8))
	}
	r.CloseSession(7)
	r.CloseSession(7)
	if !slices.Equal(r.MissingEphemeralOwners(), []wire.SessionID{7}) || !slices.Equal(r.Ephemerals(7), []string{"/a/c"}) {
		t.Errorf("missing owners %v, ephemerals %q, want session 7 with /a/c", r.MissingEphemeralOwners(), r.Ephemerals(7))
	}
	var gone []string
	r.RemoveSubtree("/a", func(path string, _ *schema.Znode) { gone = append(gone, path) })
	slices.Sort(gone)
	if !slices.Equal(gone, []string{"/a", "/a/b", "/a/c"}) || r.MissingEphemeralOwners() != nil || r.Lookup("/a") != nil {
		t.Errorf("removed %q, missing owners %v, want the whole subtree and none", gone, r.MissingEphemeralOwners())
	}
	r.RemoveSubtree(systemPath, nil)
	if r.Lookup(systemPath) == nil || r.Insert("/a/b", &schema.Znode{ACL: &wire.OpenACL}) {
		t.Error("a built-in znode was deleted, or a znode was created without a parent")
	}
}

// Quota usage is recounted, and UnknownACLSchemes counts the ACLs that match no client.
func TestRestorer_RecountsQuotaUsage(t *testing.T) {
	r := restoring()
	sasl := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "me"}}}
	put(t, r, "/q", schema.Znode{Data: []byte("12"), ACL: &sasl})
	put(t, r, "/q/a", schema.Znode{Data: []byte("345")})
	put(t, r, quotaPath+"/q", schema.Znode{})
	put(t, r, quotaPath+"/q"+limitsName, schema.Znode{Data: []byte("count=5,bytes=-1")})
	put(t, r, quotaPath+"/q"+statsName, schema.Znode{Data: []byte("count=9,bytes=99")})
	tree := r.Tree(5, []byte("version=1"))
	if z, _ := tree.Lookup(quotaPath + "/q" + statsName); string(z.Data) != "count=2,bytes=5" {
		t.Errorf("usage = %s, want count=2,bytes=5", z.Data)
	}
	if n, schemes := tree.UnknownACLSchemes(); n != 1 || !slices.Equal(schemes, []string{"sasl"}) {
		t.Errorf("got %d znodes with the schemes %q, want 1 with sasl", n, schemes)
	}
	if z, _ := tree.Lookup(ConfigPath); string(z.Data) != "version=1" || tree.AppliedZxid() != 5 {
		t.Errorf("got config %s at zxid %v, want version=1 at 5", z.Data, tree.AppliedZxid())
	}
}
