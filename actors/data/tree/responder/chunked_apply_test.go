package responder

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// ask is a read request and the connection that sends it.
type ask struct {
	conn watch.ConnID
	item QueuedRequest
}

// TestChunkedApply_IsEquivalentToAtomicApply applies random transactions in chunks, with reads in between. Clients must
// get the same replies and events, in the same order, as if each transaction were applied at once after those reads.
func TestChunkedApply_IsEquivalentToAtomicApply(t *testing.T) {
	between := 0
	for seed := range 100 {
		rnd := rand.New(rand.NewSource(int64(seed)))
		whole, sliced := newHarness(t), newHarness(t)
		const conns = 4
		for id := watch.ConnID(1); id <= conns; id++ {
			whole.connect(id, wire.SessionID(id))
			sliced.connect(id, wire.SessionID(id))
		}
		if seed%3 == 0 {
			for _, q := range []*wire.Create{create("/zookeeper/quota/a", ""), create("/zookeeper/quota/a/zookeeper_limits", "count=9,bytes=-1"),
				create("/zookeeper/quota/a/zookeeper_stats", "")} {
				whole.commit(0, 0, q)
				sliced.commit(0, 0, q)
			}
		}
		for xid := wire.Xid(1); xid < 40; xid++ {
			rec := randomRecord(rnd, whole, xid)
			first, later := sliced.applyChunked(rnd, rec, xid)
			between += len(first)
			for _, a := range first {
				whole.ask(a.conn, a.item)
			}
			whole.zxid++
			whole.Apply(rec)
			for _, a := range later {
				whole.ask(a.conn, a.item)
			}
			whole.collect()
			sliced.collect()
			for id := watch.ConnID(1); id <= conns; id++ {
				if a, b := whole.sent[id], sliced.sent[id]; !slices.Equal(a, b) {
					t.Fatalf("seed %d, %v: connection %d got\n%q, want\n%q", seed, rec.Request, id, b, a)
				}
			}
			if a, b := whole.tree, sliced.tree; a.Digest() != b.Digest() || a.Counts() != b.Counts() || a.AppliedZxid() != b.AppliedZxid() {
				t.Fatalf("seed %d, %v: %x %+v, want %x %+v", seed, rec.Request, b.Digest(), b.Counts(), a.Digest(), a.Counts())
			}
		}
	}
	if between < 2_500 {
		t.Errorf("%d reads were answered between chunks, want at least 2500", between)
	}
}

// applyChunked applies a transaction in chunks, and sends random reads between the chunks. It returns the reads that must
// see the tree before the transaction, and those that had to wait until it was complete.
func (r *harness) applyChunked(rnd *rand.Rand, rec *schema.Record, xid wire.Xid) (first, later []ask) {
	r.zxid++
	r.BeginChunkedApply(rec, 1+rnd.Intn(3))
	held := map[watch.ConnID]bool{}
	for {
		if _, done := r.RunNextChunk(); done {
			return first, later
		}
		for range rnd.Intn(3) {
			a := ask{watch.ConnID(1 + rnd.Intn(4)), read(1000*xid+wire.Xid(len(first)+len(later)), 0, randomRead(rnd))}
			r.ask(a.conn, a.item)
			held[a.conn] = held[a.conn] || waitsForRecord(a.item.Request)
			if held[a.conn] {
				later = append(later, a)
			} else {
				first = append(first, a)
			}
		}
	}
}

// TestChunkedApply_DigestExcludesAPartlyAppliedTransaction: the digest at a zxid is correct even while the next
// transaction is partly applied, including the first one after a start.
func TestChunkedApply_DigestExcludesAPartlyAppliedTransaction(t *testing.T) {
	r := newHarness(t)
	r.commit(0, 0, create("/a", ""))
	started := New(r.tree, 0, "")
	want := started.Stats()
	m := &wire.Multi{Ops: []wire.Request{set("/a", "1"), set("/a", "2"), create("/b", "")}}
	started.BeginChunkedApply(&schema.Record{Zxid: r.zxid + 1, ClusterVersion: schema.MaxClusterVersion, Op: m.Op(), Request: m}, 1)
	for done := false; !done; _, done = started.RunNextChunk() {
		if d := started.Stats(); d.AppliedZxid != want.AppliedZxid || d.Digest != want.Digest {
			t.Errorf("%x at %v, not %x at %v", d.Digest, d.AppliedZxid, want.Digest, want.AppliedZxid)
		}
	}
}

func randomPath(rnd *rand.Rand) string {
	p := fmt.Sprintf("/%c", 'a'+rnd.Intn(3))
	if rnd.Intn(3) > 0 {
		p += fmt.Sprintf("/%c", 'a'+rnd.Intn(4))
	}
	return p
}

func randomRead(rnd *rand.Rand) wire.Request {
	path, watch := randomPath(rnd), rnd.Intn(2) == 0
	if rnd.Intn(8) == 0 {
		path = "/"
	}
	switch rnd.Intn(16) {
	case 12:
		return &wire.ListRecursive{Path: path, Limit: 100}
	case 13, 14, 15:
		return &wire.ListChildren{Path: path, Watch: watch, Kind: wire.ChildKind(rnd.Intn(3)), More: rnd.Intn(2) == 0,
			Stats: rnd.Intn(2) == 0, Data: rnd.Intn(2) == 0}
	case 0, 1, 2:
		return &wire.GetData{Path: path, Watch: watch}
	case 3, 4, 5:
		return &wire.GetChildren{Path: path, Watch: watch, WithStat: true}
	case 6, 7:
		return &wire.Exists{Path: path, Watch: watch}
	case 8:
		return &wire.GetAllChildrenNumber{Path: path}
	case 9:
		return &wire.GetEphemerals{}
	case 10:
		return &wire.AddWatch{Path: path, Mode: wire.AddWatchMode(rnd.Intn(2))}
	}
	return &wire.Watches{Kind: wire.OpRemoveWatches, Path: path, Type: wire.WatcherAny}
}

// randomRecord returns a random multi or recursive removal, or a record that opens or closes a session without a
// connection. Such sessions also send multis, so that they own ephemerals.
func randomRecord(rnd *rand.Rand, r *harness, xid wire.Xid) *schema.Record {
	rec := &schema.Record{Zxid: r.zxid + 1, ClusterVersion: schema.MaxClusterVersion, Time: int64(xid), Cxid: xid, Flags: schema.FlagExtendedTypes}
	silent := wire.SessionID(100 + rnd.Intn(2))
	switch rnd.Intn(5) {
	case 4:
		id := watch.ConnID(1 + rnd.Intn(4))
		rec.Session, rec.SessionGeneration = r.table.conns[id].session, r.table.conns[id].generation
		rec.Request = &wire.RemoveRecursive{Path: randomPath(rnd), Limit: uint32(rnd.Intn(10))}
	case 0:
		rec.Session = silent
		rec.Request = (&wire.CreateSession{Timeout: 4000})
		if r.tree.HasSession(silent) {
			rec.Request = &wire.CloseSession{}
		}
	case 1:
		if r.tree.HasSession(silent) {
			rec.Session = silent
		}
		fallthrough
	default:
		id := watch.ConnID(1 + rnd.Intn(4))
		if rec.Session == 0 {
			rec.Session, rec.SessionGeneration = r.table.conns[id].session, r.table.conns[id].generation
		}
		m := &wire.Multi{}
		touched := map[string]bool{}
		for range 1 + rnd.Intn(12) {
			m.Ops = append(m.Ops, randomOp(rnd, r.tree, touched))
		}
		rec.Request = m
	}
	rec.Op = rec.Request.Op()
	return rec
}

// randomOp returns a random operation that usually succeeds. touched maps the paths that earlier operations have
// created to true, and those that they have deleted to false.
func randomOp(rnd *rand.Rand, tree *znode.Tree, touched map[string]bool) wire.Request {
	path := randomPath(rnd)
	exists := func(p string) bool {
		if is, ok := touched[p]; ok {
			return is
		}
		z, _ := tree.Lookup(p)
		return z != nil
	}
	parent, _ := wire.SplitPath(path)
	for !exists(parent) {
		path = parent
		parent, _ = wire.SplitPath(path)
	}
	if !exists(path) {
		touched[path] = true
		q := create(path, "new")
		if parent != "/" && rnd.Intn(2) == 0 {
			q.Mode = wire.ModeEphemeral
		}
		return q
	}
	kids, _ := tree.Children(path)
	busy := slices.ContainsFunc(kids, func(name string) bool { return exists(path + "/" + name) })
	for p, is := range touched {
		up, _ := wire.SplitPath(p)
		busy = busy || is && up == path
	}
	if rnd.Intn(6) == 0 {
		for _, name := range kids {
			touched[path+"/"+name] = false
		}
		for p := range touched {
			touched[p] = touched[p] && !strings.HasPrefix(p, path+"/")
		}
		touched[path] = false
		return &wire.RemoveRecursive{Path: path, Limit: 1000}
	}
	if busy || rnd.Intn(2) == 0 {
		return set(path, "set")
	}
	touched[path] = false
	return &wire.Delete{Path: path, Version: -1}
}
