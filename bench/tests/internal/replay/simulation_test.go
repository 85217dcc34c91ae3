//go:build integration

package replay

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"troupe/bench/clients"
	"troupe/wire"
)

// simulation acts as a correct server for one synthetic round, so that the expected result of Check is known.
type simulation struct {
	rng    *rand.Rand
	zxid   wire.Zxid    // zxid of the last transaction
	shared clients.Tree // the shared part of the tree, and the nodes that no worker writes to
	round  *CrashRound
	truth  []*Model // the correct state of each worker's subtree
}

const simulatedParent = SharedWritesRoot + "/0"

// simulate generates a synthetic round of load, kill and restart. Each worker has many acknowledged requests followed
// by some unanswered ones, of which a prefix is applied.
func simulate(seed uint64) *simulation {
	w := &simulation{rng: rand.New(rand.NewPCG(seed, 7)), zxid: 100, shared: clients.Tree{}}
	for _, path := range []string{"/", SharedWritesRoot, AbandonedEphemeralsRoot, simulatedParent, SharedSetDataPath, "/zookeeper"} {
		w.shared[path] = clients.Node{Stat: wire.Stat{Czxid: 1, Mzxid: 1, Pzxid: 1}}
	}
	w.round = &CrashRound{SequentialZnodeParent: simulatedParent}
	var gens []*RequestGenerator
	for i := range 3 {
		root := fmt.Sprintf("/w%d", i)
		base := &Model{nodes: clients.Tree{root: {Stat: wire.Stat{Czxid: 2, Mzxid: 2, Pzxid: 2}}}}
		w.truth = append(w.truth, base.clone())
		w.round.Histories = append(w.round.Histories, &WorkerHistory{Root: root, InitialState: base, Session: wire.SessionID(10 * (i + 1))})
		gens = append(gens, NewRequestGenerator(w.rng, root, simulatedParent, base))
	}
	w.round.TreeBefore = w.observation()
	for range 250 {
		i := w.rng.IntN(len(gens))
		w.step(i, gens[i], true, true)
	}
	left := []int{w.rng.IntN(10), w.rng.IntN(10), w.rng.IntN(10)} // for each worker, how many unanswered requests the server applies
	for range 90 {
		i := w.rng.IntN(len(gens))
		w.step(i, gens[i], left[i] > 0, false)
		left[i]--
	}
	for i, h := range w.round.Histories {
		h.SessionResumed = w.truth[i].sessionClosed != h.Session
	}
	w.round.TreeAfter = w.observation()
	return w
}

// step generates one request of worker i. The flags say whether the server applies it and whether the reply arrives.
func (w *simulation) step(i int, g *RequestGenerator, carriedOut, answered bool) {
	h := w.round.Histories[i]
	if n := len(h.RequestLog); !answered && n > 0 && !h.RequestLog[n-1].Answered && h.RequestLog[n-1].Request.Op() == wire.OpCloseSession {
		return // a worker waits for the reply to closeSession
	}
	h.RequestLog = append(h.RequestLog, clients.LoggedRequest{Session: h.Session, Request: g.Next(h.Session), Answered: answered})
	o := &h.RequestLog[len(h.RequestLog)-1]
	if !carriedOut {
		return
	}
	body, code := w.execute(w.truth[i], o)
	if !answered {
		return
	}
	o.Zxid, o.Code = w.zxid, code
	if code == wire.OK {
		o.Body = body
	}
	if o.Request.Op() == wire.OpCloseSession {
		h.Session++
	}
}

// execute applies a request and returns the reply.
func (w *simulation) execute(s *Model, o *clients.LoggedRequest) (wire.Body, wire.ErrorCode) {
	if o.Request.Op().IsWrite() {
		w.zxid++
	}
	body, code := s.apply(o.Request, w.zxid, o.Session)
	if succeeded(body, code) {
		body = w.share(o.Request, body)
	}
	return body, code
}

// share applies a request's writes to the znodes that all workers share, and returns the complete reply.
func (w *simulation) share(req wire.Request, body wire.Body) wire.Body {
	switch r := req.(type) {
	case *wire.Multi:
		reply := body.(*wire.MultiReply)
		for i, inner := range r.Ops {
			reply.Results[i] = new(Model).toMultiResult(inner.Op(), w.share(inner, reply.Results[i].Body))
		}
	case *wire.Create:
		if isShared(r.Path) {
			parent := w.shared[simulatedParent]
			path := fmt.Sprintf("%s%010d", r.Path, parent.Stat.NumChildren)
			n := createdZnode(r, w.zxid)
			parent.Stat.NumChildren++
			parent.Stat.Cversion++
			parent.Stat.Pzxid = w.zxid
			w.shared[simulatedParent], w.shared[path] = parent, n
			if r.Kind == wire.OpCreate2 {
				return &wire.PathStatReply{Path: path, Stat: n.Stat}
			}
			return &wire.PathReply{Path: path}
		}
	case *wire.SetData:
		if isShared(r.Path) {
			n := w.shared[SharedSetDataPath]
			n.Data, n.Stat.Mzxid = string(r.Data), w.zxid
			n.Stat.Version++
			w.shared[SharedSetDataPath] = n
			return &wire.StatReply{Stat: n.Stat}
		}
	}
	return body
}

// observation returns the whole tree as a client would read it after the restart.
func (w *simulation) observation() *TreeSnapshot {
	o := &TreeSnapshot{Zxid: w.zxid, Tree: maps.Clone(w.shared)}
	for _, s := range w.truth {
		maps.Copy(o.Tree, s.nodes)
	}
	for path, n := range o.Tree {
		n.Stat.Ctime, n.Stat.Mtime = int64(n.Stat.Czxid)+1e12, int64(n.Stat.Mzxid)+1e12
		o.Tree[path] = n
	}
	return o
}

// TestCheck_AcceptsCorrectCrashRecovery: Check reports no violations for a correct round, and finds the true state of
// each worker's subtree.
func TestCheck_AcceptsCorrectCrashRecovery(t *testing.T) {
	t.Parallel()
	carriedOut := 0
	for seed := range uint64(30) {
		w := simulate(seed)
		v := w.round.Check()
		if len(v.Violations) > 0 {
			t.Fatalf("seed %d: got violations, want none: %s", seed, strings.Join(v.Violations, "\n"))
		}
		for i, s := range v.WorkerModels {
			if !reflect.DeepEqual(s.nodes, w.truth[i].nodes) {
				t.Fatalf("seed %d: worker %d: %+v, want %+v", seed, i, s.nodes, w.truth[i].nodes)
			}
		}
		carriedOut += v.UnansweredWritesApplied
	}
	if carriedOut < 100 {
		t.Errorf("%d unanswered requests were found to be applied, want at least 100", carriedOut)
	}
}
