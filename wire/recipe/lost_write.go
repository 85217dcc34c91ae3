package recipe

import (
	"bytes"
	"errors"
	"fmt"

	"troupe/wire"
)

// sentWrite is a conditional write that got no reply.
type sentWrite struct {
	base    znodeState
	wanted  Value
	session *session
	// seen is the client's last zxid before it sent the write. If that was applied, it has a later one.
	seen wire.Zxid
}

var (
	errZnodeChanged   = errors.New("its reply was lost, and the znode has changed")
	errSessionChanged = errors.New("its reply was lost, and the session has changed")
)

// wasNotApplied reports whether a later read in the write's session proves that. The write cannot be applied after that read
// either: the read follows it on its connection, or follows a sync on the session's next connection.
//
// Nothing orders a read in another session after the write. A local session ends when its client moves, while its former
// server may still pass the write on.
func (s *sentWrite) wasNotApplied(now znodeState) bool {
	switch {
	case !s.base.Exists: // the znode has been there, or has been missing, since before the write
		return now.origin <= s.seen
	case !s.isSameZnode(now):
		return false
	case !s.wanted.Exists:
		return true
	}
	anotherHasWon := now.Version == s.base.Version+1 && !bytes.Equal(now.Data, s.wanted.Data)
	return now.Version == s.base.Version || anotherHasWon
}

// isSuperseded reports whether the znode has passed the version that the write requires, so that it fails if it arrives late.
func (s *sentWrite) isSuperseded(now znodeState) bool {
	return s.isSameZnode(now) && now.Version != s.base.Version
}

func (s *sentWrite) isSameZnode(now znodeState) bool {
	return now.Exists && now.origin == s.base.origin
}

// unknownOutcome does not wrap the cause, which must not pass for proof that nothing was written.
func (s *sentWrite) unknownOutcome(znode string, cause error) error {
	hint := ""
	if isSuspect(znode, s.wanted.Data) {
		hint = fmt.Sprintf("; if this recurs, its %d bytes may exceed the servers' jute.maxbuffer", len(s.wanted.Data))
	}
	return fmt.Errorf("%s: %w: %v%s", znode, ErrOutcomeUnknown, cause, hint)
}
