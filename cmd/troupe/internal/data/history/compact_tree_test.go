package history

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// randomLog has writes of every kind, on few paths, so that they depend on each other.
type randomLog struct {
	*rand.Rand
	tree *znode.Tree // after the records so far
}

func (l randomLog) path() (p string) {
	for range 1 + l.IntN(3) {
		p += []string{"/a", "/b", "/c", "/s0000000002"}[l.IntN(4)]
	}
	return p
}

func (l randomLog) operation() wire.Request {
	path, version := l.path(), []int32{-1, -1, 0, 1}[l.IntN(4)]
	data, acl := []byte(strings.Repeat(fmt.Sprint(l.IntN(10)), l.IntN(5))), wire.OpenACL
	if l.IntN(6) == 0 {
		acl = []wire.ACL{{Perms: wire.PermAll &^ (1 << l.IntN(5)), ID: acl[0].ID}}
	}
	create := &wire.Create{Kind: wire.OpCreate, Path: path, Data: data, ACL: acl}
	switch n := l.IntN(100); {
	case n < 30:
	case n < 36:
		create.Mode = wire.ModeEphemeral
	case n < 44:
		create.Path, create.Mode = path+"/s", wire.ModePersistentSequential
	case n < 47:
		create.Mode = wire.ModeContainer
	case n < 65:
		return &wire.Delete{Path: path, Version: version}
	case n < 82:
		return &wire.SetData{Path: path, Data: data, Version: version}
	case n < 88:
		return &wire.SetACL{Path: path, ACL: acl, Version: version, InMulti: true}
	case n < 91:
		return &wire.RaiseVersions{Path: path, Version: 1, Aversion: 1, NextSequence: 2}
	case n < 94:
		return &wire.TryRemove{Path: path, Version: version}
	case n < 95:
		return &wire.RemoveRecursive{Path: path, Limit: 100}
	case n < 97:
		return &wire.Check{Path: path, Version: version}
	default:
		check := &wire.CheckStat{Path: path, Version: -1}
		if z, children := l.tree.Lookup(path); z != nil {
			check.Stat = z.Stat(children)
		}
		return check
	}
	return create
}

func (l randomLog) next() *schema.Record {
	r := &schema.Record{Zxid: l.tree.AppliedZxid() + 1, ClusterVersion: schema.MaxClusterVersion, Session: wire.SessionID(1 + l.IntN(2)),
		Flags: schema.FlagEnforceQuota}
	r.Time = int64(r.Zxid)
	path := l.path()
	switch z, _ := l.tree.Lookup(path); {
	case !l.tree.HasSession(r.Session):
		r.Request = &wire.CreateSession{Timeout: 1000}
	case l.IntN(40) == 0:
		r.Op = wire.OpCloseSession
		return r
	case z != nil && z.Kind == wire.Container:
		r.Session, r.Request = 0, &wire.DeleteContainer{Path: path, Czxid: z.Czxid, Mtime: z.Mtime}
	case l.IntN(200) == 0:
		r.Request = multi(createOf(quotaRoot+"/b", "", 0), createOf(quotaRoot+"/b/zookeeper_stats", "", 0),
			createOf(quotaRoot+"/b/zookeeper_limits", "count=-1,bytes=-1=;byteHardLimit=15;countHardLimit=9", 0))
	case l.IntN(50) == 0:
		r.Flags, r.Request = r.Flags|schema.FlagMemoryFull, multi(l.operation())
	case l.IntN(4) == 0:
		r.Request = multi(l.operation(), l.operation())
	default:
		r.Request = l.operation()
	}
	r.Op = r.Request.Op()
	return r
}

// describe returns one sorted line for each change, because the znodes of a recursive removal are in no order.
func describe(changes []Change) (all []string) {
	for _, c := range changes {
		line, _ := json.Marshal([]any{c.Zxid, c.Operation, c.Path, c.Result, c.Old, c.New, c.Requested})
		all = append(all, string(line))
	}
	slices.Sort(all)
	return all
}

// changesOn applies a record to a server's tree, and returns the changes that a query has to list.
func changesOn(tree *znode.Tree, q Query, r *schema.Record) []Change {
	txn, out := znode.Evaluate(tree, r)
	changes := q.matchingChanges(r, &txn, &out)
	value := func(c Change) *ZnodeValue {
		if z, _ := tree.Lookup(c.Path); q.IncludeValues && c.Result == "ok" {
			return valueOf(z)
		}
		return nil
	}
	for i, c := range changes {
		changes[i].Old = value(c)
	}
	tree.ApplyTxn(r, &txn, nil)
	for i, c := range changes {
		changes[i].New = value(c)
	}
	return changes
}

// The oracle is a server's tree.
func TestCompactTree_GivesEveryRecordItsResult(t *testing.T) {
	const length = 300
	results := make(map[string]bool)
	for seed := range uint64(300) {
		l, checkpoint := randomLog{rand.New(rand.NewPCG(seed, 0)), znode.New()}, znode.New()
		q := Query{Path: []string{"/", "/zookeeper", l.path(), l.path(), l.path()}[l.IntN(5)], Recursive: l.IntN(2) == 0, IncludeValues: l.IntN(2) == 0}
		if l.IntN(2) == 0 {
			q.FromZxid = wire.Zxid(l.IntN(length))
			q.ToZxid = q.FromZxid + 100
		}
		checkpointAt := wire.Zxid([]int{0, l.IntN(length), length - 10}[l.IntN(3)])
		var records []*schema.Record
		var want []Change
		for range length {
			r := l.next()
			records = append(records, r)
			if changes := changesOn(l.tree, q, r); r.Zxid <= checkpointAt {
				applyTo(checkpoint, r)
			} else if q.hasZxid(r.Zxid) {
				want = append(want, changes...)
			}
		}
		got := slices.DeleteFunc(scanOn(checkpoint, q, records).history.Changes, func(c Change) bool { return c.Result == "" })
		if got, want := describe(got), describe(want); !slices.Equal(got, want) {
			t.Fatalf("seed %d, %+v, checkpoint at %v:\ngot\n%s\nwant\n%s", seed, q, checkpointAt, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		for _, c := range want {
			results[c.Result] = true
		}
	}
	for _, code := range []wire.ErrorCode{wire.OK, wire.NoNode, wire.NodeExists, wire.NoAuth, wire.BadVersion, wire.NotEmpty, wire.QuotaExceeded, wire.SystemError} {
		if !results[result(code)] {
			t.Errorf("no listed request has the result %s", result(code))
		}
	}
}

func TestCompactTree_TakesFewBytesForAZnode(t *testing.T) {
	const znodes = 100_000
	liveBytes := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, c := range []struct {
		checkpoint wire.Zxid
		maxEach    int64
	}{{checkpoint: 0, maxEach: 50}, {checkpoint: 9, maxEach: 1}} {
		before := liveBytes()
		tree := newCompactTree(newDetails(Query{Path: "/dir", Recursive: true, IncludeValues: true}, c.checkpoint), cmp.Or(c.checkpoint, 1))
		for i := range znodes {
			tree.load(fmt.Sprint("/dir/n", i), &schema.Znode{Data: make([]byte, 100), ACL: &wire.OpenACL})
		}
		if used := liveBytes() - before; used > c.maxEach*znodes || tree.counters[keyOf("/dir")].children != znodes {
			t.Errorf("%+v: %d znodes take %d bytes", c, tree.counters[keyOf("/dir")].children, used)
		}
		runtime.KeepAlive(tree)
	}
}
