// Package autopilot reconciles the membership of a self-managed ensemble on its leader: it adds servers that join,
// removes those that leave, and promotes and demotes so that an odd number of healthy servers votes. It does no I/O and
// reads no clock.
package autopilot

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Autopilot decides, on the leader, which reconfigurations to propose. Each needs a majority of both the old and the
// new voters, so none loses an acknowledged write. It removes only servers that ask to leave, servers whose disk has
// been replaced, and unreachable servers that are forced to leave. An unreachable voter is demoted to observer, and can be promoted again.
type Autopilot struct {
	o                Options
	now              time.Duration
	health           map[wire.ServerID]*memberHealth
	requests         []request
	oldestRequestAt  time.Duration            // when the oldest queued request arrived
	assignedIDs      map[joiner]wire.ServerID // ids assigned to joining servers
	changeProposedAt time.Duration            // when the last change was proposed; 0 if none is in flight
	changedFrom      []membership.Member      // the members from which the change in flight was computed
	pendingReason    string                   // why a request to leave cannot be granted yet
}

// Options are the settings of an Autopilot.
type Options struct {
	Self              wire.ServerID
	StabilizationTime time.Duration // how long an observer must be up to date before it is promoted
	BatchWindow       time.Duration // how long requests are collected into one reconfiguration
	ReplaceAfter      time.Duration // how long a voter must be unreachable before it is replaced; 0 means never
}

// RetryTimeout is how long a proposed change may stay uncommitted before the autopilot decides again.
const RetryTimeout = 5 * time.Second

type request struct {
	membership.Request
	repeatedAt time.Duration // when the server last repeated the request
}

// joiner identifies a joining server by its disk id and the address in its join request.
type joiner struct{ diskID, address string }

func joinerOf(q membership.Request) joiner {
	return joiner{q.DiskID, q.Line.CanonicalAddress()}
}

// LeaderView is the leader's current view of the ensemble.
type LeaderView struct {
	Now                 time.Duration
	Members             []membership.Member        // sorted by id
	HighestAssignedID   wire.ServerID              // the highest id ever assigned
	NeedsRemovedServers bool                       // the last reconfiguration may still need the servers that it removed
	Paused              bool                       // an operator has run 'troupe ensemble hold'
	BlockedReason       string                     // why no reconfiguration is possible now; "" if one is
	AddressChanges      []membership.AddressChange // members that have been found at other addresses
	// MembershipNotLogged is true if the data were restored from a backup and the log has no membership record yet.
	MembershipNotLogged bool

	unlinked map[wire.ServerID][]wire.ServerID // see setElectorate
}

// NewLeaderView returns the part of the view that follows from the membership and the state of the replication.
func NewLeaderView(active *membership.View, progress []peermsg.LearnerProgress, e health.Electorate) LeaderView {
	v := LeaderView{HighestAssignedID: active.LastID, Paused: active.AutopilotPaused}
	for _, s := range active.SortedByID() {
		v.Members = append(v.Members, membership.Member{Server: s}.WithProgress(active.Self, progress))
		v.HighestAssignedID = max(v.HighestAssignedID, s.ID)
	}
	v.setElectorate(e)
	return v
}

// MembershipChange is a reconfiguration that the autopilot wants to propose.
type MembershipChange struct {
	Members           []membership.Member
	HighestAssignedID wire.ServerID
	Paused            bool
	Reason            string // for operators; no commas, because those separate the lines of a reconfig request
}

// ReconfigRequest returns the reconfig request for the change, conditional on the version of the active membership.
func (c *MembershipChange) ReconfigRequest(version wire.Zxid) *wire.Reconfig {
	text := fmt.Sprintf("%slast=%d\nheld=%t\nwhy=%s\n", membership.FormatServers(c.Servers()), c.HighestAssignedID, c.Paused, c.Reason)
	return &wire.Reconfig{NewMembers: text, ConfigID: int64(version)}
}

// Servers returns the lines of the new membership.
func (c *MembershipChange) Servers() (servers []membership.Server) {
	for _, m := range c.Members {
		servers = append(servers, m.Server)
	}
	return servers
}

type memberHealth struct {
	upToDateSince, unreachableSince time.Duration // since when the member has been up to date, or unreachable; 0 if it is not
	joinedAt                        time.Duration // when the member was added; 0 if that was before this leader's tenure
}

// New returns an Autopilot for one leader's tenure.
func New(o Options) *Autopilot {
	return &Autopilot{o: o, health: make(map[wire.ServerID]*memberHealth), assignedIDs: make(map[joiner]wire.ServerID)}
}

// HandleRequest queues a request to join or leave. It returns the server's id once the request is fulfilled, and
// otherwise 0 and, if known, the cause of the delay. Servers repeat the call until then.
func (a *Autopilot) HandleRequest(q membership.Request, v LeaderView) (id wire.ServerID, pendingReason string) {
	if a.isFulfilled(v.Members, q) {
		if q.Kind == peermsg.RequestLeave && v.NeedsRemovedServers {
			return 0, ""
		}
		return a.idOf(q), ""
	}
	if q.Kind == peermsg.RequestJoin {
		if other := a.memberAtAddress(v.Members, v.AddressChanges, q); other != 0 {
			return 0, fmt.Sprintf("server %d has this address, and is serving", other)
		}
	}
	// A server's own interrupted rejoin leaves an observer that does not serve, which it may replace.
	if i := indexByID(v.Members, q.ID); q.HasLeft && i >= 0 && (v.Members[i].Serving || v.Members[i].IsVoter()) {
		return 0, fmt.Sprintf("another server has its id %d. If this server has left another ensemble, "+
			"stop it, move everything out of its dataDir and dataLogDir, and start it again", q.ID)
	}
	if forcesServingMember(q, v.Members) {
		return 0, fmt.Sprintf("server %d is serving: run 'troupe ensemble leave' on that server instead", q.ID)
	}
	if len(a.requests) == 0 {
		a.oldestRequestAt = v.Now
	}
	if i := slices.IndexFunc(a.requests, func(r request) bool { return q.Repeats(r.Request) }); i >= 0 {
		a.requests[i].repeatedAt = v.Now
	} else {
		a.requests = append(a.requests, request{q, v.Now})
	}
	switch {
	case v.Paused:
		return 0, "automatic membership changes are paused: run 'troupe ensemble resume' to allow them"
	case v.BlockedReason != "":
		return 0, v.BlockedReason
	case q.Kind == peermsg.RequestLeave:
		return 0, a.pendingReason
	}
	return 0, ""
}

// forcesServingMember reports whether a forced leave names a member that is alive, and so must not be carried out.
func forcesServingMember(q membership.Request, members []membership.Member) bool {
	i := indexByID(members, q.ID)
	return q.Forced && i >= 0 && members[i].Serving
}

// isFulfilled reports whether a membership fulfils a request.
func (a *Autopilot) isFulfilled(members []membership.Member, q membership.Request) bool {
	number := a.idOf(q)
	i := indexByID(members, number)
	switch {
	case number == 0:
		return false
	case q.Kind == peermsg.RequestLeave:
		return i < 0
	case q.Kind == peermsg.RequestJoin:
		return i >= 0 && i == indexByAddress(members, q.Line)
	}
	return false
}

// memberAtAddress returns the id of a live member that is listed at a joining server's address, or 0. A member that was found
// at another address counts as live: it has not lost its disk, and keeps the listed address until its move is
// committed.
func (a *Autopilot) memberAtAddress(members []membership.Member, moves []membership.AddressChange, q membership.Request) wire.ServerID {
	i := indexByAddress(members, q.Line)
	if i < 0 || members[i].ID == a.idOf(q) {
		return 0
	}
	if members[i].Serving || slices.ContainsFunc(moves, func(m membership.AddressChange) bool { return m.ID == members[i].ID }) {
		return members[i].ID
	}
	return 0
}

func (a *Autopilot) idOf(q membership.Request) wire.ServerID {
	if q.ID != 0 {
		return q.ID
	}
	return a.assignedIDs[joinerOf(q)]
}

func indexByID(members []membership.Member, id wire.ServerID) int {
	return slices.IndexFunc(members, func(m membership.Member) bool { return m.ID == id })
}

func indexByAddress(members []membership.Member, s membership.Server) int {
	address := s.CanonicalAddress()
	return slices.IndexFunc(members, func(m membership.Member) bool { return m.CanonicalAddress() == address })
}

// Reconcile returns the next reconfiguration to propose, or nil.
func (a *Autopilot) Reconcile(v LeaderView) *MembershipChange {
	a.now = max(v.Now, 1)
	a.updateHealth(v)
	a.requests = slices.DeleteFunc(a.requests, func(r request) bool {
		return a.now-r.repeatedAt > membership.RequestTTL || forcesServingMember(r.Request, v.Members)
	})
	if a.changeProposedAt != 0 && sameLines(v.Members, a.changedFrom) && a.now-a.changeProposedAt < RetryTimeout {
		return nil
	}
	a.changeProposedAt = 0
	if v.Paused || v.BlockedReason != "" {
		return nil
	}
	rules := []func(LeaderView) *MembershipChange{
		a.relocate, a.applyRequests, a.replaceDeadVoter, a.raiseTolerance, a.demoteDeadVoters, a.rebalanceVoters, a.logMembership,
	}
	for _, rule := range rules {
		if c := rule(v); c != nil && v.allows(c.Members) {
			a.changeProposedAt = a.now
			a.changedFrom = slices.Clone(v.Members)
			return c
		}
	}
	return nil
}

// sameLines reports whether two lists of members have the same ids, roles and addresses.
func sameLines(a, b []membership.Member) bool {
	return slices.EqualFunc(a, b, func(x, y membership.Member) bool { return x.Equal(y.Server) })
}

// updateHealth records since when each member has been up to date, or unreachable.
func (a *Autopilot) updateHealth(v LeaderView) {
	maps.DeleteFunc(a.health, func(id wire.ServerID, _ *memberHealth) bool { return indexByID(v.Members, id) < 0 })
	isFirstView := len(a.health) == 0
	for _, m := range v.Members {
		h := a.health[m.ID]
		if h == nil {
			h = &memberHealth{}
			if !isFirstView {
				h.joinedAt = a.now
			}
			a.health[m.ID] = h
		}
		trackSince(&h.upToDateSince, m.CaughtUp, a.now)
		trackSince(&h.unreachableSince, !m.Serving, a.now)
	}
}

func trackSince(since *time.Duration, is bool, now time.Duration) {
	if !is {
		*since = 0
	} else if *since == 0 {
		*since = now
	}
}

// isStable reports whether a member has been up to date for StabilizationTime.
func (a *Autopilot) isStable(m membership.Member) bool {
	h := a.health[m.ID]
	return m.CaughtUp && h != nil && h.upToDateSince != 0 && a.now-h.upToDateSince >= a.o.StabilizationTime
}

// catchingUp reports whether a member may soon be eligible for promotion. That includes members that are not serving
// but not dead yet, because a member that is receiving a snapshot looks the same as an unreachable one.
func (a *Autopilot) catchingUp(m membership.Member) bool {
	return !a.isStable(m) && !a.isDead(m)
}

// isDead reports whether a member has been unreachable for ReplaceAfter.
func (a *Autopilot) isDead(m membership.Member) bool {
	return !m.Serving && a.o.ReplaceAfter != 0 && a.now-a.health[m.ID].unreachableSince >= a.o.ReplaceAfter
}

// applyRequests combines all queued requests into one change. If the removals would lose the quorum, the additions go
// ahead without them, since the new servers may make the removals possible.
func (a *Autopilot) applyRequests(v LeaderView) *MembershipChange {
	if len(a.requests) == 0 || a.now-a.oldestRequestAt < a.o.BatchWindow {
		return nil
	}
	c := MembershipChange{Members: slices.Clone(v.Members), HighestAssignedID: v.HighestAssignedID}
	why := []string(nil)
	for _, q := range a.requests {
		if i := indexByID(c.Members, q.ID); q.Kind == peermsg.RequestLeave && i >= 0 {
			c.Members = slices.Delete(c.Members, i, i+1)
			why = append(why, fmt.Sprintf("server %d leaves the ensemble", q.ID))
		}
	}
	a.pendingReason = ""
	if len(why) > 0 && !(a.balanceVoters(c.Members) && v.allows(c.Members)) {
		c.Members = slices.Clone(v.Members)
		why = nil
		a.pendingReason = "too few of the other servers are healthy and connected to elect a leader without this one: see 'troupe ensemble health'"
	}
	for _, q := range a.requests {
		if q.Kind == peermsg.RequestJoin && !a.isFulfilled(c.Members, q.Request) && a.memberAtAddress(c.Members, v.AddressChanges, q.Request) == 0 {
			why = append(why, a.addObserver(&c, q.Request))
		}
	}
	a.requests = nil
	if len(why) == 0 {
		return nil
	}
	c.Reason = strings.Join(why, "; ")
	return &c
}

// addObserver adds a server that wants to join, as an observer.
func (a *Autopilot) addObserver(c *MembershipChange, q membership.Request) (why string) {
	m := membership.Member{Server: q.Line}
	m.ID = a.idOf(q)
	m.Role = membership.Observer
	if i := indexByAddress(c.Members, q.Line); i >= 0 && c.Members[i].ID != m.ID {
		why = fmt.Sprintf(" in place of server %d (its disk was lost)", c.Members[i].ID)
		c.Members = slices.Delete(c.Members, i, i+1)
	}
	if q.ID == 0 {
		a.dropDuplicateJoin(c, joinerOf(q))
	}
	assignedIDTaken := q.ID == 0 && indexByID(c.Members, m.ID) >= 0
	if m.ID == 0 || assignedIDTaken {
		c.HighestAssignedID++
		m.ID = c.HighestAssignedID
		a.assignedIDs[joinerOf(q)] = m.ID
	}
	c.HighestAssignedID = max(c.HighestAssignedID, m.ID)
	c.Members = slices.DeleteFunc(c.Members, func(o membership.Member) bool { return o.ID == m.ID })
	c.Members = append(c.Members, m)
	slices.SortFunc(c.Members, func(x, y membership.Member) int { return int(x.ID - y.ID) })
	return fmt.Sprintf("server %d joins at %s%s", m.ID, q.Line.CanonicalAddress(), why)
}

// dropDuplicateJoin removes the observer that was added for an earlier join request of the same disk from another
// address, if that observer is not serving. Each disk thus joins only once. The observer's id is not reused, because
// the earlier request may have come from a clone of the disk.
func (a *Autopilot) dropDuplicateJoin(c *MembershipChange, j joiner) {
	for earlier, id := range a.assignedIDs {
		if earlier.diskID == j.diskID && earlier != j {
			c.Members = slices.DeleteFunc(c.Members, func(m membership.Member) bool { return m.ID == id && !m.IsVoter() && !m.Serving })
		}
	}
}

// demoteDeadVoters demotes two dead voters that no observer can replace, which restores the failure tolerance of the rest. It
// leaves at least three healthy voters.
func (a *Autopilot) demoteDeadVoters(v LeaderView) *MembershipChange {
	gone := []int(nil)
	healthy := 0
	for i, m := range v.Members {
		if m.IsVoter() && a.isDead(m) {
			gone = append(gone, i)
		} else if m.IsVoter() && a.isStable(m) {
			healthy++
		}
	}
	if len(gone) < 2 || healthy < 3 {
		return nil
	}
	c := MembershipChange{Members: slices.Clone(v.Members), HighestAssignedID: v.HighestAssignedID}
	c.Members[gone[0]].Role = membership.Observer
	c.Members[gone[1]].Role = membership.Observer
	c.Reason = fmt.Sprintf("two voters have been unreachable for %v: %s", a.o.ReplaceAfter, describeRoleChanges(v.Members, c.Members))
	return &c
}

// replaceDeadVoter swaps the roles of a dead voter and an up-to-date observer.
func (a *Autopilot) replaceDeadVoter(v LeaderView) *MembershipChange {
	spare := slices.IndexFunc(v.Members, func(m membership.Member) bool { return !m.IsVoter() && a.isStable(m) })
	dead := slices.IndexFunc(v.Members, func(m membership.Member) bool { return m.IsVoter() && a.isDead(m) })
	if spare < 0 || dead < 0 {
		return nil
	}
	c := MembershipChange{Members: slices.Clone(v.Members), HighestAssignedID: v.HighestAssignedID}
	c.Members[spare].Role = membership.Participant
	c.Members[dead].Role = membership.Observer
	c.Reason = fmt.Sprintf("server %d has been unreachable for %v: server %d replaces it as a voter", c.Members[dead].ID, a.o.ReplaceAfter, c.Members[spare].ID)
	return &c
}

// rebalanceVoters keeps the number of voters odd, and acts only while all voters are healthy. It demotes no voter while
// an observer that could be promoted instead is still catching up.
func (a *Autopilot) rebalanceVoters(v LeaderView) *MembershipChange {
	if slices.ContainsFunc(v.Members, func(m membership.Member) bool { return m.IsVoter() && !a.isStable(m) }) {
		return nil
	}
	c := MembershipChange{Members: slices.Clone(v.Members), HighestAssignedID: v.HighestAssignedID}
	if !a.balanceVoters(c.Members) || slices.Equal(votersOf(c.Members).Voters, votersOf(v.Members).Voters) {
		return nil
	}
	fewer := slices.ContainsFunc(c.Members, func(m membership.Member) bool {
		return !m.IsVoter() && v.Members[indexByAddress(v.Members, m.Server)].IsVoter()
	})
	if fewer && slices.ContainsFunc(v.Members, a.catchingUp) {
		return nil
	}
	c.Reason = "to keep the number of voters odd: " + describeRoleChanges(v.Members, c.Members)
	return &c
}

// balanceVoters promotes up-to-date observers, or demotes a voter, so that the number of voters is odd. The number stays
// even while a healthy observer is not stable yet. It returns false if no voter would remain.
func (a *Autopilot) balanceVoters(members []membership.Member) bool {
	voters := []int(nil)
	spares := []int(nil)
	for i, m := range members {
		if m.IsVoter() {
			voters = append(voters, i)
		} else if a.isStable(m) {
			spares = append(spares, i)
		}
	}
	want := membership.TargetVoterCount(len(voters) + len(spares))
	if want < 1 {
		return false
	}
	for _, i := range spares[:max(0, min(len(spares), want-len(voters)))] {
		members[i].Role = membership.Participant
	}
	if len(voters) <= want || len(voters) > membership.MaxVoters {
		return true
	}
	slices.SortStableFunc(voters, func(i, j int) int { return a.keepPriority(members[i]) - a.keepPriority(members[j]) })
	surplus := &members[voters[0]]
	// A demotion would leave each write on fewer disks, even on a single one, although a promotion is seconds away.
	awaitsPromotion := isHealthy(*surplus) && slices.ContainsFunc(members, isHealthyObserver)
	if !awaitsPromotion {
		surplus.Role = membership.Observer
	}
	return true
}

func isHealthy(m membership.Member) bool { return m.Serving && !m.Impaired }

func isHealthyObserver(m membership.Member) bool { return !m.IsVoter() && isHealthy(m) }

// keepPriority orders voters for demotion, lowest first: unreachable ones, impaired ones, then the highest id. A healthy
// leader comes last.
func (a *Autopilot) keepPriority(m membership.Member) int {
	switch {
	case !m.Serving:
		return -1 << 62
	case m.Impaired:
		return -1 << 61
	case m.ID == a.o.Self:
		return 1
	}
	return -int(m.ID)
}

// describeRoleChanges describes the promotions and demotions between two memberships.
func describeRoleChanges(before, after []membership.Member) string {
	var gets, loses []string
	for i, m := range after {
		switch {
		case m.IsVoter() && !before[i].IsVoter():
			gets = append(gets, fmt.Sprint(m.ID))
		case !m.IsVoter() && before[i].IsVoter():
			loses = append(loses, fmt.Sprint(m.ID))
		}
	}
	var all []string
	if len(gets) > 0 {
		all = append(all, "promote server "+strings.Join(gets, " and "))
	}
	if len(loses) > 0 {
		all = append(all, "demote server "+strings.Join(loses, " and "))
	}
	return strings.Join(all, "; ")
}

// Health summarizes the membership for operators.
func (a *Autopilot) Health(v LeaderView) membership.Health {
	s := membership.Health{Paused: v.Paused}
	for _, m := range v.Members {
		switch {
		case m.IsVoter() && !m.Serving:
			s.Unreachable++
		case !m.IsVoter() && m.CaughtUp:
			s.Standbys++
		}
	}
	return s
}
