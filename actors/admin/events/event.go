// Package events keeps a server's event history: elections, members coming and going, repairs, upgrades, overload, mass
// expiries, and what operators did.
//
//	event.Event, Observation -> Recorder -> History -> <dataDir>/troupe_server.events
//	the histories of all members -> Merge -> the ensemble's history
//
// Histories are not replicated, so that they can be written and read without a quorum, which is when they matter.
// Anybody may read an event's Text and Detail, so only its Operator and its Path name a user or a znode.
//
// The file is a JSON array of Event, the oldest first. It is replaced atomically. An unreadable file is ignored.
package events

import (
	"time"

	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/wire"
)

// Kinds lists all kinds.
var Kinds = []event.Kind{event.KindElection, event.KindMember, event.KindRepair, event.KindUpgrade, event.KindOverload, event.KindExpiry,
	event.KindOperator}

// Event is an entry of the history. The JSON names are part of the admin API.
type Event struct {
	Time time.Time  `json:"time"` // by the reporting server's clock; of the latest occurrence, if FirstTime is set
	Kind event.Kind `json:"kind"`
	// Code is stable. Most codes are those of the event's log line.
	Code   string        `json:"code"`
	Server wire.ServerID `json:"server"` // the server that the event is about
	Text   string        `json:"text"`   // a sentence in English, with the cause and the detail
	// Detail is the variable part of Text, such as a version or an error.
	Detail string `json:"detail,omitempty"`
	// Messages are the Detail of an outage, in the form that the console translates.
	Messages []health.Message `json:"messages,omitempty"`
	// Count is the number of occurrences, or of expired sessions, that the event stands for; 0 means one.
	Count     int       `json:"count,omitempty"`
	FirstTime time.Time `json:"first_time,omitzero"` // when the first of several occurrences was

	// These fields are set for an operator's action.
	event.Operator
	Path string `json:"path,omitempty"`

	// These fields are set for an election.
	Epoch          uint32        `json:"epoch,omitempty"`
	Cause          event.Cause   `json:"cause,omitempty"`
	PreviousLeader wire.ServerID `json:"previous_leader,omitempty"`

	// Key is equal in the reports of several servers about one event, and "" if the reports are matched by time.
	Key        string          `json:"key,omitempty"`
	ReportedBy []wire.ServerID `json:"reported_by"`
}

func (e *Event) occurrences() int { return max(e.Count, 1) }

func (e *Event) firstTime() time.Time {
	if e.FirstTime.IsZero() {
		return e.Time
	}
	return e.FirstTime
}

// The codes of the entries that the Recorder derives from several events.
const (
	codeLeaderElected  = "leader_elected"
	codeStarted        = "server_started"
	codeStartedUnclean = "server_started_after_crash"
	codeStopped        = "server_stopped"
	codeUpgraded       = "server_version_changed"
	codeDisconnected   = "member_disconnected"
	codeReconnected    = "member_reconnected"
	codeUnavailable    = "server_unavailable"
	codeExpired        = "sessions_expired"
	codeServing        = "server_serving"
)
