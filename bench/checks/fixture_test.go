//go:build integration

package checks

import (
	"fmt"
	"maps"
	"time"

	"troupe/bench/clients"
	"troupe/bench/internal/history"
	"troupe/wire"
)

// correctRun returns a fixture: the recorded history and final trees of a correct chaos run, on which all checks pass.
func correctRun() *RunRecord {
	tree := clients.Tree{
		"/troupe_chaos/made/1.1":               {Stat: wire.Stat{Czxid: 7}, ACL: "[{31 {world anyone}}]"},
		"/troupe_chaos/made/of unknown end":    {},
		"/troupe_chaos/numbered/n-0000000000":  {Data: "one", Stat: wire.Stat{Czxid: 8}},
		"/troupe_chaos/numbered/n-0000000001":  {Data: "two", Stat: wire.Stat{Czxid: 9}},
		"/troupe_chaos/numbered/n-of somebody": {Data: "who"},
	}
	e := &RunRecord{
		FinalSessions:      map[string]Sessions{"a": {1, []string{"0x1"}}, "b": {1, []string{"0x1"}}, "c": {1, []string{"0x1"}}},
		LeaderObservations: []LeaderObservation{{0, 1}, {1 * time.Second, 1}},
		Ops: []history.Op{
			{Session: 1, Kind: history.Write, Path: "/r", Value: "x", Start: 1, End: 5, Outcome: history.Succeeded, Version: 1, Zxid: 1},
			{Session: 2, Kind: history.Read, Path: "/r", Start: 2, End: 6, Outcome: history.Succeeded, Result: "x", Version: 1, Zxid: 1},
			{Session: 3, Kind: history.CompareAndSet, Path: "/r", Value: "y", ExpectedVersion: 1, Start: 7, End: 9,
				Outcome: history.Succeeded, Version: 2, Zxid: 2},
			// an older state, which a read without a sync may return
			{Session: 1, Kind: history.StaleRead, Path: "/r", Start: 10, End: 11, Outcome: history.Succeeded, Result: "x", Version: 1, Zxid: 1},
			{Session: 2, Kind: history.CompareAndSet, Path: "/r", Value: "z", ExpectedVersion: 1, Start: 10, End: 12, Outcome: history.Refused},
			{Session: 1, Kind: history.Write, Path: "/r", Value: "lost", Start: 12, End: 20, Outcome: history.Unknown},
			{Session: 2, Kind: history.Read, Path: "/r", Start: 21, End: 22, Outcome: history.Succeeded, Result: "y", Version: 2, Zxid: 2},
			// the write with the unknown outcome becomes visible only now
			{Session: 3, Kind: history.Read, Path: "/r", Start: 23, End: 24, Outcome: history.Succeeded, Result: "lost", Version: 3, Zxid: 3},
			{Session: 3, Kind: history.Write, Path: "/r", Value: "never", Start: 25, End: 26, Outcome: history.NotApplied},
			{Session: 1, Kind: history.Create, Path: "/troupe_chaos/made/1.1", Start: 30, End: 31, Outcome: history.Succeeded, Zxid: 7},
			{Session: 1, Kind: history.Create, Path: "/troupe_chaos/made/of unknown end", Start: 32, End: 33, Outcome: history.Unknown},
			{Session: 1, Kind: history.Create, Path: "/troupe_chaos/made/not made", Start: 32, End: 33, Outcome: history.NotApplied},
			{Session: 1, Kind: history.CreateSequential, Path: "/troupe_chaos/numbered/n-", Value: "one",
				Result: "/troupe_chaos/numbered/n-0000000000", Start: 40, End: 41, Outcome: history.Succeeded, Zxid: 8},
			{Session: 2, Kind: history.CreateSequential, Path: "/troupe_chaos/numbered/n-", Value: "two",
				Result: "/troupe_chaos/numbered/n-0000000001", Start: 42, End: 43, Outcome: history.Succeeded, Zxid: 9},
		},
	}
	for _, add := range []func(*RunRecord, clients.Tree){addPipelinedWrites, addMultis, addLockHolders, addWatches, addUnreadWatch, addMissedWatch,
		addIncrements, addSessionLifetimes, addEarlyExpiry, addCleanupDeletes, addChildListing, addExpiringZnodes, addSetACLs, addConflictingAppends, addJournal} {
		add(e, tree)
	}
	fillStatCounts(tree)
	e.FinalTrees = map[string]clients.Tree{"a": tree, "b": maps.Clone(tree), "c": maps.Clone(tree)}
	return e
}

// fillStatCounts sets NumChildren and DataLength in all stats of a tree.
func fillStatCounts(tree clients.Tree) {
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

// op returns the operation with the given label. These tests store labels in the field Op.Error.
func (e *RunRecord) op(note string) *history.Op {
	for i := range e.Ops {
		if e.Ops[i].Error == note {
			return &e.Ops[i]
		}
	}
	panic("no operation " + note)
}

// addPipelinedWrites extends the fixture with a session that loses its connection with two requests in flight, of which the
// first was applied.
func addPipelinedWrites(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/1", ConnNumber: 1, SendOrder: 1, Start: 50, End: 60,
			Outcome: history.Succeeded, Zxid: 20, Error: "push 1"},
		history.Op{Session: 10, Kind: history.PipelinedWrite, Path: "/o", ConnNumber: 1, SendOrder: 2, Start: 50, End: 61,
			Outcome: history.Succeeded, Zxid: 21, Error: "stamp 2"},
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/3", ConnNumber: 1, SendOrder: 3, Start: 50, End: 62,
			Outcome: history.Unknown, Error: "push 3"},
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/4", ConnNumber: 1, SendOrder: 4, Start: 50, End: 62,
			Outcome: history.Unknown, Error: "push 4"},
		history.Op{Session: 10, Kind: history.PipelinedCreate, Path: "/o/5", ConnNumber: 2, SendOrder: 5, Start: 63, End: 64,
			Outcome: history.Succeeded, Zxid: 23, Error: "push 5"})
	tree["/o/1"], tree["/o/3"], tree["/o/5"] = clients.Node{Stat: wire.Stat{Czxid: 20}}, clients.Node{Stat: wire.Stat{Czxid: 22}},
		clients.Node{Stat: wire.Stat{Czxid: 23}}
}

// addMultis extends the fixture with four multis: one is acknowledged, one is refused, and two have an unknown
// outcome, of which one was applied.
func addMultis(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 20, Kind: history.AtomicGroupWrite, Path: "/g", Value: "first", Start: 70, End: 71,
			Outcome: history.Succeeded, Version: 1, Zxid: 30, Error: "group 1"},
		history.Op{Session: 20, Kind: history.FailingMulti, Path: "/g", Value: "doomed", Start: 72, End: 73, Outcome: history.Refused, Error: "doomed"},
		history.Op{Session: 21, Kind: history.AtomicGroupWrite, Path: "/g", Value: "second", Start: 74, End: 75, Outcome: history.Unknown, Error: "group 2"},
		history.Op{Session: 21, Kind: history.AtomicGroupWrite, Path: "/g", Value: "third", Start: 75, End: 76, Outcome: history.Unknown},
		history.Op{Session: 20, Kind: history.ReadGroupMember, Path: "/g/a", Start: 77, End: 78, Outcome: history.Succeeded,
			Result: "second", Version: 2, Zxid: 31, Error: "member a"},
		history.Op{Session: 20, Kind: history.ReadGroupMember, Path: "/g/b", Start: 79, End: 80, Outcome: history.Succeeded,
			Result: "second", Version: 2, Zxid: 31, Error: "member b"},
		history.Op{Session: 20, Kind: history.ReadWholeGroup, Path: "/g", Start: 80, End: 81, Outcome: history.Succeeded,
			Result: "second second second", Version: 2, Zxid: 31, Error: "all"})
	for value, zxid := range map[string]wire.Zxid{"first": 30, "second": 31} {
		for _, p := range history.MultiCreatedPaths(&history.Op{Value: value}) {
			tree[p] = clients.Node{Stat: wire.Stat{Czxid: zxid}}
		}
	}
}

// addLockHolders extends the fixture with two sessions that hold a lock in turn.
func addLockHolders(e *RunRecord, _ clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 30, Kind: history.LockAcquired, Path: "/lock", Start: 90, End: 90, Outcome: history.Succeeded, Czxid: 40, Error: "hold 1"},
		history.Op{Session: 30, Kind: history.LockGuardedWrite, Path: "/lock", Start: 91, End: 92, Outcome: history.Succeeded,
			Czxid: 40, Zxid: 41, Error: "guard 1"},
		history.Op{Session: 30, Kind: history.LockGuardedWrite, Path: "/lock", Start: 93, End: 99, Outcome: history.Succeeded,
			Czxid: 40, Zxid: 42, Error: "guard 2"},
		// session 31 gets the lock before the delayed reply to session 30's last write arrives
		history.Op{Session: 31, Kind: history.LockAcquired, Path: "/lock", Start: 95, End: 95, Outcome: history.Succeeded, Czxid: 43, Error: "hold 2"},
		history.Op{Session: 31, Kind: history.LockGuardedWrite, Path: "/lock", Start: 96, End: 97, Outcome: history.Succeeded,
			Czxid: 43, Zxid: 44, Error: "guard 3"},
		history.Op{Session: 30, Kind: history.LockGuardedWrite, Path: "/lock", Start: 100, End: 101, Outcome: history.Refused, Czxid: 40, Error: "guard 4"})
}

// addWatches extends the fixture with a watch of each kind, which fires before its session sees the change.
func addWatches(e *RunRecord, _ clients.Tree) {
	ops := []history.Op{
		{Kind: history.AddWatch, Path: "/w/f", Value: "persistent"},
		{Kind: history.AddWatch, Path: "/w/below", Value: "recursive"},
		{Kind: history.Watch, Path: "/w/1", Value: history.WatchData, Zxid: 50, Czxid: 50},
		{Kind: history.Watch, Path: "/w", Value: history.WatchChildren, Zxid: 50, Czxid: 1},
		{Kind: history.Watch, Path: "/w/none", Value: history.WatchData},
		{Kind: history.ReadWatched, Path: "/w/1", Value: history.WatchData, Zxid: 50, Czxid: 50},
		{Kind: history.WatchFired, Path: "/w/1", Value: "changed", Error: "once"},
		{Kind: history.ReadWatched, Path: "/w/1", Value: history.WatchData, Zxid: 51, Czxid: 50, Version: 1},
		{Kind: history.ReadWatched, Path: "/w/1", Value: history.WatchData, Zxid: 52, Czxid: 50, Version: 2}, // the watch has fired already
		{Kind: history.WatchFired, Path: "/w", Value: "children", Error: "children"},
		{Kind: history.ReadWatched, Path: "/w", Value: history.WatchChildren, Zxid: 53, Czxid: 1},
		{Kind: history.WatchFired, Path: "/w/none", Value: "created", Error: "created"},
		{Kind: history.CreateWatched, Path: "/w/none", Value: "text", Zxid: 54, Czxid: 54},
		{Kind: history.ReadWatched, Path: "/w/f", Value: history.WatchData, Zxid: 55, Czxid: 3, Version: 5},
		{Kind: history.WatchFired, Path: "/w/f", Value: "changed", Error: "persistent"},
		{Kind: history.WatchFired, Path: "/w/f", Value: "changed"},
		{Kind: history.ReadWatched, Path: "/w/f", Value: history.WatchData, Zxid: 57, Czxid: 3, Version: 7},
		{Kind: history.ReadWatched, Path: "/w/below/1", Value: history.WatchData},
		{Kind: history.WatchFired, Path: "/w/below/1", Value: "created", Error: "below"},
		{Kind: history.ReadWatched, Path: "/w/below/1", Value: history.WatchData, Zxid: 58, Czxid: 58},
		{Kind: history.ConnectionLost},
		{Kind: history.ReadWatched, Path: "/w/below/1", Value: history.WatchData, Zxid: 60, Czxid: 60}, // changed while the session had no connection
		{Kind: history.ReadWatched, Path: "/w/f", Value: history.WatchData, Zxid: 61, Czxid: 3, Version: 9},
	}
	for i := range ops {
		at := 110 + time.Duration(i)
		ops[i].Session, ops[i].Start, ops[i].End, ops[i].Outcome = 40, at, at, history.Succeeded
	}
	e.Ops = append(e.Ops, ops...)
}

// addIncrements extends the fixture with two acknowledged increments of the counter znode, and a third with an unknown
// outcome.
func addIncrements(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 50, Kind: history.Increment, Path: history.CounterPath, Value: "1", Start: 140, End: 141,
			Outcome: history.Succeeded, Version: 1, Zxid: 70, Error: "count 1"},
		history.Op{Session: 51, Kind: history.Increment, Path: history.CounterPath, Value: "2", ExpectedVersion: 1, Start: 142,
			End: 143, Outcome: history.Succeeded, Version: 2, Zxid: 71},
		history.Op{Session: 51, Kind: history.Increment, Path: history.CounterPath, Value: "2", ExpectedVersion: 1, Start: 144,
			End: 145, Outcome: history.Refused},
		history.Op{Session: 51, Kind: history.Increment, Path: history.CounterPath, Value: "3", ExpectedVersion: 2, Start: 146,
			End: 147, Outcome: history.Unknown, Error: "count 3"})
	tree[history.CounterPath] = clients.Node{Data: "3", Stat: wire.Stat{Version: 3}}
	tree[history.QuotaLimitedPath] = clients.Node{}
	tree[history.QuotaLimitedPath+"/1"] = clients.Node{Data: "xxx"}
	tree[history.QuotaLimitedPath+"more"] = clients.Node{Data: "not under it"}
	tree[history.QuotaRoot+history.QuotaLimitedPath+history.QuotaStatsName] = clients.Node{Data: "count=2,bytes=3"}
}

// addSessionLifetimes extends the fixture with three sessions: session 60 is closed, 61 drops its connection and expires after a
// leader change, and 62 learns that it has expired.
func addSessionLifetimes(e *RunRecord, _ clients.Tree) {
	const s = time.Second
	e.LeaderObservations = append(e.LeaderObservations, LeaderObservation{20 * s, 0}, LeaderObservation{21 * s, 2})
	see := func(path string, at time.Duration, made wire.Zxid, note string) history.Op {
		return history.Op{Session: 63, Server: "b", Kind: history.ReadEphemeral, Path: path, Start: at, End: at + s/10,
			Outcome: history.Succeeded, Czxid: made, Error: note}
	}
	e.Ops = append(e.Ops,
		history.Op{Session: 60, Kind: history.CreateEphemeral, Path: "/l/60", Timeout: 4 * s, Start: 10 * s, End: 11 * s, Outcome: history.Succeeded, Zxid: 80},
		see("/l/60", 12*s, 80, "living"),
		history.Op{Session: 60, Kind: history.Close, Start: 13 * s, End: 14 * s, Outcome: history.Succeeded},
		see("/l/60", 13*s, 80, "closing"),
		see("/l/60", 15*s, 0, "closed"),
		history.Op{Session: 61, Kind: history.CreateEphemeral, Path: "/l/61", Timeout: 4 * s, Start: 15 * s, End: 15 * s, Outcome: history.Succeeded, Zxid: 81},
		history.Op{Session: 61, Kind: history.DropConnection, Start: 16 * s, End: 16 * s, Outcome: history.Succeeded},
		see("/l/61", 28*s, 81, "left"), // the ephemeral may still exist: a leader change 7 s ago restarted the session timeout
		see("/l/61", 31*s, 0, "gone"),
		history.Op{Session: 62, Kind: history.CreateEphemeral, Path: "/l/62", Timeout: 4 * s, Start: 31 * s, End: 31 * s, Outcome: history.Succeeded, Zxid: 82},
		see("/l/62", 32*s, 82, "alive"),
		history.Op{Session: 62, Kind: history.SessionExpired, Start: 36 * s, End: 36 * s, Outcome: history.Succeeded, Error: "dead"},
		see("/l/62", 37*s, 0, ""),
		history.Op{Session: 63, Kind: history.CreateEphemeral, Path: "/l/63", Timeout: 4 * s, Start: 38 * s, End: 38 * s, Outcome: history.Unknown})
}

// addCleanupDeletes extends the fixture with znodes that are deleted later. The outcome of the delete shows whether a create with
// an unknown outcome was applied.
func addCleanupDeletes(e *RunRecord, _ clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 70, Kind: history.Create, Path: "/troupe_chaos/made/old", Start: 150, End: 151, Outcome: history.Succeeded, Zxid: 90},
		history.Op{Session: 70, Kind: history.CleanupDelete, Path: "/troupe_chaos/made/old", Start: 152, End: 153, Outcome: history.Succeeded, Error: "clear"},
		history.Op{Session: 70, Kind: history.Create, Path: "/troupe_chaos/made/never", Start: 150, End: 151, Outcome: history.Unknown},
		history.Op{Session: 70, Kind: history.CleanupDelete, Path: "/troupe_chaos/made/never", Start: 154, End: 155, Outcome: history.Refused},
		history.Op{Session: 70, Kind: history.AtomicGroupWrite, Path: "/h", Value: "old", Start: 156, End: 157,
			Outcome: history.Succeeded, Version: 1, Zxid: 91},
		history.Op{Session: 70, Kind: history.CleanupDelete, Path: history.MultiCreatesRoot + "/old", Start: 158, End: 159,
			Outcome: history.Succeeded, Error: "clear pair"},
		history.Op{Session: 71, Kind: history.PipelinedCreate, Path: "/o/a", ConnNumber: 1, SendOrder: 1, Start: 160, End: 161, Outcome: history.Unknown},
		history.Op{Session: 71, Kind: history.PipelinedCreate, Path: "/o/b", ConnNumber: 1, SendOrder: 2, Start: 160, End: 161,
			Outcome: history.Succeeded, Zxid: 92},
		history.Op{Session: 71, Kind: history.CleanupDelete, Path: "/o/a", Start: 162, End: 163, Outcome: history.Succeeded, Error: "clear push"},
		history.Op{Session: 71, Kind: history.CleanupDelete, Path: "/o/b", Start: 162, End: 163, Outcome: history.Unknown})
}

// addUnreadWatch extends the fixture with a session that receives its watch event, and never reads the znode again.
func addUnreadWatch(e *RunRecord, _ clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 42, Kind: history.CreateWatched, Path: "/w/late", Start: 170, End: 171, Outcome: history.Succeeded,
			Zxid: 100, Czxid: 100, ReplyZxid: 100},
		history.Op{Session: 41, Kind: history.Watch, Path: "/w/late", Value: history.WatchData, Start: 172, End: 173,
			Outcome: history.Succeeded, Zxid: 100, ReplyZxid: 101},
		history.Op{Session: 42, Kind: history.DeleteWatched, Path: "/w/late", Start: 173, End: 174, Outcome: history.Succeeded, ReplyZxid: 102},
		history.Op{Session: 41, Kind: history.WatchFired, Path: "/w/late", Value: "deleted", Start: 175, End: 175,
			Outcome: history.Succeeded, Error: "late event"},
		history.Op{Session: 41, Kind: history.ReadWatched, Path: "/w/other", Value: history.WatchData, Start: 176, End: 177,
			Outcome: history.Succeeded, ReplyZxid: 103})
}

// addMissedWatch extends the fixture with a znode that is created and deleted while the watching session is disconnected, so that
// the watch does not fire. The watch fires when the znode is created again.
func addMissedWatch(e *RunRecord, _ clients.Tree) {
	const path = "/w/fleeting"
	ops := []history.Op{
		{Session: 43, Kind: history.Watch, Path: path, Value: history.WatchData, ReplyZxid: 104},
		{Session: 44, Kind: history.CreateWatched, Path: path, Zxid: 105, Czxid: 105, ReplyZxid: 105},
		{Session: 43, Kind: history.ConnectionLost, Error: "away"},
		{Session: 44, Kind: history.DeleteWatched, Path: path, ReplyZxid: 106, Error: "removed meanwhile"},
		{Session: 43, Kind: history.ReadWatched, Path: "/w/other", Value: history.WatchData, ReplyZxid: 107},
		{Session: 44, Kind: history.CreateWatched, Path: path, Zxid: 108, Czxid: 108, ReplyZxid: 108},
		{Session: 43, Kind: history.WatchFired, Path: path, Value: "created", Error: "created again"},
		{Session: 43, Kind: history.ReadWatched, Path: "/w/other", Value: history.WatchData, ReplyZxid: 109},
	}
	for i := range ops {
		at := 400 + time.Duration(i)
		ops[i].Start, ops[i].End, ops[i].Outcome = at, at, history.Succeeded
	}
	e.Ops = append(e.Ops, ops...)
}

// addEarlyExpiry extends the fixture with a session that expires half a second before its timeout, which is allowed during a
// fault.
func addEarlyExpiry(e *RunRecord, _ clients.Tree) {
	const s = time.Second
	e.Outages = append(e.Outages, Outage{Start: 40 * s, End: 46 * s})
	e.Ops = append(e.Ops,
		history.Op{Session: 64, Kind: history.CreateEphemeral, Path: "/l/64", Timeout: 4 * s, Start: 41 * s, End: 41 * s, Outcome: history.Succeeded, Zxid: 83},
		history.Op{Session: 64, Kind: history.StaleRead, Path: "/l", Start: 43 * s, End: 43 * s, Outcome: history.Succeeded, Error: "without a leader"},
		history.Op{Session: 64, Kind: history.SessionExpired, Start: 44*s + s/2, End: 44*s + s/2, Outcome: history.Succeeded})
}

// addChildListing extends the fixture with a child of the quota znode that is created, listed and deleted, and with a create
// whose outcome is unknown.
func addChildListing(e *RunRecord, _ clients.Tree) {
	at := func(name string) string { return history.QuotaLimitedPath + "/" + name }
	e.Ops = append(e.Ops,
		history.Op{Session: 80, Kind: history.QuotaCreate, Path: at("7"), Start: 180, End: 181, Outcome: history.Succeeded, ReplyZxid: 110},
		history.Op{Session: 80, Kind: history.QuotaCreate, Path: at("8"), Start: 182, End: 183, Outcome: history.Unknown},
		history.Op{Session: 80, Kind: history.QuotaList, Path: history.QuotaLimitedPath, Start: 184, End: 185,
			Outcome: history.Succeeded, Result: "1 7", Zxid: 110, ReplyZxid: 111, Error: "list"},
		history.Op{Session: 80, Kind: history.QuotaDelete, Path: at("7"), Start: 186, End: 187, Outcome: history.Succeeded, ReplyZxid: 112},
		history.Op{Session: 81, Kind: history.QuotaList, Path: history.QuotaLimitedPath, Start: 188, End: 189,
			Outcome: history.Succeeded, Result: "7 1 8", Zxid: 111, ReplyZxid: 111, Error: "old list"},
		history.Op{Session: 80, Kind: history.QuotaList, Path: history.QuotaLimitedPath, Start: 190, End: 191,
			Outcome: history.Succeeded, Result: "1 8", Zxid: 112, ReplyZxid: 113, Error: "last list"})
}

// addExpiringZnodes extends the fixture with a TTL znode that exists until its TTL ends, and a container that exists until its
// only child is deleted.
func addExpiringZnodes(e *RunRecord, _ clients.Tree) {
	const s = time.Second
	e.Ops = append(e.Ops,
		history.Op{Session: 90, Kind: history.CreateTTL, Path: history.TTLAndContainerRoot + "/brief", Start: 50 * s, End: 51 * s,
			Outcome: history.Succeeded, ReplyZxid: 120},
		history.Op{Session: 90, Kind: history.ReadTTL, Path: history.TTLAndContainerRoot + "/brief", Start: 52 * s, End: 52 * s,
			Outcome: history.Succeeded, Czxid: 120, Error: "glance"},
		history.Op{Session: 90, Kind: history.ReadTTL, Path: history.TTLAndContainerRoot + "/brief", Start: 54 * s, End: 54 * s, Outcome: history.Succeeded},
		history.Op{Session: 90, Kind: history.CreateContainer, Path: history.TTLAndContainerRoot + "/box", Start: 54 * s, End: 54 * s,
			Outcome: history.Succeeded, ReplyZxid: 121},
		history.Op{Session: 90, Kind: history.CreateInContainer, Path: history.TTLAndContainerRoot + "/box" + history.ContainerChildName,
			Start: 55 * s, End: 55 * s, Outcome: history.Succeeded, ReplyZxid: 122, Error: "pack"},
		history.Op{Session: 90, Kind: history.DeleteInContainer, Path: history.TTLAndContainerRoot + "/box" + history.ContainerChildName,
			Start: 56 * s, End: 56 * s, Outcome: history.Succeeded, ReplyZxid: 123})
}

// addSetACLs extends the fixture with two setACL operations on one znode.
func addSetACLs(e *RunRecord, tree clients.Tree) {
	e.Ops = append(e.Ops,
		history.Op{Session: 95, Kind: history.SetACL, Path: "/troupe_chaos/made/of unknown end", Value: "open", Start: 200, End: 201,
			Outcome: history.Succeeded, Version: 1},
		history.Op{Session: 95, Kind: history.SetACL, Path: "/troupe_chaos/made/of unknown end", Value: "auth", Start: 202, End: 203,
			Outcome: history.Succeeded, Version: 2})
	tree["/troupe_chaos/made/of unknown end"] = clients.Node{ACL: fmt.Sprint(history.NamedACLs["auth"]), Stat: wire.Stat{Aversion: 2}}
}

// addConflictingAppends extends the fixture with two list-append transactions by session 62 that conflict with those of session
// 61. The first is refused, and the second has an unknown outcome.
func addConflictingAppends(e *RunRecord, _ clients.Tree) {
	const ab, bc = "/troupe_chaos/list0-0 /troupe_chaos/list0-1", "/troupe_chaos/list0-1 /troupe_chaos/list0-2"
	e.Ops = append(e.Ops,
		history.Op{Session: 61, Kind: history.ReadLists, Path: ab, Start: 300, End: 301, Outcome: history.Succeeded, Result: "[] []"},
		history.Op{Session: 61, Kind: history.ListAppend, Path: ab, Value: "a", Start: 302, End: 304, Outcome: history.Succeeded, Result: "[] []"},
		history.Op{Session: 62, Kind: history.ListAppend, Path: bc, Value: "b", Start: 305, End: 306, Outcome: history.Refused,
			Result: "[] []", Error: "late append"},
		history.Op{Session: 62, Kind: history.ListAppend, Path: bc, Value: "c", Start: 307, End: 310, Outcome: history.Unknown, Result: `["a"] []`},
		history.Op{Session: 61, Kind: history.ReadLists, Path: bc, Start: 311, End: 312, Outcome: history.Succeeded, Result: `["a"] []`, Error: "gather"},
		history.Op{Session: 62, Kind: history.ReadLists, Path: bc, Start: 313, End: 314, Outcome: history.Succeeded,
			Result: `["a","c"] ["c"]`, Error: "last gather"})
}
