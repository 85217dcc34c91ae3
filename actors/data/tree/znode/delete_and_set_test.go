package znode

import (
	"math"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestDelete_ChecksErrorsInZooKeepersOrder(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/p"), create("/p/full"), create("/p/full/x"), create("/closed"), create("/closed/a"),
		setACL("/closed", anyone(wire.PermAll&^wire.PermDelete)))
	for _, c := range []struct {
		want    wire.ErrorCode
		path    string
		version int32
	}{
		{wire.BadArguments, "relative", -1}, {wire.BadArguments, "", -1}, {wire.BadArguments, "/a\x00", -1},
		{wire.BadArguments, "/", -1}, {wire.BadArguments, "/zookeeper", -1},
		{wire.BadArguments, "/zookeeper/quota", -1}, {wire.BadArguments, "/zookeeper/config", -1},
		{wire.NoNode, "/none/x", -1}, {wire.NoNode, "/p/", -1}, {wire.NoNode, "/p//x", -1}, {wire.NoNode, "//p", -1},
		{wire.NoNode, "/p/..", -1}, {wire.NoNode, "x/y", -1},
		{wire.NoAuth, "/closed/none", -1}, {wire.NoAuth, "/closed/a", 7},
		{wire.NoNode, "/p/none", 7},
		{wire.BadVersion, "/p/full", 7}, {wire.BadVersion, "/p/full", -2}, {wire.BadVersion, "/p/full", 1},
		{wire.NotEmpty, "/p/full", 0}, {wire.NotEmpty, "/p/full", -1},
	} {
		w.fails(c.want, &wire.Delete{Path: c.path, Version: c.version})
	}
	// Delete is checked against the parent's ACL, not the znode's own.
	w.ok(createACL("/p/mine", anyone(0)), &wire.Delete{Path: "/p/mine", Version: 0})
	w.gone("/p/mine")
}

func TestSetData_ChecksErrorsInZooKeepersOrder(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), createACL("/closed", anyone(wire.PermAll&^wire.PermWrite)))
	for _, c := range []struct {
		want    wire.ErrorCode
		path    string
		version int32
	}{
		{wire.BadArguments, "", -1}, {wire.BadArguments, "relative", -1}, {wire.BadArguments, "/none/", -1},
		{wire.BadArguments, "/a//b", -1}, {wire.BadArguments, "/closed/.", -1},
		{wire.NoNode, "/none", 5}, {wire.NoAuth, "/closed", 5},
		{wire.BadVersion, "/a", 1}, {wire.BadVersion, "/a", -2},
	} {
		w.fails(c.want, &wire.SetData{Path: c.path, Version: c.version})
	}
	w.ok(&wire.SetData{Path: "/a", Version: 0}, &wire.SetData{Path: "/a", Version: 1})
	w.fails(wire.BadVersion, &wire.SetData{Path: "/a", Version: 1})
}

func TestSetACL_ChecksErrorsInZooKeepersOrder(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), createACL("/closed", anyone(wire.PermAll&^wire.PermAdmin)))
	good := []wire.ACL{anyone(wire.PermAll)}
	for _, c := range []struct {
		want    wire.ErrorCode
		path    string
		acl     []wire.ACL
		version int32
	}{
		{wire.BadArguments, "", nil, 5}, {wire.BadArguments, "/none/", nil, 5},
		{wire.InvalidACL, "/none", nil, 5}, {wire.InvalidACL, "/closed", nil, 5},
		{wire.NoNode, "/none", good, 5}, {wire.NoAuth, "/closed", good, 5},
		{wire.BadVersion, "/a", good, 5}, {wire.BadVersion, "/a", good, -2},
	} {
		w.fails(c.want, &wire.SetACL{Path: c.path, ACL: c.acl, Version: c.version})
	}
	w.ok(&wire.SetACL{Path: "/a", ACL: good, Version: 0}, &wire.SetACL{Path: "/a", ACL: good, Version: 1},
		setACL("/", anyone(wire.PermAll)))
	if s := w.stat("/a"); s.Aversion != 2 || s.Version != 0 {
		t.Errorf("stat = %+v, want aversion 2 and version 0", s)
	}
}

func TestCheck_ReportsErrorsInZooKeepersOrder(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), createACL("/closed", anyone(wire.PermAll&^wire.PermRead)))
	for _, c := range []struct {
		want    wire.ErrorCode
		path    string
		version int32
	}{
		{wire.BadArguments, "", 5}, {wire.BadArguments, "/none/", 5}, {wire.NoNode, "/none", 5},
		{wire.NoAuth, "/closed", 5}, {wire.BadVersion, "/a", 5}, {wire.BadVersion, "/a", -2},
		{wire.OK, "/a", 0}, {wire.OK, "/a", -1},
	} {
		w.fails(c.want, &wire.Check{Path: c.path, Version: c.version})
	}
}

func TestReconfig_FailsWithReconfigDisabled(t *testing.T) {
	w := newFixture(t)
	w.fails(wire.ReconfigDisabled, &wire.Reconfig{Joining: "server.1=x"})
	w.as(wire.ID{Scheme: "super"}, func() { w.fails(wire.ReconfigDisabled, &wire.Reconfig{}) })
}

func TestDeleteContainer_SkipsContainerThatHasChangedSinceTheSweep(t *testing.T) {
	w := newFixture(t)
	w.ok(createKind(wire.OpCreateContainer, "/c"), createTTL("/t", wire.ModeTTL, 5), create("/plain"),
		createMode("/eph", wire.ModeEphemeral), createKind(wire.OpCreateContainer, "/full"), create("/full/x"))
	seen := func(path string) *wire.DeleteContainer {
		s := w.stat(path)
		return &wire.DeleteContainer{Path: path, Czxid: s.Czxid, Mtime: s.Mtime}
	}
	w.fails(wire.BadArguments, seen("/c")) // a client may not send this operation
	w.session = 0
	w.fails(wire.NoNode, &wire.DeleteContainer{Path: "/none"})
	w.fails(wire.BadArguments, &wire.DeleteContainer{Path: ""}) // the root is not a container
	w.fails(wire.BadArguments, seen("/plain"))
	w.fails(wire.BadArguments, seen("/eph"))
	w.fails(wire.BadArguments, seen("/zookeeper"))
	w.fails(wire.NotEmpty, seen("/full"))
	old := seen("/t")
	w.session = testSession
	w.ok(set("/t", "alive"))
	born := seen("/c")
	w.ok(del("/c"), createKind(wire.OpCreateContainer, "/c"))
	w.session = 0
	w.fails(wire.BadVersion, old)
	w.fails(wire.BadVersion, born)
	w.ok(seen("/t"), seen("/c"))
	if got := eventNames(w.events); got != "deleted /c, children /" {
		t.Errorf("events = %q, want the delete of /c", got)
	}
	w.gone("/t")
	w.gone("/c")
}

func TestSession_CloseRemovesItsEphemerals(t *testing.T) {
	w := newFixture(t)
	w.open(0x88)
	w.ok(create("/p"), createMode("/p/a", wire.ModeEphemeral), createMode("/p/b", wire.ModeEphemeralSequential),
		createMode("/c", wire.ModeEphemeral))
	w.session = 0x88
	w.ok(createMode("/p/other", wire.ModeEphemeral))
	w.session = testSession
	before := w.stat("/p")
	w.ok(&wire.CloseSession{})
	if got := eventNames(w.events); got != "deleted /c, children /, deleted /p/a, children /p, deleted /p/b0000000001, children /p" {
		t.Errorf("events = %q, want the deletes of all three ephemerals in path order", got)
	}
	if s := w.stat("/p"); s.Pzxid != w.zxid || s.Cversion != before.Cversion+2 || s.NumChildren != 1 || w.tree.HasSession(testSession) {
		t.Errorf("the parent's Stat went from %+v to %+v, want two children deleted and the session gone", before, s)
	}
	w.fails(wire.SessionExpired, create("/late"))
	w.fails(wire.SessionExpired, multi(create("/late")))
	w.ok(&wire.CloseSession{}) // closing the session again is a no-op
	w.gone("/late")
	if _, ok := w.tree.Session(0x88); !ok || len(w.tree.Ephemerals(0x88)) != 1 {
		t.Error("closing a session affected another session")
	}
}

func TestSession_CreateStoresTimeoutAndPassword(t *testing.T) {
	w := newFixture(t)
	s, ok := w.tree.Session(testSession)
	if !ok || s.Timeout != 4000 || string(s.Password) != "0123456789abcdef" {
		t.Errorf("session = %+v, %v, want the timeout and password of its create", s, ok)
	}
	w.ok(&wire.CreateSession{Timeout: 9, Password: []byte("new")}) // a replayed log may create a session twice
	if s, _ := w.tree.Session(testSession); s.Timeout != 9 || w.tree.Counts().Sessions != 1 {
		t.Errorf("session = %+v, want it replaced, with timeout 9", s)
	}
	if _, ok := w.tree.Session(0x99); ok || w.tree.Ephemerals(0x99) != nil {
		t.Error("a session that does not exist is known")
	}
	w.ok(createMode("/m1", wire.ModeEphemeral), createMode("/m10", wire.ModeEphemeral), createMode("/x", wire.ModeEphemeral))
	if got := w.tree.EphemeralsUnder(testSession, "/m1", nil); len(got) != 2 || got[0] != "/m1" || got[1] != "/m10" {
		t.Errorf("the prefix must match as a string, not by path components: got %v", got)
	}
}

// TestRecord_HasTheSameEffectWhenReplayedFromTheLog: a record from the log, which has only a body, has the same effect
// as the proposed one, which has a decoded request.
func TestRecord_HasTheSameEffectWhenReplayedFromTheLog(t *testing.T) {
	w := newFixture(t)
	for _, q := range []wire.Request{create("/a"), set("/a", "x"), multi(create("/b"), del("/b")), del("/a")} {
		r := w.record(q)
		var e wire.Encoder
		e.EncodeRequest(q)
		logged := *r
		logged.Request, logged.Body = nil, e.Bytes()
		want, _ := Evaluate(w.tree, r)
		got, out := Evaluate(w.tree, &logged)
		if out.Err != wire.OK || len(got.Changes) != len(want.Changes) {
			t.Fatalf("%v: got %+v, %v, want the changes of the decoded record", q.Op(), got, out.Err)
		}
		w.tree.ApplyTxn(&logged, &got, nil)
		checkTree(t, w.tree)
	}
}

func TestRecord_MalformedChangesNothing(t *testing.T) {
	w := newFixture(t)
	for _, op := range []wire.OpCode{wire.OpCreate, wire.OpDelete, wire.OpMulti, wire.OpReconfig, wire.OpSetACL, 999} {
		r := &schema.Record{Zxid: w.zxid + 1, Op: op, Session: testSession, Body: []byte{1, 2, 3}}
		txn, out := Evaluate(w.tree, r)
		if out.Err != wire.MarshallingError || out.Panic != nil || len(txn.Changes) > 0 {
			t.Errorf("%v: got %+v, want MarshallingError and no change", op, out)
		}
		_, r.DecodeErr = wire.DecodeRequest(op, r.Body)
		if _, again := Evaluate(w.tree, r); again.Err != wire.MarshallingError {
			t.Errorf("%v with a recorded decoding error: outcome = %+v, want MarshallingError", op, again)
		}
	}
}

// faultyView panics after a number of look-ups.
type faultyView struct {
	*Tree
	left int
}

func (v *faultyView) Lookup(path string) (*schema.Znode, int) {
	v.left--
	if v.left < 0 {
		panic("faulty view")
	}
	return v.Tree.Lookup(path)
}

// TestEvaluate_HandlesEveryWriteOperation: each operation that writes can be evaluated.
func TestEvaluate_HandlesEveryWriteOperation(t *testing.T) {
	w := newFixture(t)
	for op := wire.OpCode(-20); op < 520; op++ {
		q := wire.NewRequest(op)
		if q == nil || !op.IsWrite() {
			continue
		}
		if _, out := Evaluate(w.tree, w.record(q)); out.Panic != nil {
			t.Errorf("%v panics: %v", op, out.Panic)
		}
	}
}

func TestEvaluate_PanicIsSystemError(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), createMode("/e", wire.ModeEphemeral))
	before := flatten(w.tree)
	panics := 0
	for _, q := range []wire.Request{create("/b"), del("/a"), set("/a", "x"), multi(create("/b"), del("/a")), &wire.CloseSession{}} {
		for n := range 20 {
			r := w.record(q)
			txn, out := Evaluate(&faultyView{w.tree, n}, r)
			if out.Panic == nil {
				break
			}
			panics++
			if out.Err != wire.SystemError || out.Body != nil || txn.Changes != nil || txn.OpenedSession != nil || txn.ClosesSession {
				t.Errorf("%v with a panic at lookup %d: got %+v, %+v; want SystemError and no changes", q.Op(), n, txn, out)
			}
			w.tree.ApplyTxn(r, &txn, nil)
		}
	}
	txn, out := Evaluate(w.tree, w.record(&wire.GetData{Path: "/a"})) // a read, which cannot be evaluated
	if out.Err != wire.SystemError || out.Panic == nil || len(txn.Changes) > 0 {
		t.Errorf("got %+v, %+v, want SystemError and no change", txn, out)
	}
	after := flatten(w.tree)
	before.applied = after.applied
	if panics < 8 || !sameFlat(before, after) {
		t.Errorf("got %d panics and tree changed = %v, want at least 8 panics and an unchanged tree", panics, !sameFlat(before, after))
	}
}

// TestApplyTxn_PanicsOnOutOfOrderZxid: applying a record twice or out of order is a bug, and panics.
func TestApplyTxn_PanicsOnOutOfOrderZxid(t *testing.T) {
	w := newFixture(t)
	for _, z := range []wire.Zxid{w.zxid, w.zxid - 1} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%v was applied after %v without a panic", z, w.zxid)
				}
			}()
			w.tree.ApplyTxn(&schema.Record{Zxid: z}, &Txn{}, nil)
		}()
	}
}

// A znode never gets version -1, which means any version in requests. Records of cluster version 1 still produce it.
func TestVersions_SkipMinusOneOnOverflow(t *testing.T) {
	for clusterVersion, want := range map[uint8]int32{1: -1, 2: 0} {
		w := newFixture(t)
		w.clusterVersion = clusterVersion
		w.ok(create("/a"))
		for _, c := range []struct{ from, to int32 }{{math.MaxInt32, math.MinInt32}, {-3, -2}, {-2, want}, {0, 1}} {
			z, _ := w.tree.Lookup("/a")
			next := *z
			next.Version, next.Aversion = c.from, c.from
			w.tree.applyChange(&Change{ChangeMetadata, "/a", &next}, nil)
			w.ok(&wire.SetData{Path: "/a", Version: c.from}, &wire.SetACL{Path: "/a", ACL: wire.OpenACL, Version: c.from})
			if s := w.stat("/a"); s.Version != c.to || s.Aversion != c.to {
				t.Errorf("cluster version %d: %d is followed by %d and %d, want %d", clusterVersion, c.from, s.Version, s.Aversion, c.to)
			}
		}
	}
}

// Records of cluster version 1 with IPv6 addresses are still refused.
func TestACL_IPv6RefusedInClusterVersion1(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"))
	for _, q := range []wire.Request{createACL("/b", ip(31, "::1")), setACL("/a", ip(31, "fe80::/10")), createACL("/c", ip(31, "::/0"), anyone(31))} {
		w.clusterVersion = 1
		w.fails(wire.InvalidACL, q)
		w.clusterVersion = 2
		w.ok(q)
	}
}
