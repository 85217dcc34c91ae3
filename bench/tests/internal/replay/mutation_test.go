//go:build integration

package replay

import (
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"troupe/bench/clients"
	"troupe/wire"
)

// injectedError injects an error into a simulated round. It returns false if that error cannot occur in this round.
type injectedError func(w *simulation, rng *rand.Rand) bool

// injectedErrors are the injected errors, by name. They imitate servers that lose, partly apply, repeat or reorder
// writes.
var injectedErrors = map[string]injectedError{
	"a node is lost": changed(func(w *simulation, path string, _ *clients.Node) bool {
		n := w.round.TreeAfter.Tree[path]
		delete(w.round.TreeAfter.Tree, path)
		return n.Stat.NumChildren == 0
	}),
	"data are older": changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Data = "old"; return true }),
	"null data are empty": changed(func(_ *simulation, _ string, n *clients.Node) bool {
		was := n.DataIsNull
		n.DataIsNull = false
		return was
	}),
	"another ACL":         changed(func(_ *simulation, _ string, n *clients.Node) bool { n.ACL = "[]"; return true }),
	"a version is lower":  changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Stat.Version--; return true }),
	"a version is higher": changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Stat.Version++; return true }),
	"a cversion differs":  changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Stat.Cversion--; return true }),
	"czxid differs":       changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Stat.Czxid = 50; return true }),
	"mzxid differs":       changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Stat.Mzxid = 50; return true }),
	"pzxid differs":       changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Stat.Pzxid = 50; return true }),
	"an ephemeral is persistent": changed(func(_ *simulation, _ string, n *clients.Node) bool {
		was := n.Stat.EphemeralOwner
		n.Stat.EphemeralOwner = 0
		return was != 0
	}),
	"an ephemeral has another owner": changed(func(_ *simulation, _ string, n *clients.Node) bool { n.Stat.EphemeralOwner++; return true }),
	"a deleted node is back":         resurrect,
	"half of a multi":                halfMulti,
	"the last write is lost":         lostTail,
	"an unanswered write is skipped": gap,
	"a write is applied twice":       twice,
	"two replies swapped":            swapped,
	"two writes share a zxid":        sameZxid,
	"the server is behind":           func(w *simulation, _ *rand.Rand) bool { w.round.TreeAfter.Zxid = 150; return true },
	"zxids go backwards":             func(w *simulation, _ *rand.Rand) bool { w.round.TreeBefore.Zxid = 200; return true },
	"a reply after a lost one":       func(w *simulation, rng *rand.Rand) bool { acked(w, rng, anyOp).Answered = false; return true },
	"a session is lost":              sessions(true),
	"a closed session is resumable":  sessions(false),
	"a wrong error":                  replied(func(o *clients.LoggedRequest) bool { o.Code = wire.BadVersion; return true }),
	"a wrong path":                   replied(wrongPath),
	"a wrong stat":                   replied(wrongStat),
	"wrong data read":                replied(wrongRead),
	"a shared node is lost":          sharedNode(func(w *simulation, path string, _ *clients.Node) { delete(w.round.TreeAfter.Tree, path) }),
	"a shared node twice": sharedNode(func(w *simulation, path string, n *clients.Node) {
		w.round.TreeAfter.Tree[simulatedParent+"/s-9999999999"] = *n
	}),
	"a shared node has unknown data": sharedNode(func(_ *simulation, _ string, n *clients.Node) { n.Data = "whose?" }),
	"shared nodes swapped":           swappedShared,
	"the shared count differs":       at(simulatedParent, func(n *clients.Node) { n.Stat.Cversion++ }),
	"a contended set is lost":        at(SharedSetDataPath, func(n *clients.Node) { n.Stat.Version = 1 }),
	"contended data are older":       at(SharedSetDataPath, func(n *clients.Node) { n.Data = "old" }),
	"contended sets too many":        at(SharedSetDataPath, func(n *clients.Node) { n.Stat.Version += 1000 }),
	"an untouched node changes":      at("/zookeeper", func(n *clients.Node) { n.Stat.Version++ }),
	"an unexpected node exists": func(w *simulation, _ *rand.Rand) bool {
		w.round.TreeAfter.Tree["/nobody"] = clients.Node{}
		return true
	},
	"a node is older than it was": func(w *simulation, _ *rand.Rand) bool {
		n := w.round.TreeAfter.Tree["/w0"]
		n.Stat.Ctime--
		w.round.TreeAfter.Tree["/w0"] = n
		return true
	},
}

// TestCheck_DetectsEveryInjectedError: Check reports each injected error, in several simulated rounds.
func TestCheck_DetectsEveryInjectedError(t *testing.T) {
	t.Parallel()
	want := uint64(2)
	if os.Getenv("TROUPE_LONG") != "" {
		want = 5
	}
	for name, falsify := range injectedErrors {
		t.Run(name, func(t *testing.T) {
			tried := uint64(0)
			for seed := uint64(0); tried < want; seed++ {
				if seed > 400*want {
					t.Fatalf("the error could be injected into only %d of %d rounds, want more", tried, seed)
				}
				w := simulate(seed)
				if !falsify(w, rand.New(rand.NewPCG(seed, 8))) {
					continue
				}
				tried++
				if v := w.round.Check(); len(v.Violations) == 0 {
					t.Errorf("seed %d: Check found no violation, want it to detect the injected error", seed)
				}
			}
		})
	}
}

// changed returns a falsification that modifies one znode in a worker's subtree.
func changed(change func(w *simulation, path string, n *clients.Node) bool) injectedError {
	return func(w *simulation, rng *rand.Rand) bool {
		path := randomNode(w, rng)
		n := w.round.TreeAfter.Tree[path]
		useful := change(w, path, &n)
		if _, still := w.round.TreeAfter.Tree[path]; still {
			w.round.TreeAfter.Tree[path] = n
		}
		return useful
	}
}

// at returns a falsification that modifies the znode at the given path.
func at(path string, change func(n *clients.Node)) injectedError {
	return func(w *simulation, _ *rand.Rand) bool {
		n := w.round.TreeAfter.Tree[path]
		change(&n)
		w.round.TreeAfter.Tree[path] = n
		return true
	}
}

// randomNode returns the path of a random znode in a worker's subtree, other than its root.
func randomNode(w *simulation, rng *rand.Rand) string {
	paths := slices.Sorted(maps.Keys(w.round.TreeAfter.Tree))
	paths = slices.DeleteFunc(paths, func(p string) bool { return !strings.HasPrefix(p, "/w") || strings.Count(p, "/") < 2 })
	return paths[rng.IntN(len(paths))]
}

// sharedNode returns a falsification that modifies a random sequential znode below the workers' shared parent.
func sharedNode(change func(w *simulation, path string, n *clients.Node)) injectedError {
	return func(w *simulation, rng *rand.Rand) bool {
		paths := slices.Sorted(maps.Keys(w.round.TreeAfter.Tree.Subtree(simulatedParent)))[1:] // skip the first path, which is the parent itself
		if len(paths) == 0 {
			return false
		}
		path := paths[rng.IntN(len(paths))]
		n := w.round.TreeAfter.Tree[path]
		change(w, path, &n)
		if _, still := w.round.TreeAfter.Tree[path]; still {
			w.round.TreeAfter.Tree[path] = n
		}
		return true
	}
}

// swappedShared injects an error: it swaps two sequential znodes below the workers' shared parent.
func swappedShared(w *simulation, _ *rand.Rand) bool {
	first, second := simulatedParent+"/s-0000000000", simulatedParent+"/s-0000000001"
	nodes := w.round.TreeAfter.Tree
	a, found := nodes[first]
	b, both := nodes[second]
	nodes[first], nodes[second] = b, a
	return found && both
}

// resurrect brings back a node whose delete was acknowledged.
func resurrect(w *simulation, rng *rand.Rand) bool {
	h := w.randomHistory(rng)
	for _, o := range h.RequestLog {
		if d, ok := o.Request.(*wire.Delete); ok && o.Answered && o.Code == wire.OK {
			if _, there := w.round.TreeAfter.Tree[d.Path]; !there {
				w.round.TreeAfter.Tree[d.Path] = clients.Node{Data: "undead", Stat: wire.Stat{Czxid: o.Zxid - 1, Mzxid: o.Zxid - 1, Pzxid: o.Zxid - 1}}
				return true
			}
		}
	}
	return false
}

// acked returns a random acknowledged write that satisfies the predicate.
func acked(w *simulation, rng *rand.Rand, fits func(*clients.LoggedRequest) bool) *clients.LoggedRequest {
	for range 10000 {
		h := w.randomHistory(rng)
		o := &h.RequestLog[rng.IntN(len(h.RequestLog))]
		if o.Answered && o.Request.Op().IsWrite() && fits(o) {
			return o
		}
	}
	return &clients.LoggedRequest{}
}

func anyOp(*clients.LoggedRequest) bool { return true }

// replied returns a falsification that modifies the first reply for which the callback returns true.
func replied(change func(*clients.LoggedRequest) bool) injectedError {
	return func(w *simulation, rng *rand.Rand) bool {
		for _, i := range rng.Perm(len(w.round.Histories)) {
			for k := range w.round.Histories[i].RequestLog {
				if o := &w.round.Histories[i].RequestLog[k]; o.Answered && o.Code == wire.OK && change(o) {
					return true
				}
			}
		}
		return false
	}
}

func wrongPath(o *clients.LoggedRequest) bool {
	r, ok := o.Body.(*wire.PathReply)
	if ok {
		o.Body = &wire.PathReply{Path: r.Path + "0"}
	}
	return ok
}

func wrongStat(o *clients.LoggedRequest) bool {
	r, ok := o.Body.(*wire.StatReply)
	if !ok || o.Request.(*wire.SetData).Path == SharedSetDataPath {
		return false
	}
	stat := r.Stat
	stat.Version++
	o.Body = &wire.StatReply{Stat: stat}
	return true
}

func wrongRead(o *clients.LoggedRequest) bool {
	r, ok := o.Body.(*wire.DataReply)
	if ok {
		o.Body = &wire.DataReply{Data: []byte("stale"), Stat: r.Stat}
	}
	return ok
}

// swapped injects an error: it swaps the zxids of two writes of a worker.
func swapped(w *simulation, rng *rand.Rand) bool {
	o := acked(w, rng, anyOp)
	for _, h := range w.round.Histories {
		for i := range h.RequestLog {
			if &h.RequestLog[i] == o && i > 0 && h.RequestLog[i-1].Answered && h.RequestLog[i-1].Request.Op().IsWrite() {
				o.Zxid, h.RequestLog[i-1].Zxid = h.RequestLog[i-1].Zxid, o.Zxid
				return true
			}
		}
	}
	return false
}

// sameZxid injects an error: it gives two writes the same zxid.
func sameZxid(w *simulation, rng *rand.Rand) bool {
	a, b := acked(w, rng, anyOp), acked(w, rng, anyOp)
	same := a == b
	a.Zxid = b.Zxid
	return !same
}

// sessions returns a falsification that loses a session that should be resumable, or keeps one that was closed.
func sessions(resumable bool) injectedError {
	return func(w *simulation, rng *rand.Rand) bool {
		h := w.randomHistory(rng)
		was := h.SessionResumed
		h.SessionResumed = !was
		return was == resumable && !w.isPossible(h)
	}
}
