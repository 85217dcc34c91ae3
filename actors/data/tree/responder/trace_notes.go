package responder

import (
	"sort"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// TraceNotes has what a trace shows of a Deliver beyond its replies.
type TraceNotes struct {
	Failures []Failure // in the order of the replies
	Withheld []WithheldEvent
}

// Failure explains replies with NoAuth or BadVersion. A read has a Cause only if the ACL of a listed child has decided.
type Failure struct {
	From, To int       // it applies to Deliver.Replies[From:To]
	Auth     []wire.ID // the identities that the request had; the connection may have more by now
	znode.Cause
}

// FailureOf returns the explanation of the reply at an index, or nil. n may be nil.
func (n *TraceNotes) FailureOf(reply int) *Failure {
	if n == nil {
		return nil
	}
	i := sort.Search(len(n.Failures), func(i int) bool { return n.Failures[i].To > reply })
	if i == len(n.Failures) || n.Failures[i].From > reply {
		return nil
	}
	return &n.Failures[i]
}

// WithheldEvent is the event of a watch that has fired, and that the client does not get, because it may not read the znode.
type WithheldEvent struct {
	Type wire.EventType
	Path string
	Auth []wire.ID
}

// SetTracing sets the function that reports whether a trace runs. Only then does a Deliver have TraceNotes.
func (c *Responder) SetTracing(isActive func() bool) { c.table.isTraceActive = isActive }

func (ct *connTable) tracing() bool { return ct.isTraceActive != nil && ct.isTraceActive() }

func (cn *conn) traceNotes() *TraceNotes {
	if cn.notes == nil {
		cn.notes = new(TraceNotes)
	}
	return cn.notes
}

// noteFailure explains the reply that is queued next.
func (cn *conn) noteFailure(auth []wire.ID, cause znode.Cause) {
	notes := cn.traceNotes()
	next := len(cn.queue)
	if n := len(notes.Failures); n > 0 {
		// A flood of refused reads takes one note. Identities only grow, so their number tells them apart.
		if last := &notes.Failures[n-1]; last.To == next && last.Cause == cause && len(last.Auth) == len(auth) {
			last.To++
			return
		}
	}
	notes.Failures = append(notes.Failures, Failure{From: next, To: next + 1, Auth: auth, Cause: cause})
}

// replyToRead queues the reply to a read.
func (ct *connTable) replyToRead(cn *conn, r wire.Reply, auth []wire.ID) {
	if _, isMulti := r.Body.(*wire.MultiReadReply); isMulti || r.Err == wire.NoAuth {
		if ct.tracing() {
			cn.noteFailure(auth, znode.Cause{ACLPath: cn.deniedChild})
		}
		cn.deniedChild = ""
	}
	ct.reply(cn, r)
}

// noteWrite explains the outcome of a write, before its reply is queued.
func (c *Responder) noteWrite(cn *conn, r *schema.Record, out *znode.Outcome) {
	cause := out.Cause
	if r.Op == wire.OpReconfigured && out.Err != wire.OK { // the leader has decided, and the record has only its verdict
		version := c.view.stat(znode.ConfigPath, c.view.lookup(znode.ConfigPath), 0).Mzxid
		cause = znode.Cause{ACLPath: znode.ConfigPath, Missing: wire.PermWrite, Actual: int64(version)}
	}
	if cause != (znode.Cause{}) && c.table.tracing() {
		cn.noteFailure(r.Auth, cause)
	}
}

func (ct *connTable) noteWithheld(cn *conn, t wire.EventType, path string, auth []wire.ID) {
	if ct.tracing() {
		notes := cn.traceNotes()
		notes.Withheld = append(notes.Withheld, WithheldEvent{t, path, auth})
		ct.markHasOutput(cn)
	}
}
