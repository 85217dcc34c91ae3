package zab

import (
	"reflect"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// wantEffect checks whether there is an effect of type E.
func wantEffect[E Effect](t *testing.T, out []Effect, want bool) {
	t.Helper()
	if got := firstEffect[E](out) != nil; got != want {
		t.Fatalf("effects = %+v: has %T = %v, want %v", out, *new(E), got, want)
	}
}

func wantEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

// wantSent checks whether a server is sent a message of type M, and returns the first.
func wantSent[M peermsg.PeerMessage](t *testing.T, out []Effect, to wire.ServerID, want bool) M {
	t.Helper()
	m, got := told[M](out, to)
	if got != want {
		t.Fatalf("effects = %+v: %T sent to server %d = %v, want %v", out, m, to, got, want)
	}
	return m
}

// accepts makes a server that has joined accept an epoch for the first time.
func (r *leaderFixture) accepts(id wire.ServerID, e wire.Epoch) *leaderFixture {
	return r.heard(id, &peermsg.AckEpoch{JoinAttemptID: peermsg.JoinAttemptID(id), Epoch: e, NewlyAccepted: true, LogPosition: r.l.learners[id].info.LogPosition})
}

// importedHistory returns a position with n imported records that no leader has served yet.
func importedHistory(n uint32) Position {
	p := history(n, 0)
	p.LogIntact = false
	p.Imported = true
	return p
}

func TestDiscovery_RestartCountsNoAcceptanceOfTheAbandonedEpoch(t *testing.T) {
	restarted := func() *leaderFixture {
		p := history(5, 5)
		r := lead(t, 3, p).heard(2, info(2, p))
		p.AcceptedEpoch = 2
		return r.heard(3, info(3, p))
	}
	r := restarted()
	wantEffect[SetCurrentEpoch](t, r.step(AcceptedEpochStored{2}).accepts(3, 3).out, false)
	wantEffect[SetCurrentEpoch](t, r.step(AcceptedEpochStored{3}).out, true)

	r = restarted()
	wantEffect[SetCurrentEpoch](t, r.step(AcceptedEpochStored{3}).accepts(2, 2).out, false)
	wantEffect[SetCurrentEpoch](t, r.accepts(2, 3).out, true)
}

func TestDiscovery_WipedLeaderDoesNotCountItself(t *testing.T) {
	damaged := history(5, 0)
	damaged.LogIntact = false
	damaged.LostLog = true
	// It looks like a bootstrap until server 2 joins.
	r := lead(t, 3, Position{AcceptedEpoch: 1, LostLog: true}).heard(3, info(3, Position{}))
	wantEffect[SetAcceptedEpoch](t, r.out, true)
	wantEffect[RoleEnded](t, r.heard(2, info(2, damaged)).out, true)
}

func TestDiscovery_EmptyLeaderYieldsToData(t *testing.T) {
	empty := Position{AcceptedEpoch: 1, CurrentEpoch: 1, LogIntact: true}
	for name, c := range map[string]struct {
		voter               Position
		established, yields bool
	}{
		"imported data":                            {voter: importedHistory(5), yields: true},
		"uncommitted records, during discovery":    {voter: history(5, 0)},
		"uncommitted records, after the bootstrap": {voter: history(5, 0), established: true, yields: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := lead(t, 3, empty)
			if c.established {
				r.follow(2, empty)
			}
			wantEffect[RoleEnded](t, r.heard(3, info(3, c.voter)).out, c.yields)
		})
	}
}

func TestDiscovery_RefusesStandaloneDataOfAnUnknownEpoch(t *testing.T) {
	r := servingThree(t)
	r.heard(3, info(3, Position{LastZxid: 7, CommittedZxid: 7, LogIntact: true}))
	wantSent[*peermsg.Leave](t, r.out, 3, true)
}

func TestDiscovery_ClusterIDIsThatOfTheNewestIntactVoter(t *testing.T) {
	for name, c := range map[string]struct {
		change func(own *Position, other *peermsg.FollowerInfo)
		want   string
	}{
		"newer":         {func(*Position, *peermsg.FollowerInfo) {}, "other"},
		"same epoch":    {func(own *Position, _ *peermsg.FollowerInfo) { own.CurrentEpoch = 2 }, "own"},
		"observer":      {func(_ *Position, m *peermsg.FollowerInfo) { m.JoinAttemptID = 4 }, "own"},
		"not intact":    {func(_ *Position, m *peermsg.FollowerInfo) { m.LogIntact = false }, "own"},
		"without an id": {func(_ *Position, m *peermsg.FollowerInfo) { m.ClusterID = "" }, "own"},
		"empty":         {func(_ *Position, m *peermsg.FollowerInfo) { m.LastZxid = 0 }, "own"},
		"diverged":      {func(_ *Position, m *peermsg.FollowerInfo) { m.CommittedZxid = wire.MakeZxid(2, 1) }, "own"},
		"leader without an id": {func(own *Position, m *peermsg.FollowerInfo) {
			own.ClusterID = ""
			m.CurrentEpoch = own.CurrentEpoch
		}, "other"},
	} {
		p := history(5, 0)
		p.AcceptedEpoch = 2
		own := p
		own.ClusterID = "own"
		other := info(3, p)
		other.ClusterID = "other"
		other.CurrentEpoch = 2
		c.change(&own, other)
		r := lead(t, 3, own).heard(wire.ServerID(other.JoinAttemptID), other).heard(2, info(2, p)).step(AcceptedEpochStored{3}).accepts(2, 3)
		if got := firstEffect[SetCurrentEpoch](r.out); got == nil || got.ClusterID != c.want {
			t.Errorf("%s: got %+v, want cluster id %q", name, got, c.want)
		}
	}
}

func TestDiscovery_ReconfigurableSoleVoterBeginsANewEpoch(t *testing.T) {
	p := history(5, 5)
	p.Config.Voters = []wire.ServerID{1}
	wantEffect[SetAcceptedEpoch](t, NewLeader(Options{Self: 1, ReconfigEnabled: true}, p).Step(Start{}, nil), true)
}

func TestDiscovery_NonMemberDoesNotServeAlone(t *testing.T) {
	p := history(5, 5)
	p.Config.Voters = []wire.ServerID{2}
	l := NewLeader(Options{Self: 1}, p)
	if l.Step(Start{}, nil); l.phase != awaitingQuorum {
		t.Errorf("phase = %v, want the leader to wait for the only voter", l.phase)
	}
}

func TestDiscovery_ObserverDoesNotStandInForAnAbsentVoter(t *testing.T) {
	wiped := Position{LostLog: true}
	r := lead(t, 3, importedHistory(5)).heard(2, info(2, wiped))
	wantEffect[SetAcceptedEpoch](t, r.heard(4, info(4, wiped)).out, false)
	wantEffect[SetAcceptedEpoch](t, r.heard(3, info(3, wiped)).out, true)
}

func TestDiscovery_ObserverWithALaterEpochEndsTheTenure(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).follow(2, p)
	p.AcceptedEpoch = 3
	wantEffect[RoleEnded](t, r.heard(4, info(4, p)).out, true)
}

func TestDiscovery_LeaderWithoutAnIntactLogDropsItsClusterID(t *testing.T) {
	r := lead(t, 3, Position{ClusterID: "of an interrupted bootstrap"})
	r.l.discovery.chooseClusterID()
	if got := r.l.discovery.pos.ClusterID; got != r.l.o.ClusterID {
		t.Errorf("cluster id = %q, want the new one, %q", got, r.l.o.ClusterID)
	}
}
