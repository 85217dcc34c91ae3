package session

import (
	"errors"
	"io"
	"strings"
	"syscall"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/authn"
	"troupe/actors/telemetry/expiries"
	"troupe/actors/telemetry/requesttrace"
	"troupe/wire"
)

// lifecycle is what a connection keeps in order to report its beginning and its end, to traces and to the record of expiries.
type lifecycle struct {
	heardAt     time.Time          // when the last request arrived; zero before the connect request
	requested   wire.SessionID     // the session that the client has asked to resume
	endCause    responder.EndCause // set if the tree has ended the connection
	lostLeader  bool               // this server has been without a leader since heardAt
	toldExpired bool               // the connect request was answered with "session expired"
	readTooLate bool               // a request was read after a silence that outlasted the lease
	oversized   *oversizedReply    // the last one while a trace ran, or nil
	reported    bool
}

// noteHeard records a request's arrival. One that is read too late does not count: it may have waited in the socket while this
// server was paused, so that neither its time nor the silence before it says anything about the client.
func (s *Session) noteHeard(at time.Time) {
	if at.Sub(s.lifecycle.heardAt) > s.conn.Timeout()/2 && s.conn.HasLeaseExpired(at) {
		s.lifecycle.readTooLate = true
		return
	}
	s.lifecycle.heardAt = at
	s.lifecycle.lostLeader = s.o.Role == nil || s.o.ServiceLevel != connection.ServeAll || s.conn.IsCutOff()
}

// traceSession adds a line about the connection's session.
func (s *Session) traceSession(id wire.SessionID, result wire.ErrorCode, latency time.Duration, l requesttrace.Line) {
	l.Client = s.o.Stats.Client().String()
	l.Users = authn.UserNames(s.conn.Identities())
	s.o.Metrics.Traces.AddSessionLine(id, result, latency, l)
}

// connectLatency returns the time since the connect request, or 0 if none was handled.
func (s *Session) connectLatency() time.Duration {
	if asked := s.conn.LastSessionTouch(); !asked.IsZero() {
		return time.Since(asked)
	}
	return 0
}

// reportConnect traces a connect request that has succeeded. reportEnd traces the others, with their reason.
func (s *Session) reportConnect(r *wire.ConnectResponse) {
	s.lifecycle.toldExpired = r.Session == 0 && r.Protocol != wire.ProtocolRefused
	if r.Session == 0 || !s.o.Metrics.Traces.IsActive() {
		return
	}
	kind := "resumed session"
	if s.createsSession {
		kind = "new session"
	}
	detail := kind + ", timeout " + s.conn.Timeout().String()
	s.traceSession(r.Session, wire.OK, s.connectLatency(), requesttrace.Line{Op: requesttrace.OpConnect, Detail: detail})
}

// reportEnd reports the end of the connection once, as soon as it is decided. The socket of a frozen client stays open
// much longer.
func (s *Session) reportEnd() {
	life, id := &s.lifecycle, s.conn.Session()
	if life.reported {
		return
	}
	defer func() { life.reported = true }()
	if id == 0 {
		s.traceRefusal()
		return
	}
	state, reason := s.endState()
	s.traceEnd(state, reason)
	if life.endCause == responder.EndSessionClosed || life.endCause == responder.EndSessionMoved {
		return
	}
	s.o.Metrics.Expiries.Disconnected(id, expiries.Connection{Generation: s.conn.Generation(), Address: s.o.Stats.Client().String(),
		Users: authn.UserNames(s.conn.Identities()), TimeoutMillis: s.conn.Timeout().Milliseconds(), LastHeard: life.heardAt,
		State: state, Reason: reason, LostLeader: life.lostLeader})
}

// traceRefusal traces the end of a connection that has no session, unless it was a probe or a four-letter word that was answered.
func (s *Session) traceRefusal() {
	if !s.o.Metrics.Traces.IsActive() {
		return
	}
	byServer, isRefused := errors.AsType[*disconnects.Error](s.closeReason)
	if !isRefused && s.lifecycle.heardAt.IsZero() {
		return
	}
	r := requesttrace.Refusal{Client: s.o.Stats.Client(), Session: s.lifecycle.requested, Users: authn.UserNames(s.conn.Identities()),
		Result: wire.ConnectionLoss, Latency: s.connectLatency()}
	if s.lifecycle.toldExpired {
		r.Result = wire.SessionExpired
	}
	if isRefused {
		r.Reason = string(byServer.Reason)
		s.o.Metrics.Traces.AddRefusal(r, func() string { return byServer.WithDetails(r.Reason) })
		return
	}
	_, r.Reason = s.endState()
	s.o.Metrics.Traces.AddRefusal(r, func() string { return r.Reason })
}

// traceEnd traces the end of a connection that has a session, and its unanswered requests.
func (s *Session) traceEnd(state expiries.State, reason string) {
	if !s.o.Metrics.Traces.IsActive() {
		return
	}
	life, result := &s.lifecycle, wire.ConnectionLoss
	l := requesttrace.Line{Op: requesttrace.OpDisconnect, Detail: reason}
	switch byServer, isDropped := errors.AsType[*disconnects.Error](s.closeReason); {
	case life.endCause == responder.EndSessionExpired:
		l.Detail = "the session has ended"
	case life.endCause == responder.EndSessionMoved:
		result = wire.SessionMoved
	case isDropped && life.readTooLate:
		l.Detail += "; " + string(byServer.Reason)
	case isDropped:
		l.Path = byServer.Path()
		l.Detail = byServer.WithDetails(reason)
	case state != expiries.Closed:
	case life.oversized.explainsClose(life.heardAt, time.Now()):
		l.Path = life.oversized.path
		l.Detail = life.oversized.describeClose()
	default:
		result = wire.OK
	}
	for _, t := range s.selectingTraces() {
		s.traceUnanswered(t, l.Detail)
	}
	// The request closeSession has its own line, and the record of expiries adds one.
	if life.endCause != responder.EndSessionClosed && life.endCause != responder.EndSessionExpired {
		s.traceSession(s.conn.Session(), result, 0, l)
	}
}

// endState returns how the connection has ended. The reason has none of the log's fields, which may quote the client.
func (s *Session) endState() (state expiries.State, reason string) {
	why := s.closeReason
	var byServer *disconnects.Error
	var errno syscall.Errno
	switch expired := s.lifecycle.endCause == responder.EndSessionExpired && s.conn.Session() != 0; {
	case s.lifecycle.readTooLate:
		return expiries.Dropped, "a request was read too late: the client, the network or this server had stalled"
	case expired && time.Since(s.lifecycle.heardAt) >= s.conn.Timeout():
		return expiries.Silent, ""
	case expired:
		return expiries.Open, ""
	case errors.As(why, &byServer):
		state = expiries.Dropped
		if byServer.Reason == disconnects.Reason(connection.ClientSilent) {
			state = expiries.Silent
		}
		return state, strings.TrimPrefix(string(byServer.Reason), "connection closed: ")
	case isClosedByPeer(why):
		return expiries.Closed, "closed from the client's side"
	case errors.As(why, &errno):
		return expiries.Broken, errno.Error()
	case s.readErr != nil:
		return expiries.Broken, "the socket cannot be read"
	case why == nil:
		return expiries.Dropped, "the server has stopped serving it"
	}
	return expiries.Dropped, why.Error()
}

func isClosedByPeer(err error) bool {
	for _, closed := range []error{errClosed, io.EOF, io.ErrUnexpectedEOF, io.ErrClosedPipe, syscall.ECONNRESET, syscall.EPIPE} {
		if errors.Is(err, closed) {
			return true
		}
	}
	return false
}
