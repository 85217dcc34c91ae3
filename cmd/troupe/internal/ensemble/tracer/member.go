package tracer

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/actors/telemetry/requesttrace"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// startRetryInterval is the pause after a member has not started a trace. The audit log joins refusals that are this close.
const startRetryInterval = time.Second

// member is the state of the trace on one server. A poll works on a copy, and hands that back.
type member struct {
	id       wire.ServerID
	traceID  string // "" while no trace runs
	total    int64  // requesttrace.Batch.Total of the last read
	entry    int    // the index of the entry that has last reached the member
	err      error  // why the last poll has failed
	isDenied bool   // the member has refused the user through the selected server
	retryAt  time.Time
	inFlight bool
}

// pollResult is what one poll has learnt.
type pollResult struct {
	member
	lines   []requesttrace.Line
	dropped int64
	hasGap  bool // the server had ended the trace
	started bool
}

// poll reads the member's lines, and starts a trace if none runs. The last poll ends the trace instead.
func (m member) poll(ctx context.Context, entries []entry, filter url.Values, isLast bool) (r pollResult) {
	var err error
	if m.traceID != "" {
		command := "trace_lines?id=" + url.QueryEscape(m.traceID)
		if isLast {
			command += "&stop=true"
		}
		var reply adminapi.TraceLines
		switch err = m.ask(ctx, entries, http.MethodGet, command, &reply); {
		case err != nil:
		case reply.Unknown:
			r.hasGap = true
			m.traceID = ""
		default:
			r.lines = reply.Lines
			r.dropped = reply.Total - m.total - int64(len(reply.Lines))
			m.total = reply.Total
		}
	}
	if m.traceID == "" && !isLast {
		err = m.start(ctx, entries, filter)
		r.started = err == nil
	}
	m.err = err
	r.member = m
	return r
}

// start may be sent again although its outcome is unknown, because a trace that nobody reads ends by itself.
func (m *member) start(ctx context.Context, entries []entry, filter url.Values) error {
	var err error
	command := "trace?" + filter.Encode()
	if !m.retryAt.IsZero() { // a read is not audited, so a member that stays down or refuses fills no audit log
		err = m.ask(ctx, entries, http.MethodGet, "trace_lines", new(adminapi.TraceLines))
		command += "&" + adminapi.RetryParameter + "=true"
	}
	var reply adminapi.Trace
	if err == nil {
		err = m.ask(ctx, entries, http.MethodPost, command, &reply)
	}
	if err != nil {
		m.retryAt = time.Now().Add(startRetryInterval)
		return err
	}
	*m = member{id: m.id, entry: m.entry, traceID: reply.ID}
	return nil
}

// ask runs a command on the member, through the first entry that reaches it.
func (m *member) ask(ctx context.Context, entries []entry, method, command string, reply any) (err error) {
	for i := range entries {
		at := (m.entry + i) % len(entries)
		err = entries[at].use(ctx, func(ctx context.Context, admin *remote.AdminClient) error {
			return admin.Member(m.id).Command(ctx, method, command, reply)
		})
		m.isDenied = at == 0 && isDenial(err)
		if err == nil {
			m.entry = at
			return nil
		}
		if output.CodeOf(err) != output.Unreachable {
			break
		}
	}
	m.entry = 0 // the selected server, whose local socket may grant more than the others' admin ports
	return err
}

func isDenial(err error) bool {
	return err != nil && (output.CodeOf(err) == output.NoAuth || output.CodeOf(err) == output.AuthFailed)
}
