package schema

import (
	"bytes"

	"troupe/wire"
)

// Two records tell all servers that a client has left a connection. Both are an OpError whose code is OK, which every
// release applies without changing the tree.

var noErrorBody = FailedWrite{Codes: []wire.ErrorCode{wire.OK}}.Bytes()

// NewSessionClaim returns the record with which a connection begins after it has resumed a session. Like any record of a
// later generation, it ends the session's older connections.
func NewSessionClaim(id wire.SessionID, g SessionGeneration) Record {
	return Record{Op: wire.OpError, Session: id, SessionGeneration: g, Body: bytes.Clone(noErrorBody)}
}

// IsSessionClaim reports whether NewSessionClaim has made r.
func (r *Record) IsSessionClaim() bool {
	return r.Op == wire.OpError && r.SessionGeneration != 0 && bytes.Equal(r.Body, noErrorBody)
}

// NewAbandonedSession returns the record that says that a client has presented a local session to a server that does not
// know it. Only the session's own server can check the password.
func NewAbandonedSession(id wire.SessionID, password []byte) Record {
	return Record{Op: wire.OpError, Session: id, Body: append(bytes.Clone(noErrorBody), password...)}
}

// AbandonsSession reports whether NewAbandonedSession has made r, with the given password.
func (r *Record) AbandonsSession(password []byte) bool {
	if r.Op != wire.OpError || r.SessionGeneration != 0 {
		return false
	}
	presented, isNotice := bytes.CutPrefix(r.Body, noErrorBody)
	return isNotice && bytes.Equal(presented, password)
}
