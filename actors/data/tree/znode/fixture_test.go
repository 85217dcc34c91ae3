package znode

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

// fixture holds a tree under test, and the session, identities and flags with which it builds the next record.
type fixture struct {
	testing.TB
	tree           *Tree
	zxid           wire.Zxid
	time           int64
	session        wire.SessionID
	auth           []wire.ID
	flags          schema.RecordFlags
	clusterVersion uint8
	events         []Event // watch events that the last record has caused
}

const testSession wire.SessionID = 0x77

// newFixture returns a fixture with a session. Quotas and TTL nodes are enabled.
func newFixture(t testing.TB) *fixture {
	w := &fixture{TB: t, tree: New(), time: 1700000000000, session: testSession,
		auth:  []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}},
		flags: schema.FlagExtendedTypes | schema.FlagEnforceQuota, clusterVersion: schema.MaxClusterVersion}
	w.open(testSession)
	return w
}

func (w *fixture) open(id wire.SessionID) {
	w.Helper()
	defer func(was wire.SessionID) { w.session = was }(w.session)
	w.session = id
	w.do(&wire.CreateSession{Timeout: 4000, Password: []byte("0123456789abcdef")})
}

// record returns the next record. Zxid and time are one higher than in the last.
func (w *fixture) record(q wire.Request) *schema.Record {
	w.zxid++
	w.time++
	return &schema.Record{Zxid: w.zxid, ClusterVersion: w.clusterVersion, Op: q.Op(), Time: w.time, Session: w.session,
		Auth: w.auth, Flags: w.flags, Request: q}
}

// do applies a request. It checks that Evaluate and failed requests change nothing, and that the tree's counts are
// right.
func (w *fixture) do(q wire.Request) Outcome {
	w.Helper()
	r := w.record(q)
	before := flatten(w.tree)
	txn, out := Evaluate(w.tree, r)
	if after := flatten(w.tree); !reflect.DeepEqual(before, after) {
		w.Fatalf("Evaluate of %v changes the tree", q.Op())
	}
	if out.Panic != nil {
		w.Fatalf("Evaluate of %v %+v panics: %v", q.Op(), q, out.Panic)
	}
	w.events = w.tree.ApplyTxn(r, &txn, nil)
	if failed(out) {
		before.applied = w.zxid
		if after := flatten(w.tree); !reflect.DeepEqual(before, after) || len(w.events) > 0 {
			w.Fatalf("%v %+v fails with %v and yet changes something: %+v", q.Op(), q, out.Err, w.events)
		}
	}
	checkTree(w, w.tree)
	return out
}

// failed reports whether an outcome is an error, or the reply to a failed multi.
func failed(out Outcome) bool {
	if out.Err != wire.OK {
		return true
	}
	m, ok := out.Body.(*wire.MultiReply)
	return ok && slices.ContainsFunc(m.Results, func(r wire.Result) bool { return r.Op == wire.OpError })
}

// ok applies requests that must succeed, and returns the body of the last reply.
func (w *fixture) ok(requests ...wire.Request) (body wire.Body) {
	w.Helper()
	for _, q := range requests {
		out := w.do(q)
		if failed(out) {
			w.Fatalf("%v %+v = %v, %+v; want success", q.Op(), q, out.Err, out.Body)
		}
		body = out.Body
	}
	return body
}

func (w *fixture) fails(want wire.ErrorCode, q wire.Request) {
	w.Helper()
	if out := w.do(q); out.Err != want {
		w.Errorf("%v %+v: %v, want %v", q.Op(), q, out.Err, want)
	}
}

func (w *fixture) stat(path string) wire.Stat {
	w.Helper()
	z, children := w.tree.Lookup(path)
	if z == nil {
		w.Fatalf("%s does not exist", path)
	}
	return z.Stat(children)
}

func (w *fixture) data(path string) string {
	w.Helper()
	z, _ := w.tree.Lookup(path)
	if z == nil {
		w.Fatalf("%s does not exist", path)
	}
	return string(z.Data)
}

func (w *fixture) gone(path string) {
	w.Helper()
	if z, _ := w.tree.Lookup(path); z != nil {
		w.Errorf("%s exists", path)
	}
}

// as runs the function do with the client authenticated as id.
func (w *fixture) as(id wire.ID, do func()) {
	defer func(was []wire.ID) { w.auth = was }(w.auth)
	w.auth = []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}, id}
	do()
}

// Constructors for the requests that these tests use.
func create(path string) *wire.Create {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte{}, ACL: wire.OpenACL}
}

func createMode(path string, mode wire.CreateMode) *wire.Create {
	q := create(path)
	q.Mode = mode
	return q
}

func createACL(path string, acl ...wire.ACL) *wire.Create {
	q := create(path)
	q.ACL = acl
	return q
}

func createData(path, data string) *wire.Create {
	q := create(path)
	q.Data = []byte(data)
	return q
}

func createKind(kind wire.OpCode, path string) *wire.Create {
	q := create(path)
	q.Kind = kind
	return q
}

func createTTL(path string, mode wire.CreateMode, ttl int64) *wire.Create {
	return &wire.Create{Kind: wire.OpCreateTTL, Path: path, ACL: wire.OpenACL, Mode: mode, TTL: ttl}
}

func set(path, data string) *wire.SetData {
	return &wire.SetData{Path: path, Data: []byte(data), Version: -1}
}

func del(path string) *wire.Delete { return &wire.Delete{Path: path, Version: -1} }

func multi(ops ...wire.Request) *wire.Multi { return &wire.Multi{Ops: ops} }

func setACL(path string, acl ...wire.ACL) *wire.SetACL {
	return &wire.SetACL{Path: path, ACL: acl, Version: -1}
}

func anyone(perms wire.Perm) wire.ACL {
	return wire.ACL{Perms: perms, ID: wire.ID{Scheme: "world", ID: "anyone"}}
}

func digest(perms wire.Perm, id string) wire.ACL {
	return wire.ACL{Perms: perms, ID: wire.ID{Scheme: "digest", ID: id}}
}

// changed returns the number of nodes that have changed since the last checkpoint began.
func (t *Tree) changed() int { return len(t.dirty.nodes) }

// flat is a copy of a tree's whole content as plain values, for comparisons.
type flat struct {
	applied    wire.Zxid
	digest     uint64
	counts     Counts
	limits     int
	reapable   map[string]struct{}
	nodes      map[string]schema.Znode
	acls       map[string][]wire.ACL
	children   map[string][]string
	sessions   map[wire.SessionID]schema.Session
	ephemerals map[wire.SessionID][]string
}

func flatten(t *Tree) flat {
	f := flat{applied: t.appliedZxid, digest: t.digest, counts: t.Counts(), limits: t.quotaLimitCount, reapable: map[string]struct{}{},
		nodes: map[string]schema.Znode{}, acls: map[string][]wire.ACL{}, children: map[string][]string{},
		sessions: map[wire.SessionID]schema.Session{}, ephemerals: map[wire.SessionID][]string{}}
	t.EachContainerOrTTLNode(func(path string, _ *schema.Znode, _ int) bool {
		f.reapable[path] = struct{}{}
		return true
	})
	var walk func(path string, n slab.NodeID)
	walk = func(path string, n slab.NodeID) {
		z := t.nodes.Value(n)
		f.acls[path] = slices.Clone(*z.ACL)
		z.ACL = nil
		f.nodes[path] = z
		for c := range t.nodes.ChildNodes(n) {
			name := t.nodes.Name(c)
			f.children[path] = append(f.children[path], name)
			if path == "/" {
				walk("/"+name, c)
			} else {
				walk(path+"/"+name, c)
			}
		}
		slices.Sort(f.children[path])
	}
	walk("/", slab.Root)
	t.Sessions(func(id wire.SessionID, s schema.Session, n int) {
		f.sessions[id], f.ephemerals[id] = s, t.Ephemerals(id)
	})
	return f
}

// checkTree compares a tree's counts, digest and indexes with recomputed ones.
func checkTree(t testing.TB, tree *Tree) {
	t.Helper()
	f := flatten(tree)
	want := flat{counts: Counts{Sessions: len(f.sessions)}, reapable: map[string]struct{}{}}
	mine := map[wire.SessionID][]string{}
	for id := range f.sessions {
		mine[id] = nil
	}
	for path := range f.nodes {
		z, children := tree.Lookup(path)
		want.digest += Digest(path, z)
		want.counts.Nodes++
		want.counts.Bytes += int64(len(path) + len(z.Data))
		switch z.Kind {
		case wire.Ephemeral:
			want.counts.Ephemerals++
			mine[wire.SessionID(z.OwnerOrTTL)] = append(mine[wire.SessionID(z.OwnerOrTTL)], path)
			if children > 0 {
				t.Errorf("the ephemeral %s has children", path)
			}
		case wire.Container, wire.TTL:
			want.reapable[path] = struct{}{}
		}
		if isLimits(path) {
			want.limits++
		}
	}
	for id, s := range f.sessions {
		want.digest += SessionDigest(id, &s)
	}
	for id := range mine {
		slices.Sort(mine[id])
		if !slices.Equal(mine[id], f.ephemerals[id]) {
			t.Errorf("session %v owns %v, but the tree lists %v as its ephemerals", id, mine[id], f.ephemerals[id])
		}
	}
	if want.digest != f.digest || want.counts != f.counts || want.limits != f.limits || !maps.Equal(want.reapable, f.reapable) {
		t.Fatalf("got digest %x, counts %+v, %d limits, expiring nodes %v; want the recomputed %x, %+v, %d, %v", f.digest, f.counts, f.limits,
			f.reapable, want.digest, want.counts, want.limits, want.reapable)
	}
}

func sameFlat(a, b flat) bool { return reflect.DeepEqual(a, b) }
