package znode

import (
	"iter"

	"troupe/wire"
	"troupe/wire/schema"
)

// sessions is the replicated session table. It holds no pointers, so the garbage collector does not scan it.
//
// Invariant: the table changes only by applying records, so it is equal on all servers at the same zxid, and the tree's
// digest includes every entry.
type sessions struct {
	table              map[wire.SessionID]session
	oddLengthPasswords map[wire.SessionID][]byte // passwords whose length is not passwordLength
}

type session struct {
	password [passwordLength]byte
	timeout  int32
	odd      bool
}

const passwordLength = 16

func (s *sessions) len() int { return len(s.table) }

func (s *sessions) has(id wire.SessionID) bool {
	_, ok := s.table[id]
	return ok
}

func (s *sessions) get(id wire.SessionID) (schema.Session, bool) {
	e, ok := s.table[id]
	if !ok {
		return schema.Session{}, false
	}
	return s.value(id, &e), true
}

func (s *sessions) value(id wire.SessionID, e *session) schema.Session {
	if e.odd {
		return schema.Session{Timeout: e.timeout, Password: s.oddLengthPasswords[id]}
	}
	return schema.Session{Timeout: e.timeout, Password: append([]byte(nil), e.password[:]...)}
}

// put adds a session that is not in the table.
func (s *sessions) put(id wire.SessionID, v *schema.Session) {
	if s.table == nil {
		s.table, s.oddLengthPasswords = make(map[wire.SessionID]session), make(map[wire.SessionID][]byte)
	}
	e := session{timeout: v.Timeout, odd: len(v.Password) != passwordLength}
	copy(e.password[:], v.Password)
	if e.odd {
		s.oddLengthPasswords[id] = v.Password
	}
	s.table[id] = e
}

func (s *sessions) remove(id wire.SessionID) {
	delete(s.table, id)
	delete(s.oddLengthPasswords, id)
}

// all iterates over all sessions, in no order.
func (s *sessions) all() iter.Seq2[wire.SessionID, schema.Session] {
	return func(yield func(wire.SessionID, schema.Session) bool) {
		for id, e := range s.table {
			if !yield(id, s.value(id, &e)) {
				return
			}
		}
	}
}
