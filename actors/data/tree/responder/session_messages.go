package responder

import (
	"troupe/actors/data/tree/watch"
	"troupe/cluster/sessions"
)

// Messages from the server's leader or follower that reject a connection's request for a session, and the messages that
// pass the rejection on to the connection.
type (
	// RefuseSession reports that the requested session has expired or is being closed; answered by SessionGone.
	RefuseSession struct{ Conn watch.ConnID }
	// SessionGone tells a connection that its session has ended or is being closed, although this server's tree may
	// still contain the session.
	SessionGone struct{}
	// Redirect tells a connection that its client must try another server, because this one cannot validate the session now.
	Redirect struct{ Conn watch.ConnID }
)

// Messages about requests that were in flight when the leader was lost.
type (
	// CatchUp is answered by CaughtUp, after all earlier messages to the connection. If it goes through the leader, it waits
	// like a sync.
	CatchUp struct {
		Conn  watch.ConnID
		Round int
	}
	// CaughtUp is the reply to CatchUp.
	CaughtUp struct{ Round int }
)

// MessageFor converts the session manager's answer to a client (sessions.Answer) into the equivalent message for a
// Responder, or returns nil if there is none.
func MessageFor(answer sessions.Answer) any {
	switch a := answer.(type) {
	case sessions.Attach:
		return &Attach{Conn: watch.ConnID(a.Conn), Session: a.Session, Generation: a.Generation, TimeoutMillis: a.TimeoutMillis, Auth: a.Auth,
			IsNew: a.IsNew, IsSole: a.IsSole, Password: a.LocalPassword}
	case sessions.RefuseSession:
		return &RefuseSession{Conn: watch.ConnID(a.Conn)}
	case sessions.Redirect:
		return &Redirect{Conn: watch.ConnID(a.Conn)}
	case sessions.SessionMoved:
		return &SessionMoved{Session: a.Session, Generation: a.Generation}
	case sessions.AwaitZxid:
		return &AwaitZxid{Request: a.Request, Zxid: a.Zxid}
	}
	return nil
}

// HandleSessionMessage dispatches a session message: Attach, RefuseSession, Redirect, SessionMoved, ExpireLocalSession,
// AwaitZxid or CatchUp. connected reports whether a connection is still open.
func (c *Responder) HandleSessionMessage(m any, connected func(watch.ConnID) bool) {
	switch m := m.(type) {
	case *Attach:
		c.Attach(m)
		if !connected(m.Conn) { // the client disconnected during the handshake, and its Detach has already been handled
			c.Detach(m.Conn)
		}
	case *RefuseSession:
		c.table.queueMessage(m.Conn, &SessionGone{})
	case *Redirect:
		c.table.queueMessage(m.Conn, m)
	case *SessionMoved:
		c.SessionMoved(m)
	case *ExpireLocalSession:
		c.ExpireLocalSession(m)
	case *AwaitZxid:
		c.AnswerWhenApplied(m)
	case *CatchUp:
		c.answerCatchUp(m)
	}
}
