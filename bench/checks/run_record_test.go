//go:build integration

package checks

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/bench/clients"
	"troupe/bench/internal/history"
	"troupe/wire"
)

// TestCheck_CorrectRunHasNoViolations: the fixture that good returns passes all checks. Each mutation injects one error
// into that fixture, which exactly one check must find.

func TestCheck_CorrectRunHasNoViolations(t *testing.T) {
	if found := CheckAll(correctRun()); len(found) > 0 {
		t.Errorf("violations = %+v, want none", found)
	}
}

// TestCheck_AllowsMissingZnodeAfterUnansweredDelete: a disconnected session may miss the creation of a watched znode,
// if a delete with an unknown outcome may have removed the znode again.
func TestCheck_AllowsMissingZnodeAfterUnansweredDelete(t *testing.T) {
	e := correctRun()
	onOp("removed meanwhile", func(o *history.Op) { o.Outcome, o.ReplyZxid = history.Unknown, 0 })(e)
	if found := CheckAll(e); len(found) > 0 {
		t.Errorf("violations = %+v, want none", found)
	}
}

// mutation injects an error that a check must find.
type mutation struct {
	name, check string
	spoil       func(e *RunRecord)
}

// node modifies a znode in the final tree of one server.
func node(e *RunRecord, server, path string, change func(*clients.Node)) {
	n := e.FinalTrees[server][path]
	change(&n)
	e.FinalTrees[server][path] = n
}

// onAllTrees returns a mutation that modifies the final trees of all servers in the same way.
func onAllTrees(change func(clients.Tree)) func(*RunRecord) {
	return func(e *RunRecord) {
		for _, tree := range e.FinalTrees {
			change(tree)
			fillStatCounts(tree)
		}
	}
}

// onOp returns a mutation that modifies the operation with the given label.
func onOp(note string, change func(*history.Op)) func(*RunRecord) {
	return func(e *RunRecord) { change(e.op(note)) }
}

// withoutOp returns a mutation that removes the operation with the given label from the history.
func withoutOp(note string) func(*RunRecord) {
	return func(e *RunRecord) {
		e.Ops = slices.DeleteFunc(e.Ops, func(o history.Op) bool { return o.Error == note })
	}
}

var spoilings = []mutation{
	{"a server does not recover", "returns", func(e *RunRecord) { e.RecoveryErr, e.FinalTrees = errors.New("server.1 does not serve"), nil }},
	{"a session does not close", "returns", func(e *RunRecord) {
		e.RecoveryErr, e.FinalTrees, e.FinalSessions = errors.New("session 1 does not close"), nil, nil
	}},

	{"an actor fails", "sound", func(e *RunRecord) { e.PanicsAndRaces = append(e.PanicsAndRaces, "server.1: index out of range") }},
	{"an actor fails, and servers do not recover", "sound", func(e *RunRecord) {
		e.PanicsAndRaces, e.FinalTrees = append(e.PanicsAndRaces, "server.1: nil map"), nil
	}},

	{"a read after a sync is stale", "linearizable", func(e *RunRecord) { e.Ops[6].Result, e.Ops[6].Version, e.Ops[6].Zxid = "x", 1, 1 }},
	{"a read shows what nobody wrote", "linearizable", func(e *RunRecord) { e.Ops[1].Result = "w" }},
	{"a write is lost", "linearizable", func(e *RunRecord) { e.Ops[0].Version = 1; e.Ops[2].Version = 1 }},
	{"a compare-and-set succeeds twice", "linearizable", func(e *RunRecord) { e.Ops[4].Outcome, e.Ops[4].Version = history.Succeeded, 2; e.Ops[4].Zxid = 2 }},
	{"a valid compare-and-set is refused", "linearizable", func(e *RunRecord) { e.Ops[2].Outcome = history.Refused; e.Ops[2].Version = 0 }},
	{"a write reported as not applied is visible", "linearizable", func(e *RunRecord) { e.Ops[5].Outcome = history.NotApplied }},

	{"a transaction misses an earlier one", "serializable", onOp("gather", func(o *history.Op) { o.Result = "[] []" })},
	{"half of a transaction is seen", "serializable", onOp("last gather", func(o *history.Op) { o.Result = `["a","c"] []` })},
	{"a transaction succeeds though a list has changed", "serializable", onOp("late append", func(o *history.Op) { o.Outcome = history.Succeeded })},

	{"a session reads an older version", "monotonic", func(e *RunRecord) {
		e.Ops = slices.Insert(e.Ops, 3,
			history.Op{Session: 1, Kind: history.StaleRead, Path: "/r", Start: 9, End: 10, Outcome: history.Succeeded, Result: "y", Version: 2, Zxid: 2})
	}},
	{"a session reads an older state of another register", "monotonic", func(e *RunRecord) {
		e.Ops = slices.Insert(e.Ops, 3, history.Op{Session: 1, Kind: history.StaleRead, Path: "/s", Start: 9, End: 10, Outcome: history.Succeeded, Zxid: 4})
	}},

	{"a sequence number is assigned twice", "sequence", func(e *RunRecord) { e.Ops[13].Result = e.Ops[12].Result }},
	{"sequence numbers decrease", "sequence", func(e *RunRecord) { e.Ops[12].Result, e.Ops[13].Result = e.Ops[13].Result, e.Ops[12].Result }},
	{"a sequential create returns another path", "sequence", func(e *RunRecord) { e.Ops[12].Path = "/troupe_chaos/other" }},

	{"a sequential create is applied twice", "once", onAllTrees(func(t clients.Tree) { t["/troupe_chaos/numbered/n-0000000002"] = clients.Node{Data: "who"} })},
	{"the first of two znodes of a create is deleted", "once", func(e *RunRecord) {
		e.Ops = append(e.Ops,
			history.Op{Session: 2, Kind: history.CreateSequential, Path: "/troupe_chaos/numbered/n-", Value: "three",
				Result: "/troupe_chaos/numbered/n-0000000003", Start: 204, End: 205, Outcome: history.Succeeded},
			history.Op{Session: 2, Kind: history.CleanupDelete, Path: "/troupe_chaos/numbered/n-0000000003", Start: 206, End: 207, Outcome: history.Succeeded})
		onAllTrees(func(t clients.Tree) { t["/troupe_chaos/numbered/n-0000000004"] = clients.Node{Data: "three"} })(e)
	}},

	{"requests are committed in another order", "order", func(e *RunRecord) {
		e.op("push 1").Zxid, e.op("stamp 2").Zxid = e.op("stamp 2").Zxid, e.op("push 1").Zxid
	}},
	{"a request is overtaken by one from a later connection",
		"order", onAllTrees(func(t clients.Tree) { t["/o/3"] = clients.Node{Stat: wire.Stat{Czxid: 24}} })},
	{"a request is skipped", "order", onAllTrees(func(t clients.Tree) { delete(t, "/o/3"); t["/o/4"] = clients.Node{Stat: wire.Stat{Czxid: 22}} })},
	{"a request is refused, but later ones are applied", "order", onOp("push 1", func(o *history.Op) { o.Outcome = history.NotApplied })},

	{"a create was skipped, but later requests are applied", "order", onOp("clear push", func(o *history.Op) { o.Outcome = history.Refused })},

	{"a multi is applied twice", "journal", listing("third listing", "5-0000000012")},
	{"a create is applied after its client has checked", "journal", listing("third listing", "3-0000000012")},

	{"an ephemeral is gone while its session lives", "lifetimes", onOp("living", func(o *history.Op) { o.Czxid = 0 })},
	{"an ephemeral outlives its session's closing", "lifetimes", onOp("closed", func(o *history.Op) { o.Czxid = 80 })},
	{"an ephemeral outlives its session's timeout", "lifetimes", onOp("left", func(o *history.Op) { o.Start += 2 * time.Second; o.End = o.Start })},
	{"an ephemeral outlives its timeout without a leader change", "lifetimes", func(e *RunRecord) { e.LeaderObservations = e.LeaderObservations[:2] }},
	{"a session expires early", "lifetimes", onOp("dead", func(o *history.Op) { o.End -= 3 * time.Second })},

	{"a server without a leader answers an expired session", "lifetimes",
		onOp("without a leader", func(o *history.Op) { o.Start, o.End = 45*time.Second, 45*time.Second })},
	{"a session expires soon after a write, during a fault", "lifetimes", onOp("without a leader", func(o *history.Op) { o.Kind = history.WriteWatched })},
	{"a session expires half a second early, without a fault", "lifetimes", func(e *RunRecord) { e.Outages = nil }},

	{"a second holder before the first has left", "exclusive", onOp("hold 2", func(o *history.Op) { o.Start, o.End = 92, 92 })},
	{"an earlier holder writes after a later one", "exclusive", onOp("guard 4", func(o *history.Op) {
		o.Start, o.End, o.Outcome, o.Zxid = 94, 101, history.Succeeded, 45
	})},
	{"the writes of two lock holders interleave", "exclusive", onOp("guard 2", func(o *history.Op) { o.Zxid = 45 })},

	{"a one-time watch is missed", "told", withoutOp("once")},
	{"a watch fires after its data is seen", "told", onOp("once", func(o *history.Op) { o.Path = "/w/later" })},
	{"a watch for children is missed", "told", withoutOp("children")},
	{"an exists watch is missed", "told", withoutOp("created")},
	{"a persistent watch fires for only one of two changes", "told", withoutOp("persistent")},
	{"a recursive watch is missed", "told", withoutOp("below")},

	{"an event is lost, and nobody looks at the znode again", "told", withoutOp("late event")},
	{"a connected session misses a create and a delete", "told", withoutOp("away")},
	{"a create during a disconnect fires no watch", "told", withoutOp("removed meanwhile")},
	{"a watch is lost with the connection", "told", withoutOp("created again")},

	{"a list lacks a name", "lists", onOp("list", func(o *history.Op) { o.Result = "1" })},
	{"a list has a name that is deleted", "lists", onOp("last list", func(o *history.Op) { o.Result = "1 7" })},
	{"a list is older than it says", "lists", onOp("old list", func(o *history.Op) { o.Zxid = 112 })},

	{"a TTL node is gone too early", "passing", onOp("glance", func(o *history.Op) { o.Czxid = 0 })},
	{"a container is gone before it had a child", "passing", onOp("pack", func(o *history.Op) { o.Outcome = history.Refused })},
	{"a TTL node is never deleted", "passing", func(e *RunRecord) { e.UndeletedExpiredZnodes = []string{history.TTLAndContainerRoot + "/brief"} }},

	{"the ACL that was set last is lost", "permits", onAllTrees(func(t clients.Tree) {
		t["/troupe_chaos/made/of unknown end"] = clients.Node{ACL: fmt.Sprint(history.NamedACLs["open"]), Stat: wire.Stat{Aversion: 1}}
	})},
	{"an ACL is set twice", "permits", onAllTrees(func(t clients.Tree) {
		t["/troupe_chaos/made/of unknown end"] = clients.Node{ACL: fmt.Sprint(history.NamedACLs["auth"]), Stat: wire.Stat{Aversion: 3}}
	})},

	{"a multiRead sees a part of a multi", "atomic", onOp("all", func(o *history.Op) { o.Result = "second second first" })},
	{"one znode of a multi lags behind the others", "atomic", onOp("member b", func(o *history.Op) { o.Result, o.Version, o.Zxid = "first", 1, 30 })},
	{"one znode of a multi has another value", "atomic", onOp("member b", func(o *history.Op) { o.Zxid = 32 })},
	{"a refused transaction is seen", "atomic", onOp("member b", func(o *history.Op) { o.Result, o.Version, o.Zxid = "doomed", 3, 33 })},

	{"one of a pair is missing", "whole", onAllTrees(func(t clients.Tree) { delete(t, history.MultiCreatesRoot+"/seconda") })},
	{"both of a pair are missing", "whole", onAllTrees(func(t clients.Tree) {
		delete(t, history.MultiCreatesRoot+"/firsta")
		delete(t, history.MultiCreatesRoot+"/firstb")
	})},
	{"the znodes of a failed multi exist", "whole", onAllTrees(func(t clients.Tree) {
		t[history.MultiCreatesRoot+"/doomeda"], t[history.MultiCreatesRoot+"/doomedb"] = clients.Node{}, clients.Node{}
	})},
	{"a pair is made in two transactions", "whole", onAllTrees(func(t clients.Tree) {
		t[history.MultiCreatesRoot+"/seconda"] = clients.Node{Stat: wire.Stat{Czxid: 99}}
	})},

	{"a pair is missing when it is deleted", "whole", onOp("clear pair", func(o *history.Op) { o.Outcome = history.Refused })},
	{"a pair that was deleted is there again", "whole", onAllTrees(func(t clients.Tree) {
		t[history.MultiCreatesRoot+"/olda"], t[history.MultiCreatesRoot+"/oldb"] = clients.Node{}, clients.Node{}
	})},

	{"a created znode is missing on all servers", "present", onAllTrees(func(t clients.Tree) { delete(t, "/troupe_chaos/made/1.1") })},
	{"a sequential znode is missing on all servers", "present", onAllTrees(func(t clients.Tree) { delete(t, "/troupe_chaos/numbered/n-0000000001") })},
	{"the znode of a failed create exists", "present", onAllTrees(func(t clients.Tree) { t["/troupe_chaos/made/not made"] = clients.Node{} })},

	{"a created znode is missing at its delete", "present", onOp("clear", func(o *history.Op) { o.Outcome = history.Refused })},
	{"a deleted znode reappears", "present", onAllTrees(func(t clients.Tree) { t["/troupe_chaos/made/old"] = clients.Node{} })},

	{"an increment is lost", "counters", onAllTrees(func(t clients.Tree) { t[history.CounterPath] = clients.Node{Data: "1", Stat: wire.Stat{Version: 1}} })},
	{"an increment is applied twice", "counters", onAllTrees(func(t clients.Tree) {
		t[history.CounterPath] = clients.Node{Data: "4", Stat: wire.Stat{Version: 4}}
	})},
	{"two increments produce the same value", "counters", onOp("count 3", func(o *history.Op) {
		o.Outcome, o.Version, o.Value, o.Zxid = history.Succeeded, 2, "2", 71
	})},
	{"a stat counts one child too many", "counters", func(e *RunRecord) {
		for s := range e.FinalTrees {
			node(e, s, history.QuotaLimitedPath, func(n *clients.Node) { n.Stat.NumChildren++ })
		}
	}},

	{"a quota counts too few", "quotas", onAllTrees(func(t clients.Tree) {
		t[history.QuotaRoot+history.QuotaLimitedPath+history.QuotaStatsName] = clients.Node{Data: "count=1,bytes=3"}
	})},
	{"a quota's bytes are wrong", "quotas", onAllTrees(func(t clients.Tree) { t[history.QuotaLimitedPath+"/1"] = clients.Node{Data: "xx"} })},

	{"a server has other data", "equal", func(e *RunRecord) {
		node(e, "c", history.CounterPath, func(n *clients.Node) { n.Stat.Mtime++ })
	}},
	{"a server has another zxid", "equal", func(e *RunRecord) {
		node(e, "b", "/troupe_chaos/made/1.1", func(n *clients.Node) { n.Stat.Czxid++ })
	}},
	{"a server has another ACL", "equal", func(e *RunRecord) {
		node(e, "b", "/troupe_chaos/made/1.1", func(n *clients.Node) { n.ACL = "[]" })
	}},
	{"a server has an extra znode", "equal", func(e *RunRecord) { e.FinalTrees["a"]["/more"] = clients.Node{} }},
	{"a server has an extra session", "equal", func(e *RunRecord) { e.FinalSessions["b"] = Sessions{2, []string{"0x1", "0x3"}} }},
	{"a server has another session", "equal", func(e *RunRecord) { e.FinalSessions["b"] = Sessions{1, []string{"0x3"}} }},
	{"a server counts an extra session", "equal", func(e *RunRecord) {
		e.FinalSessions = map[string]Sessions{"a": {Count: 1}, "b": {Count: 2}, "c": {Count: 1}}
	}},

	{"an ephemeral is left", "ephemerals", func(e *RunRecord) {
		for s := range e.FinalTrees {
			node(e, s, "/troupe_chaos/made/1.1", func(n *clients.Node) { n.Stat.EphemeralOwner = 1 })
		}
	}},
	{"an ephemeral is made last", "ephemerals", onAllTrees(func(t clients.Tree) { t["/late"] = clients.Node{Stat: wire.Stat{EphemeralOwner: 2}} })},
}

func TestCheck_DetectsEveryCorruptedHistory(t *testing.T) {
	for _, c := range spoilings {
		t.Run(c.name, func(t *testing.T) {
			e := correctRun()
			c.spoil(e)
			found := CheckAll(e)
			if len(found) == 0 {
				t.Fatal("CheckAll found no violation, want it to detect the injected error")
			}
			for _, v := range found {
				if v.CheckName != c.check {
					t.Errorf("check %s reported %s, want only check %s", v.CheckName, v.Description, c.check)
				}
				checkProof(t, v)
				if v.WriteHTML != nil {
					checkHTML(t, v)
				}
			}
		})
	}
}

// checkProof checks that a violation has a few operations, unless the final trees or the logs alone can show it.
func checkProof(t *testing.T, v Violation) {
	t.Helper()
	isOptional := slices.Contains([]string{"returns", "sound", "once", "passing", "counters", "quotas", "equal", "ephemerals"}, v.CheckName)
	if len(v.Proof) == 0 && !isOptional {
		t.Errorf("%s has no proof", v.Description)
	}
	for i, o := range v.Proof {
		if i >= 4 || o.Action() == "" {
			t.Errorf("%s has the proof %+v, want at most four operations that a report can describe", v.Description, v.Proof)
		}
	}
}

func TestLinearizable_ProofOfAStaleReadIsTheReadAndTwoWrites(t *testing.T) {
	var ops []history.Op
	for version := int32(1); version <= 50; version++ {
		at := time.Duration(10 * version)
		ops = append(ops, history.Op{Kind: history.Write, Path: "/r", Value: fmt.Sprint(version), Version: version,
			Start: at, End: at + 1, Outcome: history.Succeeded})
	}
	stale := history.Op{Session: 1, Kind: history.Read, Path: "/r", Result: "17", Version: 17, Start: 203, End: 204, Outcome: history.Succeeded}
	found := checkLinearizable(&RunRecord{Ops: append(ops, stale)})
	if want := []history.Op{ops[16], ops[19], stale}; len(found) != 1 || !slices.Equal(found[0].Proof, want) || found[0].At != stale.End {
		t.Errorf("got %+v, want one violation at %v with the proof %+v", found, stale.End, want)
	}
}

// checkHTML checks that a violation's HTML visualization can be written.
func checkHTML(t *testing.T, v Violation) {
	t.Helper()
	var page strings.Builder
	if err := v.WriteHTML(&page); err != nil || page.Len() == 0 {
		t.Errorf("WriteHTML wrote nothing or failed (%v), want a page", err)
	}
}

// TestChecks_EachDetectsAtLeastTwoInjectedErrors: every check is covered by at least two mutations.
func TestChecks_EachDetectsAtLeastTwoInjectedErrors(t *testing.T) {
	ways := make(map[string]int)
	for _, s := range spoilings {
		ways[s.check]++
	}
	for _, c := range AllChecks {
		if ways[c.Name] < 2 {
			t.Errorf("%s has %d errors to find, want two or more", c.Name, ways[c.Name])
		}
	}
}
