package sessions

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Forwarder forwards the session requests of one server's clients to the leader, and matches each reply to its client.
type Forwarder struct {
	join          peermsg.JoinAttemptID
	lastRequestID uint64            // id of the last request
	pendingOpens  map[uint64]*Admit // pending requests to open or resume a session, by request id
	pendingSyncs  map[uint64]any    // pending syncs, by request id
	touched       map[wire.SessionID]struct{}
	touchOrder    []wire.SessionID // the active sessions in insertion order, which keeps simulations deterministic
	renewals      renewalQueue
	lastSole      schema.SessionGeneration // the latest connection that needs no claim: see moves.go
	echoes        bool                     // the leader has asked for an echo of each notice
}

// Admit is a connection's request to resume a session, or to open a new one if Session is 0.
type Admit struct {
	Conn          uint64
	Session       wire.SessionID
	TimeoutMillis int32 // session timeout, in milliseconds
	// Password is the password for a new session, or the unverified one that the client has sent. The verified password of a
	// global session asks the leader to log a longer timeout.
	Password []byte
	Auth     []wire.ID // the client's identities
	// PasswordUnverified is true if the session is not in the tree, so Password has not been verified. It can only be a
	// local session.
	PasswordUnverified bool
	// NotFoundAfterSync is true if the session is still not in this server's tree after a sync with the leader, so it
	// cannot be a global session.
	NotFoundAfterSync bool
}

// Other requests that client connections send to the leader, through their own server.
type (
	// Submit asks the leader to propose the writes of one connection.
	Submit struct{ Requests []schema.Record }
	// Touch reports client activity on a session, which renews its timeout.
	Touch struct {
		Session wire.SessionID
		Lease   *Lease    // the lease that the leader's acknowledgement renews; nil if none is to be renewed
		At      time.Time // no later than when the touch is sent
	}
)

// LeaderInfo describes the leader to which a server's connections submit their writes.
type LeaderInfo struct {
	// IsZooKeeper is set during a live migration. After the loss of an Apache ZooKeeper leader, a server cannot tell which
	// of the committed transactions were its clients' writes.
	IsZooKeeper bool
}

// Answer is what a server must do for its clients in response to a session request.
type Answer interface{ answer() }

// The answers to session requests.
type (
	// Attach attaches a connection to its session. If IsNew is set, a record follows that creates the session, or
	// gives it a longer timeout.
	Attach struct {
		*Admit
		Session       wire.SessionID
		Generation    schema.SessionGeneration
		IsNew         bool
		IsSole        bool   // the resumed session has no other connection
		LocalPassword []byte // the password of a local session; nil for a global one
	}
	// RefuseSession tells a connection that its session is closed or closing.
	RefuseSession struct{ Conn uint64 }
	// Redirect makes a client try another server, because this one cannot tell whether the client's local session has
	// become global: it has no leader, or the upgrade is in flight.
	Redirect struct{ Conn uint64 }
	// SessionMoved closes the session's connection if its generation is lower than Generation.
	SessionMoved struct {
		Session    wire.SessionID
		Generation schema.SessionGeneration
	}
	// AwaitZxid completes a sync, or another request that waits like one, once this server has applied Zxid.
	AwaitZxid struct {
		Request any
		Zxid    wire.Zxid
	}
)

func (Attach) answer()        {}
func (RefuseSession) answer() {}
func (Redirect) answer()      {}
func (SessionMoved) answer()  {}
func (AwaitZxid) answer()     {}

// NewForwarder returns the Forwarder for one attempt to join a leader.
func NewForwarder(join peermsg.JoinAttemptID) *Forwarder {
	return &Forwarder{join: join, pendingOpens: make(map[uint64]*Admit), pendingSyncs: make(map[uint64]any), touched: make(map[wire.SessionID]struct{})}
}

// Admit asks for a connection to be attached to a session; answered by Attach or RefuseSession.
func (f *Forwarder) Admit(q *Admit) *peermsg.OpenSessionRequest {
	f.lastRequestID++
	f.pendingOpens[f.lastRequestID] = q
	return &peermsg.OpenSessionRequest{JoinAttemptID: f.join, RequestID: f.lastRequestID, Session: q.Session, Timeout: q.TimeoutMillis, Password: q.Password}
}

// Sync returns a request for the leader's last proposed zxid. The leader's reply becomes an AwaitZxid, which hands request
// back to the caller.
func (f *Forwarder) Sync(request any) *peermsg.SyncRequest {
	f.lastRequestID++
	f.pendingSyncs[f.lastRequestID] = request
	return &peermsg.SyncRequest{JoinAttemptID: f.join, RequestID: f.lastRequestID}
}

// independentSyncBit is a bit in a sync's request id, set if the connection has no write in flight. Older leaders just echo
// it.
const independentSyncBit = 1 << 63

// SyncWithoutPendingWrites is like Sync, for a connection that has no write in flight. The leader need not queue such a sync
// behind other connections' writes.
func (f *Forwarder) SyncWithoutPendingWrites(request any) *peermsg.SyncRequest {
	f.lastRequestID++
	f.pendingSyncs[f.lastRequestID|independentSyncBit] = request
	return &peermsg.SyncRequest{JoinAttemptID: f.join, RequestID: f.lastRequestID | independentSyncBit}
}

// HasNoPendingWrites reports whether a sync comes from a connection that has no write in flight.
func HasNoPendingWrites(q *peermsg.SyncRequest) bool { return q.RequestID&independentSyncBit != 0 }

// Touch records client activity on a session, for the next TakeTouchedSessions.
func (f *Forwarder) Touch(id wire.SessionID) {
	if _, known := f.touched[id]; !known {
		f.touched[id] = struct{}{}
		f.touchOrder = append(f.touchOrder, id)
	}
}

// TakeTouchedSessions returns the message that reports the sessions active since the last call, or nil if there are none. It
// must be called about every TouchForwardInterval.
func (f *Forwarder) TakeTouchedSessions() *peermsg.TouchSessions {
	if len(f.touchOrder) == 0 {
		return nil
	}
	m := &peermsg.TouchSessions{JoinAttemptID: f.join, Sessions: f.touchOrder}
	clear(f.touched)
	f.touchOrder = nil
	return m
}

// End drops the pending requests when the role ends. Late replies are ignored, and the clients retry with the next
// leader.
func (f *Forwarder) End() {
	clear(f.pendingOpens)
	clear(f.pendingSyncs)
	f.renewals = renewalQueue{}
}

// Received handles a leader's message for this server's clients. It returns nil if no client waits for the answer.
func (f *Forwarder) Received(m peermsg.PeerMessage) Answer {
	switch m := m.(type) {
	case *peermsg.OpenSessionReply:
		q := f.pendingOpens[m.RequestID]
		if q == nil || m.JoinAttemptID != f.join {
			return nil
		}
		delete(f.pendingOpens, m.RequestID)
		if m.Session == 0 {
			return RefuseSession{q.Conn}
		}
		return Attach{Admit: q, Session: m.Session, Generation: m.Generation, IsNew: m.IsNew, IsSole: f.lastSole != 0 && f.lastSole == m.Generation}
	case *peermsg.SyncReply:
		waiting := f.pendingSyncs[m.RequestID]
		if waiting == nil || m.JoinAttemptID != f.join {
			return nil
		}
		delete(f.pendingSyncs, m.RequestID)
		if r, renews := waiting.(Renewal); renews {
			return r
		}
		return AwaitZxid{waiting, m.Zxid}
	case *peermsg.SessionMovedNotice:
		if m.Session == 0 {
			f.lastSole = m.Generation
			return nil
		}
		// Accept this even from an earlier leader: the generation ensures that only an older connection is closed.
		return SessionMoved{m.Session, m.Generation}
	}
	return nil
}
