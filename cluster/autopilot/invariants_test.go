package autopilot

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

type condition string

const (
	healthy     condition = "healthy"
	lagging     condition = "lagging"
	diskFault   condition = "disk fault"
	unreachable condition = "unreachable"
)

// viewOf returns what a leader sees of members in the given conditions, by id minus one.
func viewOf(members []membership.Member, conditions []condition, now time.Duration) LeaderView {
	v := LeaderView{Now: now, Members: slices.Clone(members), HighestAssignedID: wire.ServerID(len(conditions))}
	e := health.Electorate{Healthy: make(map[wire.ServerID]bool)}
	for i := range v.Members {
		m := &v.Members[i]
		c := conditions[m.ID-1]
		m.Serving = c != unreachable
		m.CaughtUp = c == healthy || c == diskFault
		e.Healthy[m.ID] = c == healthy || c == lagging
	}
	v.setElectorate(e)
	return v
}

// spareVotes returns how many more voters may fail before those that could restart are no majority.
func spareVotes(members []membership.Member, conditions []condition) (voters, spare int) {
	for _, m := range members {
		if c := conditions[m.ID-1]; m.IsVoter() {
			voters++
			if c == healthy || c == lagging {
				spare++
			}
		}
	}
	return voters, spare - (voters/2 + 1)
}

// harmOf returns what an operator would object to in a change that nobody has asked for, or "".
func harmOf(before, after []membership.Member, conditions []condition, leader wire.ServerID) string {
	if len(after) != len(before) {
		return "it removes a member"
	}
	changed := false
	for i, m := range after {
		promoted := m.IsVoter() && !before[i].IsVoter()
		demoted := !m.IsVoter() && before[i].IsVoter()
		changed = changed || promoted || demoted
		switch {
		case promoted && conditions[i] != healthy:
			return "it promotes a server that is " + string(conditions[i])
		case demoted && m.ID == leader:
			return "it demotes a healthy leader"
		}
	}
	votersBefore, spareBefore := spareVotes(before, conditions)
	votersAfter, spareAfter := spareVotes(after, conditions)
	switch {
	case !changed:
		return "it changes nothing"
	case spareAfter < spareBefore:
		return "it lowers the failure tolerance"
	case votersAfter < min(votersBefore, 3) && votersBefore != 2:
		return "it leaves each write on a single disk"
	}
	return ""
}

func TestAutopilot_NoChangeOfItsOwnDoesHarm(t *testing.T) {
	changes := 0
	for seed := range uint64(1500) {
		random := rand.New(rand.NewPCG(seed, 0))
		size := 2 + random.IntN(7)
		leader := wire.ServerID(1 + random.IntN(size))
		var members []membership.Member
		var conditions []condition
		for id := wire.ServerID(1); int(id) <= size; id++ {
			members = append(members, memberAt(id, id == leader || id < 8 && random.IntN(3) > 0))
			conditions = append(conditions, []condition{healthy, healthy, healthy, lagging, diskFault, unreachable, unreachable}[random.IntN(7)])
		}
		conditions[leader-1] = healthy
		a := New(Options{Self: leader, StabilizationTime: 10 * time.Second, BatchWindow: time.Second, ReplaceAfter: time.Minute})
		for now := time.Second; now < 3*time.Minute; now += 12 * time.Second {
			v := viewOf(members, conditions, now)
			if c := a.Reconcile(v); c != nil {
				if harm := harmOf(v.Members, c.Members, conditions, leader); harm != "" {
					t.Fatalf("seed %d: %s: %q, with leader %d, members %+v and conditions %q", seed, harm, c.Reason, leader, v.Members, conditions)
				}
				members = c.Members
				changes++
			}
		}
	}
	if changes < 100 {
		t.Errorf("the autopilot has made %d changes, want hundreds to judge", changes)
	}
}

func TestAutopilot_ChangesNothingWhileBlocked(t *testing.T) {
	e := begin(t, 1, 2)
	e.v.BlockedReason = "an upgrade is in progress"
	e.pass(time.Minute)
	e.is("1 / 2 3")
}

func TestAutopilot_ProposesAgainIfAChangeIsNotCommitted(t *testing.T) {
	members := begin(t, 1, 2).v.Members
	a := New(Options{Self: 1})
	var proposedAt []time.Duration
	for now := time.Second; now <= 2*RetryTimeout; now += time.Second {
		if a.Reconcile(viewOf(members, []condition{healthy, healthy, healthy}, now)) != nil {
			proposedAt = append(proposedAt, now)
		}
	}
	if want := []time.Duration{time.Second, time.Second + RetryTimeout}; !slices.Equal(proposedAt, want) {
		t.Errorf("proposed at %v, want %v", proposedAt, want)
	}
}

// The queued join of a wiped server replaces the member at its address, unless that member has returned meanwhile.
func TestJoin_DoesNotReplaceAMemberThatHasReturned(t *testing.T) {
	e := begin(t, 3, 0)
	e.away[3] = true
	e.pass(2 * time.Second)
	e.join("new disk", 3)
	e.away[3] = false
	e.pass(time.Minute)
	e.is("1 2 3")
}

// A clone of a disk asks to join from another address.
func TestJoin_ACloneRemovesNoServerThatIsInUse(t *testing.T) {
	for name, c := range map[string]struct {
		voters int
		away   wire.ServerID
	}{"a serving observer": {3, 0}, "an unreachable voter": {4, 5}, "an unreachable bystander": {3, 3}} {
		e := begin(t, c.voters, 0)
		original := wire.ServerID(c.voters + 1)
		e.join("disk", original)
		e.pass(time.Minute)
		if c.away == 3 {
			e.v.Members[2].Role = membership.Observer
			e.v.Members[3].Role = membership.Participant
		}
		e.away[c.away] = true
		e.pass(2 * time.Second)
		e.k.HandleRequest(membership.Request{Kind: peermsg.RequestJoin, DiskID: "disk", Line: lineOf(9)}, e.v)
		e.pass(3 * time.Second)
		if got, want := len(e.v.Members), c.voters+2; got != want {
			t.Errorf("%s: membership = %s, want %d members: %s", name, e, want, e.why)
		}
	}
}
