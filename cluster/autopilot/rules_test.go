package autopilot

import (
	"strings"
	"testing"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// afterAnHour returns an ensemble whose members have had their conditions for an hour, without any change. They are in
// the format of ensemble.String, where an id may be followed by :down, :lags or :hung. The first voter leads.
func afterAnHour(t *testing.T, members string) *ensemble {
	voters, _, _ := strings.Cut(members, "/")
	words := strings.Fields(strings.ReplaceAll(members, "/", ""))
	e := begin(t, len(words), 0)
	for _, word := range words {
		id, condition, _ := strings.Cut(word, ":")
		m := &e.v.Members[id[0]-'1']
		m.Role = memberAt(m.ID, strings.Contains(voters, id)).Role
		m.Serving = condition != "down"
		m.Impaired = condition == "hung"
		m.CaughtUp = condition == ""
	}
	e.lead(wire.ServerID(members[0] - '0'))
	e.v.Paused = true
	e.reconcileAfter(0)
	e.reconcileAfter(time.Hour)
	e.v.Paused = false
	return e
}

// reconcileAfter commits the next change, if there is one, and returns its reason.
func (e *ensemble) reconcileAfter(d time.Duration) string {
	e.v.Now += d
	c := e.k.Reconcile(e.v)
	if c == nil {
		return "no change"
	}
	e.v.Members = c.Members
	e.v.HighestAssignedID = c.HighestAssignedID
	return c.Reason
}

func TestAutopilot_ChangesRolesByTheMembersHealth(t *testing.T) {
	for _, c := range []struct{ members, want, reason string }{
		{"2 1:down 3 / 4", "2 3 4 / 1", "server 4 replaces it as a voter"},
		{"2 3 4:down / 1", "1 2 3 / 4", "server 1 replaces it as a voter"},
		{"1 2 3 / 4:down 5", "1 2 3 / 4 5", "no change"},
		{"1 2:hung 3:hung 4:hung 5:down / 6", "1 2 3 4 5 / 6", "no change"},
		{"1 2 3 4:down 5:down / 6:down", "1 2 3 / 4 5 6", ": demote server 4 and 5"},
		{"1 2 3:lags 4:down 5:down", "1 2 3 4 5", "no change"},
		{"1 2 3:lags / 4 5", "1 2 3 / 4 5", "no change"},
		{"1 2 3:lags / 4 5 6:down", "1 2 3 / 4 5 6", "no change"},
		{"1 / 2 3 4:lags", "1 2 3 / 4", ": promote server 2 and 3"},
		{"1 2 3 4 5 6 7 8 9", "1 2 3 4 5 6 7 8 9", "no change"},
	} {
		t.Run(c.members, func(t *testing.T) {
			e := afterAnHour(t, c.members)
			if got := e.reconcileAfter(0); !strings.HasSuffix(got, c.reason) {
				t.Errorf("reason = %q, want %q", got, c.reason)
			}
			e.is(c.want)
		})
	}
}

func TestLeave_KeepsAnEvenCountOnlyOfHealthyVotersWithAStandby(t *testing.T) {
	for members, want := range map[string]string{
		"1 2 3 / 4:lags":      "1 2 / 4",
		"1 2 3 / 4:hung":      "1 / 2 4",
		"1 2:down 3 / 4:lags": "1 / 2 4",
	} {
		t.Run(members, func(t *testing.T) {
			e := afterAnHour(t, members)
			e.leave(3)
			e.reconcileAfter(2 * time.Second)
			e.is(want)
		})
	}
}

func TestJoin_ListsEachIDAndAddressOnce(t *testing.T) {
	for name, c := range map[string]struct {
		members    string
		id, host   wire.ServerID // id is 0 for an empty server
		want       string
		assignedID wire.ServerID
	}{
		"at a serving member's address": {"1 2 3", 0, 1, "1 2 3", 0},
		"at a lost member's address":    {"2 1:down 3", 0, 1, "2 3 / 4", 4},
		"a member is still listed":      {"1 2 3", 1, 1, "1 2 3", 1},
		"a member at another address":   {"1 2 3:down", 3, 7, "1 2 / 3", 3},
		"an id above all known ones":    {"1 2 3", 9, 9, "1 2 3 / 9", 9},
		"a join demotes nobody":         {"1 2", 0, 3, "1 2 / 3", 3},
	} {
		t.Run(name, func(t *testing.T) {
			e := afterAnHour(t, c.members)
			q := membership.Request{Kind: peermsg.RequestJoin, DiskID: "disk", ID: c.id, Line: lineOf(c.host)}
			e.k.HandleRequest(q, e.v)
			e.reconcileAfter(2 * time.Second)
			e.is(c.want)
			e.v.NeedsRemovedServers = true // that delays only a leave
			if id, _ := e.k.HandleRequest(q, e.v); id != c.assignedID || id > e.v.HighestAssignedID {
				t.Errorf("id = %d, and the highest is %d; want %d", id, e.v.HighestAssignedID, c.assignedID)
			}
		})
	}
}

func TestJoin_AfterALostProposalKeepsItsIDUnlessAnotherServerHasIt(t *testing.T) {
	for _, isTaken := range []bool{false, true} {
		e := afterAnHour(t, "1 2 3")
		before := e.v
		e.join("first", 7)
		e.reconcileAfter(2 * time.Second)
		e.v = before
		e.v.Now += time.Minute
		want := wire.ServerID(4)
		if isTaken {
			e.join("second", 8)
			want = 5
		}
		e.join("first", 7)
		e.reconcileAfter(2 * time.Second)
		if got := e.join("first", 7); got != want || len(e.v.Members) != int(want) {
			t.Errorf("id %d in %s, want %d", got, e, want)
		}
	}
}

func TestLeave_WaitsForOtherRequestsAndLastsWhileItIsRepeated(t *testing.T) {
	e := afterAnHour(t, "1 2 3 4 5")
	e.leave(4)
	e.reconcileAfter(time.Millisecond)
	e.is("1 2 3 4 5")
	e.v.Now += membership.RequestTTL
	e.leave(4)
	e.leave(5)
	if got, want := e.reconcileAfter(time.Second), "server 4 leaves the ensemble; server 5 leaves the ensemble"; got != want {
		t.Errorf("reason = %q, want %q", got, want)
	}
}

func TestAutopilot_IgnoresRequestsAndMovesOfARemovedServer(t *testing.T) {
	e := afterAnHour(t, "1 2 3 / 4:down")
	e.forceLeave(4)
	e.v.AddressChanges = []membership.AddressChange{move(4, 9)}
	e.v.Members = e.v.Members[:3]
	if got := e.reconcileAfter(2 * time.Second); got != "no change" {
		t.Errorf("proposes a change, because %q", got)
	}
}

func TestForceLeave_SparesEveryServingMember(t *testing.T) {
	for id := wire.ServerID(1); id <= 3; id++ {
		e := afterAnHour(t, "1 2 3")
		e.forceLeave(id)
		e.reconcileAfter(2 * time.Second)
		e.is("1 2 3")
	}
}

func TestHealth_CountsUnreachableVotersAndReadyStandbys(t *testing.T) {
	e := afterAnHour(t, "1 2 3:down / 4 5:lags 6:down")
	if got, want := e.k.Health(e.v), (membership.Health{Unreachable: 1, Standbys: 1}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestNewLeaderView_KnowsTheIDsOfPresentAndFormerMembers(t *testing.T) {
	for lastID, want := range map[wire.ServerID]wire.ServerID{0: 3, 7: 7} {
		active := membership.Membership{Servers: []membership.Server{memberAt(3, true).Server, memberAt(1, true).Server}, LastID: lastID}
		e := ensemble{t: t, v: NewLeaderView(&membership.View{Membership: active}, nil, health.Electorate{})}
		e.is("1 3")
		if e.v.HighestAssignedID != want {
			t.Errorf("last=%d: highest assigned id = %d, want %d", lastID, e.v.HighestAssignedID, want)
		}
	}
}
