package sessions

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// attachment is what a Table keeps of a session's last connection.
type attachment struct {
	clientState
	longestMillis int32         // the longest timeout that the session has had
	server        wire.ServerID // of the last connection; 0 if unknown
	join          peermsg.JoinAttemptID
	// isSole is set if every older connection is closed, or will be by a record that has been proposed.
	isSole bool
}

// clientState is what a leader knows about a session's client. It stays true if the same server leads again.
type clientState struct {
	timeoutMillis  int32
	reportedMillis int32 // a shorter timeout, which counts once its connection proves to be in use; 0 if there is none
	// host is the server that the client is known to use, or wire.Nobody. A connection that a joining server reports is no
	// proof, because the client may have left it for a server that has not joined.
	host wire.ServerID
}

// Expired describes a session that has just expired.
type Expired struct {
	Timeout    time.Duration            // as the last connection has negotiated it
	Generation schema.SessionGeneration // of the last connection; 0 if the Table has seen none
	Server     wire.ServerID            // of that connection; 0 if unknown
	join       peermsg.JoinAttemptID
}

// noteServer records which server has the connection that owns a session.
func (t *Table) noteServer(id wire.SessionID, server wire.ServerID, join peermsg.JoinAttemptID) {
	if a, tracked := t.attachments[id]; tracked {
		a.server = server
		a.join = join
		t.attachments[id] = a
	}
}

// noteHost records the server at which a connection has just been attached.
func (t *Table) noteHost(id wire.SessionID, server wire.ServerID, join peermsg.JoinAttemptID) {
	if a, tracked := t.attachments[id]; tracked {
		a.host = server
		t.attachments[id] = a
		t.noteServer(id, server, join)
	}
}

// touchFrom restarts a session's timeout on client activity that a server has reported.
func (t *Table) touchFrom(server wire.ServerID, id wire.SessionID, now time.Duration) {
	if !t.tracker.Touch(id, now) {
		return
	}
	a := t.attachments[id]
	switch {
	case server == a.host:
		return
	case server != a.server:
		a.host = wire.Nobody
	case a.reportedMillis != 0:
		a.clientState = clientState{timeoutMillis: a.reportedMillis, host: server}
		t.restartTimeout(id, a.timeoutMillis, now)
	default:
		a.host = server
	}
	t.attachments[id] = a
}

// markSole records that a session has no connection with an older generation than g.
func (t *Table) markSole(id wire.SessionID, g schema.SessionGeneration) {
	if a, tracked := t.attachments[id]; tracked && !a.isSole && g != 0 && g == t.generations[id] {
		a.isSole = true
		t.attachments[id] = a
	}
}

// JustExpired describes a session that Tick, Expire or an Expire effect has just named. serverStayed reports whether its last
// server has served without interruption since it had the connection.
func (l *Leader) JustExpired(id wire.SessionID) (e Expired, serverStayed bool) {
	e = l.table.justExpired[id]
	return e, e.Generation != 0 && l.serves(e.Server, e.join)
}

// JustExpired describes a session that the last call of Tick has returned.
func (t *LocalTable) JustExpired(id wire.SessionID) Expired { return t.table.justExpired[id] }
