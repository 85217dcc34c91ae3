package znode

import (
	"fmt"
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func removeAll(path string, limit uint32) *wire.RemoveRecursive {
	return &wire.RemoveRecursive{Path: path, Limit: limit}
}

func notThere(path string, version int32) *wire.CheckNotExists {
	return &wire.CheckNotExists{Path: path, Version: version}
}

// anyStat matches every Stat.
var anyStat = wire.Stat{Czxid: ^wire.Zxid(0), Mzxid: ^wire.Zxid(0), Pzxid: ^wire.Zxid(0), Ctime: -1, Mtime: -1, Version: -1, Cversion: -1, Aversion: -1,
	EphemeralOwner: -1, DataLength: -1, NumChildren: -1}

func TestKeeper_CheckNotExistsAndCheckStatGuardAMulti(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), create("/a/b"), set("/a", "x"), notThere("/none", -1), notThere("/a", 0), notThere("/none/deeper", -1))
	w.fails(wire.NodeExists, notThere("/a", -1))
	w.fails(wire.NodeExists, notThere("/a", 1))
	check := func(change func(*wire.Stat)) *wire.CheckStat {
		s := anyStat
		change(&s)
		return &wire.CheckStat{Path: "/a", Version: -1, Stat: s}
	}
	w.ok(check(func(*wire.Stat) {}), check(func(s *wire.Stat) { *s = w.stat("/a") }))
	w.fails(wire.NoNode, &wire.CheckStat{Path: "/none", Version: -1, Stat: anyStat})
	w.fails(wire.BadVersion, &wire.CheckStat{Path: "/a", Version: 0, Stat: anyStat})
	for name, change := range map[string]func(*wire.Stat){
		"czxid": func(s *wire.Stat) { s.Czxid = 1 }, "mzxid": func(s *wire.Stat) { s.Mzxid = 1 }, "pzxid": func(s *wire.Stat) { s.Pzxid = 1 },
		"ctime": func(s *wire.Stat) { s.Ctime = 1 }, "mtime": func(s *wire.Stat) { s.Mtime = 1 }, "version": func(s *wire.Stat) { s.Version = 0 },
		"cversion": func(s *wire.Stat) { s.Cversion = 0 }, "aversion": func(s *wire.Stat) { s.Aversion = 1 },
		"owner":  func(s *wire.Stat) { s.EphemeralOwner = 1 },
		"length": func(s *wire.Stat) { s.DataLength = 0 }, "children": func(s *wire.Stat) { s.NumChildren = 0 },
	} {
		if out := w.do(check(change)); out.Err != wire.BadVersion {
			t.Errorf("check with a different %s = %v, want BadVersion", name, out.Err)
		}
	}
}

func TestKeeper_CreateIfNotExistsIsIdempotent(t *testing.T) {
	w := newFixture(t)
	maybe := func(path string, mode wire.CreateMode) *wire.Create {
		return &wire.Create{Kind: wire.OpCreateIfNotExists, Path: path, Data: []byte("new"), ACL: wire.OpenACL, Mode: mode}
	}
	w.ok(createData("/a", "old"))
	for _, path := range []string{"/a", "/b"} {
		if r, ok := w.ok(maybe(path, wire.ModePersistent)).(*wire.PathReply); !ok || r.Path != path {
			t.Errorf("%s: reply = %+v, want that path", path, r)
		}
	}
	if w.data("/a") != "old" || w.data("/b") != "new" {
		t.Errorf("got data %q and %q, want old and new", w.data("/a"), w.data("/b"))
	}
	w.fails(wire.BadArguments, maybe("/s", wire.ModePersistentSequential))
	w.fails(wire.NoNode, maybe("/none/c", wire.ModePersistent))
	w.ok(multi(maybe("/a", wire.ModePersistent), maybe("/c", wire.ModeContainer), maybe("/e", wire.ModeEphemeral)))
	if c, _ := w.tree.Lookup("/c"); c.Kind != wire.Container || w.stat("/e").EphemeralOwner != testSession {
		t.Errorf("/c = %+v, want a container, and /e an ephemeral", c)
	}
}

func TestKeeper_TryRemoveIsANoOpIfTheDeleteWouldFail(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), create("/a/b"), createACL("/closed", anyone(wire.PermAll&^wire.PermDelete)), create("/closed/x"))
	try := func(path string, version int32) *wire.TryRemove { return &wire.TryRemove{Path: path, Version: version} }
	w.ok(try("/none", -1), try("/none/x", -1), try("/a", -1), try("/a/b", 7))
	w.stat("/a/b")
	w.ok(try("/a/b", 0), multi(try("/a", -1), try("/a", -1), create("/after")))
	w.gone("/a")
	w.stat("/after")
	w.fails(wire.NoAuth, try("/closed/x", -1))
	w.fails(wire.BadArguments, try("/", -1))
}

func TestKeeper_RemoveRecursiveDeletesSubtree(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), create("/a/b"), create("/a/b/c"), createMode("/a/e", wire.ModeEphemeral), create("/ab"), removeAll("/none", 0), removeAll("/none/x", 5))
	w.fails(wire.NotEmpty, removeAll("/a", 3))
	w.fails(wire.NotEmpty, removeAll("/ab", 0))
	for _, path := range []string{"/", "/zookeeper", "relative", "/a/"} {
		w.fails(wire.BadArguments, removeAll(path, 1000))
	}
	w.ok(removeAll("/a", 4))
	deleted := 0
	for _, e := range w.events {
		if e.Type == wire.EventNodeDeleted {
			deleted++
		}
	}
	w.gone("/a")
	if deleted != 4 || len(w.tree.Ephemerals(testSession)) != 0 {
		t.Errorf("got %d NodeDeleted events, want 4 and no ephemerals left", deleted)
	}
	w.stat("/ab")
	w.ok(createACL("/p", anyone(wire.PermAll)), createACL("/p/kept", anyone(wire.PermAll&^wire.PermDelete)))
	w.fails(wire.NoAuth, removeAll("/p", 9))
	w.fails(wire.NoAuth, removeAll("/p/kept", 9))
	w.ok(createACL("/q", anyone(wire.PermAll&^wire.PermDelete)), create("/q/x"))
	w.fails(wire.NoAuth, removeAll("/q/x", 9))
}

// TestKeeper_RemoveRecursiveSeesEarlierMultiOperations: removeRecursive in a multi removes the znodes that earlier
// operations have created, and skips those that they have deleted or moved.
func TestKeeper_RemoveRecursiveSeesEarlierMultiOperations(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), create("/a/old"), create("/a/old/x"), create("/a/gone"))
	w.ok(multi(create("/a/new"), create("/a/new/x"), del("/a/gone"), create("/a/gone"), del("/a/gone"), del("/a/old/x"),
		removeAll("/a", 4), create("/a"), create("/a/again")))
	w.gone("/a/old")
	if w.stat("/a").NumChildren != 1 {
		t.Errorf("stat = %+v, want one child", w.stat("/a"))
	}
	got := w.results(create("/a/more"), removeAll("/a", 2))
	if got[1].Err != wire.NotEmpty || w.stat("/a").NumChildren != 1 {
		t.Errorf("results = %+v, want NotEmpty and no change", got)
	}
}

// TestKeeper_RecreatedZnodeHasNoOldChildren: a znode that a multi deletes and recreates has none of its former
// children, and later operations do not scan the former child list.
func TestKeeper_RecreatedZnodeHasNoOldChildren(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"))
	m := multi()
	for i := range 5000 {
		w.tree.insert(fmt.Sprint("/a/", i), &schema.Znode{ACL: &wire.OpenACL})
		m.Ops = append(m.Ops, create(fmt.Sprint("/a/new", i)))
	}
	for range 5000 {
		m.Ops = append(m.Ops, removeAll("/a", 10_001), create("/a"), create("/a/1"))
	}
	view := &countingView{Tree: w.tree}
	txn, out := Evaluate(view, w.record(m))
	if failed(out) || view.lookups > 200_000 {
		t.Fatalf("got %v after %d lookups, want success within 200,000", out.Err, view.lookups)
	}
	w.tree.ApplyTxn(w.record(m), &txn, nil)
	if names, _ := w.tree.Children("/a"); len(names) != 1 {
		t.Errorf("got %d children, want 1", len(names))
	}
}

// countingView counts lookups.
type countingView struct {
	*Tree
	lookups int
}

func (v *countingView) Lookup(path string) (*schema.Znode, int) {
	v.lookups++
	return v.Tree.Lookup(path)
}

func (v *countingView) Children(path string) ([]string, int) {
	names, bytes := v.Tree.Children(path)
	v.lookups += len(names)
	return names, bytes
}

// TestKeeper_RemoveRecursiveReleasesQuota: recursively removed znodes no longer count against the quota.
func TestKeeper_RemoveRecursiveReleasesQuota(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), create("/zookeeper/quota/a"), createData("/zookeeper/quota/a/zookeeper_limits", "count=9,bytes=-1"),
		create("/zookeeper/quota/a/zookeeper_stats"),
		create("/a/b"), createData("/a/b/c", "12345"), removeAll("/a/b", 9))
	if got := w.data("/zookeeper/quota/a/zookeeper_stats"); got != "count=1,bytes=0" {
		t.Errorf("usage = %s, want count=1,bytes=0", got)
	}
}

// Clients cannot write to virtual paths. A znode stored there can only be deleted, and does not prevent deleting its
// parent.
func TestKeeper_VirtualPathsAreReadOnly(t *testing.T) {
	w := newFixture(t)
	w.clusterVersion = schema.ClusterVersionKeeperOps - 1
	w.ok(create("/keeper"), create(KeeperFeatureFlagsPath), set(KeeperFeatureFlagsPath, "\xff\xff"), create(KeeperConfigPath))
	w.fails(wire.Unimplemented, removeAll("/keeper", 9))
	w.fails(wire.Unimplemented, createKind(wire.OpCreateIfNotExists, "/x"))
	w.clusterVersion = schema.MaxClusterVersion
	for _, q := range []wire.Request{create(APIVersionPath), create(KeeperFeatureFlagsPath), set(KeeperFeatureFlagsPath, ""),
		setACL(KeeperFeatureFlagsPath, wire.OpenACL...), notThere(MaxRequestSizePath, -1),
		createKind(wire.OpCreateIfNotExists, KeeperAvailabilityZonePath), &wire.CheckStat{Path: KeeperFeatureFlagsPath, Version: -1, Stat: anyStat}} {
		w.fails(wire.BadArguments, q)
	}
	w.ok(create("/keeper/mine"), create("/keeper/feature_flags2"), createMode(KeeperFeatureFlagsPath, wire.ModePersistentSequential))
	w.fails(wire.NotEmpty, del("/keeper"))
	w.ok(removeAll("/keeper/mine", 1), del("/keeper/feature_flags2"), del(KeeperFeatureFlagsPath+"0000000004"))
	if all, children := w.tree.CountHiddenByVirtualPaths("/"); all != 2 || children != 0 {
		t.Errorf("shadowed = %d, %d children, want 2, 0", all, children)
	}
	w.ok(del(KeeperFeatureFlagsPath), del("/keeper"))
	w.gone(KeeperConfigPath)
}

// Each chunk of a recursive list is encoded in one step, so its size in bytes is bounded, however long the names or the
// parent's path are.
func TestKeeper_ListRecursiveChunksAreBounded(t *testing.T) {
	w, parent := newFixture(t), "/"+strings.Repeat("p", 2000)
	w.ok(create(parent))
	for i := range 100 {
		w.ok(create(fmt.Sprintf("%s/%02000d", parent, i)))
	}
	names := 0
	w.tree.ListRecursive(parent, nil, func(*[]wire.ACL) bool { return true }, func(l wire.PathList) bool {
		names += len(l.Names)
		if len(l.Names)*4000 > 2*wire.ChunkSize {
			t.Errorf("one batch has %d paths of 4,000 bytes, want at most two chunks' worth", len(l.Names))
		}
		return true
	})
	if names != 100 {
		t.Errorf("got %d names, want 100", names)
	}
}

// A release that drew this line elsewhere would replay the same log to another tree.
func TestKeeper_OperationsBeginWithTheirClusterVersion(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"))
	w.clusterVersion = schema.ClusterVersionKeeperOps
	w.ok(removeAll("/a", 1))
	w.gone("/a")
}
