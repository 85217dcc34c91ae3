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

// Sessions is the reply of sessions.
type Sessions struct {
	Total    int                      `json:"total"`    // before the limit is applied
	Sessions []admission.SessionUsage `json:"sessions"` // the busiest first
}

// Top is the reply of top.
type Top struct {
	Servers     []MemberResult          `json:"servers"`
	Clients     []admission.ClientUsage `json:"clients"`
	Paths       []admission.PathUsage   `json:"paths"`
	LargeZnodes []znode.LargeZnode      `json:"large_znodes"`
}
