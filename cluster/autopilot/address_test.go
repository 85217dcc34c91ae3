package autopilot

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// move returns the change that moves member id to the default test address of the other given server.
func move(id, to wire.ServerID) membership.AddressChange {
	return membership.AddressChange{ID: id, OldAddress: lineOf(id).CanonicalAddress(), Line: lineOf(to)}
}

func (e *ensemble) addresses() string {
	var all []string
	for _, m := range e.v.Members {
		all = append(all, fmt.Sprintf("%d@%s/%t", m.ID, m.CanonicalAddress(), m.IsVoter()))
	}
	return fmt.Sprint(all)
}

func TestRelocate_CommitsOnlyMovesThatKeepAddressesUnique(t *testing.T) {
	for name, c := range map[string]struct {
		moves []membership.AddressChange
		away  wire.ServerID
		want  string
	}{
		"swap":              {moves: []membership.AddressChange{move(1, 2), move(2, 1)}, want: "[1@zk-2:2888/true 2@zk-1:2888/true 3@zk-3:2888/true]"},
		"chain to absentee": {moves: []membership.AddressChange{move(1, 2), move(2, 3)}, away: 3, want: "[1@zk-2:2888/true 2@zk-3:2888/true 3@zk-1:2888/true]"},
		"one is blocked": {moves: []membership.AddressChange{move(1, 9), move(2, 3)}, away: -1,
			want: "[1@zk-9:2888/true 2@zk-2:2888/true 3@zk-3:2888/true]"},
		"to the leader's address": {moves: []membership.AddressChange{move(2, 1)}, want: "[1@zk-1:2888/true 2@zk-2:2888/true 3@zk-3:2888/true]"},
		"the absentee was found": {moves: []membership.AddressChange{move(2, 3), move(3, 9)}, away: 3,
			want: "[1@zk-1:2888/true 2@zk-2:2888/true 3@zk-3:2888/true]"},
		"does not serve": {moves: []membership.AddressChange{move(3, 9)}, away: 3, want: "[1@zk-1:2888/true 2@zk-2:2888/true 3@zk-3:2888/true]"},
	} {
		e := begin(t, 3, 0)
		e.v.AddressChanges, e.away[c.away] = c.moves, true
		e.pass(time.Minute)
		if got := e.addresses(); got != c.want || len(e.why) > 1 {
			t.Errorf("%s: membership = %s after %q, want %s after one change at most", name, got, e.why, c.want)
		}
	}
}

func (e *ensemble) askToJoin(disk string, host wire.ServerID) {
	e.k.HandleRequest(membership.Request{Kind: peermsg.RequestJoin, DiskID: disk, Line: lineOf(host)}, e.v)
	e.pass(3 * time.Second)
}

func TestJoin_SameDiskIDIsAddedOnlyOnce(t *testing.T) {
	e := begin(t, 3, 0)
	e.away[4] = true // the first join gets id 4, but the server stays unreachable under that id
	e.askToJoin("disk", 7)
	e.askToJoin("disk", 8)
	if got, want := e.addresses(), "[1@zk-1:2888/true 2@zk-2:2888/true 3@zk-3:2888/true 5@zk-8:2888/false]"; got != want {
		t.Errorf("membership = %s, want %s", got, want)
	}
}

func TestJoin_DoesNotReplaceAMemberThatHasMoved(t *testing.T) {
	e := begin(t, 3, 0)
	e.v.AddressChanges, e.away[3] = []membership.AddressChange{move(3, 9)}, true
	e.askToJoin("disk", 3)
	if len(e.why) > 0 {
		t.Errorf("changes = %q, want none while server 3 catches up at its new address", e.why)
	}
}

func TestScaleDown_DemotesTwoUnreachableVoters(t *testing.T) {
	e := begin(t, 5, 0)
	voters := func() int {
		return len(slices.DeleteFunc(slices.Clone(e.v.Members), func(m membership.Member) bool { return !m.IsVoter() }))
	}
	e.away[4], e.away[5] = true, true
	for _, step := range []struct {
		pass time.Duration
		back bool
		want int
	}{{9 * time.Minute, false, 5}, {2 * time.Minute, false, 3}, {time.Minute, true, 5}} {
		if step.back {
			clear(e.away)
		}
		e.pass(step.pass)
		if voters() != step.want {
			t.Errorf("after %v: %d voters, want %d", e.now, voters(), step.want)
		}
	}
}

func TestRestore_MembershipIsWrittenToTheWALOnlyIfAMemberIsUnreachable(t *testing.T) {
	e := begin(t, 3, 0)
	e.v.MembershipNotLogged = true
	e.pass(time.Minute)
	if len(e.why) != 0 {
		t.Fatalf("changes = %q, want none while all serve", e.why)
	}
	e.away[3] = true
	e.pass(RetryTimeout + 2*time.Second)
	if len(e.why) != 1 {
		t.Errorf("changes = %q, want one", e.why)
	}
}

func TestRelocate_MovesAnAbsentMemberOnlyIfItsAddressIsTaken(t *testing.T) {
	for to, want := range map[wire.ServerID]string{
		9: "server 2 has moved to zk-9:2888",
		3: "server 2 has moved to zk-3:2888; server 3 is unreachable and is now listed at zk-2:2888",
	} {
		e := afterAnHour(t, "1 2 3:down")
		e.v.AddressChanges = []membership.AddressChange{move(2, to)}
		if got := e.reconcileAfter(0); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRelocate_DoesNotPromoteAnObserver(t *testing.T) {
	e := afterAnHour(t, "1 2 3 / 4")
	e.v.AddressChanges = []membership.AddressChange{move(4, 9)}
	if got, want := e.reconcileAfter(0), "server 4 has moved to zk-9:2888"; got != want {
		t.Errorf("reason = %q, want %q", got, want)
	}
	e.is("1 2 3 / 4")
}
