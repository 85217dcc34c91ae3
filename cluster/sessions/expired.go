package sessions

import (
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// attachment is what a Table keeps of a session's last connection.
type attachment struct {
	timeoutMillis int32
	server        wire.ServerID // of the last connection; 0 if unknown
	join          peermsg.JoinAttemptID
	// isSole is set if every older connection is closed, or will be by a record that has been proposed.
	isSole bool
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

// markSole records that a session has no connection with an older generation than g.
func (t *Table) markSole(id wire.SessionID, g schema.SessionGeneration) {
	if a, tracked := t.attachments[id]; tracked && !a.isSole && g != 0 && g == t.generations[id] {
		a.isSole = true
		t.attachments[id] = a
	}
}

// JustExpired describes a session that the last call of Tick or Expire has returned. serverStayed reports whether its last
// server has served without interruption since it had the connection.
func (l *Leader) JustExpired(id wire.SessionID) (e Expired, serverStayed bool) {
	e = l.table.justExpired[id]
	return e, e.Generation != 0 && l.serves(e.Server, e.join)
}

// JustExpired describes a session that the last call of Tick has returned.
func (t *LocalTable) JustExpired(id wire.SessionID) Expired { return t.table.justExpired[id] }
