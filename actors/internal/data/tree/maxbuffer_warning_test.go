package tree

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

func mustApply(t *testing.T, tree *Tree, q wire.Request) {
	t.Helper()
	r := sessions.NewInternalRecord(1, 1, q)
	r.Zxid = tree.o.Tree.AppliedZxid() + 1
	r.ClusterVersion = schema.MaxClusterVersion
	r.Flags = schema.FlagLocalSession
	if out := tree.Apply(&r); out.Err != wire.OK {
		t.Fatalf("%v: %v", q.Op(), out.Err)
	}
}

func TestMaxBufferWarning_ComesOnceBeforeAZnodeIsUnreadable(t *testing.T) {
	const maxBuffer = 10_000
	var log logtest.Buffer
	options := Options{Tree: znode.New(), Log: zerolog.New(&log), Keeper: responder.KeeperInfo{MaxRequestSize: maxBuffer}}
	tree := New(options)
	apply := func(q wire.Request) {
		t.Helper()
		mustApply(t, tree, q)
		tree.warnOfLargeZnodes()
	}
	expect := func(when, wantLog string, wantNear int, wantListed ...string) {
		t.Helper()
		var logged, listed []string
		for _, e := range log.Entries(t) {
			logged = append(logged, fmt.Sprint(e["code"], " ", e["path"]))
		}
		stats := tree.Stats()
		for _, z := range stats.LargeZnodes {
			listed = append(listed, fmt.Sprint(z.Path, " ", z.Part, " ", z.Percent))
		}
		if strings.Join(logged, ", ") != wantLog || stats.ZnodesNearMaxBuffer != wantNear || fmt.Sprint(listed) != fmt.Sprint(wantListed) {
			t.Errorf("%s: logged %q, counted %d, listed %q; want %q, %d, %q", when, logged, stats.ZnodesNearMaxBuffer, listed, wantLog, wantNear, wantListed)
		}
	}
	child := func(i int) string { return fmt.Sprintf("/list/%096d", i) } // 100 bytes in a reply
	createChildren := func(from, to int) {
		for i := from; i < to; i++ {
			apply(&wire.Create{Kind: wire.OpCreate, Path: child(i), ACL: wire.OpenACL})
		}
	}
	apply(&wire.Create{Kind: wire.OpCreate, Path: "/list", ACL: wire.OpenACL})
	apply(&wire.Create{Kind: wire.OpCreate, Path: "/value", Data: make([]byte, 6000), ACL: wire.OpenACL})
	createChildren(0, 79)
	expect("below 80 %", "", 0, "/list children 79", "/value value 60")

	const near = "znode_near_maxbuffer /list"
	createChildren(79, 80)
	apply(&wire.Delete{Path: child(79), Version: -1})
	createChildren(79, 99)
	expect("up to the limit", near, 1, "/list children 99", "/value value 60")

	createChildren(99, 100)
	apply(&wire.SetData{Path: "/value", Data: make([]byte, 9000), Version: -1})
	const all = near + ", znode_over_maxbuffer /list, znode_near_maxbuffer /value"
	expect("over the limit", all, 2, "/list children 100", "/value value 90")

	apply(&wire.Delete{Path: "/value", Version: -1})
	tree = New(options)
	tree.warnOfLargeZnodes()
	expect("after a restart", all+", znode_over_maxbuffer /list", 1, "/list children 100")
}
