package sim

import (
	"fmt"
	"slices"
	"sort"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// In some scenarios, clients also send ClickHouse Keeper's operations. They create and remove a small subtree
// atomically, with the same value in all its znodes. So the model of the subtree is that value, or "" while it does not
// exist.

const subtree = "/t"

// subtreeAt records that the model subtree has the given value from zxid on.
type subtreeAt struct {
	zxid  wire.Zxid
	value string
}

// subtreeValue returns the value that the model expects in the ClickHouse test subtree as of zxid z.
func (c *globalHistory) subtreeValue(z wire.Zxid) string {
	if i := sort.Search(len(c.subtree), func(i int) bool { return c.subtree[i].zxid > z }); i > 0 {
		return c.subtree[i-1].value
	}
	return ""
}

// features is what a client knows of its server's feature flags.
type features int

const (
	notQueried features = iota
	featuresAbsent
	featuresAnnounced
)

// sendKeeperOp sends a random ClickHouse Keeper operation. ClickHouse sends those only if the server's feature flags
// announce them, but this client also sends them to servers that implement them and do not announce them yet.
func (c *client) sendKeeperOp() {
	w := c.w
	if c.features == notQueried || c.features == featuresAbsent && w.oneIn(2) {
		c.features = featuresAbsent
		c.sendOp(op{kind: gettingFeatures, path: znode.KeeperFeatureFlagsPath, request: &wire.GetData{Path: znode.KeeperFeatureFlagsPath}})
		return
	}
	if c.onlyReads || w.oneIn(2) {
		reads := []wire.Request{&wire.ListChildren{Path: subtree, Kind: wire.PersistentChildren}, &wire.ListRecursive{Path: subtree, Limit: 10},
			&wire.ListChildren{Path: subtree, More: true, Stats: true, Data: true}}
		if c.features == featuresAnnounced { // until the features are announced, multiRead has ZooKeeper's format
			reads = append(reads, &wire.MultiRead{Ops: reads})
		}
		c.sendOp(op{kind: opList, path: subtree, request: pick(w, reads)})
		return
	}
	c.counter++
	value := fmt.Sprintf("%d.%d", c.id, c.counter)
	create := func(below string) wire.Request {
		return &wire.Create{Kind: wire.OpCreateIfNotExists, Path: subtree + below, Data: []byte(value), ACL: wire.OpenACL}
	}
	none, remove := &wire.CheckNotExists{Path: subtree, Version: -1}, &wire.RemoveRecursive{Path: subtree, Limit: 4}
	try, check := &wire.TryRemove{Path: subtree, Version: -1}, &wire.CheckStat{Path: subtree + "/b", Stat: anyStat}
	build := func(first wire.Request) wire.Request {
		return &wire.Multi{Ops: []wire.Request{first, create(""), create("/a"), create("/a/x"), create("/b"), create("/b"), try, check}}
	}
	q := pick(w, []wire.Request{build(none), build(remove), remove, &wire.RemoveRecursive{Path: subtree, Limit: 3}, create("/b"), none, try, check})
	c.sendOp(op{kind: opBuild, path: subtree, value: value, request: q, announced: c.features == featuresAnnounced})
}

// anyStat matches every znode without children.
var anyStat = wire.Stat{Czxid: ^wire.Zxid(0), Mzxid: ^wire.Zxid(0), Pzxid: ^wire.Zxid(0), Ctime: -1, Mtime: -1, EphemeralOwner: -1,
	Version: -1, Cversion: -1, Aversion: -1, DataLength: -1}

// isKeeperRecord reports whether a record holds a ClickHouse Keeper request. Every multi counts, because the simulated
// clients use multis only for those requests.
func isKeeperRecord(r *schema.Record) bool {
	return r.Op.OfKeeper() || r.Op == wire.OpMulti && r.Session != 0
}

// keeperModelOutcome is the reference model of a ClickHouse Keeper write. It returns the expected result and the subtree's new
// value.
func keeperModelOutcome(q wire.Request, value string) (wire.ErrorCode, string) {
	switch q := q.(type) {
	case *wire.Multi:
		if code, _ := keeperModelOutcome(q.Ops[0], value); code != wire.OK {
			return code, value
		}
		return wire.OK, string(q.Ops[1].(*wire.Create).Data)
	case *wire.RemoveRecursive:
		if value != "" && q.Limit < 4 {
			return wire.NotEmpty, value
		}
		return wire.OK, ""
	case *wire.CheckNotExists:
		if value != "" {
			return wire.NodeExists, value
		}
	case *wire.Create, *wire.CheckStat:
		if value == "" {
			return wire.NoNode, value
		}
	}
	return wire.OK, value
}

// checkKeeperWrite compares the result of a Keeper write with the model, when the first server applies it.
func (w *world) checkKeeperWrite(r *schema.Record, out znode.Outcome) {
	q, err := wire.DecodeRequest(r.Op, r.Body)
	if err != nil {
		w.fail(NoPanicOrDecodeError, "%v: %v", r.Zxid, err)
		return
	}
	got := out.Err
	if all, ok := out.Body.(*wire.MultiReply); ok {
		if i := slices.IndexFunc(all.Results, func(r wire.Result) bool { return r.Err != wire.OK }); i >= 0 {
			got = all.Results[i].Err
		}
	}
	want, value := keeperModelOutcome(q, w.history.subtreeValue(r.Zxid))
	switch {
	case got == wire.SessionExpired, got == wire.SessionMoved, got != wire.OK && r.Flags&schema.FlagMemoryFull != 0:
	case got != want:
		w.fail(Linearizability, "%v %v has the result %v, want %v", r.Zxid, r.Op, got, want)
	default:
		w.result.KeeperWrites++
		w.history.subtree = append(w.history.subtree, subtreeAt{r.Zxid, value})
	}
}

// keeperAnswered checks the reply to a Keeper operation.
func (c *client) keeperAnswered(o *op, a *replyFields) {
	switch {
	case o.kind == gettingFeatures && a.err == wire.OK:
		c.features = featuresAnnounced
	case o.kind == opBuild && o.announced && a.err == wire.Unimplemented:
		c.w.fail(RequestSemantics, "client %d is refused %v, although its server announces the feature", c.id, o.request.Op())
	case o.kind == opList:
		results := []wire.Result{{Err: a.err, Body: a.body}}
		if all, ok := a.body.(*wire.MultiReadReply); ok {
			results = all.Results
		}
		for _, r := range results {
			if value := c.w.history.subtreeValue(a.applied); !matchesSubtree(r, value) {
				c.w.fail(Linearizability, "client %d lists %s at %v, want the value %q: got %v, %+v", c.id, subtree, a.applied, value, r.Err, r.Body)
			}
		}
	}
}

// matchesSubtree reports whether the result of a read matches the subtree's value.
func matchesSubtree(r wire.Result, value string) bool {
	both := func(names []string) bool {
		return slices.Equal(slices.Sorted(slices.Values(names)), []string{"a", "b"})
	}
	switch b := r.Body.(type) {
	case *wire.NamesStatReply:
		return value != "" && both(b.Names)
	case *wire.ChildrenReply:
		return both(b.Names) && len(b.Stats) == 2 && len(b.Data) == 2 && string(b.Data[0]) == value && string(b.Data[1]) == value
	case *wire.PathsReply:
		return value != "" && b.Count == 3
	}
	return value == "" && r.Err == wire.NoNode
}
