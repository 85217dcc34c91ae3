package adminapi

import (
	"troupe/actors/telemetry/expiries"
	"troupe/actors/telemetry/requesttrace"
)

// Trace is the reply of trace, which starts one on this server.
type Trace struct {
	ID string `json:"trace_id"`
}

// TraceLines is the reply of trace_lines.
type TraceLines struct {
	requesttrace.Batch
	// Unknown means that there is no such trace: it was stopped or not read in time, or the server has restarted.
	Unknown bool `json:"unknown"`
}

// ExpiredSessions is the reply of expired_sessions. expiries.Merge joins those of all members.
type ExpiredSessions struct {
	Reports     []expiries.Report `json:"reports"`
	UsersHidden bool              `json:"users_hidden"` // the caller may not see user names
}
