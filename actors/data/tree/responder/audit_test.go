package responder

import (
	"fmt"
	"slices"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestAudit_MarksWritesOfLocalClients: the writes of this server's clients are marked as such, also when the client has
// disconnected before the answer.
func TestAudit_MarksWritesOfLocalClients(t *testing.T) {
	var told []string
	r := newHarness(t)
	r.SetAudit(func(rec *schema.Record, txn *znode.Txn, out *znode.Outcome, here bool) {
		told = append(told, fmt.Sprintf("%v %v %v %d", rec.Op, out.Err, here, len(txn.Changes)))
	})
	expect := func(want ...string) {
		t.Helper()
		if !slices.Equal(told, want) {
			t.Errorf("the audit gets %q, not %q", told, want)
		}
		told = nil
	}
	r.connect(1, 0x10)
	r.commit(1, 1, create("/a", ""))
	r.commit(1, 2, create("/a", ""))
	expect("createSession Ok true 0", "create Ok true 2", "create NodeExists true 0")

	cn := *r.table.conns[1]
	order := func(g schema.SessionGeneration, q wire.Request) {
		r.zxid++
		r.Apply(&schema.Record{Zxid: r.zxid, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Session: 0x10, SessionGeneration: g,
			Auth: cn.auth, Request: q})
	}
	r.Detach(1)
	order(cn.generation, set("/a", "x"))
	order(cn.generation+1, set("/a", "y")) // a write from another server, to which the session has moved
	order(0, &wire.CloseSession{})
	expect("setData Ok true 1", "setData Ok false 1", "closeSession Ok false 0")
	if len(r.audit.generations) != 0 {
		t.Errorf("the auditor still has sessions %v, want none after they are closed", r.audit.generations)
	}

	r.connect(2, 0x20)
	told = nil
	large := set("/none", "x")
	r.AnswerWhenApplied(&AwaitZxid{&DryRun{Conn: 2,
		Record: schema.Record{Op: large.Op(), Session: 0x20, SessionGeneration: r.table.conns[2].generation, Cxid: 3, Request: large}}, r.tree.AppliedZxid()})
	expect("setData NoNode true 0") // the dry run failed, so no transaction reached the WAL
}

// TestAudit_ReconfigMarksUnverifiedDigestNames: in a reconfig, a digest user name is marked as unverified if no ACL
// contains it.
func TestAudit_ReconfigMarksUnverifiedDigestNames(t *testing.T) {
	var told [][]wire.ID
	r := newHarness(t)
	r.SetAudit(func(rec *schema.Record, _ *znode.Txn, _ *znode.Outcome, _ bool) { told = append(told, rec.Auth) })
	known, invented := wire.ID{Scheme: "digest", ID: "bob:x"}, wire.ID{Scheme: "digest", ID: "eve:y"}
	r.commit(0, 1, &wire.Create{Kind: wire.OpCreate, Path: "/a", ACL: []wire.ACL{{Perms: wire.PermAll, ID: known}}})
	told = nil
	for _, auth := range [][]wire.ID{{known, invented}, {{Scheme: "super"}, {Scheme: "digest", ID: "super:z"}, invented}} {
		r.zxid++
		r.Apply(&schema.Record{Zxid: r.zxid, ClusterVersion: schema.MaxClusterVersion, Op: wire.OpReconfigured, Auth: auth,
			Body: schema.ReconfigResult{Err: wire.NoAuth}.Encode()})
	}
	if want := "[[{digest bob:x} {digest eve(unproven)}] [{super } {digest super:z} {digest eve(unproven)}]]"; fmt.Sprint(told) != want {
		t.Errorf("the audit gets %v, want %s", told, want)
	}
}
