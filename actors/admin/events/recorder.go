package events

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/wire"
)

const (
	maxDetail   = 400 // bytes of a detail, a path or a user name
	maxUsers    = 8
	maxMessages = 4
	// A mass expiry is at least massExpirySessions within massExpiryWindow.
	massExpirySessions, massExpiryWindow = 10, 30 * time.Second
	// outageDelay is how long a server must be without a leader for an event. A normal election is much shorter.
	outageDelay = 3 * time.Second
)

// Recorder turns one server's events and observations into its history. It does no I/O and reads no clock.
type Recorder struct {
	self   wire.ServerID
	events []Event          // in the order in which they were recorded
	counts map[string]int64 // the occurrences of each code since the recorder was made
	// changed and overloadCounted say what has happened since the driver has reset them.
	changed         bool
	overloadCounted bool // a repetition of an overload or an expiry was counted

	hasServed       bool
	leader          wire.ServerID // the last leader under which this process has served
	epoch           wire.Epoch
	leadershipEnded *leadershipEnd // why that leadership has ended; nil while it lasts
	stopping        bool

	linkErrors      map[wire.ServerID]string // why the links that are down were lost
	pendingExpiries []time.Time              // the recent expiries that are in no event yet

	membershipVersion wire.Zxid
	leaderlessSince   time.Time
	reportedOutage    bool
}

type leadershipEnd struct {
	cause  event.Cause
	detail string
	at     time.Time
}

// NewRecorder returns a recorder that continues an earlier history.
func NewRecorder(self wire.ServerID, earlier []Event) *Recorder {
	for i := range earlier {
		if e := &earlier[i]; e.Server == 0 && slices.Equal(e.ReportedBy, []wire.ServerID{0}) { // a self-managed server starts before it has an id
			e.Server = self
			e.ReportedBy = []wire.ServerID{self}
			e.Text = describe(*e)
		}
	}
	return &Recorder{self: self, events: countRepetitions(earlier, isCountable), counts: make(map[string]int64), linkErrors: make(map[wire.ServerID]string)}
}

// Events returns a copy of the history, the oldest event first.
func (r *Recorder) Events() []Event { return slices.SortedStableFunc(slices.Values(r.events), byTime) }

func byTime(a, b Event) int { return a.Time.Compare(b.Time) }

// Counts returns how often each code has occurred since the recorder was made.
func (r *Recorder) Counts() map[string]int64 { return maps.Clone(r.counts) }

// Record handles an event of the server.
func (r *Recorder) Record(in event.Event) {
	e := Event{Time: in.Time, Kind: cmp.Or(in.Type.Kind, event.KindMember), Code: in.Type.Code, Server: cmp.Or(in.Server, r.self),
		Detail: in.Detail, Count: in.Count, Operator: in.By, Path: in.Path, Key: in.Key}
	switch in.Type {
	case event.Starting:
		r.onStart(e)
	case event.Stopping:
		r.stopping = true
		e.Code = codeStopped
		r.add(e)
	case event.Serving:
		r.onServing(in)
	case event.RoleEnded:
		r.onRoleEnded(in)
	case event.ReplicaRestarting:
		r.onReplicaRestart(in)
		r.addOnce(e)
	case event.DigestMismatch:
		r.onRoleEnded(in)
		e.Detail = "" // its zxid would keep repetitions from being counted
		r.add(e)
	case event.LinkDown:
		e.Server = in.Server // 0 is a valid id of a peer
		r.onLinkDown(e)
	case event.LinkUp:
		e.Server = in.Server
		r.onLinkUp(e)
	case event.MembershipChanged:
		if in.Key != event.MembershipKey(r.membershipVersion) { // a restarted server may apply the active change again
			r.addOnce(e)
		}
	case event.SessionExpired, event.SessionsExpired:
		r.onExpiry(e)
	default:
		r.addOnce(e)
	}
}

// onStart handles a start, whose detail is the release.
func (r *Recorder) onStart(e Event) {
	e.Code = codeStarted
	if last := r.latestWithCode(codeStarted, codeStartedUnclean, codeStopped); last != nil && last.Code != codeStopped {
		e.Code = codeStartedUnclean
	}
	if last := r.latestWithCode(codeStarted, codeStartedUnclean); last != nil && last.Detail != e.Detail {
		r.add(Event{Time: e.Time, Kind: event.KindUpgrade, Code: codeUpgraded, Server: r.self, Detail: last.Detail + " → " + e.Detail})
	}
	r.add(e)
}

func (r *Recorder) onServing(in event.Event) {
	end := r.leadershipEnded
	r.leadershipEnded = nil
	isStandalone := in.Epoch == 0
	canTell := r.hasServed || in.Server == r.self // a server that has just started knows of an election only if it has won
	if !isStandalone && in.Epoch != r.epoch && canTell {
		election := Event{Time: in.Time, Kind: event.KindElection, Code: codeLeaderElected, Server: in.Server, Epoch: uint32(in.Epoch),
			Cause: event.CauseStartup, PreviousLeader: r.leader, Key: fmt.Sprint("epoch ", uint32(in.Epoch), " of ", in.Server)}
		if r.hasServed {
			end = cmp.Or(end, &leadershipEnd{cause: event.CauseOther})
			election.Cause = end.cause
			election.Detail = end.detail
		}
		r.add(election)
	}
	r.hasServed = true
	r.leader = in.Server
	r.epoch = in.Epoch
}

// onRoleEnded remembers the first cause after a leadership. Later ones are those of failed attempts to elect the next.
func (r *Recorder) onRoleEnded(in event.Event) {
	if r.leadershipEnded != nil {
		return
	}
	r.leadershipEnded = &leadershipEnd{cause: cmp.Or(in.Cause, event.CauseOther), at: in.Time}
	switch r.leadershipEnded.cause {
	case event.CauseOther, event.CauseLeaderSuperseded, event.CauseDataDiverged:
		r.leadershipEnded.detail = in.Detail
	case event.CauseLeaderUnreachable:
		r.leadershipEnded.detail = r.linkErrors[r.leader]
	}
}

// onReplicaRestart makes a leader's failure the cause of the next election. The others see only that it is unreachable.
// Its own role may have ended first, while the replica was being stopped.
func (r *Recorder) onReplicaRestart(in event.Event) {
	failure := r.latestWithCode(event.ActorFailed.Code)
	end := r.leadershipEnded
	endedByFailure := end == nil || failure != nil && !end.at.Before(failure.Time)
	if r.hasServed && r.leader == r.self && endedByFailure {
		r.leadershipEnded = &leadershipEnd{cause: event.CauseLeaderFailed, detail: in.Detail}
	}
}

func (r *Recorder) onLinkDown(e Event) {
	if r.stopping {
		return
	}
	const maxPeers = 1000 // non-members come and go with ids of their choice
	if len(r.linkErrors) < maxPeers {
		r.linkErrors[e.Server] = e.Detail
	}
	e.Code = codeDisconnected
	r.add(e)
}

func (r *Recorder) onLinkUp(e Event) {
	if _, wasDown := r.linkErrors[e.Server]; wasDown && !r.stopping {
		delete(r.linkErrors, e.Server)
		e.Code = codeReconnected
		r.add(e)
	}
}

func (r *Recorder) onExpiry(e Event) {
	e.Kind = event.KindExpiry
	e.Code = codeExpired
	e.Count = e.occurrences()
	if last := r.latestWithCode(e.Code); last != nil && e.Time.Sub(last.Time) < 2*massExpiryWindow {
		last.Count += e.Count
		last.Text = describe(*last)
		r.counts[e.Code] += int64(e.Count)
		r.overloadCounted = true
		return
	}
	r.pendingExpiries = slices.DeleteFunc(r.pendingExpiries, func(at time.Time) bool { return e.Time.Sub(at) > massExpiryWindow })
	if len(r.pendingExpiries)+e.Count < massExpirySessions {
		r.pendingExpiries = append(r.pendingExpiries, slices.Repeat([]time.Time{e.Time}, e.Count)...)
		return
	}
	e.Count += len(r.pendingExpiries)
	r.pendingExpiries = nil
	r.add(e)
}

// Observation is the part of a server's state that no event reports.
type Observation struct {
	MembershipVersion wire.Zxid
	HasLeader         bool
	LeaderlessReason  health.Reason
}

// Observe handles a periodic observation.
func (r *Recorder) Observe(now time.Time, o Observation) {
	r.membershipVersion = o.MembershipVersion
	switch {
	case o.HasLeader:
		if r.reportedOutage {
			r.add(Event{Time: now, Kind: event.KindElection, Code: codeServing, Server: r.self})
		}
		r.leaderlessSince, r.reportedOutage = time.Time{}, false
	case !r.hasServed || r.stopping: // a server that is starting or stopping has no outage
	case r.leaderlessSince.IsZero():
		r.leaderlessSince = now
	case !r.reportedOutage && now.Sub(r.leaderlessSince) >= outageDelay:
		r.reportedOutage = true
		r.add(Event{Time: r.leaderlessSince, Kind: event.KindElection, Code: codeUnavailable, Server: r.self, Detail: o.LeaderlessReason.Text,
			Messages: shortenMessages(o.LeaderlessReason)})
	}
}

// latestWithCode returns the latest event with one of the codes, or nil.
func (r *Recorder) latestWithCode(codes ...string) *Event {
	for i := len(r.events) - 1; i >= 0; i-- {
		if slices.Contains(codes, r.events[i].Code) {
			return &r.events[i]
		}
	}
	return nil
}

// addOnce adds an event unless the history has its key, as it does when a restarted server replays a change.
func (r *Recorder) addOnce(e Event) {
	if e.Key == "" || !slices.ContainsFunc(r.events, func(o Event) bool { return o.Key == e.Key }) {
		r.add(e)
	}
}

func (r *Recorder) add(e Event) {
	e.Detail = shorten(e.Detail)
	e.Path = shorten(e.Path)
	e.Users = slices.Clone(e.Users[:min(len(e.Users), maxUsers)])
	for i, name := range e.Users {
		e.Users[i] = shorten(name)
	}
	if e.Count == 1 {
		e.Count = 0
	}
	e.Time = e.Time.UTC().Truncate(time.Millisecond)
	e.ReportedBy = []wire.ServerID{r.self}
	e.Text = describe(e)
	r.counts[e.Code] += int64(e.occurrences())
	counted := false
	if isCountable(&e) {
		r.events, counted = appendCounting(r.events, e)
	} else {
		r.events = append(r.events, e)
	}
	if counted && e.Kind == event.KindOverload {
		r.overloadCounted = true
		return
	}
	r.events = trim(r.events, e.Kind)
	r.changed = true
}

func shortenMessages(r health.Reason) []health.Message {
	all := r.Messages()
	all = all[:min(len(all), maxMessages)]
	for i := range all {
		all[i].Text = shorten(all[i].Text)
		for j, field := range all[i].Fields {
			all[i].Fields[j] = shorten(field)
		}
	}
	return all
}

func shorten(text string) string {
	if len(text) <= maxDetail {
		return text
	}
	return strings.ToValidUTF8(text[:maxDetail], "") + "…"
}
