package watch

import (
	"fmt"
	"maps"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// model is a simple table with the rules that were observed on ZooKeeper 3.9: a set of
// watches, all of which are checked for each event.
type model map[key]bool

type key struct {
	path string
	w    ConnID
	k    Kind
}

// below reports whether path is below an ancestor.
func below(path, ancestor string) bool {
	return ancestor == "/" && strings.HasPrefix(path, "/") && path != "/" || ancestor != "" && strings.HasPrefix(path, ancestor+"/")
}

// firesOn reports whether an event on path triggers the watch k.
func (k key) firesOn(e wire.EventType, path string) bool {
	switch k.k {
	case DataWatch:
		return k.path == path && e != wire.EventNodeChildrenChanged
	case ChildWatch:
		return k.path == path && (e == wire.EventNodeChildrenChanged || e == wire.EventNodeDeleted)
	case PersistentWatch:
		return k.path == path
	}
	return e != wire.EventNodeChildrenChanged && (k.path == path || below(path, k.path))
}

func (m model) fire(e wire.EventType, path string) []ConnID {
	told := map[ConnID]bool{}
	for k := range maps.Clone(m) {
		if k.firesOn(e, path) {
			told[k.w] = true
			if k.k == DataWatch || k.k == ChildWatch {
				delete(m, k)
			}
		}
	}
	return slices.Sorted(maps.Keys(told))
}

// typeOf maps each kind of watch to the WatcherType that removes only that kind.
var typeOf = map[Kind]wire.WatcherType{DataWatch: wire.WatcherData, ChildWatch: wire.WatcherChildren,
	PersistentWatch: wire.WatcherPersistent, RecursiveWatch: wire.WatcherRecursive}

func (m model) has(w ConnID, path string, wt wire.WatcherType) bool {
	return slices.ContainsFunc(allKinds, func(k Kind) bool {
		return m[key{path, w, k}] && (wt == wire.WatcherAny || wt == typeOf[k])
	})
}

func (m model) remove(w ConnID, path string, wt wire.WatcherType) bool {
	had := m.has(w, path, wt)
	for _, k := range allKinds {
		if wt == wire.WatcherAny || wt == typeOf[k] {
			delete(m, key{path, w, k})
		}
	}
	return had
}

func (m model) drop(w ConnID) {
	maps.DeleteFunc(m, func(k key, _ bool) bool { return k.w == w })
}

// onNodes returns the model's (connection, path) pairs, ignoring child watches.
func (m model) onNodes() map[key]bool {
	pairs := map[key]bool{}
	for k := range m {
		if k.k != ChildWatch {
			pairs[key{k.path, k.w, 0}] = true
		}
	}
	return pairs
}

func (m model) counts() (watchers, paths, watches int) {
	ws, ps := map[ConnID]bool{}, map[string]bool{}
	for k := range m.onNodes() {
		ws[k.w], ps[k.path] = true, true
	}
	return len(ws), len(ps), len(m.onNodes())
}

var (
	paths    = []string{"/", "/a", "/a/b", "/a/b/c", "/ab", "/ab/c", "", "x", "/b"}
	events   = []wire.EventType{wire.EventNodeCreated, wire.EventNodeDeleted, wire.EventNodeDataChanged, wire.EventNodeChildrenChanged}
	types    = []wire.WatcherType{wire.WatcherChildren, wire.WatcherData, wire.WatcherAny, wire.WatcherPersistent, wire.WatcherRecursive}
	allKinds = []Kind{DataWatch, ChildWatch, PersistentWatch, RecursiveWatch}
)

// step makes one random call on the table and the model. It returns a description of the
// call, and how their results differ.
func step(rnd *rand.Rand, t *Table, m model) (what, difference string) {
	w, path := ConnID(1+rnd.Intn(4)), paths[rnd.Intn(len(paths))]
	switch n := rnd.Intn(20); {
	case n < 8:
		k := allKinds[rnd.Intn(len(allKinds))]
		t.Add(w, path, k)
		m[key{path, w, k}] = true
		what = fmt.Sprintf("%d adds %d on %q", w, k, path)
	case n < 15:
		e := events[rnd.Intn(len(events))]
		got := t.Fire(e, path, []ConnID{99, 1, 2})
		slices.Sort(got[3:])
		want := m.fire(e, path)
		what = fmt.Sprintf("event %d on %q", e, path)
		if !slices.Equal(got[:3], []ConnID{99, 1, 2}) || !slices.Equal(got[3:], want) {
			difference = fmt.Sprintf("tells %v, the model %v", got, want)
		}
	case n < 18:
		wt := types[rnd.Intn(len(types))]
		what = fmt.Sprintf("%d removes %d from %q", w, wt, path)
		if got, want := t.Remove(w, path, wt), m.remove(w, path, wt); got != want {
			difference = fmt.Sprintf("says %v, the model %v", got, want)
		}
	case n < 19:
		t.RemoveConn(w)
		m.drop(w)
		what = fmt.Sprintf("%d is gone", w)
	}
	return what, difference
}

func compare(t *Table, m model) string {
	w, p, n := t.Counts()
	if w2, p2, n2 := m.counts(); w != w2 || p != p2 || n != n2 {
		return fmt.Sprintf("%d watchers, %d paths, %d watches; the model has %d, %d, %d", w, p, n, w2, p2, n2)
	}
	if difference := compareAccounts(t, m); difference != "" {
		return difference
	}
	each := map[key]int{}
	t.EachDataWatch(func(w ConnID, path string) { each[key{path, w, 0}]++ })
	for k := range m.onNodes() {
		each[k]--
	}
	for k, n := range each {
		if n != 0 {
			return fmt.Sprintf("%v is listed %d times too often", k, n)
		}
	}
	for _, path := range paths {
		for w := ConnID(1); w <= 4; w++ {
			for _, wt := range types {
				if t.Has(w, path, wt) != m.has(w, path, wt) {
					return fmt.Sprintf("%d watches %q in type %d: %v", w, path, wt, t.Has(w, path, wt))
				}
			}
		}
	}
	return ""
}

// compareAccounts compares each connection's watch count and memory with the model, and describes any difference.
func compareAccounts(t *Table, m model) string {
	counts, bytes, onChildren := map[ConnID]int{}, map[ConnID]int64{}, map[key]bool{}
	for k := range m {
		bytes[k.w] += int64(watchBytes + len(k.path))
		if k.k == ChildWatch || k.k == PersistentWatch {
			onChildren[key{k.path, k.w, 0}] = true
		}
	}
	for _, pairs := range []map[key]bool{m.onNodes(), onChildren} {
		for k := range pairs {
			counts[k.w]++
		}
	}
	for w := ConnID(1); w <= 4; w++ {
		if n, b := t.ConnUsage(w); n != counts[w] || b != bytes[w] {
			return fmt.Sprintf("HeldBy(%d) = %d, %d bytes; want %d, %d", w, n, b, counts[w], bytes[w])
		}
	}
	if want := len(m.onNodes()) + len(onChildren); t.TotalWatches() != want {
		return fmt.Sprintf("Total = %d, want %d", t.TotalWatches(), want)
	}
	return ""
}

func TestTable_MatchesAModelOfZooKeeper(t *testing.T) {
	seeds := 50
	if servertest.LongTestsEnabled() {
		seeds = 200
	}
	for seed := range seeds {
		rnd := rand.New(rand.NewSource(int64(seed)))
		table, m := NewTable(), model{}
		var trace []string
		for range 150 {
			what, difference := step(rnd, table, m)
			trace = append(trace, what)
			if difference == "" {
				difference = compare(table, m)
			}
			if difference != "" {
				t.Fatalf("seed %d: %s, after\n%s", seed, difference, strings.Join(trace, "\n"))
			}
		}
		for w := ConnID(1); w <= 4; w++ {
			table.RemoveConn(w)
		}
		checkEmpty(t, table)
	}
}

// checkEmpty checks that a table whose watches were all removed keeps nothing of them.
func checkEmpty(t *testing.T, table *Table) {
	t.Helper()
	watchers, paths, _ := table.Counts()
	if table.slots() != 0 || table.liveWatches != 0 || table.TotalWatches() != 0 || watchers != 0 || paths != 0 ||
		len(table.byConn) != 0 || len(table.freeIDs) != len(table.byID) {
		t.Errorf("got %+v, want an empty table", table)
	}
}

// TestTable_WatchKindsAreIndependent: when one kind of watch is fired or removed, the other kinds of the
// same connection on the same path stay.
func TestTable_WatchKindsAreIndependent(t *testing.T) {
	for _, lasting := range []Kind{PersistentWatch, RecursiveWatch} {
		for _, once := range []Kind{DataWatch, ChildWatch} {
			for _, e := range events {
				table := NewTable()
				table.Add(1, "/a", lasting)
				table.Add(1, "/a", once)
				table.Fire(e, "/a", nil)
				if table.Fire(wire.EventNodeDataChanged, "/a", nil) == nil {
					t.Errorf("event %d for a watch of kind %d removed a watch of kind %d", e, once, lasting)
				}
				table.Add(1, "/a", once)
				if !table.Remove(1, "/a", typeOf[lasting]) || !table.Has(1, "/a", typeOf[once]) {
					t.Errorf("removing a watch of kind %d also removed one of kind %d", lasting, once)
				}
			}
		}
	}
}

func TestTable_NotifiesAConnectionOnceForSeveralMatchingWatches(t *testing.T) {
	table := NewTable()
	for _, p := range []string{"/", "/a", "/a/b"} {
		table.Add(7, p, RecursiveWatch)
	}
	if got := table.Fire(wire.EventNodeDeleted, "/a/b", nil); !slices.Equal(got, []ConnID{7}) {
		t.Errorf("got %v; want only connection 7", got)
	}
	table.Add(7, "/a/b", DataWatch)
	table.Add(7, "/a/b", ChildWatch)
	if got := table.Fire(wire.EventNodeDeleted, "/a/b", nil); !slices.Equal(got, []ConnID{7}) {
		t.Errorf("got %v; want only connection 7", got)
	}
	table.RemoveConn(7)
	checkEmpty(t, table)
}

// An event must not compare each watcher with all others to drop duplicates. At this size, that would take many minutes
// instead of about a second, so it shows as a hang.
func TestTable_FireIsNotQuadraticInWatchers(t *testing.T) {
	const watchers, events = 200_000, 20
	table := NewTable()
	for w := range ConnID(watchers) {
		table.Add(w, "/", RecursiveWatch)
		table.Add(w, "/a", RecursiveWatch)
		table.Add(w, "/a/b", PersistentWatch)
	}
	total := make(chan int, 1)
	go func() {
		notified := 0
		for range events {
			notified += len(table.Fire(wire.EventNodeDeleted, "/a/b", nil))
		}
		total <- notified
	}()
	if got := wait.Receive(t, total); got != watchers*events {
		t.Errorf("%d events cause %d notifications, want one per event for each of %d watchers", events, got, watchers)
	}
}

func TestTable_RemovingAConnectionKeepsOtherWatches(t *testing.T) {
	table := NewTable()
	table.Add(1, "/kept", RecursiveWatch)
	table.Add(1, "/fired", DataWatch)
	for i := range 2 * minRebuild {
		table.Add(2, fmt.Sprint("/leak/", i), DataWatch)
	}
	sampled := 0
	table.Sample(1000, func(_ string, n int) { sampled += n })
	if total := table.TotalWatches(); sampled < total*9/10 || sampled > total*11/10 {
		t.Errorf("the sample stands for %d watches, want about %d", sampled, total)
	}
	table.RemoveConn(2)
	table.Fire(wire.EventNodeDeleted, "/fired", nil)
	if n, bytes := table.ConnUsage(1); n != 1 || bytes != watchBytes+int64(len("/kept")) || table.slots() > 2 {
		t.Errorf("ConnUsage = %d, %d bytes in %d slots, want 1 watch in at most 2", n, bytes, table.slots())
	}
	if got := table.Fire(wire.EventNodeCreated, "/kept/a", nil); len(got) != 1 {
		t.Errorf("the recursive watch fires for %v, want [1]", got)
	}
}
