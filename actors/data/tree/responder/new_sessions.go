package responder

import (
	"troupe/actors/data/tree/watch"
	"troupe/wire"
	"troupe/wire/schema"
)

// A connection that loses its leader while it opens a session asks the next leader again, unless the session was created after
// all. The first leader's reply may be lost, so the record is recognized by the password that the connection has chosen.

// CreatedSession is a session that was created for a connection whose client does not know it yet.
type CreatedSession struct {
	ID         wire.SessionID // 0 if there is none
	Generation schema.SessionGeneration
}

// sessionRequests has the connections that have asked for a new session, until they are detached or send a request.
type sessionRequests struct {
	byConn     map[watch.ConnID]*sessionRequest
	byPassword map[string]*sessionRequest
}

type sessionRequest struct {
	password string
	session  CreatedSession
}

// add registers a connection's request, unless it is known.
func (s *sessionRequests) add(id watch.ConnID, password []byte) {
	if s.byConn[id] != nil {
		return
	}
	if s.byConn == nil {
		s.byConn = make(map[watch.ConnID]*sessionRequest)
		s.byPassword = make(map[string]*sessionRequest)
	}
	q := &sessionRequest{password: string(password)}
	s.byConn[id] = q
	s.byPassword[q.password] = q
}

func (s *sessionRequests) remove(id watch.ConnID) {
	if q := s.byConn[id]; q != nil {
		delete(s.byConn, id)
		delete(s.byPassword, q.password)
	}
}

// onAttach notes the session that the leader's reply names. The leader may derive another password from the id.
func (s *sessionRequests) onAttach(m *Attach) {
	if q := s.byConn[m.Conn]; q != nil {
		q.session = CreatedSession{ID: m.Session, Generation: m.Generation}
	}
}

func (s *sessionRequests) onCreated(r *schema.Record, created *schema.Session) {
	if q := s.byPassword[string(created.Password)]; q != nil {
		q.session = CreatedSession{ID: r.Session, Generation: r.SessionGeneration}
	}
}

// findCreatedSession returns the session that a connection's earlier request has created. Call it after a sync.
func (c *Responder) findCreatedSession(id watch.ConnID) CreatedSession {
	q := c.sessionRequests.byConn[id]
	if q == nil {
		return CreatedSession{}
	}
	if cn := c.table.conns[id]; cn != nil { // a lost leader has attached it, and it is about to ask again
		c.table.removeConn(cn)
	}
	if c.tree.HasSession(q.session.ID) {
		return q.session
	}
	return CreatedSession{}
}
