package checks

import (
	"fmt"
	"maps"
	"time"

	"troupe/bench/clients"
	"troupe/bench/clients/history"
	"troupe/wire"
)

// good is the evidence of a run in which all checks hold.
func good() *RunRecord {
	tree := clients.Tree{
		"/chaos/made/1.1":               {Stat: wire.Stat{Czxid: 7}, ACL: "[{31 {world anyone}}]"},
		"/chaos/made/of unknown end":    {},
		"/chaos/numbered/n-0000000000":  {Data: "one", Stat: wire.Stat{Czxid: 8}},
		"/chaos/numbered/n-0000000001":  {Data: "two", Stat: wire.Stat{Czxid: 9}},
		"/chaos/numbered/n-of somebody": {Data: "who"},
	}
	e := &RunRecord{
		Sessions: map[string][]string{"a": {"0x1", "0x2"}, "b": {"0x1", "0x2"}, "c": {"0x1", "0x2"}},
		Leaders:  []LeaderAt{{0, 1}, {1 * time.Second, 1}},
		Ops: []history.Op{
			{Session: 1, Kind: history.Write, Path: "/r", Value: "x", Begun: 1, Ended: 5, Outcome: history.Done, Version: 1, Zxid: 1},
			{Session: 2, Kind: history.Read, Path: "/r", Begun: 2, Ended: 6, Outcome: history.Done, Got: "x", Version: 1, Zxid: 1},
			{Session: 3, Kind: history.CompareAndSet, Path: "/r", Value: "y", If: 1, Begun: 7, Ended: 9, Outcome: history.Done, Version: 2, Zxid: 2},
			{Session: 1, Kind: history.StaleRead, Path: "/r", Begun: 10, Ended: 11, Outcome: history.Done, Got: "x", Version: 1, Zxid: 1}, // an older state, which a read without a sync may return
			{Session: 2, Kind: history.CompareAndSet, Path: "/r", Value: "z", If: 1, Begun: 10, Ended: 12, Outcome: history.Refused},
			{Session: 1, Kind: history.Write, Path: "/r", Value: "lost", Begun: 12, Ended: 20, Outcome: history.Unknown},
			{Session: 2, Kind: history.Read, Path: "/r", Begun: 21, Ended: 22, Outcome: history.Done, Got: "y", Version: 2, Zxid: 2},
			{Session: 3, Kind: history.Read, Path: "/r", Begun: 23, Ended: 24, Outcome: history.Done, Got: "lost", Version: 3, Zxid: 3}, // the write with the unknown outcome becomes visible only now
			{Session: 3, Kind: history.Write, Path: "/r", Value: "never", Begun: 25, Ended: 26, Outcome: history.NotDone},
			{Session: 1, Kind: history.Create, Path: "/chaos/made/1.1", Begun: 30, Ended: 31, Outcome: history.Done, Zxid: 7},
			{Session: 1, Kind: history.Create, Path: "/chaos/made/of unknown end", Begun: 32, Ended: 33, Outcome: history.Unknown},
			{Session: 1, Kind: history.Create, Path: "/chaos/made/not made", Begun: 32, Ended: 33, Outcome: history.NotDone},
			{Session: 1, Kind: history.Sequence, Path: "/chaos/numbered/n-", Value: "one", Got: "/chaos/numbered/n-0000000000", Begun: 40, Ended: 41, Outcome: history.Done, Zxid: 8},
			{Session: 2, Kind: history.Sequence, Path: "/chaos/numbered/n-", Value: "two", Got: "/chaos/numbered/n-0000000001", Begun: 42, Ended: 43, Outcome: history.Done, Zxid: 9},
		},
	}
	for _, add := range []func(*RunRecord, clients.Tree){sentInOrder, transacted, held, toldOf, laterTold, away, counted, lived, early, cleared, listed, passed, allowed, appendedTo} {
		add(e, tree)
	}
	count(tree)
	e.Trees = map[string]clients.Tree{"a": tree, "b": maps.Clone(tree), "c": maps.Clone(tree)}
	return e
}

// count sets NumChildren and DataLength in all stats of a tree.
func count(tree clients.Tree) {
	for p, z := range tree {
		z.Stat.NumChildren, z.Stat.DataLength = 0, int32(len(z.Data))
		for other := range tree {
			if parent, _ := wire.SplitPath(other); parent == p {
				z.Stat.NumChildren++
			}
		}
		tree[p] = z
	}
}

// op is the operation with a note, which the tests keep in the field Error.
func (e *RunRecord) op(note string) *history.Op {
	for i := range e.Ops {
		if e.Ops[i].Error == note {
			return &e.Ops[i]
		}
	}
	panic("no operation " + note)
}

// sentInOrder: session 10 loses its connection with two outstanding requests, of which the first was applied.
func sentInOrder(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/1", Conn: 1, Nth: 1, Begun: 50, Ended: 60, Outcome: history.Done, Zxid: 20, Error: "push 1"},
		history.Op{Session: 10, Kind: history.PipelinedWrite, Path: "/o", Conn: 1, Nth: 2, Begun: 50, Ended: 61, Outcome: history.Done, Zxid: 21, Error: "stamp 2"},
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/3", Conn: 1, Nth: 3, Begun: 50, Ended: 62, Outcome: history.Unknown, Error: "push 3"},
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/4", Conn: 1, Nth: 4, Begun: 50, Ended: 62, Outcome: history.Unknown, Error: "push 4"},
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/5", Conn: 2, Nth: 5, Begun: 63, Ended: 64, Outcome: history.Done, Zxid: 23, Error: "push 5"})
	tree["/o/1"], tree["/o/3"], tree["/o/5"] = clients.Node{Stat: wire.Stat{Czxid: 20}}, clients.Node{Stat: wire.Stat{Czxid: 22}}, clients.Node{Stat: wire.Stat{Czxid: 23}}
}

// transacted: of four multis one is acknowledged, one is refused, and two have an unknown outcome, of which one was
// applied.
func transacted(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 20, Kind: history.GroupWrite, Path: "/g", Value: "first", Begun: 70, Ended: 71, Outcome: history.Done, Version: 1, Zxid: 30, Error: "group 1"},
		history.Op{Session: 20, Kind: history.FailingMulti, Path: "/g", Value: "doomed", Begun: 72, Ended: 73, Outcome: history.Refused, Error: "doomed"},
		history.Op{Session: 21, Kind: history.GroupWrite, Path: "/g", Value: "second", Begun: 74, Ended: 75, Outcome: history.Unknown, Error: "group 2"},
		history.Op{Session: 21, Kind: history.GroupWrite, Path: "/g", Value: "third", Begun: 75, Ended: 76, Outcome: history.Unknown},
		history.Op{Session: 20, Kind: history.ReadMember, Path: "/g/a", Begun: 77, Ended: 78, Outcome: history.Done, Got: "second", Version: 2, Zxid: 31, Error: "member a"},
		history.Op{Session: 20, Kind: history.ReadMember, Path: "/g/b", Begun: 79, Ended: 80, Outcome: history.Done, Got: "second", Version: 2, Zxid: 31, Error: "member b"},
		history.Op{Session: 20, Kind: history.All, Path: "/g", Begun: 80, Ended: 81, Outcome: history.Done, Got: "second second second", Version: 2, Zxid: 31, Error: "all"})
	for value, zxid := range map[string]wire.Zxid{"first": 30, "second": 31} {
		for _, p := range history.Pair(&history.Op{Value: value}) {
			tree[p] = clients.Node{Stat: wire.Stat{Czxid: zxid}}
		}
	}
}

// held: two sessions hold a lock, one after the other.
func held(e *RunRecord, _ clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 30, Kind: history.LockAcquired, Path: "/lock", Begun: 90, Ended: 90, Outcome: history.Done, Made: 40, Error: "hold 1"},
		history.Op{Session: 30, Kind: history.GuardedWrite, Path: "/lock", Begun: 91, Ended: 92, Outcome: history.Done, Made: 40, Zxid: 41, Error: "guard 1"},
		history.Op{Session: 30, Kind: history.GuardedWrite, Path: "/lock", Begun: 93, Ended: 99, Outcome: history.Done, Made: 40, Zxid: 42, Error: "guard 2"},
		history.Op{Session: 31, Kind: history.LockAcquired, Path: "/lock", Begun: 95, Ended: 95, Outcome: history.Done, Made: 43, Error: "hold 2"}, // the reply to guard 2 was late
		history.Op{Session: 31, Kind: history.GuardedWrite, Path: "/lock", Begun: 96, Ended: 97, Outcome: history.Done, Made: 43, Zxid: 44, Error: "guard 3"},
		history.Op{Session: 30, Kind: history.GuardedWrite, Path: "/lock", Begun: 100, Ended: 101, Outcome: history.Refused, Made: 40, Error: "guard 4"})
}

// toldOf: a watch of each kind fires before its session sees the change.
func toldOf(e *RunRecord, _ clients.Tree) {
	ops := []history.Op{
		{Kind: history.AddWatch, Path: "/w/f", Value: "persistent"},
		{Kind: history.AddWatch, Path: "/w/below", Value: "recursive"},
		{Kind: history.Watch, Path: "/w/1", Value: history.WatchData, Zxid: 50, Made: 50},
		{Kind: history.Watch, Path: "/w", Value: history.WatchChildren, Zxid: 50, Made: 1},
		{Kind: history.Watch, Path: "/w/none", Value: history.WatchData},
		{Kind: history.ReadWatched, Path: "/w/1", Value: history.WatchData, Zxid: 50, Made: 50},
		{Kind: history.WatchFired, Path: "/w/1", Value: "changed", Error: "once"},
		{Kind: history.ReadWatched, Path: "/w/1", Value: history.WatchData, Zxid: 51, Made: 50, Version: 1},
		{Kind: history.ReadWatched, Path: "/w/1", Value: history.WatchData, Zxid: 52, Made: 50, Version: 2}, // the watch has fired already
		{Kind: history.WatchFired, Path: "/w", Value: "children", Error: "children"},
		{Kind: history.ReadWatched, Path: "/w", Value: history.WatchChildren, Zxid: 53, Made: 1},
		{Kind: history.WatchFired, Path: "/w/none", Value: "created", Error: "created"},
		{Kind: history.CreateWatched, Path: "/w/none", Value: "text", Zxid: 54, Made: 54},
		{Kind: history.ReadWatched, Path: "/w/f", Value: history.WatchData, Zxid: 55, Made: 3, Version: 5},
		{Kind: history.WatchFired, Path: "/w/f", Value: "changed", Error: "persistent"},
		{Kind: history.WatchFired, Path: "/w/f", Value: "changed"},
		{Kind: history.ReadWatched, Path: "/w/f", Value: history.WatchData, Zxid: 57, Made: 3, Version: 7},
		{Kind: history.ReadWatched, Path: "/w/below/1", Value: history.WatchData},
		{Kind: history.WatchFired, Path: "/w/below/1", Value: "created", Error: "below"},
		{Kind: history.ReadWatched, Path: "/w/below/1", Value: history.WatchData, Zxid: 58, Made: 58},
		{Kind: history.ConnectionLost},
		{Kind: history.ReadWatched, Path: "/w/below/1", Value: history.WatchData, Zxid: 60, Made: 60}, // changed while the session had no connection
		{Kind: history.ReadWatched, Path: "/w/f", Value: history.WatchData, Zxid: 61, Made: 3, Version: 9},
	}
	for i := range ops {
		at := 110 + time.Duration(i)
		ops[i].Session, ops[i].Begun, ops[i].Ended, ops[i].Outcome = 40, at, at, history.Done
	}
	e.Ops = append(e.Ops, ops...)
}

// counted: the counter is increased twice, and a third time with an unknown outcome.
func counted(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 50, Kind: history.Increment, Path: history.Counter, Value: "1", Begun: 140, Ended: 141, Outcome: history.Done, Version: 1, Zxid: 70, Error: "count 1"},
		history.Op{Session: 51, Kind: history.Increment, Path: history.Counter, Value: "2", If: 1, Begun: 142, Ended: 143, Outcome: history.Done, Version: 2, Zxid: 71},
		history.Op{Session: 51, Kind: history.Increment, Path: history.Counter, Value: "2", If: 1, Begun: 144, Ended: 145, Outcome: history.Refused},
		history.Op{Session: 51, Kind: history.Increment, Path: history.Counter, Value: "3", If: 2, Begun: 146, Ended: 147, Outcome: history.Unknown, Error: "count 3"})
	tree[history.Counter] = clients.Node{Data: "3", Stat: wire.Stat{Version: 3}}
	tree[history.QuotaParent] = clients.Node{}
	tree[history.QuotaParent+"/1"] = clients.Node{Data: "xxx"}
	tree[history.QuotaParent+"more"] = clients.Node{Data: "not under it"}
	tree[history.QuotaRoot+history.QuotaParent+history.StatsName] = clients.Node{Data: "count=2,bytes=3"}
}

// lived: session 60 is closed, 61 drops its connection and expires after a change of the leader, and 62 learns that it has
// expired.
func lived(e *RunRecord, _ clients.Tree) {
	const s = time.Second
	e.Leaders = append(e.Leaders, LeaderAt{20 * s, 0}, LeaderAt{21 * s, 2})
	see := func(path string, at time.Duration, made wire.Zxid, note string) history.Op {
		return history.Op{Session: 63, Server: "b", Kind: history.ReadEphemeral, Path: path, Begun: at, Ended: at + s/10, Outcome: history.Done, Made: made, Error: note}
	}
	e.Ops = append(e.Ops,
		history.Op{Session: 60, Kind: history.CreateEphemeral, Path: "/l/60", Timeout: 4 * s, Begun: 10 * s, Ended: 11 * s, Outcome: history.Done, Zxid: 80},
		see("/l/60", 12*s, 80, "living"),
		history.Op{Session: 60, Kind: history.Close, Begun: 13 * s, Ended: 14 * s, Outcome: history.Done},
		see("/l/60", 13*s, 80, "closing"),
		see("/l/60", 15*s, 0, "closed"),
		history.Op{Session: 61, Kind: history.CreateEphemeral, Path: "/l/61", Timeout: 4 * s, Begun: 15 * s, Ended: 15 * s, Outcome: history.Done, Zxid: 81},
		history.Op{Session: 61, Kind: history.DropConnection, Begun: 16 * s, Ended: 16 * s, Outcome: history.Done},
		see("/l/61", 28*s, 81, "left"), // 12 s after the disconnect, but only 7 s after a leader change
		see("/l/61", 31*s, 0, "gone"),
		history.Op{Session: 62, Kind: history.CreateEphemeral, Path: "/l/62", Timeout: 4 * s, Begun: 31 * s, Ended: 31 * s, Outcome: history.Done, Zxid: 82},
		see("/l/62", 32*s, 82, "alive"),
		history.Op{Session: 62, Kind: history.SessionExpired, Begun: 36 * s, Ended: 36 * s, Outcome: history.Done, Error: "dead"},
		see("/l/62", 37*s, 0, ""),
		history.Op{Session: 63, Kind: history.CreateEphemeral, Path: "/l/63", Timeout: 4 * s, Begun: 38 * s, Ended: 38 * s, Outcome: history.Unknown})
}

// cleared: znodes are deleted later. The outcome of the delete shows whether a create with an unknown outcome was
// applied.
func cleared(e *RunRecord, _ clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 70, Kind: history.Create, Path: "/chaos/made/old", Begun: 150, Ended: 151, Outcome: history.Done, Zxid: 90},
		history.Op{Session: 70, Kind: history.Clear, Path: "/chaos/made/old", Begun: 152, Ended: 153, Outcome: history.Done, Error: "clear"},
		history.Op{Session: 70, Kind: history.Create, Path: "/chaos/made/never", Begun: 150, Ended: 151, Outcome: history.Unknown},
		history.Op{Session: 70, Kind: history.Clear, Path: "/chaos/made/never", Begun: 154, Ended: 155, Outcome: history.Refused},
		history.Op{Session: 70, Kind: history.GroupWrite, Path: "/h", Value: "old", Begun: 156, Ended: 157, Outcome: history.Done, Version: 1, Zxid: 91},
		history.Op{Session: 70, Kind: history.Clear, Path: history.Pairs + "/old", Begun: 158, Ended: 159, Outcome: history.Done, Error: "clear pair"},
		history.Op{Session: 71, Kind: history.PipelinedCreate, Path: "/o/a", Conn: 1, Nth: 1, Begun: 160, Ended: 161, Outcome: history.Unknown},
		history.Op{Session: 71, Kind: history.PipelinedCreate, Path: "/o/b", Conn: 1, Nth: 2, Begun: 160, Ended: 161, Outcome: history.Done, Zxid: 92},
		history.Op{Session: 71, Kind: history.Clear, Path: "/o/a", Begun: 162, Ended: 163, Outcome: history.Done, Error: "clear push"},
		history.Op{Session: 71, Kind: history.Clear, Path: "/o/b", Begun: 162, Ended: 163, Outcome: history.Unknown})
}

// laterTold: a session gets the event of its watch, and never looks at the znode again.
func laterTold(e *RunRecord, _ clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 42, Kind: history.CreateWatched, Path: "/w/late", Begun: 170, Ended: 171, Outcome: history.Done, Zxid: 100, Made: 100, Seen: 100},
		history.Op{Session: 41, Kind: history.Watch, Path: "/w/late", Value: history.WatchData, Begun: 172, Ended: 173, Outcome: history.Done, Zxid: 100, Seen: 101},
		history.Op{Session: 42, Kind: history.Remove, Path: "/w/late", Begun: 173, Ended: 174, Outcome: history.Done, Seen: 102},
		history.Op{Session: 41, Kind: history.WatchFired, Path: "/w/late", Value: "deleted", Begun: 175, Ended: 175, Outcome: history.Done, Error: "late event"},
		history.Op{Session: 41, Kind: history.ReadWatched, Path: "/w/other", Value: history.WatchData, Begun: 176, Ended: 177, Outcome: history.Done, Seen: 103})
}

// away: a znode is created and deleted while the session that waits for it has no connection, so that its watch does not fire. It
// fires when the znode is created again.
func away(e *RunRecord, _ clients.Tree) {
	const path = "/w/fleeting"
	ops := []history.Op{
		{Session: 43, Kind: history.Watch, Path: path, Value: history.WatchData, Seen: 104},
		{Session: 44, Kind: history.CreateWatched, Path: path, Zxid: 105, Made: 105, Seen: 105},
		{Session: 43, Kind: history.ConnectionLost, Error: "away"},
		{Session: 44, Kind: history.Remove, Path: path, Seen: 106, Error: "removed meanwhile"},
		{Session: 43, Kind: history.ReadWatched, Path: "/w/other", Value: history.WatchData, Seen: 107},
		{Session: 44, Kind: history.CreateWatched, Path: path, Zxid: 108, Made: 108, Seen: 108},
		{Session: 43, Kind: history.WatchFired, Path: path, Value: "created", Error: "created again"},
		{Session: 43, Kind: history.ReadWatched, Path: "/w/other", Value: history.WatchData, Seen: 109},
	}
	for i := range ops {
		at := 400 + time.Duration(i)
		ops[i].Begun, ops[i].Ended, ops[i].Outcome = at, at, history.Done
	}
	e.Ops = append(e.Ops, ops...)
}

// early: during a fault, a session expires half a second before its time.
func early(e *RunRecord, _ clients.Tree) {
	const s = time.Second
	e.Outages = append(e.Outages, Outage{Begun: 40 * s, Served: 42 * s})
	e.Ops = append(e.Ops,
		history.Op{Session: 64, Kind: history.CreateEphemeral, Path: "/l/64", Timeout: 4 * s, Begun: 41 * s, Ended: 41 * s, Outcome: history.Done, Zxid: 83},
		history.Op{Session: 64, Kind: history.SessionExpired, Begun: 44*s + s/2, Ended: 44*s + s/2, Outcome: history.Done})
}

// listed: a znode below the quota is created, listed, and deleted; another one may have been created.
func listed(e *RunRecord, _ clients.Tree) {
	at := func(name string) string { return history.QuotaParent + "/" + name }
	e.Ops = append(e.Ops,
		history.Op{Session: 80, Kind: history.QuotaCreate, Path: at("7"), Begun: 180, Ended: 181, Outcome: history.Done, Seen: 110},
		history.Op{Session: 80, Kind: history.QuotaCreate, Path: at("8"), Begun: 182, Ended: 183, Outcome: history.Unknown},
		history.Op{Session: 80, Kind: history.List, Path: history.QuotaParent, Begun: 184, Ended: 185, Outcome: history.Done, Got: "1 7", Zxid: 110, Seen: 111, Error: "list"},
		history.Op{Session: 80, Kind: history.QuotaDelete, Path: at("7"), Begun: 186, Ended: 187, Outcome: history.Done, Seen: 112},
		history.Op{Session: 81, Kind: history.List, Path: history.QuotaParent, Begun: 188, Ended: 189, Outcome: history.Done, Got: "7 1 8", Zxid: 111, Seen: 111, Error: "old list"},
		history.Op{Session: 80, Kind: history.List, Path: history.QuotaParent, Begun: 190, Ended: 191, Outcome: history.Done, Got: "1 8", Zxid: 112, Seen: 113, Error: "last list"})
}

// passed: a TTL node is there until its time is over, and a container until its only child is deleted.
func passed(e *RunRecord, _ clients.Tree) {
	const s = time.Second
	e.Ops = append(e.Ops,
		history.Op{Session: 90, Kind: history.CreateTTL, Path: history.ExpiringRoot + "/brief", Begun: 50 * s, Ended: 51 * s, Outcome: history.Done, Seen: 120},
		history.Op{Session: 90, Kind: history.ReadTTL, Path: history.ExpiringRoot + "/brief", Begun: 52 * s, Ended: 52 * s, Outcome: history.Done, Made: 120, Error: "glance"},
		history.Op{Session: 90, Kind: history.ReadTTL, Path: history.ExpiringRoot + "/brief", Begun: 54 * s, Ended: 54 * s, Outcome: history.Done},
		history.Op{Session: 90, Kind: history.CreateContainer, Path: history.ExpiringRoot + "/box", Begun: 54 * s, Ended: 54 * s, Outcome: history.Done, Seen: 121},
		history.Op{Session: 90, Kind: history.CreateInContainer, Path: history.ExpiringRoot + "/box" + history.Child, Begun: 55 * s, Ended: 55 * s, Outcome: history.Done, Seen: 122, Error: "pack"},
		history.Op{Session: 90, Kind: history.DeleteInContainer, Path: history.ExpiringRoot + "/box" + history.Child, Begun: 56 * s, Ended: 56 * s, Outcome: history.Done, Seen: 123})
}

// allowed: the ACL of a znode is set twice.
func allowed(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 95, Kind: history.SetACL, Path: "/chaos/made/of unknown end", Value: "open", Begun: 200, Ended: 201, Outcome: history.Done, Version: 1},
		history.Op{Session: 95, Kind: history.SetACL, Path: "/chaos/made/of unknown end", Value: "auth", Begun: 202, Ended: 203, Outcome: history.Done, Version: 2})
	tree["/chaos/made/of unknown end"] = clients.Node{ACL: fmt.Sprint(history.NamedACLs["auth"]), Stat: wire.Stat{Aversion: 2}}
}

// appendedTo: session 62 appends to lists that session 61 has changed, in vain, and then without learning whether it has succeeded.
func appendedTo(e *RunRecord, _ clients.Tree) {
	const ab, bc = "/chaos/list0-0 /chaos/list0-1", "/chaos/list0-1 /chaos/list0-2"
	e.Ops = append(e.Ops,
		history.Op{Session: 61, Kind: history.ReadLists, Path: ab, Begun: 300, Ended: 301, Outcome: history.Done, Got: "[] []"},
		history.Op{Session: 61, Kind: history.Append, Path: ab, Value: "a", Begun: 302, Ended: 304, Outcome: history.Done, Got: "[] []"},
		history.Op{Session: 62, Kind: history.Append, Path: bc, Value: "b", Begun: 305, Ended: 306, Outcome: history.Refused, Got: "[] []", Error: "late append"},
		history.Op{Session: 62, Kind: history.Append, Path: bc, Value: "c", Begun: 307, Ended: 310, Outcome: history.Unknown, Got: `["a"] []`},
		history.Op{Session: 61, Kind: history.ReadLists, Path: bc, Begun: 311, Ended: 312, Outcome: history.Done, Got: `["a"] []`, Error: "gather"},
		history.Op{Session: 62, Kind: history.ReadLists, Path: bc, Begun: 313, Ended: 314, Outcome: history.Done, Got: `["a","c"] ["c"]`, Error: "last gather"})
}
