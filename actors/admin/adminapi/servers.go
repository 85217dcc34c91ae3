package adminapi

import (
	"encoding/json"

	"troupe/wire"
)

// Servers is the reply of servers: the members and their replication lag, from the leader's last report. Without a
// leader, it has the last known state.
type Servers struct {
	LeaderID        wire.ServerID `json:"leader_id"`
	LastZxid        Zxid          `json:"last_zxid"` // of the replying server
	ReportAgeMillis *int64        `json:"told_ms"`   // nil without a report
	Servers         []Server      `json:"servers"`
	*Autopilot                    // nil unless the ensemble is self-managed
}

// HasAssigned reports whether a self-managed ensemble has ever had a member with an id.
func (s Servers) HasAssigned(id wire.ServerID) bool {
	return s.Autopilot != nil && id > 0 && id <= s.LastID
}

// Autopilot is the state of automatic membership changes.
type Autopilot struct {
	Paused     bool          `json:"held"`
	LastChange string        `json:"last_change"`
	LastID     wire.ServerID `json:"last_id"` // the highest id ever assigned
}

// Server is a member, or a learner that is not a member yet.
type Server struct {
	ID        wire.ServerID `json:"id"`
	IsMember  bool          `json:"listed"`
	*Member                 // nil unless IsMember
	Connected *bool         `json:"connected,omitempty"` // nil for the leader, and without a report
	*Progress               // nil unless connected
}

// Member has a member's addresses and role.
type Member struct {
	Addresses   []string    `json:"server_addresses"`
	LearnerType string      `json:"learner_type"`
	IsSelf      bool        `json:"this"`
	IsLeader    bool        `json:"leads"`
	WasLeader   bool        `json:"led"`               // set only while there is no leader
	Console     *ConsoleURL `json:"console,omitempty"` // nil if unknown
}

// ConsoleURL is the URL of a member's web console. It is "", and null in JSON, if other machines cannot reach the console.
type ConsoleURL string

// MarshalJSON implements json.Marshaler.
func (u ConsoleURL) MarshalJSON() ([]byte, error) {
	if u == "" {
		return []byte("null"), nil
	}
	return json.Marshal(string(u))
}

// Progress says how far a learner lags behind the leader.
type Progress struct {
	Serving        bool  `json:"serving"`
	AckedZxid      Zxid  `json:"last_zxid"`
	MissingRecords int64 `json:"missing_records"` // -1 if they span epochs
	LagMillis      int64 `json:"behind_ms"`
}
