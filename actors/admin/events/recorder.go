package events

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/wire"
)

const (
	// maxPerKind bounds the history. Each kind has its own limit, so that a flapping link cannot displace the elections.
	maxPerKind = 200
	maxDetail  = 400 // bytes
	// repeatWindow is how long repetitions of an overload, a repair step or an expiry are counted into one event.
	repeatWindow = 5 * time.Minute
	// A mass expiry is at least massExpirySessions within massExpiryWindow.
	massExpirySessions, massExpiryWindow = 10, 30 * time.Second
	// outageDelay is how long a server must be without a leader for an event. A normal election is much shorter.
	outageDelay = 3 * time.Second
	// intentWindow is how long a request to step down explains the end of a leadership.
	intentWindow = 30 * time.Second
)

// kindByCode has the log codes that become events as they are.
var kindByCode = map[string]Kind{
	"leadership_transfer_requested": Election, "step_down_requested": Election, "leadership_transfer_by_priority": Election, "leader_disk_slow": Election,
	"memory_high": Overload, "memory_full": Overload, "memory_recovered": Overload, "writes_refused_memory_full": Overload, "writes_accepted_again": Overload,
	"client_memory_refused": Overload, "client_memory_evicted": Overload, "descriptors_evicted": Overload, "descriptors_refused": Overload,
	"slow_fsync": Overload, "slow_request": Overload,
	"import_finished": Upgrade, "takeover_handed_over": Upgrade,
	"snapshot_received": Repair, "snapshot_restored": Repair, "restore_finished": Repair, "replica_restarting": Repair, "wal_tail_dropped": Repair,
	"disk_lost": Repair, "disk_stalled": Repair, "digest_mismatch": Repair, "log_diverged": Repair,
}

// repairTerms select further log codes as repairs, so that a new step of repair or fencing needs no entry here.
var repairTerms = []string{"repair", "damage", "quarantine", "split_brain", "fenc"}

// intentByCode has the log codes with which a leader announces that it will step down.
var intentByCode = map[string]Cause{"leadership_transfer_requested": CauseOperator, "step_down_requested": CauseOperator,
	"leader_disk_slow": CauseSlowDisk, "stopping": CauseLeaderStopped}

// Recorder turns one server's log lines and observations into events. It does no I/O and reads no clock.
type Recorder struct {
	self              wire.ServerID
	events            []Event // the oldest first
	eventAdded        bool    // an event was added since the driver has reset this field
	repetitionCounted bool    // likewise, a repetition was counted into an event

	leader          wire.ServerID // the last leader under which this process has served; 0 if there was none
	epoch           uint32
	leadershipEnded *leadershipEnd // why that leadership has ended; nil while it lasts
	stepDownCause   Cause          // why this server is about to step down
	stepDownCauseAt time.Time
	stopping        bool

	linkErrors      map[wire.ServerID]string // why the links that are down were lost
	pendingExpiries []time.Time              // the recent expiries that are in no event yet

	membershipVersion wire.Zxid
	leaderlessSince   time.Time
	reportedOutage    bool
}

type leadershipEnd struct {
	cause  Cause
	detail string
}

// NewRecorder returns a recorder that continues an earlier history.
func NewRecorder(self wire.ServerID, earlier []Event) *Recorder {
	for i := range earlier {
		if e := &earlier[i]; e.Server == 0 && slices.Equal(e.ReportedBy, []wire.ServerID{0}) { // a self-managed server starts before it has an id
			e.Server, e.ReportedBy = self, []wire.ServerID{self}
			e.Text = describe(*e)
		}
	}
	return &Recorder{self: self, events: earlier, linkErrors: make(map[wire.ServerID]string)}
}

// Events returns a copy of the history, the oldest event first.
func (r *Recorder) Events() []Event { return slices.Clone(r.events) }

// logLine has the fields of the log lines from which events come.
type logLine struct {
	Code, Message, Why, Mode, Version string
	Leader, Peer                      wire.ServerID
	Epoch                             uint32
	Sessions                          int
	ClusterVersion                    int `json:"evaluation_version"`
	Change                            string
	MembershipVersion                 string `json:"membership_version"`
}

// OnLogLine handles a line of the server's log, which is a JSON object.
func (r *Recorder) OnLogLine(now time.Time, line []byte) {
	var l logLine
	_ = json.Unmarshal(line, &l) // other lines use these field names with other types; the remaining fields are still set
	if cause, is := intentByCode[l.Code]; is {
		r.stepDownCause, r.stepDownCauseAt = cause, now
	}
	e := Event{Time: now, Kind: Member, Code: l.Code, Server: r.self}
	switch l.Code {
	case "starting":
		r.onStart(e, l.Version)
	case "stopping":
		r.stopping = true
		e.Code = codeStopped
		r.add(e)
	case "serving":
		r.onServing(e, l)
	case "role_ended":
		r.onRoleEnded(now, l.Why)
	case "link_down", "link_up":
		r.onLink(e, l)
	case "membership_changed":
		if l.MembershipVersion != r.membershipVersion.String() { // a restarted server may apply the active change again
			e.Detail, e.Key = l.Change, "membership "+l.MembershipVersion
			r.addOnce(e)
		}
	case "cluster_version_raised":
		e.Kind, e.Detail, e.Key = Upgrade, fmt.Sprint(l.ClusterVersion), fmt.Sprint("version ", l.ClusterVersion)
		r.addOnce(e)
	case "session_expired", "sessions_expired":
		r.onExpiry(e, l)
	default:
		r.onOtherLine(e, l)
	}
}

func (r *Recorder) onStart(e Event, version string) {
	e.Code, e.Detail = codeStarted, version
	if last := r.latestWithCode(codeStarted, codeStartedUnclean, codeStopped); last != nil && last.Code != codeStopped {
		e.Code = codeStartedUnclean
	}
	if last := r.latestWithCode(codeStarted, codeStartedUnclean); last != nil && last.Detail != version {
		r.add(Event{Time: e.Time, Kind: Upgrade, Code: codeUpgraded, Server: r.self, Detail: last.Detail + " → " + version})
	}
	r.add(e)
}

func (r *Recorder) onServing(e Event, l logLine) {
	if l.Mode == "" { // the line about the client port
		return
	}
	end := r.leadershipEnded
	r.leadershipEnded = nil
	isNewLeadership := l.Epoch != r.epoch && (r.leader != 0 || l.Mode == "leader") // a server that has just started cannot tell, unless it leads
	if isNewLeadership && l.Mode != "standalone" {
		election := Event{Time: e.Time, Kind: Election, Code: codeLeaderElected, Server: l.Leader, Epoch: l.Epoch, Cause: CauseStartup,
			PreviousLeader: r.leader, Key: fmt.Sprint("epoch ", l.Epoch, " of ", l.Leader)}
		if r.leader != 0 {
			end = cmp.Or(end, &leadershipEnd{cause: CauseOther})
			election.Cause, election.Detail = end.cause, end.detail
		}
		r.add(election)
	}
	r.leader, r.epoch = l.Leader, l.Epoch
}

// onRoleEnded remembers the first reason after a leadership. Later ones are those of failed attempts to elect the next.
func (r *Recorder) onRoleEnded(now time.Time, why string) {
	if r.leadershipEnded != nil {
		return
	}
	r.leadershipEnded = &leadershipEnd{cause: CauseOther, detail: why}
	switch reason := strings.TrimPrefix(why, "the leader says: "); {
	case strings.HasPrefix(reason, "handed over") && r.stepDownCause != "" && now.Sub(r.stepDownCauseAt) < intentWindow &&
		(r.leader == r.self || r.stepDownCause == CauseOperator):
		r.leadershipEnded = &leadershipEnd{cause: r.stepDownCause}
	case strings.HasPrefix(reason, "handed over"):
		r.leadershipEnded = &leadershipEnd{cause: CauseHandover}
	case reason == "stopped", reason == "the leader is stopping":
		r.leadershipEnded = &leadershipEnd{cause: CauseLeaderStopped}
	case reason == "a quorum cannot be reached":
		r.leadershipEnded = &leadershipEnd{cause: CauseLeaderLostQuorum}
	case reason == "the leader cannot be reached", reason == "timed out waiting for the leader":
		r.leadershipEnded = &leadershipEnd{cause: CauseLeaderUnreachable, detail: r.linkErrors[r.leader]}
	}
}

func (r *Recorder) onLink(e Event, l logLine) {
	_, wasDown := r.linkErrors[l.Peer]
	e.Server = l.Peer
	switch {
	case r.stopping:
	case l.Code == "link_down":
		const maxPeers = 1000 // non-members come and go with ids of their choice
		if len(r.linkErrors) < maxPeers {
			r.linkErrors[l.Peer] = l.Why
		}
		e.Code, e.Detail = codeDisconnected, l.Why
		r.add(e)
	case wasDown:
		delete(r.linkErrors, l.Peer)
		e.Code = codeReconnected
		r.add(e)
	}
}

func (r *Recorder) onExpiry(e Event, l logLine) {
	e.Kind, e.Code, e.Count = Expiry, "sessions_expired", max(l.Sessions, 1)
	if last := r.latestWithCode(e.Code); last != nil && e.Time.Sub(last.Time) < 2*massExpiryWindow {
		r.addOrCount(e)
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

func (r *Recorder) onOtherLine(e Event, l logLine) {
	kind, listed := kindByCode[l.Code]
	if !listed && !slices.ContainsFunc(repairTerms, func(term string) bool { return strings.Contains(l.Code, term) }) {
		return
	}
	e.Kind = cmp.Or(kind, Repair)
	if _, hasSentence := eventTexts[l.Code]; !hasSentence {
		e.Detail = l.Message
	}
	if e.Kind == Election {
		r.add(e)
	} else {
		r.addOrCount(e)
	}
}

// Observation is the part of a server's state that its log does not have in a usable form.
type Observation struct {
	MembershipVersion wire.Zxid
	HasLeader         bool
	LeaderlessReason  string
}

// Observe handles a periodic observation.
func (r *Recorder) Observe(now time.Time, o Observation) {
	r.membershipVersion = o.MembershipVersion
	switch {
	case o.HasLeader:
		if r.reportedOutage {
			r.add(Event{Time: now, Kind: Election, Code: codeServing, Server: r.self})
		}
		r.leaderlessSince, r.reportedOutage = time.Time{}, false
	case r.leader == 0 || r.stopping: // a server that is starting or stopping has no outage
	case r.leaderlessSince.IsZero():
		r.leaderlessSince = now
	case !r.reportedOutage && now.Sub(r.leaderlessSince) >= outageDelay:
		r.reportedOutage = true
		r.add(Event{Time: r.leaderlessSince, Kind: Election, Code: codeUnavailable, Server: r.self, Detail: o.LeaderlessReason})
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

// addOnce adds an event unless the history has its key, as it does when a restarted server replays the change.
func (r *Recorder) addOnce(e Event) {
	if !slices.ContainsFunc(r.events, func(o Event) bool { return o.Key == e.Key }) {
		r.add(e)
	}
}

// addOrCount adds an event, or counts it into a recent one with the same code.
func (r *Recorder) addOrCount(e Event) {
	last := r.latestWithCode(e.Code)
	if last == nil || e.Time.Sub(last.Time) > repeatWindow || r.hasRecoveredSince(last) {
		r.add(e)
		return
	}
	last.Count = max(last.Count, 1) + max(e.Count, 1)
	last.Text, r.repetitionCounted = describe(*last), true
}

// hasRecoveredSince reports whether memory pressure has ended or begun after an event, so that counting a repetition
// into that event would leave the wrong state as the latest.
func (r *Recorder) hasRecoveredSince(e *Event) bool {
	for _, states := range [][]string{{"memory_high", "memory_full", "memory_recovered"}, {"writes_refused_memory_full", "writes_accepted_again"}} {
		if slices.Contains(states, e.Code) {
			return r.latestWithCode(states...) != e
		}
	}
	return false
}

func (r *Recorder) add(e Event) {
	if len(e.Detail) > maxDetail {
		e.Detail = strings.ToValidUTF8(e.Detail[:maxDetail], "") + "…"
	}
	e.Time, e.ReportedBy = e.Time.UTC().Truncate(time.Millisecond), []wire.ServerID{r.self}
	e.Text = describe(e)
	r.events, r.eventAdded = append(r.events, e), true
	sameKind := 0
	for i := len(r.events) - 1; i >= 0; i-- {
		if r.events[i].Kind != e.Kind {
			continue
		}
		sameKind++
		if sameKind > maxPerKind {
			r.events = slices.Delete(r.events, i, i+1)
		}
	}
}
