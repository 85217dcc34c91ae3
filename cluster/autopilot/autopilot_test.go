package autopilot

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// ensemble is a simulated membership with a leader that runs the autopilot.
type ensemble struct {
	t    *testing.T
	k    *Autopilot
	now  time.Duration
	v    LeaderView
	why  []string
	away map[wire.ServerID]bool
}

func lineOf(n wire.ServerID) membership.Server {
	return membership.Server{Host: fmt.Sprint("zk-", n), QuorumPort: 2888, ElectionPort: 3888, ClientPort: 2181}
}

func memberAt(id wire.ServerID, isVoter bool) membership.Member {
	m := membership.Member{Server: lineOf(id)}
	m.ID = id
	if !isVoter {
		m.Role = membership.Observer
	}
	return m
}

// begin returns an ensemble with voters and observers.
func begin(t *testing.T, voters, observers int) *ensemble {
	e := &ensemble{t: t, away: make(map[wire.ServerID]bool)}
	for i := range voters + observers {
		id := wire.ServerID(i + 1)
		e.v.Members, e.v.HighestAssignedID = append(e.v.Members, memberAt(id, i < voters)), id
	}
	e.lead(1)
	return e
}

// lead starts a new leadership, with a new autopilot.
func (e *ensemble) lead(self wire.ServerID) {
	e.k = New(Options{Self: self, StabilizationTime: 10 * time.Second, BatchWindow: time.Second, ReplaceAfter: 10 * time.Minute})
}

// pass advances the clock. Every change must leave at least one voter, and an odd number of voters unless a disk was
// replaced.
func (e *ensemble) pass(d time.Duration) {
	for end := e.now + d; e.now < end; e.now += time.Second {
		e.v.Now = e.now
		for i := range e.v.Members {
			m := &e.v.Members[i]
			m.Serving, m.CaughtUp = !e.away[m.ID], !e.away[m.ID]
		}
		if !e.led() {
			continue
		}
		if c := e.k.Reconcile(e.v); c != nil {
			e.v.Members, e.v.HighestAssignedID = c.Members, c.HighestAssignedID
			e.why = append(e.why, c.Reason)
		}
		if e.String() == "" || strings.HasPrefix(e.String(), " ") {
			e.t.Fatalf("there is no voter: %v", e.why)
		}
	}
}

// led reports whether there is a leader, and elects a new one if the last is unreachable or demoted.
func (e *ensemble) led() bool {
	var present []wire.ServerID
	voters := 0
	for _, m := range e.v.Members {
		if m.IsVoter() {
			voters++
		}
		if m.IsVoter() && !e.away[m.ID] {
			present = append(present, m.ID)
		}
	}
	if len(present) <= voters/2 {
		return false
	}
	if !slices.Contains(present, e.k.o.Self) {
		e.lead(present[0])
	}
	return true
}

// String returns the ids of the voters and, after a slash, those of the observers.
func (e *ensemble) String() string {
	var voters, observers []string
	for _, m := range e.v.Members {
		if m.IsVoter() {
			voters = append(voters, fmt.Sprint(m.ID))
		} else {
			observers = append(observers, fmt.Sprint(m.ID))
		}
	}
	return strings.TrimSuffix(strings.Join(voters, " ")+" / "+strings.Join(observers, " "), " / ")
}

func (e *ensemble) is(want string) {
	e.t.Helper()
	if got := e.String(); got != want {
		e.t.Errorf("membership = %s, want %s: %s", got, want, strings.Join(e.why, "; "))
	}
}

func (e *ensemble) join(disk string, host wire.ServerID) wire.ServerID {
	n, _ := e.k.HandleRequest(membership.Request{Kind: peermsg.RequestJoin, DiskID: disk, Line: lineOf(host)}, e.v)
	return n
}

func (e *ensemble) leave(n wire.ServerID) bool {
	got, _ := e.k.HandleRequest(membership.Request{Kind: peermsg.RequestLeave, ID: n}, e.v)
	return got == n
}

// TestAutopilot_PromotesNewServersToAnOddCount: new servers join as observers, and are promoted to voters in pairs.
func TestAutopilot_PromotesNewServersToAnOddCount(t *testing.T) {
	e := begin(t, 1, 0)
	for n := wire.ServerID(2); n <= 9; n++ {
		disk := fmt.Sprint("disk", n)
		if e.join(disk, n) != 0 {
			t.Fatal("the join request was fulfilled before any reconfiguration")
		}
		e.pass(5 * time.Second)
		if got := e.join(disk, n); got != n {
			t.Fatalf("joining server %d was assigned id %d, want the same number", n, got)
		}
		e.pass(time.Minute)
		e.is(map[wire.ServerID]string{2: "1 / 2", 3: "1 2 3", 4: "1 2 3 / 4", 5: "1 2 3 4 5", 6: "1 2 3 4 5 / 6", 7: "1 2 3 4 5 6 7",
			8: "1 2 3 4 5 6 7 / 8", 9: "1 2 3 4 5 6 7 / 8 9"}[n])
	}
}

// TestAutopilot_RemovesLeavingServers: requests to leave within one second become one change, even if the leader is
// among them. Ids are not reused, and a returning server keeps its own.
func TestAutopilot_RemovesLeavingServers(t *testing.T) {
	e := begin(t, 3, 0)
	e.pass(time.Minute)
	if e.leave(1) || e.leave(3) {
		t.Fatal("a leave request was fulfilled before any reconfiguration")
	}
	e.pass(2 * time.Second)
	e.is("2")
	e.v.NeedsRemovedServers = true
	if e.leave(1) {
		t.Error("the leave was confirmed before the configuration was final")
	}
	e.v.NeedsRemovedServers = false
	if len(e.why) != 1 || !e.leave(1) || !e.leave(3) {
		t.Errorf("membership changes = %q, want one, after which servers 1 and 3 have left", e.why)
	}
	e.lead(2)
	e.join("new", 7)
	if n, _ := e.k.HandleRequest(membership.Request{Kind: peermsg.RequestJoin, Line: lineOf(3), ID: 3}, e.v); n != 0 {
		t.Errorf("assigned id = %v, want none", n)
	}
	e.pass(5 * time.Second)
	e.is("2 / 3 4")
	e.pass(time.Minute)
	e.is("2 3 4")
	e.leave(4)
	e.pass(5 * time.Second)
	e.is("2 / 3")
	e.leave(2)
	e.pass(5 * time.Second)
	e.is("3")
	e.leave(3)
	e.pass(5 * time.Second)
	e.is("3")
}

// TestAutopilot_ReplacesDeadVoterWithStandby: an observer replaces a long-unreachable voter, which returns as an
// observer. Without an observer, nothing changes.
func TestAutopilot_ReplacesDeadVoterWithStandby(t *testing.T) {
	e := begin(t, 3, 1)
	e.pass(time.Minute)
	e.away[2] = true
	e.pass(9 * time.Minute)
	e.is("1 2 3 / 4")
	e.pass(2 * time.Minute)
	e.is("1 3 4 / 2")
	e.away[3] = true
	e.pass(time.Hour)
	e.is("1 3 4 / 2")
	e.away[2] = false
	e.pass(time.Minute)
	e.is("1 2 4 / 3")
}

func TestAutopilot_KeepsAMemberWhoseIDAFormerMemberOfAnotherEnsembleHas(t *testing.T) {
	e := begin(t, 3, 0)
	e.pass(time.Minute)
	q, err := membership.RequestIn(peermsg.NodeInfo{Request: peermsg.RequestJoin, ID: 2, DiskID: "other", ServerLine: "other:2888:3888;2181"})
	if err != nil {
		t.Fatal(err)
	}
	for second := range 10 {
		e.away[2] = second >= 5 // the voter restarts
		if _, why := e.k.HandleRequest(q, e.v); !strings.Contains(why, "another server has its id 2") {
			t.Errorf("the join was not refused: %q", why)
		}
		e.pass(time.Second)
	}
	e.is("1 2 3")
}

func TestAutopilot_RefusesAFormerMemberOnlyIfAVoterOrAServingObserverHasItsID(t *testing.T) {
	for name, c := range map[string]struct {
		id                wire.ServerID
		isAway, isRefused bool
	}{
		"the first voter":    {id: 1, isRefused: true},
		"a serving observer": {id: 4, isRefused: true},
		"a silent observer":  {id: 4, isAway: true},
		"nobody":             {id: 9},
	} {
		e := begin(t, 4, 0)
		e.pass(time.Minute)
		e.is("1 2 3 / 4")
		e.away[c.id] = c.isAway
		e.pass(time.Second)
		q, err := membership.RequestIn(peermsg.NodeInfo{Request: peermsg.RequestJoin, ID: c.id, DiskID: "other", ServerLine: "other:2888:3888;2181"})
		if err != nil {
			t.Fatal(err)
		}
		if _, why := e.k.HandleRequest(q, e.v); strings.Contains(why, "another server has its id") != c.isRefused {
			t.Errorf("%s: got the answer %q, want a refusal: %t", name, why, c.isRefused)
		}
	}
}

// TestAutopilot_GivesWipedServerANewID: a server that has lost its disk rejoins at its old address with a new id.
func TestAutopilot_GivesWipedServerANewID(t *testing.T) {
	e := begin(t, 3, 0)
	e.pass(time.Minute)
	if _, why := e.k.HandleRequest(membership.Request{Kind: peermsg.RequestJoin, DiskID: "new", Line: lineOf(2)},
		e.v); !strings.Contains(why, "server 2 has this address") {
		t.Errorf("a join at a serving member's address was not refused: %q", why)
	}
	e.away[2] = true
	e.pass(time.Second)
	e.join("new", 2)
	e.pass(5 * time.Second)
	e.is("1 3 / 4")
	if got := e.join("new", 2); got != 4 {
		t.Errorf("assigned id = %v, want 4", got)
	}
	e.pass(time.Minute)
	e.is("1 3 4")
}

// TestAutopilot_ChangesNothingWhilePaused: the membership does not change while an operator has paused the autopilot,
// and does after it resumes.
func TestAutopilot_ChangesNothingWhilePaused(t *testing.T) {
	e := begin(t, 1, 2)
	e.v.Paused = true
	e.leave(3)
	e.pass(time.Hour)
	e.is("1 / 2 3")
	e.v.Paused = false
	e.leave(3)
	e.pass(time.Minute)
	e.is("1 / 2")
}

// TestAutopilot_RepeatedRequestIsIdempotent: a server that repeats its request while the change is in progress gets no
// second id.
func TestAutopilot_RepeatedRequestIsIdempotent(t *testing.T) {
	e := begin(t, 3, 0)
	e.join("new", 4)
	before := e.v
	e.pass(2 * time.Second)
	before.Now = e.now
	e.k.HandleRequest(membership.Request{Kind: peermsg.RequestJoin, DiskID: "new", Line: lineOf(4)}, before)
	e.pass(time.Minute)
	e.is("1 2 3 / 4")
}

// TestAutopilot_DropsExpiredRequests: a server that stops repeating its leave request remains a member.
func TestAutopilot_DropsExpiredRequests(t *testing.T) {
	e := begin(t, 3, 0)
	e.v.Paused = true
	e.leave(3)
	e.pass(time.Minute)
	e.v.Paused = false
	e.pass(time.Minute)
	e.is("1 2 3")
}

// TestAutopilot_KeepsVotersWhileAServerCatchesUp: while a wiped server copies the data, both other voters keep their
// votes, since a sole voter would hold the only copy of acknowledged writes. The number of voters becomes odd if the
// server never catches up.
func TestAutopilot_KeepsVotersWhileAServerCatchesUp(t *testing.T) {
	e := begin(t, 3, 0)
	e.away[2], e.away[4] = true, true
	e.pass(time.Minute)
	e.join("new", 2)
	e.pass(9 * time.Minute)
	e.is("1 3 / 4")
	e.pass(2 * time.Minute)
	e.is("1 / 3 4")
}

// TestAutopilot_LastVoterLeavesOnceAnotherServerHasJoined: a server can join while the only voter keeps asking to
// leave, and that voter then leaves.
func TestAutopilot_LastVoterLeavesOnceAnotherServerHasJoined(t *testing.T) {
	e := begin(t, 1, 0)
	for range 30 {
		e.leave(1)
		e.join("new", 2)
		e.pass(time.Second)
		if e.String() == "2" {
			return
		}
	}
	e.is("2")
}

// TestAutopilot_RefusesLeaveThatLosesQuorum: two of three servers cannot leave while the third is unreachable, and are
// told why.
func TestAutopilot_RefusesLeaveThatLosesQuorum(t *testing.T) {
	e := begin(t, 3, 0)
	e.away[3] = true
	e.leave(1)
	e.leave(2)
	e.pass(time.Minute)
	e.is("1 2 3")
	if _, why := e.k.HandleRequest(membership.Request{Kind: peermsg.RequestLeave, ID: 1}, e.v); !strings.Contains(why, "too few of the other servers") {
		t.Errorf("reason = %q, want too few of the other servers", why)
	}
}

// TestAutopilot_ConvergesAfterRandomEvents: every change leaves a voter, and no id is duplicated or reassigned to
// another disk.
func TestAutopilot_ConvergesAfterRandomEvents(t *testing.T) {
	for seed := range uint64(40) {
		rnd := rand.New(rand.NewPCG(seed, 2))
		e := begin(t, 1+2*rnd.IntN(3), rnd.IntN(3))
		disks := map[wire.ServerID]string{}
		for i := range 60 {
			switch m := e.v.Members[rnd.IntN(len(e.v.Members))]; rnd.IntN(5) {
			case 0:
				e.away[m.ID] = !e.away[m.ID]
			case 1:
				e.leave(m.ID)
			case 2:
				disk := fmt.Sprint("disk", i)
				host := wire.ServerID(rnd.IntN(12) + 1)
				for range 20 {
					if n := e.join(disk, host); n != 0 {
						if disks[n] != "" {
							t.Fatalf("seed %d: server id %d was assigned twice", seed, n)
						}
						disks[n] = disk
						break
					}
					e.pass(time.Second)
				}
			case 3:
				e.lead(0)
			}
			e.pass(time.Duration(rnd.IntN(100)) * time.Second)
			ids := make([]wire.ServerID, 0, len(e.v.Members))
			for _, m := range e.v.Members {
				ids = append(ids, m.ID)
			}
			if !slices.IsSorted(ids) || len(slices.Compact(slices.Clone(ids))) != len(ids) {
				t.Fatalf("seed %d: server ids = %v, want them sorted and unique", seed, ids)
			}
		}
	}
}
