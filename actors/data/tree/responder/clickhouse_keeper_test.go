package responder

import (
	"fmt"
	"testing"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// newKeeper returns a Responder that announces all features.
func newKeeper(t testing.TB) *harness {
	r := newHarness(t)
	r.SetKeeperInfo(KeeperInfo{Features: wire.AllFeatures, MaxRequestSize: 1000, AvailabilityZone: "eu-1"})
	return r
}

func listed(path string) *wire.ListChildren { return &wire.ListChildren{Path: path, More: true} }

// TestKeeper_VirtualZnodesAreReadableButNotListed: Keeper's virtual paths can be read, but appear in no child list.
func TestKeeper_VirtualZnodesAreReadableButNotListed(t *testing.T) {
	r := newKeeper(t)
	r.view.config = "server.1=a:2888:3888:participant;0.0.0.0:2181\nserver.2=[::1]:2888:3888:observer|b:2888:3888:observer;2181\nserver.3=c:2888\nversion=0"
	r.connect(1, 1)
	r.commit(1, 1, create("/keeper", ""))
	r.ask(1, read(2, 0, get(znode.KeeperFeatureFlagsPath)), read(3, 0, get(znode.APIVersionPath)),
		read(4, 0, get(znode.MaxRequestSizePath)), read(5, 0, get(znode.KeeperAvailabilityZonePath)),
		read(6, 0, &wire.GetChildren{Path: "/keeper"}), read(7, 0, &wire.Exists{Path: znode.KeeperFeatureFlagsPath}),
		read(8, 0, &wire.GetChildren{Path: znode.KeeperFeatureFlagsPath}),
		read(9, 0, &wire.GetAllChildrenNumber{Path: znode.KeeperFeatureFlagsPath}),
		read(10, 0, &wire.GetACL{Path: znode.KeeperFeatureFlagsPath}), read(11, 0, &wire.GetAllChildrenNumber{Path: "/"}),
		read(12, 0, get("/keeper/other")), read(13, 0, get(znode.KeeperConfigPath)))
	r.expect(1, "1@2 /keeper", `2@2 "\xff\xfe" v0`, `3@2 "3" v0`, `4@2 "1000" v0`, `5@2 "eu-1" v0`, "6@2 []", "7@2 v0", "8@2 []",
		"9@2 0", "10@2 [{1 {world anyone}}]",
		"11@2 4", "12@2 NoNode", `13@2 "server.1=a:2888;participant;1\nserver.2=[::1]:2888;learner;1\nserver.3=c:2888;participant;1" v0`)
}

// TestKeeper_FeaturesAppearAfterATakeover: feature flags appear, and fire watches, with the first transaction that
// is not ZooKeeper's. Data that a client had stored at those paths is visible only to operators.
func TestKeeper_FeaturesAppearAfterATakeover(t *testing.T) {
	r := newKeeper(t)
	old := func(q wire.Request) {
		r.zxid++
		r.Apply(&schema.Record{Zxid: r.zxid, ClusterVersion: schema.ClusterVersionOfMigratedTxns, Op: q.Op(), Request: q,
			Flags: schema.FlagExtendedTypes | schema.FlagFromZooKeeper})
	}
	r.connect(1, 1)
	r = &harness{TB: t, Responder: New(znode.New(), 0, ""), sent: map[watch.ConnID][]string{}}
	r.SetKeeperInfo(KeeperInfo{Features: wire.AllFeatures, MaxRequestSize: 1000})
	r.Attach(&Attach{Conn: 1, Session: 1, Generation: 1, Auth: local, Password: []byte("local")})
	r.collect()
	r.sent = map[watch.ConnID][]string{}
	old(create("/keeper", ""))
	old(create(znode.KeeperFeatureFlagsPath, "\xff\xff"))
	old(create(znode.KeeperConfigPath, "other"))
	old(create("/keeper/mine", ""))
	r.ask(1, read(1, 0, &wire.Exists{Path: znode.KeeperFeatureFlagsPath, Watch: true}), read(2, 0, get(znode.KeeperFeatureFlagsPath)),
		read(3, 0, &wire.GetChildren{Path: "/keeper", WithStat: true}),
		read(4, 0, &wire.GetAllChildrenNumber{Path: "/keeper"}), read(5, 0, &wire.ListRecursive{Path: "/keeper", Limit: 9}),
		read(6, 0, &wire.Exists{Path: znode.APIVersionPath, Watch: true}))
	r.expect(1, "1@4 NoNode", "2@4 NoNode", "3@4 [mine] 1", "4@4 1", "5@4 [/keeper/mine]", "6@4 NoNode")
	if f := r.Inspect(&Inspect{Path: znode.KeeperFeatureFlagsPath, Auth: local}); string(f.Data) != "\xff\xff" {
		t.Errorf("Inspect returned %+v, want the stored data ff ff", f)
	}
	old(set(znode.KeeperFeatureFlagsPath, "\xff"))
	r.expect(1)
	r.commit(0, 0, create("/first", ""))
	r.ask(1, read(7, 0, get(znode.KeeperFeatureFlagsPath)))
	r.expect(1, "event 1 "+znode.KeeperFeatureFlagsPath, "event 1 "+znode.APIVersionPath, `7@6 "\xff\xfe" v0`)
	r.commit(0, 0, &wire.Delete{Path: znode.KeeperFeatureFlagsPath, Version: -1})
	r.ask(1, read(8, 0, get(znode.KeeperFeatureFlagsPath)))
	r.expect(1, `8@7 "\xff\xfe" v0`)
}

// TestKeeper_MultiReadUsesKeepersFormatOnceClientHasReadFeatureFlags: the reply format and the allowed operations
// depend on whether the client has read the feature flags.
func TestKeeper_MultiReadUsesKeepersFormatOnceClientHasReadFeatureFlags(t *testing.T) {
	r := newKeeper(t)
	r.connect(1, 1)
	r.commit(1, 1, create("/a", "x"))
	plain, wide := &wire.MultiRead{Ops: []wire.Request{watched("/a"), get("/none")}}, &wire.MultiRead{Ops: []wire.Request{watched("/a"), get("/none"),
		&wire.Exists{Path: "/none"}, &wire.Exists{Path: "/a"}, &wire.GetChildren{Path: "/", WithStat: true}, listed("/a"), &wire.ListChildren{Path: "/"}}}
	r.ask(1, read(2, 0, plain), read(3, 0, wide), read(4, 0, get(znode.KeeperFeatureFlagsPath)))
	r.expect(1, "1@2 /a", "2@2 [getData Ok] [getData NoNode]", "3@2 MarshallingError", `4@2 "\xff\xfe" v0`)
	if r.table.watches.TotalWatches() != 0 {
		t.Error("a multiRead from a ZooKeeper client has set a watch")
	}
	reply := r.reader.read(r.table.conns[1], read(5, 0, wide), local)
	m, ok := reply.Body.(*wire.MultiReadReply)
	if !ok || !m.ForKeeper || r.table.watches.TotalWatches() != 1 {
		t.Fatalf("got %+v, %d watches; want a multi response in Keeper's format and one watch", reply, r.table.watches.TotalWatches())
	}
	if got := showResults(m.Results); got != " [getData Ok] [getData NoNode] [exists NoNode] [exists Ok] [getChildren2 Ok] [listWithStatsAndData Ok] [filteredList Ok]" {
		t.Errorf("got %v; want Ok for existing nodes and NoNode for missing ones", got)
	}
	var e wire.Encoder
	e.ReplyFrame(&reply)
	if n := 4 + wire.ReplyHeaderSize + m.Size(); e.Len() != n {
		t.Errorf("%d bytes, want %d", e.Len(), n)
	}
}

// TestKeeper_FilteredListNeedsReadPermissionOnChildren: filtered lists with stats and data need read permission on each
// child.
func TestKeeper_FilteredListNeedsReadPermissionOnChildren(t *testing.T) {
	r := newKeeper(t)
	r.connect(1, 1)
	r.commit(1, 1, create("/p", ""))
	r.commit(1, 2, create("/p/a", "1"))
	r.commit(1, 3, ephemeral("/p/e"))
	r.collect()
	r.sent = map[watch.ConnID][]string{}
	all := &wire.ListChildren{Path: "/p", More: true, Stats: true, Data: true}
	r.ask(1, read(4, 0, &wire.ListChildren{Path: "/p", Kind: wire.EphemeralChildren, Watch: true}),
		read(5, 0, &wire.ListChildren{Path: "/p", Kind: wire.PersistentChildren}),
		read(6, 0, all), read(7, 0, listed("/p")), read(8, 0, listed("/none")), read(9, 0, &wire.ListRecursive{Path: "/", Limit: 1000}),
		read(10, 0, &wire.ListRecursive{Path: "/none"}))
	r.expect(1, "4@4 [e] 2", "5@4 [a] 2", `6@4 [a v0 "1" e v0 ""] 2`, "7@4 [a e] 2", "8@4 NoNode",
		"9@4 [/p /p/a /p/e /zookeeper /zookeeper/config /zookeeper/quota]", "10@4 NoNode")
	r.commit(1, 11, &wire.Create{Kind: wire.OpCreate, Path: "/p/secret", ACL: []wire.ACL{{Perms: wire.PermWrite, ID: wire.ID{Scheme: "world", ID: "anyone"}}}})
	r.commit(1, 12, create("/p/secret2", ""))
	r.ask(1, read(13, 0, all), read(14, 0, listed("/p")), read(15, 0, &wire.ListRecursive{Path: "/p", Limit: 1000}),
		read(16, 0, &wire.ListRecursive{Path: "/p", Limit: 2}))
	r.collect()
	got := r.sent[1]
	if len(got) != 7 || got[0] != "event 4 /p" || got[3] != "13@6 NoAuth" || got[5] != "15@6 [/p/a /p/e /p/secret2]" {
		t.Errorf("got %q; want seven replies, starting with the watch event", got)
	}
}

// TestKeeper_LongReadsDoNotBlockOtherClients: a long list is built in chunks, between which other clients are served.
// The client gets its replies in order, and the list as of before the next transaction.
func TestKeeper_LongReadsDoNotBlockOtherClients(t *testing.T) {
	r := newKeeper(t)
	r.SetChunkSize(10)
	r.connect(1, 1)
	r.connect(2, 2)
	r.commit(1, 1, create("/p", ""))
	for i := range 30 {
		r.commit(0, 0, create(fmt.Sprintf("/p/%02d", i), ""))
	}
	r.expect(1, "1@3 /p")
	r.ask(1, read(2, 1, &wire.ListRecursive{Path: "/p", Limit: 1000}), read(3, 1, get("/p")))
	if !r.HasPendingLongReads() {
		t.Fatal("the long read is not scheduled before the next record")
	}
	for _, l := range r.TakeLongReads() {
		r.BeginRead(l, 1)
		rounds := 0
		for done := false; !done; rounds++ {
			_, done = r.RunNextChunk()
			r.ask(2, read(wire.Xid(rounds), 0, get("/p")))
			r.collect()
			if len(r.sent[2]) != rounds+1 || !done && len(r.sent[1]) > 0 {
				t.Fatalf("round %d: %q, %q; want connection 2 served in every round while connection 1 waits", rounds, r.sent[1], r.sent[2])
			}
		}
		if rounds < 2 {
			t.Errorf("the list was built in %d chunks, want at least 2", rounds)
		}
	}
	if got := r.sent[1]; len(got) != 2 || len(got[0]) < 30*len("/p/00 ") || got[1] != `3@33 "" v0` {
		t.Errorf("got %q; want the full listing, then the next reply", got)
	}
	r.sent = map[watch.ConnID][]string{}
	r.ask(1, read(4, 1, listed("/p")), read(5, 1, &wire.ListChildren{Path: "/p", Kind: wire.EphemeralChildren}), read(6, 1, get("/p")))
	r.Detach(1)
	for _, l := range r.TakeLongReads() {
		for r.BeginRead(l, 100); ; {
			if _, done := r.RunNextChunk(); done {
				break
			}
		}
	}
	if r.InProgress() {
		t.Error("the long read of a disconnected client has not finished")
	}
}
