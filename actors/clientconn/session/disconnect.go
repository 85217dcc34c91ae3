package session

import (
	"errors"
	"net"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/telemetry/disconnects"
)

// Reasons why clients are refused or disconnected. Package connection has more.
const (
	reasonHandshakeTimeout   disconnects.Reason = "connection closed: timed out waiting for the connect request"
	reasonMalformedHandshake disconnects.Reason = "connection closed: malformed connect request"
	reasonTLSOnPlainPort     disconnects.Reason = "connection closed: the client speaks TLS, and this port does not"
	reasonHTTPOnClientPort   disconnects.Reason = "connection closed: the client speaks HTTP, and this port does not"
	unknownWord              disconnects.Reason = "connection closed: unknown four-letter word"
	forbiddenWord            disconnects.Reason = "four-letter word refused: it is not in 4lw.commands.whitelist"
	reasonFrameTooLarge      disconnects.Reason = "connection closed: request over jute.maxbuffer"
	badRequest               disconnects.Reason = disconnects.Reason(connection.BadRequest)
	reasonUploadTooSlow      disconnects.Reason = "connection closed: a large request arrived too slowly while others waited for its memory"
	reasonRepliesUnread      disconnects.Reason = "connection closed: the client does not read its replies"
	// only a warning: the client stays connected
	largeReply disconnects.Reason = "large reply: clients reject replies that exceed their own jute.maxbuffer"
)

// errClosed is the reason for the end of a connection that its client has closed.
var errClosed = errors.New("closed by the client")

// isProtocolViolation reports whether a connection ends because of what a client sent.
func isProtocolViolation(err error) bool {
	var cut *disconnects.Error
	return errors.As(err, &cut) &&
		slices.Contains([]disconnects.Reason{reasonFrameTooLarge, badRequest, reasonMalformedHandshake, reasonTLSOnPlainPort,
			reasonHTTPOnClientPort}, cut.Reason)
}

// closeError returns the error that explains why the connection closes: the given reason or, if that is nil, the socket's
// read error, or errClosed.
func (s *Session) closeError(e *connection.CloseReason) error {
	switch {
	case e != nil:
		switch e.Reason {
		case connection.TooManyIdentities:
			s.o.Metrics.AuthFailed.Add(1)
		case connection.AuthRequired:
			s.noteRefusedLogin()
		}
		return disconnects.NewError(disconnects.Reason(e.Reason), e.Fields...)
	case s.readErr != nil:
		return s.readErr
	}
	return errClosed
}

// setCloseReason records why the connection closes. A server-side disconnect takes precedence over the errors that
// follow from it.
func (s *Session) setCloseReason(why error) {
	if _, ok := errors.AsType[*disconnects.Error](s.closeReason); !ok {
		s.closeReason = why
	}
}

// logDisconnect logs why the connection closed: as a warning if the server disconnected the client, otherwise at debug
// level.
func (s *Session) logDisconnect() {
	var cut *disconnects.Error
	id := s.conn.Session()
	if !errors.As(s.closeReason, &cut) {
		s.o.Log.Debug().Stringer("session", id).Stringer("client", s.o.Stats.Remote).AnErr("why", s.closeReason).Msg("connection closed")
		return
	}
	s.countDisconnect(cut.Reason)
	if id != 0 {
		cut = disconnects.NewError(cut.Reason, append([]any{"session", id.String()}, cut.Fields...)...)
	}
	s.o.DisconnectLog.Add(s.o.Stats.Remote, cut)
}

// countDisconnect increments the metric for a disconnect reason, if that reason has one.
func (s *Session) countDisconnect(why disconnects.Reason) {
	switch t := &s.o.Metrics.Traffic; why {
	case reasonHandshakeTimeout:
		t.SessionlessTimeouts.Add(1)
	case reasonFrameTooLarge:
		t.OversizedRequests.Add(1)
	case disconnects.Reason(connection.NotServing):
		t.ClosedWhileUnavailable.Add(1)
	}
}

// onReadFailed handles a read error or EOF.
func (s *Session) onReadFailed(m *ReadFailed, do []connection.Effect) []connection.Effect {
	if isProtocolViolation(m.Err) {
		s.o.Metrics.BadFrames.Add(1)
	}
	if s.state != open || s.conn.State() == connection.Ending && (s.out.draining || len(s.queue) > 0) {
		return do // keep the connection open until the last reply is written
	}
	s.readErr = m.Err
	return s.conn.OnClientClosed(do)
}

// onEvicted closes the connection of a client that fills the server's memory.
func (s *Session) onEvicted(c actor.Context, m *evicted) {
	if admission.IsBacklogEviction(m.reason) {
		s.o.Metrics.SlowReadersClosed.Add(1)
	}
	if m.endSession {
		s.performActions(c, s.conn.Expire(nil))
	}
	s.stop(c, m.reason)
}

// closeAfterFlush ends the connection once the socket has accepted everything that was written.
func (s *Session) closeAfterFlush(c actor.Context, why error) {
	s.setCloseReason(why)
	s.reportEnd()
	s.state = phaseFlushing
	s.send(c, 0) // flush the replies that were waiting for the fair scheduler
	switch {
	case s.state >= phaseAwaitingLeader:
	case !s.out.draining:
		s.stop(c, why)
	case s.inFlightAtLeader():
		s.awaitLeader(c)
	default:
		s.releaseCapacity()
	}
}

// inFlightAtLeader reports whether the leader may still be processing requests of this connection.
func (s *Session) inFlightAtLeader() bool {
	return s.conn.HasForwardedRequests() && len(s.outstanding) > 0 && s.o.Role != nil
}

// awaitLeader asks to be notified, by tree.Drained, once all requests that this connection has forwarded to the leader
// are finished.
func (s *Session) awaitLeader(c actor.Context) {
	c.Send(s.o.Role, &tree.Drain{Actor: c.Self()})
}

// releaseCapacity returns the connection's share of the server's capacity to admission control, and stops reading. Call it when
// no request is in flight any more. The connection stays open until its output has been sent.
func (s *Session) releaseCapacity() {
	s.window.ReleaseAll()
	s.outstanding = nil
	_ = s.o.Conn.SetReadDeadline(time.Now()) // if setting the deadline fails, so does the pending read
}

// stop closes the connection now. If requests are still in flight at the leader, the actor lives on and they keep
// counting against the client's limits until they finish; otherwise a client could bypass its limits by reconnecting.
func (s *Session) stop(c actor.Context, why error) {
	if s.state >= phaseAwaitingLeader {
		return
	}
	s.setCloseReason(why)
	if !s.inFlightAtLeader() {
		s.state = phaseStopping
		c.Stop(c.Self())
		return
	}
	s.state, s.queue, s.laterChunks = phaseAwaitingLeader, nil, nil
	s.closeAndDetach(c)
	s.awaitLeader(c)
}

// receiveLeaving handles messages after the socket is closed. It stops the actor when the leader has finished the
// connection's requests, or when the leader is lost.
func (s *Session) receiveLeaving(c actor.Context) {
	switch c.Message().(type) {
	case *tree.Drained, *LeaderLost, *Close:
		c.Stop(c.Self())
	case *actor.Stopping:
		s.end(c)
	}
}

func (s *Session) onStopping(c actor.Context) {
	s.closeAndDetach(c)
	s.end(c)
}

// end removes the connection from admission control, and tells the gateway that the actor is stopping.
func (s *Session) end(c actor.Context) {
	s.window.Close()
	c.Send(s.o.Gateway, &Ended{c.Self()})
}

// closeAndDetach closes the socket, detaches the connection from the tree, and logs the reason.
func (s *Session) closeAndDetach(c actor.Context) {
	s.reportEnd()
	if s.o.Tree != nil {
		c.Send(s.o.Tree, &tree.Detach{Conn: s.o.ID})
	}
	s.closeSocket()
}

// closeSocket closes the socket and logs the reason, unless it has done so before.
func (s *Session) closeSocket() {
	if s.isSocketClosed {
		return
	}
	s.isSocketClosed = true
	s.window.Shut()
	s.o.ReleaseSlot()
	if s.in != nil {
		s.in.end()
	}
	if s.conn.MayHaveExpired(time.Now()) && s.hasUnackedOutput() {
		_ = s.tcpConn().SetLinger(0) // if that fails, so has the connection
	} else if tc, ok := s.o.Conn.(*net.TCPConn); ok {
		_ = tc.CloseWrite() // half-close, so that the client can still read the replies
	}
	_ = s.o.Conn.Close()
	s.logDisconnect()
}
