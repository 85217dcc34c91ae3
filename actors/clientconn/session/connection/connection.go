package connection

import (
	"math"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/security/grants"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// State is the state of a connection.
type State int

// The states, in the order in which a connection goes through them.
const (
	Connecting             State = iota // waiting for the client's connect request
	VerifyingSession                    // the tree checks whether the client may attach to its session
	ReverifyingAfterSync                // the tree has rejected the session, and checks again after a sync
	OpeningSession                      // waiting for the leader to create or resume the session
	RecheckingExpiry                    // the leader reports the session expired, and the tree checks again
	RetryingOpenSession                 // waiting for the leader's answer to a second request to resume the session
	ReclaimingLocalSession              // checking whether a local session was being upgraded when the leader was lost
	ConfirmingExpiry                    // the session is not local, and the tree checks whether its upgrade has committed meanwhile
	Serving
	ClientClosed // the client has closed the connection; its queued requests are still carried out
	Ending       // the last request has been sent; waiting for the tree to confirm the session's end
	Ended
)

// ServiceLevel says which requests a server can serve at the moment.
type ServiceLevel int

// The service levels of a server.
const (
	ServeAll      ServiceLevel = iota
	ServeReadOnly              // read-only mode: there is no leader, and only clients that accept that are served
	ServeNothing
	ServeSoon // the server expects a leader, for which new sessions wait
)

// Limits are the settings for all connections of a server.
type Limits struct {
	MinSessionTimeout, MaxSessionTimeout time.Duration // bounds of the session timeout
	MaxLeaderWait                        time.Duration // how long a client with a long session timeout waits for a leader (syncLimit)
	SyncLimit                            time.Duration // the time of syncLimit ticks; only a test server has a shorter MaxLeaderWait
	PeerTimeout                          time.Duration // how long it takes to notice the loss of the leader
	// RequiredAuthSchemes lists the authentication schemes of which a client must use one before other requests. If it is empty,
	// authentication is optional.
	RequiredAuthSchemes []string
	// LocalSessions enables sessions that only this server knows. With UpgradeSessions, a local session becomes global
	// when it creates an ephemeral.
	LocalSessions, UpgradeSessions bool
	// LinearizableReads makes each read wait for a sync that began after the read arrived.
	LinearizableReads bool
	// HoldsReads reports whether reads must wait for the next leader. Only a test server has it.
	HoldsReads func() bool
	// Grants returns the current grants. It is nil if the server has none.
	Grants func() *grants.Table
}

// Conn is the state machine of one client connection.
type Conn struct {
	id             watch.ConnID
	state          State
	limits         *Limits
	authenticator  Authenticator
	identities     []wire.ID
	connectRequest *wire.ConnectRequest // the connect request; nil once it has been answered
	timeout        time.Duration
	session        wire.SessionID
	generation     schema.SessionGeneration
	lastTouchAt    time.Time    // when the leader was last told that the client is alive
	forwarded      uint64       // number of requests sent to the leader
	pending        []any        // syncs, or one dry run, that are at the leader and block later requests
	queue          []Frame      // requests that wait for pending ones, for the session, or for a leader
	authResult     *AuthResult  // the result of the authentication at the head of the queue, while its reply is delayed
	readOnly       bool         // the connection was opened in read-only mode, so its session is local
	isLocalSession bool         // no other server knows the session
	isKeeperClient bool         // the client has asked for the features of ClickHouse Keeper, and may use its operations
	endReason      *CloseReason // why the connection ends, in the state Ending
	orphanedClose  *Frame       // the closeSession that outlives the socket: see hangup.go

	connectedAt    time.Time // when the connect request arrived
	hasAskedLeader bool      // a request for the session has been sent
	ephemeralCheck ephemeralCheck

	lease        *sessions.Lease // nil without UseLease
	lastActiveAt time.Time       // when the client last showed that it is alive
	lastFrameAt  time.Time       // when it last sent a request or a ping; a delivery to a client that has left is activity too

	beliefProlongedAt time.Time // when a library that still believed in the session was last sent anything: see belief.go
	outputReportedAt  time.Time // when the session was last touched for that

	leader         sessions.LeaderInfo
	leaderState    leaderState
	round          int  // counts the changes of leaderState, so that stale timers and answers are ignored
	isCutOff       bool // see SetCutOff
	cutOffAt       time.Time
	cutOffTimerID  int  // counts downwards, so that it never equals a round
	reliesOnLeader bool // the session was resumed without a claim, and the barrier is still pending
	writes         unansweredWrites
	interruptedAt  time.Time // since when no leader has taken the connection's writes; zero while one does
}

// New returns a connection with its initial identities: its address and any client certificate.
func New(id watch.ConnID, l *Limits, by Authenticator, identities ...wire.ID) Conn {
	return Conn{id: id, limits: l, authenticator: by, identities: identities}
}

// State returns the state of the connection.
func (c *Conn) State() State { return c.state }

// HasSession reports whether the client has its session and may send requests.
func (c *Conn) HasSession() bool { return c.state == Serving }

// IsServing reports whether the client has its session, and its requests can reach a leader.
func (c *Conn) IsServing() bool { return c.state == Serving && c.leaderState == hasLeader }

// HasRequestsAtLeader reports whether a new request would wait for a write or a sync, which need not be the client's.
func (c *Conn) HasRequestsAtLeader() bool { return c.writes.count > 0 || len(c.pending) > 0 }

// Session returns the client's session, 0 before the client is attached.
func (c *Conn) Session() wire.SessionID { return c.session }

// Generation returns the connection's generation, 0 before the client is attached.
func (c *Conn) Generation() schema.SessionGeneration { return c.generation }

// Identities returns the client's identities, which the caller must not modify.
func (c *Conn) Identities() []wire.ID { return c.identities }

// UsesKeeperProtocol reports whether the client uses the protocol of ClickHouse Keeper.
func (c *Conn) UsesKeeperProtocol() bool { return c.isKeeperClient }

// Timeout returns the session's timeout.
func (c *Conn) Timeout() time.Duration { return c.timeout }

// LastSessionTouch returns when the leader was last told that the client is alive. Initially it is the time of the connect
// request.
func (c *Conn) LastSessionTouch() time.Time { return c.lastTouchAt }

// HasForwardedRequests reports whether any request has been sent to the leader.
func (c *Conn) HasForwardedRequests() bool { return c.forwarded > 0 }

// Connect handles the connect request. It negotiates the session's timeout, and asks the tree whether the client
// may attach to the session. For a new session, the caller has put the session's password into the request.
func (c *Conn) Connect(q *wire.ConnectRequest, has ServiceLevel, now time.Time, do []Effect) []Effect {
	switch {
	case has != ServeAll && q.Dialect != (wire.Dialect{}): // an explicit refusal makes a ClickHouse client try another server at once
		do = append(do, &wire.ConnectResponse{Protocol: wire.ProtocolRefused, Password: make([]byte, wire.PasswordSize)})
		return c.closeAfterFlush(closeWithReason(NotServing), do)
	case has == ServeNothing, has == ServeSoon && q.Session != 0:
		return c.stop(closeWithReason(NotServing), do)
	case has == ServeReadOnly && !q.ReadOnly:
		return c.stop(closeWithReason(ReadOnlyNotAccepted), do)
	}
	c.readOnly = has == ServeReadOnly
	c.connectRequest, c.state, c.lastTouchAt = q, VerifyingSession, now
	asked := time.Duration(q.Timeout) * time.Millisecond
	c.timeout = min(max(asked, c.limits.MinSessionTimeout), c.limits.MaxSessionTimeout)
	c.connectedAt = now
	if has == ServeSoon {
		return c.holdNewSession(now, do)
	}
	ask := c.validationRequest()
	return append(do, &ask)
}

// validationRequest builds the request to the tree to validate the client's session.
func (c *Conn) validationRequest() responder.Connect {
	return responder.Connect{Conn: c.id, Session: c.connectRequest.Session, Password: c.connectRequest.Password, LastZxidSeen: c.connectRequest.LastZxidSeen}
}

// OnSessionVerified handles the tree's verdict on the connect request. This server may lag behind the client's previous one, so
// a rejection is final only after a second check that follows a sync.
//
// Both the tree and the leader validate the session. Only the tree has its password, which must be checked before the
// session moves here. Only the leader knows whether the session is being expired.
func (c *Conn) OnSessionVerified(v *responder.ConnectResult, do []Effect) []Effect {
	mayBeLocal := v.ConnectVerdict == responder.SessionNotFound && c.limits.LocalSessions
	switch {
	case c.state != VerifyingSession && c.state != ReverifyingAfterSync && c.state != RecheckingExpiry && c.state != ConfirmingExpiry:
		return do
	case c.leaderState != hasLeader:
		return do
	case c.readOnly:
		return c.onVerifiedReadOnly(v, do)
	case c.isOrphan():
		return c.closeUnusedSession(v.Created, false, do)
	case v.ConnectVerdict == responder.Accepted:
		return c.requestVerifiedSession(v, do)
	case mayBeLocal && (c.state == VerifyingSession || c.state == ReverifyingAfterSync):
		return c.requestSession(true, do)
	case c.state == VerifyingSession:
		return c.revalidate(ReverifyingAfterSync, do)
	case mayBeLocal && c.state == RecheckingExpiry:
		return c.resumeLocalSession(do)
	case v.ConnectVerdict == responder.ClientAhead:
		return c.stop(closeWithReason(ClientSeenLaterZxid, "zxid", c.connectRequest.LastZxidSeen.String(), "last_zxid", v.AppliedZxid.String()), do)
	case v.ConnectVerdict == responder.WrongPassword:
		return c.replySessionExpired(WrongPassword, do)
	}
	return c.replySessionExpired(SessionExpired, do)
}

// revalidate sends a sync through the leader, after which the tree actor validates the client's session again.
func (c *Conn) revalidate(as State, do []Effect) []Effect {
	c.state = as
	return append(do, &responder.Revalidate{Connect: c.validationRequest()})
}

// requestSession asks the leader to attach the connection to its session, or to create one. For a local session, which only this
// server knows, the request carries the password, because the tree actor could not check it.
func (c *Conn) requestSession(local bool, do []Effect) []Effect {
	if c.state == RecheckingExpiry || c.state == ConfirmingExpiry {
		c.state = RetryingOpenSession
	} else {
		c.state = OpeningSession
	}
	q := &sessions.Admit{Conn: uint64(c.id), Session: c.connectRequest.Session,
		TimeoutMillis: int32(c.timeout / time.Millisecond), Auth: c.identities}
	if local || q.Session == 0 {
		q.Password, q.PasswordUnverified = c.connectRequest.Password, c.connectRequest.Session != 0
	}
	c.hasAskedLeader = true
	return append(do, q)
}

// requestVerifiedSession asks the leader for a session to which the tree has no objection.
func (c *Conn) requestVerifiedSession(v *responder.ConnectResult, do []Effect) []Effect {
	do = c.requestSession(false, do)
	q := do[len(do)-1].(*sessions.Admit)
	switch {
	case v.Created.ID != 0:
		q.Session = v.Created.ID
		q.Password = nil
	case q.Session != 0 && q.TimeoutMillis > v.TimeoutMillis && !c.leader.IsZooKeeper:
		q.Password = c.connectRequest.Password // the leader logs the longer timeout
	}
	return do
}

// resumeLocalSession tries to resume a session as a local one. Its upgrade to a global session was in flight when the leader was
// lost, and a sync has shown that the upgrade was not committed.
func (c *Conn) resumeLocalSession(do []Effect) []Effect {
	do = c.requestSession(true, do)
	do[len(do)-1].(*sessions.Admit).NotFoundAfterSync = true
	c.state = ReclaimingLocalSession
	return do
}

// OnSessionRefused handles the leader's answer that the session has expired or was closed. This server may not have
// applied that yet.
func (c *Conn) OnSessionRefused(do []Effect) []Effect {
	switch {
	case c.leaderState != hasLeader:
		return do
	case c.readOnly && c.state == OpeningSession:
		return c.replySessionExpired(SessionExpired, do)
	case c.state == ReclaimingLocalSession:
		return c.revalidate(ConfirmingExpiry, do)
	case c.state == OpeningSession:
		return c.revalidate(RecheckingExpiry, c.abandonLocalSession(do))
	case c.state == RetryingOpenSession: // the session is being expired, and a retry will not help under this leader
		return c.stop(closeWithReason(SessionExpired, "session", c.connectRequest.Session.String()), do)
	}
	return do
}

// replySessionExpired tells the client that its session has expired.
func (c *Conn) replySessionExpired(why Reason, do []Effect) []Effect {
	do = append(do,
		&wire.ConnectResponse{Protocol: c.protocol(), Password: make([]byte, wire.PasswordSize), ReadOnly: c.readOnly,
			HasReadOnly: c.connectRequest.HasReadOnly})
	return c.closeAfterFlush(closeWithReason(why, "session", c.connectRequest.Session.String()), do)
}

// AttachSession attaches the client to its session.
func (c *Conn) AttachSession(m *responder.Attached, do []Effect) []Effect {
	if c.state != OpeningSession && c.state != RetryingOpenSession && c.state != ReclaimingLocalSession {
		return do
	}
	switch {
	case c.leaderState != hasLeader && !m.IsLocalSession: // its lease may be nearly over, so the next leader attaches it again
		return do
	case c.isOrphan():
		return c.closeUnusedSession(responder.CreatedSession{ID: m.Session, Generation: m.Generation}, m.IsLocalSession, do)
	case c.leaderState != hasLeader:
		c.interruptedAt = c.connectedAt
	}
	c.state, c.session, c.generation, c.isLocalSession = Serving, m.Session, m.Generation, m.IsLocalSession
	if !c.isLocalSession && !c.readOnly {
		c.lease.Start(c.timeout, c.lastTouchAt)
	}
	do = append(do, &wire.ConnectResponse{Protocol: c.protocol(), Timeout: int32(c.timeout / time.Millisecond), Session: m.Session,
		Password: m.Password, ReadOnly: c.readOnly, HasReadOnly: c.connectRequest.HasReadOnly})
	if c.connectRequest.Session != 0 {
		do = c.takeOverSession(m.IsSole, do)
		if c.isConfined() && !c.isLocalSession {
			c.ephemeralCheck = checkDue
		}
	}
	c.connectRequest = nil // release the connect request, to save memory on idle connections
	return c.routeQueued(do)
}

// protocol returns the protocol version of the connection.
func (c *Conn) protocol() int32 {
	if c.connectRequest.Dialect == (wire.Dialect{}) {
		return 0
	}
	return c.connectRequest.Protocol
}

// OnSessionEnded handles the tree's message that the session has ended, or has moved to another connection.
func (c *Conn) OnSessionEnded(m *responder.Ended, do []Effect) []Effect {
	switch {
	case c.state == Ended:
		return do
	case c.state == Ending: // the client has closed its session, or has sent something that ends the connection
		return c.closeAfterFlush(c.endReason, do)
	case m.Expired:
		return c.replySessionExpired(SessionExpired, do)
	}
	return c.closeAfterFlush(closeWithReason(Reason("connection closed: "+m.Reason), "timeout", c.timeout.String()), do)
}

// KeepAlive records that the client is alive, and touches its session at the leader when that is due.
func (c *Conn) KeepAlive(now time.Time, do []Effect) []Effect {
	if now.After(c.lastActiveAt) {
		c.lastActiveAt = now
	}
	if now.Sub(c.lastTouchAt) < sessions.TouchInterval(c.timeout) {
		return do
	}
	c.lease.NoteActivity(c.lastActiveAt)
	if c.state != Serving || c.leaderState == awaitingLeader {
		return do
	}
	return c.touch(do)
}

func (c *Conn) touch(do []Effect) []Effect {
	c.lastTouchAt = c.lastActiveAt
	t := &sessions.Touch{Session: c.session}
	if c.lease != nil && !c.isLocalSession && !c.readOnly {
		t.Lease = c.lease
		t.At = c.lastTouchAt
	}
	return append(do, t)
}

// Expire asks the leader to end the session, as an operator does. Without a leader it does nothing.
func (c *Conn) Expire(do []Effect) []Effect {
	if !c.IsServing() {
		return do
	}
	// The highest generation lets the record pass even if the client has resumed the session meanwhile.
	end := sessions.NewInternalRecord(c.session, math.MaxUint64, &wire.CloseSession{})
	return append(do, &sessions.Submit{Requests: []schema.Record{end}})
}

// closeAfterFlush closes the connection once all output has been sent.
func (c *Conn) closeAfterFlush(why *CloseReason, do []Effect) []Effect {
	c.state, c.queue = Ended, nil
	return append(do, FlushAndClose{why})
}

// stop ends the connection at once.
func (c *Conn) stop(why *CloseReason, do []Effect) []Effect {
	c.state, c.queue = Ended, nil
	return append(do, CloseNow{why})
}
