// Package events keeps a server's event history: elections, members coming and going, repairs, upgrades, overload and
// mass expiries.
//
//	log lines, Observation -> Recorder -> History -> <dataDir>/troupe_server.events
//	the histories of all members -> Merge -> the ensemble's history
//
// Histories are not replicated, so that they can be written and read without a quorum, which is when they matter. They
// are derived from log codes, so that no part of the server has to know about them. Events name no user, client or
// znode, because anybody may read them.
//
// The file is a JSON array of Event, the oldest first. It is replaced atomically. An unreadable file is ignored.
package events

import (
	"time"

	"troupe/wire"
)

// Kind is the category of an event.
type Kind string

// The kinds of events. Their values are part of the admin API.
const (
	Election Kind = "election"
	Member   Kind = "member"
	Repair   Kind = "repair"
	Upgrade  Kind = "upgrade"
	Overload Kind = "overload"
	Expiry   Kind = "expiry"
)

// Kinds lists all kinds.
var Kinds = []Kind{Election, Member, Repair, Upgrade, Overload, Expiry}

// Event is something that has happened to a server or to the ensemble. The JSON names are part of the admin API.
type Event struct {
	Time time.Time `json:"time"` // by the reporting server's clock
	Kind Kind      `json:"kind"`
	// Code is stable. Most codes are those of the log line from which the event comes.
	Code   string        `json:"code"`
	Server wire.ServerID `json:"server"` // the server that the event is about
	Text   string        `json:"text"`   // a sentence in English, with the cause and the detail
	// Detail is the variable part of Text, such as a version or an error.
	Detail string `json:"detail,omitempty"`
	// Count is the number of occurrences, or of expired sessions, that the event stands for; 0 means one.
	Count int `json:"count,omitempty"`

	// These fields are set for an election.
	Epoch          uint32        `json:"epoch,omitempty"`
	Cause          Cause         `json:"cause,omitempty"`
	PreviousLeader wire.ServerID `json:"previous_leader,omitempty"`

	// Key is equal in the reports of several servers about one event, and "" if the reports are matched by time.
	Key        string          `json:"key,omitempty"`
	ReportedBy []wire.ServerID `json:"reported_by"`
}

// Cause is why a leader was elected.
type Cause string

// The causes of an election. Their values are part of the admin API.
const (
	CauseStartup           Cause = "startup"            // the server knew no earlier leader
	CauseLeaderUnreachable Cause = "leader_unreachable" // the previous leader crashed, hung or was partitioned
	CauseLeaderLostQuorum  Cause = "leader_lost_quorum"
	CauseLeaderStopped     Cause = "leader_stopped" // it was shut down gracefully
	CauseOperator          Cause = "operator"
	CauseLeaderRemoved     Cause = "leader_removed" // a membership change took its vote
	CauseSlowDisk          Cause = "slow_disk"
	CauseHandover          Cause = "handover" // the previous leader stepped down for a reason that the reporter does not know
	CauseOther             Cause = "other"    // Detail has the reason
)

// The codes that are not log codes.
const (
	codeLeaderElected  = "leader_elected"
	codeStarted        = "server_started"
	codeStartedUnclean = "server_started_after_crash"
	codeStopped        = "server_stopped"
	codeUpgraded       = "server_version_changed"
	codeDisconnected   = "member_disconnected"
	codeReconnected    = "member_reconnected"
	codeUnavailable    = "server_unavailable"
	codeServing        = "server_serving"
)
