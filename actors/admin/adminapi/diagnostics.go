package adminapi

import (
	"troupe/actors/admin/events"
	"troupe/actors/admission"
	"troupe/actors/data/tree/znode"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/wire"
)

// MemberResult says whether a member has contributed to a reply about the whole ensemble.
type MemberResult struct {
	ID    wire.ServerID `json:"id"`
	Error string        `json:"error,omitempty"` // why the member is not included
}

// Actors is the reply of actors.
type Actors struct {
	Server wire.ServerID   `json:"server"`
	Mode   state.Role      `json:"mode"`
	Peers  []wire.ServerID `json:"peers"`
	supervise.View
}

// Events is the reply of events.
type Events struct {
	Servers []MemberResult `json:"servers"`
	Total   int            `json:"total"`  // before the limit is applied
	Events  []events.Event `json:"events"` // the oldest first
}

// OldPasswordConnection is a connection that the removal of a user's old password would close.
type OldPasswordConnection struct {
	User    string `json:"user"` // scheme:name
	Session string `json:"session"`
	Address string `json:"address"`
}

// Sessions is the reply of sessions.
type Sessions struct {
	Total    int                      `json:"total"`    // before the limit is applied
	Sessions []admission.SessionUsage `json:"sessions"` // the busiest first
	// Stored is set if the parameter session selects a global session, also if it is not connected to this server.
	Stored *StoredSession `json:"stored,omitempty"`
}

// StoredSession is what every server knows about a global session.
type StoredSession struct {
	TimeoutMillis int64 `json:"timeout_ms"` // as of its creation
	Ephemerals    int64 `json:"ephemerals"`
}

// Top is the reply of top.
type Top struct {
	Servers     []MemberResult          `json:"servers"`
	Clients     []admission.ClientUsage `json:"clients"`
	Paths       []admission.PathUsage   `json:"paths"`
	LargeZnodes []znode.LargeZnode      `json:"large_znodes"`
	// PathsOf is the client to whose requests Paths is restricted. Release 0.14.0 ignores the URL parameter, and lacks this field.
	PathsOf string `json:"paths_of,omitempty"`
}
