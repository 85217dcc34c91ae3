package session

import (
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/clientconn/session/explain"
	"troupe/actors/security/authn"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// requestCursor walks the outstanding requests, which are in the order of their replies.
type requestCursor struct {
	batches []requestBatch
	index   int // among the unanswered requests of batches[0]
}

// next returns the next request, and the batch that it has arrived in. The batch is nil after the last request.
func (c *requestCursor) next() (wire.OpCode, wire.Request, *requestBatch) {
	for len(c.batches) > 0 && c.index == c.batches[0].unanswered {
		c.batches = c.batches[1:]
		c.index = 0
	}
	if len(c.batches) == 0 {
		return 0, nil, nil
	}
	g := &c.batches[0]
	c.index++
	if g.frames == nil {
		return g.op, nil, g
	}
	f := &g.frames[len(g.frames)-g.unanswered+c.index-1]
	return f.Op, f.Request, g
}

// mayHaveFailed is a check that is cheap enough for every reply.
func mayHaveFailed(r *wire.Reply) bool {
	_, isMultiRead := r.Body.(*wire.MultiReadReply)
	return isMultiRead || isErrorReply(r)
}

// countFailures counts the failed requests of a delivery, for the metrics and for "troupe top". Call it before markReplied.
func (s *Session) countFailures(replies []wire.Reply) {
	var runOp wire.OpCode // equal failures in a row take one update of the shared counter
	var runCode wire.ErrorCode
	run, total := 0, 0
	requests := requestCursor{batches: s.outstanding}
	for i := range replies {
		if isEvent(&replies[i]) {
			continue
		}
		op, _, batch := requests.next()
		code, _ := explain.Result(&replies[i])
		if code == wire.OK || batch == nil {
			continue
		}
		if run > 0 && (op != runOp || code != runCode) {
			s.o.Metrics.Failures.Add(runOp, runCode, run)
			run = 0
		}
		runOp, runCode = op, code
		run++
		total++
	}
	if total > 0 {
		s.o.Metrics.Failures.Add(runOp, runCode, run)
		s.window.CountFailures(total)
	}
}

// connTraces caches which traces select a connection, and how their lines name it.
type connTraces struct {
	running    *requesttrace.Set
	identities int // their number, which only grows
	selecting  []*requesttrace.Trace

	session, client       string
	users                 []string
	hasWrongSuperPassword bool
}

// selectingTraces returns the traces that may select the connection's requests.
func (s *Session) selectingTraces() []*requesttrace.Trace {
	running := s.o.Metrics.Traces.Running()
	if running == nil || s.lifecycle.reported {
		return nil
	}
	if ids := s.conn.Identities(); s.traces == nil || s.traces.running != running || s.traces.identities != len(ids) {
		c := &connTraces{running: running, identities: len(ids), session: s.conn.Session().String(), client: s.o.Stats.Client().String(),
			users: authn.UserNames(ids), hasWrongSuperPassword: s.hasWrongSuperPassword(ids)}
		for _, t := range running.Traces {
			if t.SelectsSession(s.conn.Session(), c.client, c.users) {
				c.selecting = append(c.selecting, t)
			}
		}
		s.traces = c
	}
	return s.traces.selecting
}

// hasWrongSuperPassword reports whether a client has tried to be the super user, and has never succeeded.
func (s *Session) hasWrongSuperPassword(ids []wire.ID) (isWrong bool) {
	for i, id := range ids {
		if id.Scheme == "super" {
			return false
		}
		isWrong = isWrong || id.Scheme == "digest" && s.o.Auth.current().IsWrongSuperPassword(ids[i:i+1])
	}
	return isWrong
}

// traceWriter adds a connection's lines of one moment to one trace.
type traceWriter struct {
	*requesttrace.Trace
	conn    *connTraces
	now     time.Time
	dropped int
}

// hasRoom reports whether a selected line is worth building, and otherwise counts it.
func (w *traceWriter) hasRoom() bool {
	if w.IsFull() {
		w.dropped++
		return false
	}
	return true
}

func (w *traceWriter) add(l requesttrace.Line) {
	l.Time = w.now
	l.Session = w.conn.session
	l.Client = w.conn.client
	l.Users = w.conn.users
	w.Add(l)
}

func (w *traceWriter) close() {
	if w.dropped > 0 {
		w.Drop(w.dropped)
	}
}

// wants reports whether a request gets a line. It runs for every request, so it computes only what the filter asks about.
func (w *traceWriter) wants(x *explain.Exchange, batch *requestBatch) bool {
	if batch == nil || x.Op == wire.OpPing {
		return false
	}
	if w.OnlyErrors || w.SlowerThan > 0 {
		if code, _ := explain.Result(x.Reply); !w.SelectsOutcome(code, w.now.Sub(batch.arrivedAt)) {
			return false
		}
	}
	if w.Subtree != "" {
		if _, selected := x.SelectedPath(&w.Filter); !selected {
			return false
		}
	}
	return w.hasRoom()
}

func (w *traceWriter) addRequest(x *explain.Exchange, batch *requestBatch) {
	if code, _ := explain.Result(x.Reply); w.conn.hasWrongSuperPassword && (code == wire.NoAuth || x.Op == wire.OpAuth) {
		x.Note = "the client has sent a wrong password for the super user"
	}
	l := x.Line(&w.Filter)
	l.SetLatency(max(w.now.Sub(batch.arrivedAt), 0)) // see excludeDelay
	w.add(l)
}

// traceDelivery adds the replies and events of a delivery to a trace. Call it before markReplied.
func (s *Session) traceDelivery(t *requesttrace.Trace, m *responder.Deliver, now time.Time) {
	w := traceWriter{Trace: t, conn: s.traces, now: now}
	defer w.close()
	requests := requestCursor{batches: s.outstanding}
	for i := range m.Replies {
		r := &m.Replies[i]
		if isEvent(r) {
			if e := r.Body.(*wire.WatchEvent); t.SelectsOutcome(wire.OK, 0) && t.SelectsPath(e.Path) && w.hasRoom() {
				w.add(explain.Fired(e.Type, e.Path))
			}
			continue
		}
		op, request, batch := requests.next()
		x := explain.Exchange{Op: op, Request: request, Reply: r}
		if op == wire.OpSasl && r.Err == wire.OK && m.TraceNotes.FailureOf(i) != nil { // the reply hides the failure from the client
			x.Reply = &wire.Reply{Err: wire.AuthFailed}
		}
		oversized := s.noteIfOversized(&x, now)
		if w.wants(&x, batch) {
			x.Failure = m.TraceNotes.FailureOf(i)
			if oversized != nil {
				x.Note = oversized.warning()
			}
			w.addRequest(&x, batch)
		}
	}
	if m.TraceNotes == nil {
		return
	}
	for i := range m.TraceNotes.Withheld {
		if e := &m.TraceNotes.Withheld[i]; t.SelectsOutcome(wire.NoAuth, 0) && t.SelectsPath(e.Path) && w.hasRoom() {
			w.add(explain.Withheld(e))
		}
	}
}

// traceUnanswered adds the outstanding requests of a connection that ends, with the error that client libraries report.
func (s *Session) traceUnanswered(t *requesttrace.Trace, reason string) {
	w := traceWriter{Trace: t, conn: s.traces, now: time.Now()}
	defer w.close()
	lost := wire.Reply{Err: wire.ConnectionLoss}
	requests := requestCursor{batches: s.outstanding}
	for op, request, batch := requests.next(); batch != nil; op, request, batch = requests.next() {
		if x := (explain.Exchange{Op: op, Request: request, Reply: &lost, Note: reason}); w.wants(&x, batch) {
			w.addRequest(&x, batch)
		}
	}
}
