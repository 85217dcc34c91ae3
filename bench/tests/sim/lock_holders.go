package sim

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// These checks find the ways in which a lock gets a second holder, and sessions that no client knows.

// noteOutput records that a client is sent a reply or a watch event. Unless its library has given up, it then believes in the
// session for two thirds of the timeout, since a later disconnection may not reach it.
func (c *conn) noteOutput() {
	w := c.node.w
	l := w.history.sessions[c.session]
	if l == nil || c.client.conn != c || c.generation != l.latestGeneration {
		return
	}
	if wait := c.Timeout() * 2 / 3; w.now <= max(l.believedUntil, c.requestAt+wait) {
		l.believedUntil = w.now + wait
	}
}

// checkNoLibraryBelieves is called when a leader expires a session. A deposed leader's decision has no effect.
func (w *world) checkNoLibraryBelieves(n *node, id wire.SessionID) {
	isDeposed := w.history.last().Epoch() > n.leader.Epoch()
	if l := w.history.sessions[id]; l != nil && l.alive && w.now < l.believedUntil && !isDeposed {
		w.fail(DisconnectBeforeExpiry, "%v expires session %v, in which its library believes until %v", n, id, l.believedUntil)
	}
}

func (n *node) loggedTimeout(id wire.SessionID) time.Duration {
	s, _ := n.tree.Session(id)
	return time.Duration(s.Timeout) * time.Millisecond
}

// checkTimeoutIsLogged is called when a client is told its timeout, which every later leader must know.
func (w *world) checkTimeoutIsLogged(id wire.SessionID, told time.Duration) {
	if l := w.history.sessions[id]; l != nil && l.timeout < told && w.apache == nil {
		w.fail(SessionSemantics, "session %v is given the timeout %v, but the log has %v", id, told, l.timeout)
	}
}

// checkOneSessionPerRequest is called when a session is created. Each connection chooses another password.
func (w *world) checkOneSessionPerRequest(n *node, r *schema.Record) {
	s, _ := n.tree.Session(r.Session)
	if len(s.Password) == 0 || w.apache != nil {
		return
	}
	if first := w.history.sessions[w.history.sessionByPassword[string(s.Password)]]; first != nil && first.alive {
		w.fail(SessionSemantics, "one connect request has created two sessions: the second is %v", r.Session)
	}
	w.history.sessionByPassword[string(s.Password)] = r.Session
}

// planExhaustedCounters creates parents whose sequence counters are nearly used up, and sends bursts of creates to each.
func (w *world) planExhaustedCounters() {
	for i := range 12 {
		parent := fmt.Sprint("/s", i)
		at := w.params.faultsFrom + time.Duration(i)*time.Second
		w.at(at, func() {
			w.orderAtLeader(&wire.Multi{Ops: []wire.Request{&wire.Create{Kind: wire.OpCreate, Path: parent, ACL: wire.OpenACL},
				&wire.RaiseVersions{Path: parent, NextSequence: math.MaxInt32 - int32(w.rnd.IntN(12))}}})
			for range 3 { // before the tree has reported the counter
				w.orderAtLeader(&wire.Create{Kind: wire.OpCreate, Path: parent + "/", ACL: wire.OpenACL, Mode: wire.ModePersistentSequential})
			}
		})
		for range 10 {
			w.at(at+w.randUpTo(3*time.Second), func() { w.createChildren(parent) })
		}
	}
}

// createChildren sends a burst of sequential creates, as clients do that have seen the parent.
func (w *world) createChildren(parent string) {
	n := w.currentLeader()
	if n == nil {
		return
	}
	if z, _ := n.tree.Lookup(parent); z == nil {
		return
	}
	create := &wire.Create{Kind: wire.OpCreate, Path: parent + "/", ACL: wire.OpenACL, Mode: wire.ModePersistentSequential}
	for range 1 + w.rnd.IntN(3) {
		w.orderAtLeader(pick(w, []wire.Request{create, &wire.Multi{Ops: []wire.Request{create, create}}}))
	}
}

func (w *world) orderAtLeader(q wire.Request) {
	if n := w.currentLeader(); n != nil && n.sessions.IsInitialized() {
		n.order([]schema.Record{sessions.NewInternalRecord(0, 0, q)})
	}
}

// reportCounters tells a leader about the sequence counters that a record has changed.
func (n *node) reportCounters() {
	if report, isNeeded := n.tree.ReportHighCounters(false); n.sessions != nil && (isNeeded || n.sessions.Sequences.AwaitsReport()) {
		n.sessions.Sequences.OnReport(report)
	}
}

// checkSequenceNumber checks the names that a committed record has created in the scenario ExhaustedCounters.
func (w *world) checkSequenceNumber(out znode.Outcome) {
	if w.o.Scenario != ExhaustedCounters {
		return
	}
	results := []wire.Result{{Body: out.Body, Err: out.Err}}
	if multi, isMulti := out.Body.(*wire.MultiReply); isMulti {
		results = multi.Results
	}
	if slices.ContainsFunc(results, func(r wire.Result) bool { return r.Err == wire.BadArguments }) {
		w.result.RefusedSequentialCreates++
	}
	for _, r := range results {
		if created, isCreate := r.Body.(*wire.PathReply); isCreate {
			_, name := wire.SplitPath(created.Path)
			if number, err := strconv.Atoi(name); err == nil && number < 0 {
				w.fail(RequestSemantics, "a sequential create has made %s", created.Path)
			}
		}
	}
}
