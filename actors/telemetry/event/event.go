// Package event has the typed events of a server. The code that decides something emits an Event; its log line, its entry
// in the event history, the console's sentence and the metric are rendered from that.
//
//	event.DiskRepair.Emit(bus, log).Str("source", source).Msg("automatic repair: ...")
//	event.Event{Type: event.SessionEnded, By: operator, Detail: id.String()}.Emit(bus, log).Msg("session ended")
//
// A server has one Bus, which is passed to each part that emits. The log's level and wording have no effect on what the
// bus gets.
package event

import (
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"troupe/wire"
)

// Kind is the category of an event in the history.
type Kind string

// The kinds of events. Their values are part of the admin API.
const (
	KindElection Kind = "election"
	KindMember   Kind = "member"
	KindRepair   Kind = "repair"
	KindUpgrade  Kind = "upgrade"
	KindOverload Kind = "overload"
	KindExpiry   Kind = "expiry"
	KindOperator Kind = "operator"
)

// Type is what the events with one code have in common.
type Type struct {
	Code  string // stable, in the log and in the history
	Level zerolog.Level
	// Kind is "" if the history does not list the event itself, but derives its entries from it.
	Kind Kind
	// Text is the sentence in the history. {server} stands for the server that the event is about.
	Text string
}

var types = make(map[string]*Type)

// define registers a type. Its code must be new.
func define(code string, level zerolog.Level, kind Kind, text string) *Type {
	if types[code] != nil {
		panic("the event code " + code + " is defined twice")
	}
	types[code] = &Type{Code: code, Level: level, Kind: kind, Text: text}
	return types[code]
}

// Lookup returns the type with a code, or nil.
func Lookup(code string) *Type { return types[code] }

// Types returns all types, sorted by code.
func Types() (all []*Type) {
	for _, t := range types {
		all = append(all, t)
	}
	slices.SortFunc(all, func(a, b *Type) int { return strings.Compare(a.Code, b.Code) })
	return all
}

// Event is something that a server has decided or observed. Only Type is required.
type Event struct {
	Type   *Type
	Time   time.Time     // zero means now
	Server wire.ServerID // the server that the event is about; 0 means this one
	// Detail is the variable part of the sentence, such as a version or a zxid. Anybody may read it, so it must name no
	// znode and no user.
	Detail string
	// By and Path are shown only to callers whom the access rules allow to see them.
	By   Operator
	Path string
	// Count is the number of occurrences that the event stands for; 0 means one.
	Count int
	// Key identifies an event that several servers report, or one server several times. The history lists it once.
	Key   string
	Epoch wire.Epoch
	Cause Cause
}

// Emit publishes the event on the bus, and begins its log line. The caller may add fields for diagnosis, which
// only the log gets, and ends the line with Msg.
func (e Event) Emit(bus *Bus, log zerolog.Logger) *zerolog.Event {
	bus.Publish(e)
	line := log.WithLevel(e.Type.Level).Str("code", e.Type.Code)
	if !e.By.IsZero() {
		line.Str("by", e.By.Address).Strs("users", e.By.Users)
	}
	if e.By.OSUser != "" {
		line.Str("os_user", e.By.OSUser)
	}
	if e.Path != "" {
		line.Str("path", e.Path)
	}
	if e.Cause != "" {
		line.Str("cause", string(e.Cause))
	}
	return line
}

// AsWarning returns the type with the log level warn.
func (t *Type) AsWarning() *Type {
	warns := *t
	warns.Level = zerolog.WarnLevel
	return &warns
}

// String returns the code.
func (t *Type) String() string { return t.Code }

// Emit emits an event that has nothing but its type.
func (t *Type) Emit(bus *Bus, log zerolog.Logger) *zerolog.Event {
	return Event{Type: t}.Emit(bus, log)
}

// Cause is why a leadership ended, and so why the next leader was elected.
type Cause string

// The causes. Their values are part of the admin API.
const (
	CauseStartup           Cause = "startup"            // the server knew no earlier leader
	CauseLeaderUnreachable Cause = "leader_unreachable" // the previous leader crashed, hung or was partitioned
	CauseLeaderLostQuorum  Cause = "leader_lost_quorum"
	CauseLeaderStopped     Cause = "leader_stopped" // it was shut down gracefully
	CauseLeaderFailed      Cause = "leader_failed"  // it restarted its replica after an internal failure
	CauseOperator          Cause = "operator"
	CauseLeaderRemoved     Cause = "leader_removed" // a membership change took its vote
	CauseSlowDisk          Cause = "slow_disk"
	CauseSlowLinks         Cause = "slow_links"
	CauseLeaderSuperseded  Cause = "leader_superseded" // another server had a later epoch, log or configuration
	CauseDataDiverged      Cause = "data_diverged"
	CauseHandover          Cause = "handover" // the previous leader stepped down for another reason, or did not say why
	CauseOther             Cause = "other"    // Detail has the reason
)

// MembershipKey returns the Key of the change that has led to a version of the membership.
func MembershipKey(version wire.Zxid) string { return "membership " + version.String() }
