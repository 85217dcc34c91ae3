package session

import (
	"errors"
	"io"
	"strings"
	"syscall"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/security/authn"
	"troupe/actors/telemetry/disconnects"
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
	s.lifecycle.lostLeader = s.o.Role == nil || s.o.ServiceLevel != connection.ServeAll
}

func (s *Session) traceSession(id wire.SessionID, op string, result wire.ErrorCode, detail string) {
	if !s.o.Metrics.Traces.IsActive() {
		return
	}
	var latency time.Duration
	if asked := s.conn.LastSessionTouch(); op == requesttrace.OpConnect && !asked.IsZero() {
		latency = time.Since(asked)
	}
	s.o.Metrics.Traces.AddSessionLine(id, result, latency,
		requesttrace.Line{Op: op, Client: s.o.Stats.Client().String(), Users: authn.UserNames(s.conn.Identities()), Detail: detail})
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
	s.traceSession(r.Session, requesttrace.OpConnect, wire.OK, kind+", timeout "+s.conn.Timeout().String())
}

// reportEnd reports the end of the connection once, as soon as it is decided. The socket of a frozen client stays open
// much longer.
func (s *Session) reportEnd() {
	life, id := &s.lifecycle, s.conn.Session()
	if life.reported || life.heardAt.IsZero() {
		return
	}
	defer func() { life.reported = true }()
	state, reason := s.endState()
	if id == 0 {
		result := wire.ConnectionLoss
		if life.toldExpired {
			result = wire.SessionExpired
		}
		s.traceSession(life.requested, requesttrace.OpConnect, result, reason)
		return
	}
	for _, t := range s.selectingTraces() {
		s.traceUnanswered(t)
	}
	switch life.endCause {
	case responder.EndSessionClosed: // the request closeSession has its line
		return
	case responder.EndSessionMoved:
		s.traceSession(id, requesttrace.OpDisconnect, wire.SessionMoved, reason)
		return
	case responder.EndSessionExpired: // the record of expiries adds the line
	default:
		result := wire.ConnectionLoss
		if state == expiries.Closed {
			result = wire.OK
		}
		s.traceSession(id, requesttrace.OpDisconnect, result, reason)
	}
	s.o.Metrics.Expiries.Disconnected(id, expiries.Connection{Generation: s.conn.Generation(), Address: s.o.Stats.Client().String(),
		Users: authn.UserNames(s.conn.Identities()), TimeoutMillis: s.conn.Timeout().Milliseconds(), LastHeard: life.heardAt,
		State: state, Reason: reason, LostLeader: life.lostLeader})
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
