package tree

import (
	"bytes"

	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

// ZooKeeper derives a session's password from its id, which every ephemeral znode and several admin commands show. Anybody can
// resume and close such a session, whatever the grants say, so the health reports them until the last one has ended.

func isGuessable(id wire.SessionID, s schema.Session) bool {
	return bytes.Equal(s.Password, zookeeper.SessionPassword(id))
}

func (t *Tree) findGuessableSessions() {
	if t.o.OnGuessableSessions == nil {
		return
	}
	t.guessable = make(map[wire.SessionID]bool)
	t.o.Tree.Sessions(func(id wire.SessionID, s schema.Session, _ int) {
		if isGuessable(id, s) {
			t.guessable[id] = true
		}
	})
	t.o.OnGuessableSessions(len(t.guessable))
}

// trackGuessableSession follows a record that has been applied.
func (t *Tree) trackGuessableSession(r *schema.Record) {
	if t.guessable == nil || r.Op != wire.OpCreateSession && r.Op != wire.OpCloseSession {
		return
	}
	if s, exists := t.o.Tree.Session(r.Session); exists && isGuessable(r.Session, s) {
		t.guessable[r.Session] = true
	} else {
		delete(t.guessable, r.Session)
	}
	t.o.OnGuessableSessions(len(t.guessable))
}
