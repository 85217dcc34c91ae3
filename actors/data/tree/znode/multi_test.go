package znode

import (
	"reflect"
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// results applies a multi and returns the results in its reply.
func (w *fixture) results(ops ...wire.Request) []wire.Result {
	w.Helper()
	out := w.do(multi(ops...))
	m, ok := out.Body.(*wire.MultiReply)
	if out.Err != wire.OK || !ok {
		w.Fatalf("multi = %v, %+v; want OK with a MultiReply", out.Err, out.Body)
	}
	return m.Results
}

func TestMulti_ReturnsOneResultPerOperation(t *testing.T) {
	w := newFixture(t)
	got := w.results(createData("/a", "1"), createMode("/a/s-", wire.ModePersistentSequential), set("/a", "22"),
		&wire.Check{Path: "/a", Version: 1}, createTTL("/a/t", wire.ModeTTL, 9), del("/a/t"))
	z, at := w.zxid, w.time
	fresh := wire.Stat{Czxid: z, Mzxid: z, Pzxid: z, Ctime: at, Mtime: at}
	written := fresh
	written.Version, written.DataLength, written.NumChildren, written.Cversion = 1, 2, 1, 1
	want := []wire.Result{
		{Op: wire.OpCreate, Body: &wire.PathReply{Path: "/a"}},
		{Op: wire.OpCreate, Body: &wire.PathReply{Path: "/a/s-0000000000"}},
		{Op: wire.OpSetData, Body: &wire.StatReply{Stat: written}},
		{Op: wire.OpCheck}, {Op: wire.OpCreate2, Body: &wire.PathStatReply{Path: "/a/t", Stat: fresh}}, {Op: wire.OpDelete},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if r := w.results(); len(r) != 0 {
		t.Errorf("an empty multi returned %+v, want no results", r)
	}
}

func TestMulti_FailureUndoesEverything(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/p"), create("/p/x"))
	first := []wire.Request{create("/a"), createMode("/p/s", wire.ModePersistentSequential), set("/p", "new"), del("/p/x")}
	for want, last := range map[wire.ErrorCode]wire.Request{
		wire.NodeExists: create("/a"), wire.NoNode: del("/p/x"), wire.BadVersion: &wire.Check{Path: "/p", Version: 0},
		wire.NotEmpty: del("/p"), wire.BadArguments: create("relative"), wire.InvalidACL: createACL("/q"),
		wire.NoChildrenForEphemerals: nil,
	} {
		ops := append([]wire.Request{}, first...)
		if last == nil {
			ops[0], last = createMode("/a", wire.ModeEphemeral), create("/a/b")
		}
		got := w.results(append(ops, last, set("/p", "later"), create("/never"))...)
		for i, r := range got {
			code := wire.OK
			switch {
			case i == len(ops):
				code = want
			case i > len(ops):
				code = wire.RuntimeInconsistency
			}
			if r.Op != wire.OpError || r.Err != code || r.Body != nil {
				t.Errorf("want errors %v, but result %d is %+v", want, i, r)
			}
		}
	}
	if p := w.ok(createMode("/p/s", wire.ModePersistentSequential)).(*wire.PathReply).Path; p != "/p/s0000000001" {
		t.Errorf("the sequence counter advanced: created %s", p)
	}
}

func TestMulti_SeesItsOwnOperations(t *testing.T) {
	w := newFixture(t)
	w.ok(multi(create("/a"), create("/a/b"), create("/a/b/c"), set("/a/b/c", "x"), &wire.Check{Path: "/a/b/c", Version: 1},
		del("/a/b/c"), del("/a/b"), createMode("/a/s", wire.ModePersistentSequential),
		createMode("/a/s", wire.ModePersistentSequential), set("/a", "end")))
	if s := w.stat("/a"); s.NumChildren != 2 || s.Cversion != 4 || s.Version != 1 || w.data("/a") != "end" {
		t.Errorf("stat = %+v, want 2 children, cversion 4 and version 1", s)
	}
	w.stat("/a/s0000000001")
	w.stat("/a/s0000000002")
	w.ok(multi(del("/a/s0000000001"), del("/a/s0000000002"), del("/a")))
	w.gone("/a")
	w.ok(create("/a"), create("/a/old"))
	w.ok(multi(del("/a/old"), del("/a"), createData("/a", "reborn")))
	if s := w.stat("/a"); s.Cversion != 0 || s.Czxid != w.zxid || w.data("/a") != "reborn" {
		t.Errorf("stat = %+v, want that of a new znode", s)
	}
	if r := w.results(create("/a/x"), del("/a")); r[1].Err != wire.NotEmpty {
		t.Errorf("results = %+v, want NotEmpty for the delete", r)
	}
}

// TestMulti_SeesEarlierChangesToRoot: operations of a multi see the root as changed by earlier ones, also when its path
// is "" as the parent of "/x".
func TestMulti_SeesEarlierChangesToRoot(t *testing.T) {
	w := newFixture(t)
	before := w.stat("/")
	got := w.results(create("/a"), create("/b"), createMode("/s", wire.ModePersistentSequential),
		createMode("/s", wire.ModePersistentSequential), del("/a"), set("/", "x"), create("/c"))
	for i, want := range []string{2: "/s0000000002", 3: "/s0000000003"} {
		if want != "" && got[i].Body.(*wire.PathReply).Path != want {
			t.Errorf("operation %d: %+v, want %s", i, got[i].Body, want)
		}
	}
	s := w.stat("/")
	if s.NumChildren != before.NumChildren+4 || s.Cversion != before.Cversion+6 || s.Version != before.Version+1 || w.data("/") != "x" {
		t.Errorf("the parent's Stat went from %+v to %+v, want 4 more children, 6 child changes and 1 set", before, s)
	}
}

func createAt(op wire.OpCode, path string, mode wire.CreateMode) *wire.Create {
	q := createKind(op, path)
	q.Mode = mode
	return q
}

// createOutcome is the outcome of a create in a multi: its result type, and the path and kind of the znode.
type createOutcome struct {
	op   wire.OpCode
	path string
	kind wire.NodeKind
}

// Creates in a multi have the same outcome as in ZooKeeper 3.8 (cluster version 1) and 3.9.
func TestMulti_CreatesMatchZooKeeper38And39(t *testing.T) {
	for clusterVersion, want := range map[uint8][]createOutcome{
		1: {{wire.OpCreate, "/a", wire.Persistent}, {wire.OpCreate, "/b", wire.Persistent},
			{wire.OpCreate, "/c0000000002", wire.Ephemeral}, {wire.OpCreate2, "/d", wire.Container},
			{wire.OpCreate2, "/e", wire.Container}, {wire.OpCreate, "/f", wire.Ephemeral}, {wire.OpCreate2, "/g0000000006", wire.TTL},
			{wire.OpCreate2, "/h", wire.Container}, {wire.OpCreate, "/i", wire.Ephemeral}},
		2: {{wire.OpCreate2, "/a", wire.Persistent}, {wire.OpCreate2, "/b", wire.Container},
			{wire.OpCreate2, "/c0000000002", wire.Container}, {wire.OpCreate2, "/d", wire.Container},
			{wire.OpCreate2, "/e", wire.Container}, {wire.OpCreate, "/f", wire.Ephemeral}, {wire.OpCreate2, "/g0000000006", wire.TTL},
			{wire.OpCreate2, "/h", wire.Container}, {wire.OpCreate2, "/i", wire.Ephemeral}},
	} {
		w := newFixture(t)
		w.clusterVersion = clusterVersion
		got := w.results(createAt(wire.OpCreate2, "/a", 0), createAt(wire.OpCreateContainer, "/b", 0), createAt(wire.OpCreateContainer, "/c", 3),
			createAt(wire.OpCreate, "/d", 4), createAt(wire.OpCreate2, "/e", 4), createAt(wire.OpCreateTTL, "/f", 1),
			createTTL("/g", wire.ModeTTLSequential, 7), createAt(wire.OpCreateTTL, "/h", 4), createAt(wire.OpCreate2, "/i", 1))
		for i, want := range want {
			z, _ := w.tree.Lookup(want.path)
			_, stat := got[i].Body.(*wire.PathStatReply)
			if got[i].Op != want.op || stat != (want.op == wire.OpCreate2) || z == nil || z.Kind != want.kind {
				t.Errorf("version %d, operation %d: got result %+v and znode %+v, want %+v", clusterVersion, i, got[i], z, want)
			}
		}
	}
}

// TestMulti_InvalidOperationFailsAsInZooKeeper: some invalid operations fail the whole multi request, and others yield
// per-operation errors in its reply.
func TestMulti_InvalidOperationFailsAsInZooKeeper(t *testing.T) {
	missing := &wire.Check{Path: "/none", Version: -1}
	malformed := []wire.Request{createAt(wire.OpCreate, "/x", 5), createAt(wire.OpCreate2, "/x", 6), createAt(wire.OpCreateContainer, "/x", 5)}
	unknown := []wire.Request{createAt(wire.OpCreate, "/x", 7), createAt(wire.OpCreate2, "/x", -1), createAt(wire.OpCreateContainer, "/x", 99)}
	null := []wire.Request{create(wire.NullPath), del(wire.NullPath), set(wire.NullPath, ""), &wire.Check{Path: wire.NullPath}}
	w := newFixture(t)
	for _, reading := range []wire.Request{&wire.GetData{Path: "/"}, &wire.GetChildren{Path: "/"}} {
		for w.clusterVersion = range uint8(3) {
			w.fails(wire.MarshallingError, multi(missing, reading))
		}
	}
	for _, bad := range slices.Concat(malformed, unknown, null) {
		w.clusterVersion = 2
		w.fails(wire.MarshallingError, multi(create("/ok"), bad))
		w.fails(wire.MarshallingError, multi(missing, bad))
	}
	w.clusterVersion = 1
	for _, bad := range malformed {
		w.fails(wire.MarshallingError, multi(create("/ok"), bad))
		if r := w.results(missing, bad); r[0].Err != wire.NoNode {
			t.Errorf("%+v: results = %+v, want NoNode for the first operation", bad, r)
		}
	}
	for _, q := range append(unknown, createTTL("/x", 5, 0)) {
		if r := w.results(create("/ok"), q); r[1].Err != wire.BadArguments {
			t.Errorf("%+v: results = %+v, want BadArguments", q, r)
		}
	}
	w.clusterVersion = 2
	for _, q := range []wire.Request{createTTL("/x", 5, 0), createTTL("/x", 7, 5), createTTL("/x", -1, 5)} {
		if r := w.results(create("/ok"), q); r[1].Err != wire.BadArguments {
			t.Errorf("%+v: results = %+v, want BadArguments", q, r)
		}
	}
	w.flags &^= schema.FlagExtendedTypes
	if r := w.results(createTTL("/x", 5, 7)); r[0].Err != wire.Unimplemented {
		t.Errorf("results = %+v, want Unimplemented", r)
	}
	w.gone("/ok")
}

func TestMulti_ChecksACLsOfItsOwnCreates(t *testing.T) {
	w := newFixture(t)
	r := w.results(createACL("/a", anyone(wire.PermRead)), create("/a/b"))
	if r[1].Err != wire.NoAuth {
		t.Errorf("results = %+v, want NoAuth", r)
	}
	w.flags |= schema.FlagSkipACL
	w.ok(multi(createACL("/a", anyone(wire.PermRead)), create("/a/b")))
}
