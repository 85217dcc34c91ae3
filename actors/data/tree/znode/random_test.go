package znode

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand"
	"reflect"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

var (
	seeds   = flag.Int("seeds", 12, "seeds of the random tests")
	records = flag.Int("records", 400, "records of each random test")
)

// workload makes random records. They use only a few paths, so that most concern existing nodes.
type workload struct {
	*rand.Rand
	zxid wire.Zxid
}

func (g *workload) path() string {
	names := []string{"a", "b", "c"}
	p := ""
	for n := 1 + g.Intn(3); n > 0; n-- {
		p += "/" + names[g.Intn(len(names))]
	}
	switch g.Intn(12) {
	case 0:
		return quotaPath + p
	case 1:
		return quotaPath + p + limitsName
	case 2:
		return quotaPath + p + statsName
	case 3:
		return "/zookeeper/quota/zookeeper" + []string{"", limitsName, statsName}[g.Intn(3)]
	case 4:
		return []string{"/", "/zookeeper", "", "x", "/a/", "/zookeeper/config"}[g.Intn(6)]
	}
	return p
}

func (g *workload) data() []byte {
	switch g.Intn(6) {
	case 0:
		return nil
	case 1:
		return []byte(fmt.Sprintf("count=%d,bytes=%d=;byteHardLimit=%d;countHardLimit=%d", g.Intn(9), g.Intn(99), g.Intn(200), g.Intn(9)))
	}
	return []byte(strings.Repeat("d", g.Intn(20)))
}

func (g *workload) acl() []wire.ACL {
	switch g.Intn(10) {
	case 0:
		return []wire.ACL{{Perms: wire.Perm(g.Intn(32)), ID: wire.ID{Scheme: "world", ID: "anyone"}}, digest(31, "jo:1")}
	case 1:
		return []wire.ACL{{Perms: 31, ID: wire.ID{Scheme: "auth"}}}
	}
	return wire.OpenACL
}

func (g *workload) version() int32 {
	if g.Intn(4) == 0 {
		return int32(g.Intn(3))
	}
	return -1
}

// multiOp returns an operation that may be part of a multi.
func (g *workload) multiOp() wire.Request {
	switch g.Intn(12) {
	case 8:
		return &wire.RemoveRecursive{Path: g.path(), Limit: uint32(g.Intn(9))}
	case 9:
		return &wire.TryRemove{Path: g.path(), Version: g.version()}
	case 10:
		return &wire.CheckNotExists{Path: g.path(), Version: g.version()}
	case 0, 1, 2:
		kinds := []wire.OpCode{wire.OpCreate, wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL, wire.OpCreateIfNotExists}
		q := &wire.Create{Kind: kinds[g.Intn(len(kinds))], Path: g.path(), Data: g.data(), ACL: g.acl(), Mode: wire.CreateMode(g.Intn(5))}
		if q.Kind == wire.OpCreateTTL {
			q.Mode, q.TTL = wire.ModeTTL+wire.CreateMode(g.Intn(2)), int64(g.Intn(100))
		}
		return q
	case 3, 4:
		return &wire.Delete{Path: g.path(), Version: g.version()}
	case 5:
		return &wire.Check{Path: g.path(), Version: g.version()}
	}
	return &wire.SetData{Path: g.path(), Data: g.data(), Version: g.version()}
}

func (g *workload) request(t *Tree, r *schema.Record) wire.Request {
	switch g.Intn(30) {
	case 0:
		return &wire.SetACL{Path: g.path(), ACL: g.acl(), Version: g.version()}
	case 1, 2, 3:
		m := &wire.Multi{}
		for n := g.Intn(6); n > 0; n-- {
			m.Ops = append(m.Ops, g.multiOp())
		}
		return m
	case 4, 7, 8, 9:
		return &wire.CreateSession{Timeout: int32(g.Intn(9000)), Password: g.data()}
	case 5:
		return &wire.CloseSession{}
	case 6:
		q := &wire.DeleteContainer{Path: g.path()}
		if z, _ := t.Lookup(q.Path); z != nil {
			q.Czxid, q.Mtime = z.Czxid, z.Mtime
		}
		r.Session = 0
		return q
	}
	return g.multiOp()
}

// next returns the next record for a tree. There are gaps between the zxids, as between epochs.
func (g *workload) next(t *Tree) *schema.Record {
	g.zxid += wire.Zxid(1 + g.Intn(2)*g.Intn(5))
	r := &schema.Record{Zxid: g.zxid, ClusterVersion: schema.MaxClusterVersion, Time: 1700000000000 + int64(g.Intn(1000)),
		Session: wire.SessionID(1 + g.Intn(4)), Flags: schema.RecordFlags(g.Intn(8)) | schema.FlagExtendedTypes,
		Auth: []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}}}
	if g.Intn(2) == 0 {
		r.Auth = append(r.Auth, wire.ID{Scheme: "digest", ID: "jo:1"})
	}
	q := g.request(t, r)
	r.Op = q.Op()
	var e wire.Encoder
	e.EncodeRequest(q)
	r.Body = e.Bytes()
	if g.Intn(30) == 0 && len(r.Body) > 0 {
		r.Body = r.Body[:g.Intn(len(r.Body))]
	}
	return r
}

func apply(t *Tree, r *schema.Record) ([]Event, Outcome) {
	txn, out := Evaluate(t, r)
	return t.ApplyTxn(r, &txn, nil), out
}

// copyOf returns a record as another server reads it from its log: it shares no memory with r.
func copyOf(t testing.TB, r *schema.Record) *schema.Record {
	again, err := schema.UnpackRecord(schema.NewPacker().PackRecord(nil, r))
	if err != nil {
		t.Fatal(err)
	}
	return again
}

// TestRandom_SameTransactionsProduceIdenticalTrees: two trees that get the same records are equal after each of them,
// and give the same answers and events.
func TestRandom_SameTransactionsProduceIdenticalTrees(t *testing.T) {
	succeeded, kinds := 0, map[wire.OpCode]bool{}
	for seed := range *seeds {
		g := &workload{Rand: rand.New(rand.NewSource(int64(seed)))}
		a, b := New(), New()
		for range *records {
			r := g.next(a)
			again := copyOf(t, r)
			events, out := apply(a, r)
			events2, out2 := apply(b, again)
			if out.Panic != nil {
				t.Fatalf("seed %d: record %v (%v) panicked: %v", seed, r.Zxid, r.Op, out.Panic)
			}
			if a.Digest() != b.Digest() || !reflect.DeepEqual(out, out2) || eventNames(events) != eventNames(events2) {
				t.Fatalf("seed %d, %v %v: one tree gives %x, %+v, %v and the other %x, %+v, %v; want equal digests, outcomes and events",
					seed, r.Zxid, r.Op, a.Digest(), out, eventNames(events),
					b.Digest(), out2, eventNames(events2))
			}
			checkTree(t, a)
			if t.Failed() {
				t.Fatalf("seed %d: the tree is inconsistent after record %v (%v)", seed, r.Zxid, r.Op)
			}
			if !failed(out) {
				succeeded++
				kinds[r.Op] = true
			}
		}
		if !sameFlat(flatten(a), flatten(b)) {
			t.Fatalf("seed %d: equal digests of different trees", seed)
		}
	}
	if succeeded < *seeds**records/5 || len(kinds) < 12 {
		t.Errorf("%d records succeeded, of %d kinds: the workload covers too few cases", succeeded, len(kinds))
	}
}

// TestRandom_DigestChangesWithEveryField: the digest changes with each field of a node or
// session.
func TestRandom_DigestChangesWithEveryField(t *testing.T) {
	acl, other := wire.OpenACL, wire.ReadACL
	base := schema.Znode{Data: []byte("x"), ACL: &acl}
	seen := map[uint64]string{Digest("/a", &base): "base"}
	changes := map[string]func(*schema.Znode){
		"data": func(z *schema.Znode) { z.Data = []byte("y") }, "empty": func(z *schema.Znode) { z.Data = []byte{} },
		"null": func(z *schema.Znode) { z.Data = nil }, "ACL": func(z *schema.Znode) { z.ACL = &other },
		"czxid": func(z *schema.Znode) { z.Czxid++ }, "mzxid": func(z *schema.Znode) { z.Mzxid++ },
		"pzxid": func(z *schema.Znode) { z.Pzxid++ }, "ctime": func(z *schema.Znode) { z.Ctime++ },
		"mtime": func(z *schema.Znode) { z.Mtime++ }, "version": func(z *schema.Znode) { z.Version++ },
		"aversion": func(z *schema.Znode) { z.Aversion++ }, "creates": func(z *schema.Znode) { z.ChildrenCreated++ },
		"kind": func(z *schema.Znode) { z.Kind++ }, "owner": func(z *schema.Znode) { z.OwnerOrTTL++ },
	}
	if fields := reflect.TypeFor[schema.Znode]().NumField(); fields != len(changes)-2 {
		t.Errorf("a znode has %d fields, but this test changes %d; want every field covered", fields, len(changes)-2)
	}
	note := func(name string, d uint64) {
		if other, taken := seen[d]; taken {
			t.Errorf("%s and %s have the same digest", name, other)
		}
		seen[d] = name
	}
	for name, change := range changes {
		z := base
		change(&z)
		note(name, Digest("/a", &z))
	}
	note("path", Digest("/b", &base))
	for name, s := range map[string]schema.Session{"session": {Timeout: 1, Password: []byte("p")}, "timeout": {Timeout: 2, Password: []byte("p")},
		"password": {Timeout: 1, Password: []byte("q")}} {
		note(name, SessionDigest(1, &s))
	}
	note("session id", SessionDigest(2, &schema.Session{Timeout: 1, Password: []byte("p")}))
}

// image simulates the snapshot on disk: the result of merging all checkpoints so far.
type image struct {
	zxid     wire.Zxid
	digest   uint64
	nodes    map[string][]byte
	sessions map[wire.SessionID][]byte
}

func newImage() *image {
	return &image{nodes: map[string][]byte{}, sessions: map[wire.SessionID][]byte{}}
}

func (m *image) add(s *Snapshot) {
	p := schema.NewPacker()
	m.zxid, m.digest = s.Zxid, s.Digest
	for path, z := range s.Nodes {
		delete(m.nodes, path)
		if z != nil {
			m.nodes[path] = p.PackZnode(nil, z)
		}
	}
	for id, ses := range s.Sessions {
		delete(m.sessions, id)
		if ses != nil {
			m.sessions[id] = p.PackSession(nil, ses)
		}
	}
}

// load rebuilds a tree as recovery does, from nodes in byte order of their paths.
func (m *image) load(t testing.TB) *Tree {
	t.Helper()
	l := NewLoader()
	paths := make([]string, 0, len(m.nodes))
	for p := range m.nodes {
		paths = append(paths, p)
	}
	slices.Sort(paths)
	for _, p := range paths {
		z, err := schema.UnpackZnode(m.nodes[p])
		if err != nil || !l.AddNode(p, z) {
			t.Fatalf("loading %s: error = %v, want no error and an existing parent", p, err)
		}
	}
	for id, b := range m.sessions {
		s, err := schema.UnpackSession(b)
		if err != nil {
			t.Fatal(err)
		}
		l.AddSession(id, *s)
	}
	return l.Tree(m.zxid, schema.MaxClusterVersion)
}

// TestRandom_SnapshotsAreConsistentDespiteConcurrentWrites: each snapshot contains the tree as it was at BeginSnapshot,
// although records are applied between its chunks.
func TestRandom_SnapshotsAreConsistentDespiteConcurrentWrites(t *testing.T) {
	for seed := range *seeds {
		g := &workload{Rand: rand.New(rand.NewSource(int64(1000 + seed)))}
		tree, disk := New(), newImage()
		var begun *flat
		taken := 0
		for range *records {
			switch {
			case begun == nil && g.Intn(20) == 0:
				f := flatten(tree)
				begun = &f
				tree.BeginSnapshot()
			case begun != nil && g.Intn(3) == 0:
				if s := tree.ContinueSnapshot(1 + g.Intn(4)); s != nil {
					disk.add(s)
					checkImage(t, seed, disk, begun)
					begun = nil
					taken++
				}
			}
			if _, out := apply(tree, g.next(tree)); out.Panic != nil {
				t.Fatalf("seed %d: a record panicked: %v", seed, out.Panic)
			}
			checkTree(t, tree)
			if t.Failed() {
				t.Fatalf("seed %d: the tree is inconsistent", seed)
			}
		}
		if taken < 2 {
			t.Errorf("seed %d: took %d snapshots, want at least 2", seed, taken)
		}
	}
}

func checkImage(t *testing.T, seed int, disk *image, begun *flat) {
	t.Helper()
	if disk.zxid != begun.applied || disk.digest != begun.digest {
		t.Fatalf("seed %d: the snapshot has zxid %v and digest %x, want %v and %x as at BeginSnapshot",
			seed, disk.zxid, disk.digest, begun.applied, begun.digest)
	}
	loaded := disk.load(t)
	checkTree(t, loaded)
	if got := flatten(loaded); !sameFlat(got, *begun) {
		t.Fatalf("seed %d: loaded\n%+v\nwant\n%+v", seed, got, *begun)
	}
}

// TestLoader_LoadedTreeAppliesRecordsLikeOriginal: later records have the same effect on a loaded tree as on
// the original one, and the next checkpoint contains only their changes.
func TestLoader_LoadedTreeAppliesRecordsLikeOriginal(t *testing.T) {
	for seed := range *seeds {
		g := &workload{Rand: rand.New(rand.NewSource(int64(2000 + seed)))}
		tree, disk := New(), newImage()
		for range *records / 2 {
			apply(tree, g.next(tree))
		}
		tree.BeginSnapshot()
		disk.add(tree.ContinueSnapshot(1 << 30))
		loaded := disk.load(t)
		if loaded.changed() != 0 || tree.changed() != 0 {
			t.Fatalf("seed %d: the loaded tree has %d dirty nodes and the original %d, want none", seed, loaded.changed(), tree.changed())
		}
		for range *records / 2 {
			r := g.next(tree)
			_, out := apply(tree, r)
			_, out2 := apply(loaded, copyOf(t, r))
			if tree.Digest() != loaded.Digest() || !reflect.DeepEqual(out, out2) {
				t.Fatalf("seed %d, record %v (%v): the original and the reloaded tree diverge: %+v and %+v", seed, r.Zxid, r.Op, out, out2)
			}
		}
		// Merge a checkpoint of the loaded tree into the simulated on-disk snapshot.
		loaded.BeginSnapshot()
		disk.add(loaded.ContinueSnapshot(1 << 30))
		f := flatten(tree)
		checkImage(t, seed, disk, &f)
	}
}

func TestLoader_RefusesNodeWithoutParent(t *testing.T) {
	acl := wire.OpenACL
	if NewLoader().AddNode("/none/x", &schema.Znode{ACL: &acl}) {
		t.Error("a node without a parent is accepted")
	}
}

// TestLoader_FindsParentWhenSiblingsSortBeforeItsChildren: the loader finds a parent even if siblings sort between it
// and its children, as in /a, /a-b, /a/b.
func TestLoader_FindsParentWhenSiblingsSortBeforeItsChildren(t *testing.T) {
	acl := wire.OpenACL
	l := NewLoader()
	paths := []string{"/a", "/a-", "/a--", "/a--/x", "/a-/x", "/a/b", "/a/b!", "/a/b/c", "/a/c", "/aa", "/aa/b", "/zookeeper/quota/a"}
	for _, path := range paths {
		if !l.AddNode(path, &schema.Znode{ACL: &acl}) {
			t.Errorf("the parent of %s is not found", path)
		}
	}
	for _, path := range []string{"/a-/y/z", "/a--x/y", "/b/c"} {
		if l.AddNode(path, &schema.Znode{ACL: &acl}) {
			t.Errorf("%s is accepted without a parent", path)
		}
	}
	tree := l.Tree(1, 1)
	for _, path := range paths {
		if z, _ := tree.Lookup(path); z == nil {
			t.Errorf("%s is missing", path)
		}
	}
}

func TestSnapshot_PanicsIfAnotherIsInProgress(t *testing.T) {
	tree := New()
	tree.BeginSnapshot()
	defer func() {
		if recover() == nil {
			t.Error("BeginSnapshot did not panic while a snapshot was in progress")
		}
	}()
	tree.BeginSnapshot()
}

// TestSnapshot_IsUnaffectedByLaterWrites: the values in a snapshot stay the same when the tree changes.
func TestSnapshot_IsUnaffectedByLaterWrites(t *testing.T) {
	w := newFixture(t)
	w.ok(createData("/a", "old"), create("/b"))
	w.tree.BeginSnapshot()
	s := w.tree.ContinueSnapshot(100)
	nodes := maps.Collect(s.Nodes)
	before := schema.NewPacker().PackZnode(nil, nodes["/a"])
	w.ok(set("/a", "new"), create("/a/x"), setACL("/a", anyone(1)), del("/b"))
	if after := schema.NewPacker().PackZnode(nil, nodes["/a"]); !bytes.Equal(before, after) {
		t.Errorf("the snapshot's znode changed from %x to %x", before, after)
	}
	if nodes["/b"] == nil || s.Sessions[testSession] == nil || w.tree.changed() == 0 {
		t.Errorf("snapshot = %+v, want /b and the session as they were when it began", s)
	}
}

func TestExpiringNodes_AreContainersAndTTLNodes(t *testing.T) {
	w := newFixture(t)
	w.ok(createKind(wire.OpCreateContainer, "/c"), createTTL("/t", wire.ModeTTL, 9), create("/plain"), create("/c/x"))
	got := map[string]int{}
	w.tree.EachContainerOrTTLNode(func(path string, z *schema.Znode, children int) bool { got[path] = children; return true })
	if len(got) != 2 || got["/c"] != 1 || got["/t"] != 0 {
		t.Errorf("children by path = %v, want /c: 1 and /t: 0", got)
	}
	n := 0
	w.tree.EachContainerOrTTLNode(func(string, *schema.Znode, int) bool { n++; return false })
	if n != 1 {
		t.Errorf("visited %d nodes, want 1 because the callback returned false", n)
	}
}
