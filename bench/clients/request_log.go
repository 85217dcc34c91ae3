package clients

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// LoggedRequest is a request that was sent, and what its client knows of the outcome.
type LoggedRequest struct {
	Request   wire.Request
	Session   wire.SessionID
	ConnIndex int    // number of the client's connection
	Server    string // address of the server that the request was sent to
	// EndedAt is when the reply arrived or the connection was lost. It is zero while the request is in flight.
	SentAt, EndedAt time.Time

	// Answered reports whether there is a reply. Without one the request may have been applied or not, and the
	// fields below are zero.
	Answered  bool
	Zxid      wire.Zxid
	Code      wire.ErrorCode
	Body      wire.Body // nil unless Code is OK
	DecodeErr error     // error from decoding the reply's body
}

// Acknowledged reports whether the client was told that the request has succeeded.
func (e *LoggedRequest) Acknowledged() bool {
	return e.Answered && e.Code == wire.OK && e.DecodeErr == nil
}

// Err returns why the request is not acknowledged, nil if it is.
func (e *LoggedRequest) Err() error {
	switch {
	case !e.Answered:
		return client.ErrConnectionLost
	case e.Code != wire.OK:
		return e.Code
	}
	return e.DecodeErr
}

// recordOutcome notes the outcome of the request.
func (e *LoggedRequest) recordOutcome(r client.Reply) {
	e.EndedAt = time.Now()
	if errors.Is(r.Err(), client.ErrConnectionLost) {
		return
	}
	r = r.Keep()
	e.Answered, e.Zxid, e.Code = true, r.Zxid, r.ReplyHeader.Err
	if e.Code == wire.OK {
		e.Body, e.DecodeErr = r.Body()
	}
}

func (e *LoggedRequest) String() string { return FormatRequest(e.Request) }

// FormatRequest formats a request for violation messages.
func FormatRequest(req wire.Request) string {
	switch r := req.(type) {
	case *wire.Create:
		return fmt.Sprintf("%v %s mode %d %.40q", r.Op(), r.Path, r.Mode, r.Data)
	case *wire.SetData:
		return fmt.Sprintf("set %s version %d %.40q", r.Path, r.Version, r.Data)
	case *wire.Delete:
		return fmt.Sprintf("delete %s version %d", r.Path, r.Version)
	case *wire.Check:
		return fmt.Sprintf("check %s version %d", r.Path, r.Version)
	case *wire.Multi:
		var text strings.Builder
		text.WriteString("multi")
		for _, inner := range r.Ops {
			text.WriteString(" {" + FormatRequest(inner) + "}")
		}
		return text.String()
	}
	return fmt.Sprintf("%v %+v", req.Op(), req)
}

// RequestLog is one client's requests and their outcomes, in the order sent.
type RequestLog []LoggedRequest

// AsOf returns the log as it was at an earlier time.
func (a RequestLog) AsOf(moment time.Time) (then RequestLog) {
	for _, e := range a {
		if !e.SentAt.Before(moment) {
			break
		}
		if !e.EndedAt.Before(moment) {
			e = LoggedRequest{Request: e.Request, Session: e.Session, ConnIndex: e.ConnIndex, Server: e.Server, SentAt: e.SentAt}
		}
		then = append(then, e)
	}
	return then
}

// AfterRestore returns the log without the requests that a restore to the given zxid undoes: later requests, and creates
// of ephemeral znodes, since a restore ends all sessions.
func (a RequestLog) AfterRestore(to wire.Zxid) (kept RequestLog) {
	for _, e := range a {
		if e.Zxid > to {
			break
		}
		if c, ok := e.Request.(*wire.Create); !ok || !c.IsEphemeral() {
			kept = append(kept, e)
		}
	}
	return kept
}

// LastAckedZxid returns the zxid of the last acknowledged request, 0 if there is none.
func (a RequestLog) LastAckedZxid() (zxid wire.Zxid) {
	for _, e := range a {
		if e.Acknowledged() {
			zxid = e.Zxid
		}
	}
	return zxid
}

// LongestOutage returns the longest time without an acknowledged request within the given interval.
func (a RequestLog) LongestOutage(from, to time.Time) (longest time.Duration) {
	for _, e := range a {
		if e.Acknowledged() && e.EndedAt.After(from) && e.EndedAt.Before(to) {
			longest, from = max(longest, e.EndedAt.Sub(from)), e.EndedAt
		}
	}
	return max(longest, to.Sub(from))
}
