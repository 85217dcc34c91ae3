package history

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// The oracle is the whole tree.
func TestNeededZnodes_GiveEveryRecordItsResult(t *testing.T) {
	var all, loaded int
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		path := func() (p string) {
			for range 1 + random.IntN(3) {
				p += []string{"/a", "/b", "/c", "/d", "/s0000000003"}[random.IntN(5)]
			}
			return p
		}
		var request func(inMulti bool) wire.Request
		request = func(inMulti bool) wire.Request {
			switch n := random.IntN(20); {
			case n < 9:
				return createOf(path(), "", wire.ModePersistent)
			case n < 11:
				return createOf(path(), "", wire.ModeEphemeral)
			case n < 13:
				return createOf(path()+"/s", "", wire.ModePersistentSequential)
			case n < 17 || inMulti:
				return &wire.Delete{Path: path(), Version: -1}
			case n < 18:
				return multi(request(true), request(true))
			case n < 19 && random.IntN(4) == 0:
				return &wire.RemoveRecursive{Path: path(), Limit: 4}
			}
			return &wire.SetData{Path: path(), Version: 0}
		}
		const session, before = 7, 400
		records := []*schema.Record{{Op: wire.OpCreateSession, Request: &wire.CreateSession{Timeout: 1000}}}
		for range before + 12 {
			r := request(false)
			records = append(records, &schema.Record{Op: r.Op(), Request: r})
		}
		records[before+6] = &schema.Record{Op: wire.OpCloseSession}
		apply := func(tree *znode.Tree, r *schema.Record) string {
			txn, out := znode.Evaluate(tree, r)
			tree.ApplyTxn(r, &txn, nil)
			return fmt.Sprint(Query{Path: "/", Recursive: true}.matchingChanges(r, &txn, &out))
		}
		whole, needed := znode.New(), newNeededZnodes("/a/a")
		for i, r := range records {
			r.Zxid, r.ClusterVersion = wire.Zxid(i+1), schema.MaxClusterVersion
			if i <= before+6 {
				r.Session = session
			}
			if i < before {
				apply(whole, r)
			} else {
				needed.addRecord(r)
			}
		}
		l := znode.NewLoader()
		for path, z := range whole.All() {
			if all++; needed.includes(path, z) && l.AddNode(path, z) {
				loaded++
			}
		}
		l.AddSession(session, schema.Session{Timeout: 1000})
		part := l.Tree(before, schema.MaxClusterVersion)
		for _, r := range records[before:] {
			got, want := apply(part, r), apply(whole, r)
			if got != want && r.Op != wire.OpCloseSession { // which also lists ephemerals that nobody has asked for
				t.Fatalf("seed %d, zxid %v: got %s, want %s", seed, r.Zxid, got, want)
			}
		}
	}
	if loaded > all*3/4 {
		t.Errorf("%d of %d znodes were loaded, want fewer", loaded, all)
	}
}
