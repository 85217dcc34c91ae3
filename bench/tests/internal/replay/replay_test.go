//go:build integration

package replay

import (
	"maps"
	"math/rand/v2"
	"reflect"

	"troupe/bench/clients"
	"troupe/wire"
)

// The injected errors in this file imitate a server that has not applied what it acknowledged. Each replays a worker's
// requests with some changes, and presents the result as the server's tree.

// play replays a worker's log on a model, and substitutes the callback's requests for each logged one. Unanswered
// requests get new zxids.
func play(w *simulation, h *WorkerHistory, instead func(i int, o *clients.LoggedRequest) []wire.Request) *Model {
	s := h.InitialState.clone()
	fresh := w.round.TreeAfter.Zxid
	for i, o := range h.RequestLog {
		zxid := o.Zxid
		if !o.Answered {
			fresh++
			zxid = fresh
		}
		for _, req := range instead(i, &o) {
			s.apply(req, zxid, o.Session)
		}
	}
	w.round.TreeAfter.Zxid = fresh
	return s
}

// except returns a callback for play that drops the requests from index end on, and substitutes the given requests for
// the one at index place.
func (h *WorkerHistory) except(end, place int, instead ...wire.Request) func(int, *clients.LoggedRequest) []wire.Request {
	return func(i int, o *clients.LoggedRequest) []wire.Request {
		switch {
		case i >= end:
			return nil
		case i == place:
			return instead
		}
		return []wire.Request{o.Request}
	}
}

// replaceSubtree replaces a worker's subtree in the server's tree with the model's state. It reports whether no correct server
// could have that state, so that Check must report a violation.
func (w *simulation) replaceSubtree(h *WorkerHistory, s *Model) bool {
	for path := range w.round.TreeAfter.Tree.Subtree(h.Root) {
		delete(w.round.TreeAfter.Tree, path)
	}
	maps.Copy(w.round.TreeAfter.Tree, s.nodes)
	h.SessionResumed = s.sessionClosed != h.Session
	return !w.isPossible(h)
}

// isPossible reports whether a worker's subtree, ignoring zxids, results from all its answered requests plus some
// prefix of its unanswered requests.
func (w *simulation) isPossible(h *WorkerHistory) bool {
	actual := withoutZxids(w.round.TreeAfter.Tree.Subtree(h.Root))
	for end := h.answeredCount(); end <= len(h.RequestLog); end++ {
		s := play(w, h, h.except(end, -1))
		if reflect.DeepEqual(withoutZxids(s.nodes), actual) && (s.sessionClosed != h.Session) == h.SessionResumed {
			return true
		}
	}
	return false
}

// withoutZxids returns the subtree without its zxids and timestamps.
func withoutZxids(part clients.Tree) clients.Tree {
	nodes := clients.Tree{}
	for path, n := range part {
		n.Stat = withoutTimes(n.Stat)
		n.Stat.Czxid, n.Stat.Mzxid, n.Stat.Pzxid = 0, 0, 0
		nodes[path] = n
	}
	return nodes
}

// answeredCount returns the number of the worker's requests that were answered.
func (h *WorkerHistory) answeredCount() (n int) {
	for _, o := range h.RequestLog {
		if o.Answered {
			n++
		}
	}
	return n
}

func (w *simulation) randomHistory(rng *rand.Rand) *WorkerHistory {
	return w.round.Histories[rng.IntN(len(w.round.Histories))]
}

// lostTail simulates a server that has lost a worker's last acknowledged request.
func lostTail(w *simulation, rng *rand.Rand) bool {
	h := w.randomHistory(rng)
	return w.replaceSubtree(h, play(w, h, h.except(h.answeredCount()-1, -1)))
}

// gap simulates a server that skips a worker's first unanswered request, but applies later ones.
func gap(w *simulation, rng *rand.Rand) bool {
	h := w.randomHistory(rng)
	return w.replaceSubtree(h, play(w, h, h.except(h.answeredCount()+5, h.answeredCount())))
}

// twice simulates a server that applies an acknowledged request twice.
func twice(w *simulation, rng *rand.Rand) bool {
	h := w.randomHistory(rng)
	place := rng.IntN(h.answeredCount())
	return w.replaceSubtree(h, play(w, h, h.except(h.answeredCount(), place, h.RequestLog[place].Request, h.RequestLog[place].Request)))
}

// halfMulti simulates a server that skips the first operation of an acknowledged multi.
func halfMulti(w *simulation, rng *rand.Rand) bool {
	h := w.randomHistory(rng)
	for _, place := range rng.Perm(h.answeredCount()) {
		o := h.RequestLog[place]
		if multi, ok := o.Request.(*wire.Multi); ok && succeeded(o.Body, o.Code) {
			return w.replaceSubtree(h, play(w, h, h.except(h.answeredCount(), place, &wire.Multi{Ops: multi.Ops[1:]})))
		}
	}
	return false
}
