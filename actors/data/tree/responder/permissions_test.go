package responder

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

var (
	// Under privateACL, bob may only read, and eve may do everything else.
	bob, eve   = wire.ID{Scheme: "digest", ID: "bob:1"}, wire.ID{Scheme: "digest", ID: "eve:2"}
	privateACL = []wire.ACL{{Perms: wire.PermRead, ID: bob}, {Perms: wire.PermAll &^ wire.PermRead, ID: eve}}
)

const bobsConn, evesConn = 1, 2

// withPrivateZnode returns a Responder with the open znode /p and its child /p/a, which has privateACL.
func withPrivateZnode(t *testing.T) *harness {
	r := newKeeper(t)
	r.connect(bobsConn, 0x10)
	r.Authenticate(bobsConn, []wire.ID{bob})
	r.connect(evesConn, 0x20, eve)
	r.commit(0, 0, create("/p", ""))
	r.commit(0, 0, &wire.Create{Kind: wire.OpCreate, Path: "/p/a", Data: []byte("secret"), ACL: privateACL})
	return r
}

// delivery returns the output that waits for a connection, and discards that of the others.
func (r *harness) delivery(to watch.ConnID) *Deliver {
	found := &Deliver{}
	r.Flush(func(id watch.ConnID, m any) {
		if d, ok := m.(*Deliver); ok && id == to {
			found = d
		}
	})
	return found
}

// expectRead checks the result of a read, or of the first operation of a multiRead.
func (r *harness) expectRead(id watch.ConnID, q wire.Request, want wire.ErrorCode) {
	r.Helper()
	r.ask(id, read(1, 0, q))
	reply := r.delivery(id).Replies[0]
	code, body := reply.Err, reply.Body
	if m, ok := body.(*wire.MultiReadReply); ok {
		code, body = m.Results[0].Err, m.Results[0].Body
	}
	if code != want || (body != nil) != (want == wire.OK) {
		r.Errorf("connection %d, %v %+v: got %v with %T, want %v", id, q.Op(), q, code, body, want)
	}
}

func TestReads_NeedThePermissionRead(t *testing.T) {
	for _, q := range []wire.Request{
		watched("/p/a"),
		&wire.Exists{Path: "/p/a", Watch: true},
		&wire.GetChildren{Path: "/p/a", Watch: true},
		&wire.GetAllChildrenNumber{Path: "/p/a"},
		&wire.GetNodeKind{Path: "/p/a"},
		&wire.ListRecursive{Path: "/p/a", Limit: 9},
		&wire.ListChildren{Path: "/p/a", Watch: true},
		&wire.ListChildren{Path: "/p", Watch: true, Kind: wire.PersistentChildren},
		&wire.ListChildren{Path: "/p", More: true, Stats: true},
		&wire.ListChildren{Path: "/p", More: true, Data: true},
		&wire.MultiRead{Ops: []wire.Request{watched("/p/a")}},
		&wire.MultiRead{Ops: []wire.Request{&wire.GetChildren{Path: "/p/a"}}},
	} {
		r := withPrivateZnode(t)
		r.expectRead(evesConn, q, wire.NoAuth)
		r.expectRead(evesConn, get(wire.FeaturesPath), wire.OK) // from now on, a multiRead is Keeper's
		r.expectRead(evesConn, q, wire.NoAuth)
		if n := r.table.watches.TotalWatches(); n != 0 {
			t.Errorf("a refused %v has set %d watches, want none", q.Op(), n)
		}
		r.expectRead(bobsConn, q, wire.OK)
	}
}

func TestSkipACL_AppliesOnlyIfThisServerAndTheLeaderHaveIt(t *testing.T) {
	r := withPrivateZnode(t)
	r.flags = schema.FlagSkipACL
	r.commit(0, 0, set("/p", ""))
	r.expectRead(evesConn, get("/p/a"), wire.NoAuth)
	if d := r.Stats(); d.SkipACL || !d.HasPrivateZnodes || !slices.Equal(d.RootACL, wire.OpenACL) {
		t.Errorf("SkipACL = %t, HasPrivateZnodes = %t, RootACL = %v; want false, true, and the open ACL", d.SkipACL, d.HasPrivateZnodes, d.RootACL)
	}
}

func TestCachedList_ServesNobodyWhoMayNotReadIt(t *testing.T) {
	r := withPrivateZnode(t)
	for i := range minPackedListLength {
		r.commit(0, 0, create(fmt.Sprint("/p/", i), ""))
	}
	list := &wire.ListChildren{Path: "/p", More: true, Data: true}
	r.expectRead(evesConn, &wire.ListChildren{Path: "/p"}, wire.OK) // names need no permission on the children
	r.view.skipACL = true
	r.expectRead(evesConn, list, wire.OK)
	r.view.skipACL = false
	r.expectRead(evesConn, list, wire.NoAuth)
	r.expectRead(bobsConn, list, wire.OK)
	r.expectRead(evesConn, list, wire.NoAuth)
	r.ask(bobsConn, read(1, 0, listed("/p/a")))
	r.expect(bobsConn, "1@1004 [] 0")
	r.commit(evesConn, 1, &wire.SetACL{Path: "/p/a", ACL: privateACL[1:]})
	r.expectRead(bobsConn, list, wire.NoAuth)
}

func TestChunkedApply_WithholdsTheEventOfAZnodeThatItMakesPrivate(t *testing.T) {
	const chunks = 20
	for before := range chunks { // the number of chunks before the watch is set
		r := withPrivateZnode(t)
		q := &wire.Multi{Ops: []wire.Request{&wire.Create{Kind: wire.OpCreate, Path: "/new", ACL: privateACL}, set("/p", ""), set("/p", "")}}
		r.BeginChunkedApply(&schema.Record{Zxid: r.zxid + 1, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Request: q}, 1)
		for n := 0; r.InProgress(); n++ {
			if n == before {
				r.ask(evesConn, read(1, 0, &wire.Exists{Path: "/new", Watch: true}))
				r.expect(evesConn, "1@4 NoNode")
			}
			r.RunNextChunk()
		}
		r.expect(evesConn)
	}
}

func TestInspect_ShowsOnlyWhatTheUserMayRead(t *testing.T) {
	r := withPrivateZnode(t)
	if got := r.Inspect(&Inspect{Path: "/p/a", Auth: []wire.ID{eve}}); !reflect.DeepEqual(got, &InspectResult{Code: wire.NoAuth}) {
		t.Errorf("without READ: got %+v, want only NoAuth", got)
	}
	for user, want := range map[wire.ID]struct{ known, readsAll bool }{
		bob:                                 {known: true, readsAll: true},
		{Scheme: "super"}:                   {known: true, readsAll: true},
		eve:                                 {known: true},
		{Scheme: "digest", ID: "bob:wrong"}: {},
	} {
		got := r.Inspect(&Inspect{Path: "/p", Auth: []wire.ID{user}, Summarize: []string{"a"}, CheckReadAll: true, CheckUserInAnyACL: true})
		if got.IsKnownUser != want.known || got.CanReadAll != want.readsAll || !slices.Equal(got.Children, []string{"a"}) {
			t.Errorf("%v: got %+v, want %+v and the child a", user, got, want)
		}
		if child := got.Summaries[0]; (child.Code == wire.OK) != want.readsAll || (child.Stat != wire.Stat{}) != want.readsAll {
			t.Errorf("%v: the private child is %+v, want readable = %t", user, child, want.readsAll)
		}
	}
	r.commit(evesConn, 1, create("/p/a/open", ""))
	const allButDelete = wire.PermAll &^ wire.PermDelete
	for path, want := range map[string]wire.Perm{"/p/a": wire.PermRead | wire.PermDelete, "/p/a/open": allButDelete, "/zookeeper": allButDelete} {
		if got := r.Inspect(&Inspect{Path: path, Auth: []wire.ID{bob}}).Permissions; got != want {
			t.Errorf("the permissions on %s are %s, want %s", path, got.Letters(), want.Letters())
		}
	}
}

// The admin server hides a listed path by these ACLs.
func TestLists_HaveTheACLsThatRestrictTheirPaths(t *testing.T) {
	const path = "/p/a/e"
	r := withPrivateZnode(t)
	r.commit(evesConn, 1, ephemeral(path))
	got := map[string][][]wire.ACL{"a busy path": r.SampleWatches(&SampleWatches{Paths: []string{path}}).RestrictiveACLs[path]}
	r.expectRead(bobsConn, watched(path), wire.OK)
	got["a sampled watch"] = r.SampleWatches(&SampleWatches{}).RestrictiveACLs[path]
	got["the watchers"] = r.Inspect(&Inspect{Path: path, MaxWatchers: 1}).Watchers.RestrictiveACLs
	for _, list := range []Lists{ListSessions, ListWatchesBySession, ListWatchesByPath, ListWatchesByKind} {
		got[fmt.Sprint("list ", list)] = r.List(list, func(int) {}).RestrictiveACLs[path]
	}
	for what, acls := range got {
		if !reflect.DeepEqual(acls, [][]wire.ACL{privateACL}) {
			t.Errorf("%s: the ACLs are %v, want that of the parent", what, acls)
		}
	}
}

func TestLists_NoticeTheFirstPrivateZnodeDuringAPause(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.commit(1, 1, ephemeral("/e"))
	if d := r.List(ListSessions, func(int) { r.commit(0, 0, &wire.SetACL{Path: "/e", ACL: privateACL}) }); !d.HasPrivateZnodes {
		t.Error("HasPrivateZnodes is false, although a listed znode is private")
	}
}

func TestTraceNotes_ExplainRefusalsOnlyDuringATrace(t *testing.T) {
	r := withPrivateZnode(t)
	r.expectRead(evesConn, &wire.AddWatch{Path: "/p/a"}, wire.OK)
	refusals := func(tracing bool) *TraceNotes {
		r.SetTracing(func() bool { return tracing })
		r.ask(evesConn, read(1, 0, &wire.ListChildren{Path: "/p", More: true, Data: true}), read(2, 0, get("/p/a")), read(3, 0, get("/p")),
			read(4, 0, &wire.MultiRead{Ops: []wire.Request{get("/p/a")}}))
		r.HandleRequests(&Requests{Conn: evesConn, Auth: local, Items: []QueuedRequest{read(5, 0, get("/p/a"))}})
		r.commit(evesConn, 6, &wire.Check{Path: "/p/a"})
		r.commit(evesConn, 7, set("/p/a", ""))
		return r.delivery(evesConn).TraceNotes
	}
	notes, auth := refusals(true), []wire.ID{local[0], eve}
	for i, want := range []*Failure{
		{From: 0, To: 1, Auth: auth, ACLPath: "/p/a"},
		{From: 1, To: 2, Auth: auth},
		nil,
		{From: 3, To: 4, Auth: auth},
		{From: 4, To: 5, Auth: local},
		{From: 5, To: 6, Auth: auth, ACLPath: "/p/a", Missing: wire.PermRead},
		nil,
	} {
		if got := notes.FailureOf(i); !reflect.DeepEqual(got, want) {
			t.Errorf("reply %d is explained by %+v, want %+v", i, got, want)
		}
	}
	if want := []WithheldEvent{{Type: wire.EventNodeDataChanged, Path: "/p/a", Auth: auth}}; !reflect.DeepEqual(notes.Withheld, want) {
		t.Errorf("the withheld events are %+v, want %+v", notes.Withheld, want)
	}
	if notes := refusals(false); notes != nil || notes.FailureOf(0) != nil {
		t.Errorf("without a trace, the notes are %+v, want none", notes)
	}
}

func TestOperatorWrite_IsReportedOnlyAfterAPermittedWrite(t *testing.T) {
	r := withPrivateZnode(t)
	r.SetAudit(nil)
	var got []OperatorWrite
	r.OnOperatorWrite(func(w OperatorWrite) { got = append(got, w) })
	r.connect(3, 0x30, bob, wire.ID{Scheme: "digest", ID: "eve:wrong"}, wire.ID{Scheme: "sasl", ID: "ann"})
	r.ask(3, read(1, 0, wire.ActionImport.Declare("/p")))
	r.commit(3, 2, set("/p/a", ""))
	r.commit(3, 3, &wire.Multi{Ops: []wire.Request{set("/p/a", "")}})
	r.connect(4, 0x40)
	r.ask(4, read(1, 0, &wire.Exists{Path: "/missing"}))
	r.commit(4, 2, set("/p", ""))
	if len(got) > 0 {
		t.Errorf("refused and undeclared writes are reported: %+v", got)
	}
	r.commit(3, 4, set("/p", ""))
	want := []OperatorWrite{{Action: wire.ActionImport, Path: "/p", Address: "127.0.0.1", Users: []string{"bob", "eve(unproven)", "ann"}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestWatchers_AreBounded(t *testing.T) {
	r := withPrivateZnode(t)
	r.expectRead(bobsConn, watched("/p"), wire.OK)
	r.expectRead(evesConn, watched("/p"), wire.OK)
	if got := r.Inspect(&Inspect{Path: "/p", MaxWatchers: 1}).Watchers; len(got.Paths) != 1 || !got.Truncated {
		t.Errorf("got %+v, want one of the two watchers, and Truncated", got)
	}
}

func TestKeeper_CountsAndListsNothingBelowAVirtualZnode(t *testing.T) {
	r := withPrivateZnode(t)
	r.flags = schema.FlagFromZooKeeper // which may have stored znodes there
	for _, path := range []string{"/keeper", wire.FeaturesPath, wire.FeaturesPath + "/hidden"} {
		r.commit(0, 0, create(path, ""))
	}
	r.flags = 0
	r.commit(0, 0, set("/p", ""))
	r.ask(evesConn, read(1, 0, &wire.GetAllChildrenNumber{Path: wire.FeaturesPath}), read(2, 0, &wire.ListRecursive{Path: wire.FeaturesPath, Limit: 9}))
	r.expect(evesConn, "1@8 0", "2@8 []")
}

func TestMultiRead_RefusesWhatExceedsItsLimits(t *testing.T) {
	r := withPrivateZnode(t)
	reads := func(n int) wire.Request { return &wire.MultiRead{Ops: slices.Repeat([]wire.Request{get("/p/a")}, n)} }
	for _, limits := range []MultiReadLimits{{MaxOps: 1}, {MaxPayloadBytes: int64(len("secret"))}} {
		r.reader.multiReadLimits = limits
		r.expectRead(bobsConn, get("/p"), wire.OK) // does not make it a Keeper client, which has other limits
		r.expectRead(bobsConn, reads(1), wire.OK)
		r.expectRead(bobsConn, reads(2), wire.BadArguments)
	}
	r.expectRead(bobsConn, get(wire.FeaturesPath), wire.OK)
	r.expectRead(bobsConn, &wire.MultiRead{Ops: []wire.Request{set("/p", "")}}, wire.MarshallingError)

	r.commit(evesConn, 1, set("/p/a", string(make([]byte, 1<<20))))
	r.ask(bobsConn, read(1, 0, reads(600)))
	if last := r.delivery(bobsConn).Replies[0].Body.(*wire.MultiReadReply).Results[599]; last.Err != wire.BadArguments {
		t.Errorf("the 600th MiB of Keeper's multiRead gets %v, want BadArguments", last.Err)
	}
}

func TestOperatorWrite_ReportsOnlyAClientsSuccessfulReconfig(t *testing.T) {
	r := withPrivateZnode(t)
	reconfigure := func(session wire.SessionID, code wire.ErrorCode) {
		r.zxid++
		auth := []wire.ID{{Scheme: "super"}, {Scheme: "digest", ID: "root:1"}, {Scheme: "digest", ID: "ann:2"}}
		r.Apply(&schema.Record{Zxid: r.zxid, ClusterVersion: schema.MaxClusterVersion, Op: wire.OpReconfigured, Session: session, Auth: auth,
			Body: schema.ReconfigResult{Err: code}.Encode()})
		if auth[2].ID != "ann:2" {
			t.Errorf("the audit has changed the connection's identities to %v", auth)
		}
	}
	r.expectRead(evesConn, wire.ActionImport.Declare("/p"), wire.NoNode) // nobody listens yet
	reconfigure(0x30, wire.OK)
	r.SetAudit(func(*schema.Record, *znode.Txn, *znode.Outcome, bool) {})
	reconfigure(0x30, wire.OK)
	var got []OperatorWrite
	r.OnOperatorWrite(func(w OperatorWrite) { got = append(got, w) })
	reconfigure(0, wire.OK)
	reconfigure(0x30, wire.NoAuth)
	reconfigure(0x30, wire.OK)
	if len(got) != 1 || !slices.Equal(got[0].Users, []string{"root", "ann(unproven)"}) {
		t.Errorf("got %+v, want one reconfiguration by root and ann", got)
	}
}

func TestSessionMoved_EndsOnlyAnOlderConnection(t *testing.T) {
	r := withPrivateZnode(t)
	r.ExpireLocalSession(&ExpireLocalSession{Session: 0x99})
	r.SessionMoved(&SessionMoved{Session: 0x99, Generation: r.generation})
	r.SessionMoved(&SessionMoved{Session: 0x20, Generation: r.generation})
	r.expect(evesConn)
	r.SessionMoved(&SessionMoved{Session: 0x20, Generation: r.generation + 1})
	r.expect(evesConn, "ended: session moved to another server")
}

func TestConfigZnode_ShowsClientsOnlyTheFilteredMembership(t *testing.T) {
	r := newHarness(t)
	r.Responder = New(znode.New(), 0, "server.1=a:1:2")
	r.SetConfigFilter(func(string) string { return "filtered" })
	r.connect(1, 0x10)
	r.ask(1, read(1, 0, get(znode.ConfigPath)))
	r.expect(1, `1@1 "filtered" v-1`)
}
