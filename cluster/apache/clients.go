package apache

import (
	"slices"

	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// noZxid is the placeholder zxid in a REQUEST packet, whose request the leader has not ordered yet.
const noZxid = ^wire.Zxid(0)

// clients tracks the ensemble's sessions, and the client requests that this server has forwarded to the Apache leader.
type clients struct {
	sessions        map[wire.SessionID]int32                    // all sessions of the ensemble, with their timeouts
	attached        map[wire.SessionID]schema.SessionGeneration // sessions with a connection to this server
	touched         map[wire.SessionID]struct{}
	waiting         []*request // unanswered requests, in arrival order
	revalidations   int        // number of connections whose sessions are being revalidated
	next            schema.SessionGeneration
	lastSessionID   int64 // timestamp and counter part of the last session id that this server generated
	sawLocalSession bool
}

// request is a request that the leader has not answered.
type request struct {
	record         *schema.Record
	admit          *sessions.Admit
	id             wire.SessionID // the session being created or resumed
	message        any
	isRevalidation bool // the request revalidates a session whose connection outlived the last leader
}

// sessionClockOffset, in milliseconds, keeps this server's session ids apart from those of an old server with the same
// prefix. Both derive them from the clock when a leader is elected.
const sessionClockOffset = 24 * 60 * 60 * 1000

func newClients(o *Options) clients {
	c := clients{sessions: o.Sessions, attached: make(map[wire.SessionID]schema.SessionGeneration), touched: make(map[wire.SessionID]struct{}),
		next: schema.SessionGeneration(uint32(o.NowMillis / 100)), lastSessionID: (o.NowMillis - sessionClockOffset) << 16}
	if c.sessions == nil {
		c.sessions = make(map[wire.SessionID]int32)
	}
	for _, a := range o.AttachedSessions {
		c.attached[a.Session] = a.Generation
		c.next = max(c.next, a.Generation&(1<<32-1)) // new connections must get higher generations than the existing ones
	}
	return c
}

// generation returns a session generation (a connection's fencing token) that is higher than all earlier ones. Its low
// 32 bits are seeded from the clock, so that the other new servers order a client's connections in the same way.
func (l *Learner) generation() schema.SessionGeneration {
	l.next++
	return schema.SessionGeneration(l.epoch)<<32 | l.next&(1<<32-1)
}

// forwardRequest forwards a client request to the leader.
func (l *Learner) forwardRequest(e Event) {
	switch e := e.(type) {
	case Submit:
		for i := range e.Requests {
			if d := &e.Requests[i]; l.attached[d.Session] == d.SessionGeneration {
				l.waiting = append(l.waiting, &request{record: d})
				op, body := l.forwardable(d)
				l.request(d.Session, d.Cxid|forwardedBit, op, body, l.identitiesFor(d))
			}
		}
	case OpenSession:
		l.admit(e.Admit)
	case Sync:
		l.waiting = append(l.waiting, &request{message: e.Request})
		var b wire.Encoder
		b.EncodeRequest(&wire.Sync{Path: "/"})
		l.request(0, 0, wire.OpSync, b.Bytes(), []wire.ID{})
	case TouchSession:
		l.touched[e.Session] = struct{}{}
	}
}

// forwardable returns what to send the leader for a client's write. One that must not reach it is replaced with one that
// fails, so that the client gets its answer in order.
func (l *Learner) forwardable(r *schema.Record) (wire.OpCode, []byte) {
	isAfter34 := slices.Contains([]wire.OpCode{wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL, wire.OpReconfig}, r.Op)
	switch {
	case r.Op.OfKeeper(), isAfter34 && !l.hasMembership:
		// The leader never answers an unknown operation, and version 3.4 drops this server's connection.
		return wire.OpMulti, nil
	case r.Op == wire.OpReconfig:
		// This server shows its clients the new ensemble's membership, but the request would change the old one's.
		var e wire.Encoder
		e.EncodeRequest(&wire.Reconfig{ConfigID: probeVersion})
		return r.Op, e.Bytes()
	}
	return r.Op, r.Body
}

func (l *Learner) request(s wire.SessionID, cxid wire.Xid, op wire.OpCode, body []byte, auth []wire.ID) {
	b := wire.NewEncoder(make([]byte, 0, 16+len(body)))
	b.Int64(int64(s))
	b.Int32(int32(cxid))
	b.Int32(int32(op))
	if auth == nil {
		auth = []wire.ID{} // the old leader rejects a null list of identities
	}
	l.write(peermsg.Packet{Kind: peermsg.PacketRequest, Zxid: noZxid, Data: append(b.Bytes(), body...), Auth: auth})
}

func (l *Learner) admit(q *sessions.Admit) {
	if q.Session != 0 {
		l.waiting = append(l.waiting, &request{admit: q, id: q.Session})
		l.revalidate(q.Session, q.TimeoutMillis)
		return
	}
	l.waiting = append(l.waiting, &request{admit: q, id: l.createSession(q.TimeoutMillis)})
}

// createSession asks the leader to create a session, and returns its id.
func (l *Learner) createSession(timeoutMillis int32) wire.SessionID {
	l.lastSessionID++
	id := wire.SessionID(uint64(l.o.SessionPrefix)<<56 | uint64(l.lastSessionID)&(1<<56-1))
	l.request(id, forwardedBit, wire.OpCreateSession, timeout(timeoutMillis), nil)
	return id
}

func timeout(ms int32) []byte {
	var b wire.Encoder
	b.Int32(ms)
	return b.Bytes()
}

func (l *Learner) revalidate(id wire.SessionID, timeout int32) {
	var b wire.Encoder
	b.Int64(int64(id))
	b.Int32(timeout)
	l.write(peermsg.Packet{Kind: peermsg.PacketRevalidate, Data: b.Bytes()})
}

// revalidateSessions revalidates the sessions of the connections that stayed open while there was no leader.
func (l *Learner) revalidateSessions() {
	for _, id := range sorted(l.attached) {
		l.revalidations++
		l.waiting = append(l.waiting, &request{id: id, isRevalidation: true})
		l.revalidate(id, l.sessions[id])
	}
}

func sorted[V any](m map[wire.SessionID]V) []wire.SessionID {
	ids := make([]wire.SessionID, 0, len(m))
	for id := range m {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// take removes and returns the first waiting request that matches, or nil if there is none.
func (l *Learner) take(fits func(*request) bool) *request {
	i := slices.IndexFunc(l.waiting, fits)
	if i < 0 {
		return nil
	}
	r := l.waiting[i]
	if i == 0 {
		l.waiting[0] = nil
		l.waiting = l.waiting[1:]
	} else {
		l.waiting = slices.Delete(l.waiting, i, i+1)
	}
	return r
}

// revalidated handles the leader's REVALIDATE reply. It attaches the connection if the session is still valid, and
// otherwise refuses or closes the connection.
func (l *Learner) revalidated(data []byte) {
	d := wire.NewDecoder(data)
	id := wire.SessionID(d.Int64())
	valid := d.Bool()
	if id == echoSession {
		l.echoPending = false
		return
	}
	r := l.take(func(r *request) bool {
		resumesSession := r.admit != nil && r.admit.Session != 0
		awaitsRevalidation := r.isRevalidation || resumesSession
		return r.id == id && awaitsRevalidation
	})
	switch {
	case r == nil:
	case r.isRevalidation:
		l.revalidations--
		if !valid {
			l.closeMoved(id)
		}
		l.serve()
	case !valid:
		l.do(Answer{sessions.RefuseSession{Conn: r.admit.Conn}})
	default:
		l.attach(r, false)
	}
}

func (l *Learner) attach(r *request, fresh bool) schema.SessionGeneration {
	g := l.generation()
	l.attached[r.id] = g
	l.do(Answer{sessions.Attach{Admit: r.admit, Session: r.id, Generation: g, IsNew: fresh}})
	return g
}

// closeMoved closes the connection of a session that has moved to another server. The session's pending writes get no
// reply.
func (l *Learner) closeMoved(id wire.SessionID) {
	if _, here := l.attached[id]; here {
		delete(l.attached, id)
		l.forget(id)
		l.do(Answer{sessions.SessionMoved{Session: id, Generation: l.generation()}})
	}
}

func (l *Learner) synced() {
	if r := l.take(func(r *request) bool { return r.message != nil }); r != nil {
		l.do(Answer{sessions.AwaitZxid{Request: r.message, Zxid: l.committed}})
	}
}

// activeSessions encodes the sessions that were active since the last PING, for the reply to a PING. The leader expires
// sessions that no server reports.
func (l *Learner) activeSessions() []byte {
	b := wire.NewEncoder([]byte{}) // a null buffer would kill Apache's LearnerHandler thread
	for _, id := range sorted(l.touched) {
		if timeout, known := l.sessions[id]; known {
			b.Int64(int64(id))
			b.Int32(timeout)
		}
	}
	clear(l.touched)
	return b.Bytes()
}

// apply passes a committed transaction to the tree. If the request came from a client of this server, the tree also
// sends the reply.
func (l *Learner) apply(t *peermsg.ApacheTxn) {
	switch t.Op {
	case wire.OpCreateSession:
		l.sessions[t.Session] = t.Request.(*wire.CreateSession).Timeout
		if r := l.take(func(r *request) bool { return r.id == t.Session && r.admit != nil && r.admit.Session == 0 }); r != nil {
			t.SessionGeneration = l.attach(r, true)
		}
	default:
		l.answer(t)
	}
	if _, known := l.sessions[t.Session]; !known {
		l.sawLocalSession = l.sawLocalSession || isLocalSessionWrite(t)
		t.Session = 0 // an unknown session is a local session of another server, so apply the write without one
	}
	l.applied = t.Zxid
	l.do(Commit{t})
	if t.Op == wire.OpCloseSession {
		delete(l.sessions, t.Session)
		delete(l.attached, t.Session)
		delete(l.touched, t.Session)
		l.forget(t.Session)
	}
}

// isLocalSessionWrite reports whether a transaction of an unknown session proves that the session is a local one. The
// leader also answers the requests of ended sessions, and closes a session more than once.
func isLocalSessionWrite(t *peermsg.ApacheTxn) bool {
	return t.Session != 0 && t.Op != wire.OpError && t.Op != wire.OpCloseSession
}

// SawLocalSession reports whether a local session of an old server has written.
func (l *Learner) SawLocalSession() bool { return l.sawLocalSession }

// forget drops a session's unanswered writes.
func (l *Learner) forget(id wire.SessionID) {
	l.waiting = slices.DeleteFunc(l.waiting, func(r *request) bool { return r.record != nil && r.record.Session == id })
}

// answer matches a committed transaction with the pending request of this server's client, if there is one. A session
// close may have no request, because the leader also closes expired sessions.
func (l *Learner) answer(t *peermsg.ApacheTxn) {
	if _, here := l.attached[t.Session]; !here {
		return
	}
	r := l.take(func(r *request) bool {
		if r.record == nil || r.record.Session != t.Session || r.record.Cxid&^forwardedBit != t.Cxid {
			return false
		}
		return t.Op != wire.OpCloseSession || r.record.Op == t.Op
	})
	if r == nil {
		return
	}
	t.Cxid = r.record.Cxid
	t.SessionGeneration = r.record.SessionGeneration
	if f, err := schema.DecodeFailedWrite(t.Body); t.Op == wire.OpError && err == nil && slices.Contains(f.Codes, wire.SessionMoved) {
		t.SessionGeneration = 0
		l.closeMoved(t.Session)
	}
}

// unanswered returns the requests that must be resubmitted to the new leader.
func (l *Learner) unanswered() (requests []any) {
	for _, r := range l.waiting {
		switch {
		case r.record != nil:
			requests = append(requests, r.record)
		case r.admit != nil:
			requests = append(requests, r.admit)
		case r.message != nil:
			requests = append(requests, r.message)
		}
	}
	return requests
}
