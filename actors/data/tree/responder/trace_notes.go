package responder

import (
	"path"
	"slices"
	"sort"

	"troupe/actors/data/tree/znode"
	"troupe/actors/security/grants"
	"troupe/wire"
	"troupe/wire/schema"
)

// TraceNotes has what a trace shows of a Deliver beyond its replies.
type TraceNotes struct {
	Failures []Failure // in the order of the replies
	Withheld []WithheldEvent
}

// Failure explains failed replies. A read has an ACLPath only if the ACL of a listed child has decided.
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
	Type  wire.EventType
	Path  string
	Auth  []wire.ID
	Cause znode.Cause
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
func (c *Responder) replyToRead(cn *conn, q wire.Request, r wire.Reply, auth []wire.ID) {
	if _, isMulti := r.Body.(*wire.MultiReadReply); isMulti || r.Err == wire.NoAuth {
		if c.table.tracing() {
			cn.noteFailure(auth, c.causeOfRead(q, r.Body, cn.deniedChild, auth))
		}
		cn.deniedChild = ""
	}
	c.table.reply(cn, r)
}

// causeOfRead explains a read that has failed with NoAuth, or the first such read in a multiRead.
func (c *Responder) causeOfRead(q wire.Request, body wire.Body, deniedChild string, auth []wire.ID) znode.Cause {
	cause := znode.Cause{ACLPath: deniedChild}
	if multi, ok := body.(*wire.MultiReadReply); ok {
		i := slices.IndexFunc(multi.Results, func(r wire.Result) bool { return r.Err == wire.NoAuth })
		if i < 0 {
			return cause
		}
		q = q.(*wire.MultiRead).Ops[i]
	}
	if !c.view.isReadGranted(auth, q) {
		return missingGrant(grants.Requirement(q))
	}
	decidingPath, perm := wire.PathOf(q), wire.PermRead
	switch q := q.(type) {
	case *wire.GetACL:
		perm |= wire.PermAdmin
	case *wire.ListChildren:
		if deniedChild != "" && path.Dir(deniedChild) == q.Path {
			decidingPath = deniedChild
		}
	}
	if z := c.view.lookup(decidingPath); z != nil {
		cause.NoteDigestMismatch(*z.ACL, perm, auth)
	}
	return cause
}

// noteWrite explains the outcome of a write, before its reply is queued.
func (c *Responder) noteWrite(cn *conn, r *schema.Record, out *znode.Outcome) {
	if !c.table.tracing() {
		return
	}
	cause := out.Cause
	if r.Op == wire.OpReconfigured && out.Err != wire.OK { // the leader has decided, and the record has only its verdict
		version := c.view.stat(znode.ConfigPath, c.view.lookup(znode.ConfigPath), 0).Mzxid
		cause = znode.Cause{ACLPath: znode.ConfigPath, Missing: wire.PermWrite, Actual: int64(version)}
	}
	if cause.Missing != 0 && (r.Op != wire.OpReconfigured || out.Err == wire.NoAuth) {
		if z := c.view.lookup(cause.ACLPath); z != nil {
			cause.NoteDigestMismatch(*z.ACL, cause.Missing, r.Auth)
		}
	}
	code := out.Err
	if multi, i := failedOperation(out.Body); multi != nil {
		code = multi.Results[i].Err
	}
	switch _, isTranslated := clickHouseCodes[code]; {
	case out.Panic != nil:
		cause.Reason = "the server has failed while it evaluated the request, which is a bug: its log has the details"
	case r.Op == wire.OpError && code != wire.OK && code != wire.Unimplemented: // a standalone server refuses a reconfig this way too
		cause.Reason = "the Apache ZooKeeper leader that this server follows has refused the request"
	case isTranslated && cn.clickHouse() && cause.Reason == "":
		cause.Reason = znode.Reason(code.Error())
	}
	if cause != (znode.Cause{}) {
		cn.noteFailure(r.Auth, cause)
	}
}

// notePrecomputed explains a reply that the connection has decided, before it is queued.
func (ct *connTable) notePrecomputed(cn *conn, r *PrecomputedReply, auth []wire.ID) {
	if r.Reason != "" && ct.tracing() {
		cn.noteFailure(auth, znode.Cause{Reason: znode.Reason(r.Reason)})
	}
}

func (nt *notifier) noteWithheld(cn *conn, t wire.EventType, path string, acl []wire.ACL, auth []wire.ID) {
	if !nt.table.tracing() {
		return
	}
	e := WithheldEvent{Type: t, Path: path, Auth: auth}
	if needed := grants.EventRequirement(t); nt.view.isGranted(auth, path, needed) {
		e.Cause.NoteDigestMismatch(acl, wire.PermRead, auth)
	} else {
		e.Cause = missingGrant(path, needed)
	}
	notes := cn.traceNotes()
	notes.Withheld = append(notes.Withheld, e)
	nt.table.markHasOutput(cn)
}
