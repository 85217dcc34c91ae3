package election

import (
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

var (
	fiveVoters   = quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}
	withObserver = quorum.Config{Voters: three.Voters, Observers: []wire.ServerID{4}}
)

func inState(state peermsg.PeerState, leader wire.ServerID, position peermsg.LogPosition) *peermsg.Notification {
	n := looking(leader, position)
	n.State = state
	return n
}

func unelectable(vote wire.ServerID, position peermsg.LogPosition) *peermsg.Notification {
	n := looking(vote, position)
	n.Electable = false
	return n
}

// enter returns the elector of server 2, which has heard from its peers, and the effects of starting an election.
func enter(start StartElection, peers notifications, earlier ...Event) (*Elector, []Effect) {
	e := New(2, start.Config)
	for _, ev := range earlier {
		e.Step(ev, nil)
	}
	for id := range wire.ServerID(6) {
		if n, linked := peers[id]; linked {
			e.Step(PeerConnected{Peer: id}, nil)
			if n != nil {
				e.Step(Received{id, n}, nil)
			}
		}
	}
	return e, e.Step(start, nil)
}

// settle fires all timers. It returns the leader, if any, and the number of periods spent waiting for absent voters.
func settle(e *Elector, out []Effect) (leader wire.ServerID, periods int) {
	for periods <= origin.MaxPeriods {
		if timer, started := find[StartFinalizeTimer](out); started {
			out = e.Step(TimerExpired(timer), nil)
		} else if timer, started := find[AwaitAbsentVoters](out); started {
			out = e.Step(TimerExpired(timer), nil)
			periods++
		} else {
			break
		}
	}
	return elected(out), periods
}

func TestElector_NeedsAQuorumOfTheVotersInEffect(t *testing.T) {
	edited := func(stored, file quorum.Config) quorum.Config {
		c, err := file.WithStoredRules(stored.Rules())
		require.NoError(t, err)
		return c
	}
	four := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4}}
	others := []wire.ServerID{1, 3}
	own := has(1, 5)
	supporter := looking(2, has(1, 4))
	for name, c := range map[string]struct {
		config quorum.Config
		peers  notifications
		want   wire.ServerID
	}{
		"two of four":                         {four, notifications{1: supporter}, wire.Nobody},
		"two of four, whose file lists three": {edited(four, three), notifications{1: supporter}, wire.Nobody},
		"two of three, whose file lists five": {edited(three, fiveVoters), notifications{1: supporter}, 2},
		"a voter has already finished":        {three, notifications{1: inState(peermsg.Following, 2, own)}, 2},
		"the candidate does not agree":        {three, notifications{1: looking(3, own), 3: looking(wire.Nobody, own)}, wire.Nobody},
		"a removed server":                    {quorum.Config{Voters: others}, notifications{1: supporter, 3: supporter}, wire.Nobody},
		"only it knows of its removal":        {quorum.Config{Voters: others, CommitMayBeUnknown: true}, notifications{1: supporter, 3: supporter}, 2},
		"two servers claim to lead":           {three, notifications{1: inState(peermsg.Leading, 1, own), 3: inState(peermsg.Leading, 3, has(2, 1))}, 3},
	} {
		if got, _ := settle(enter(StartElection{Config: c.config, LogPosition: own}, c.peers)); got != c.want {
			t.Errorf("%s: elected %d, want %d", name, got, c.want)
		}
	}
}

func TestElector_VotesOnlyForAPeerThatCanTakeOver(t *testing.T) {
	member := StartElection{Config: three, LogPosition: has(1, 5)}
	restored := StartElection{Config: three, LogPosition: peermsg.LogPosition{CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, 5)}, UnverifiedImport: true}
	restoredEmpty := StartElection{Config: three, UnverifiedImport: true}
	joinOnly := StartElection{Config: three, LogPosition: nothing, Ineligible: true}
	incomplete := peermsg.LogPosition{CurrentEpoch: 2, LastZxid: wire.MakeZxid(2, 9), LostLog: true}
	for name, c := range map[string]struct {
		start StartElection
		peers notifications
		want  wire.ServerID
	}{
		"an equal log and a lower id":          {member, notifications{1: looking(1, has(1, 5))}, 2},
		"a longer log that may be incomplete":  {member, notifications{3: looking(3, incomplete)}, 2},
		"a longer log under another leader":    {member, notifications{3: inState(peermsg.Following, 1, has(1, 6))}, 2},
		"a longer log that still observes":     {member, notifications{3: inState(peermsg.Observing, 2, has(1, 6))}, 2},
		"an equal log that already follows":    {member, notifications{3: inState(peermsg.Following, 2, has(1, 5))}, 2},
		"the only candidate is empty":          {joinOnly, notifications{1: looking(1, nothing)}, 1},
		"restored, like the peer":              {restored, notifications{1: looking(1, restored.LogPosition)}, 2},
		"restored, and the peer must not lead": {restored, notifications{1: unelectable(2, has(1, 5))}, 2},
		"restored, and the peer has a leader":  {restored, notifications{1: inState(peermsg.Following, 3, has(1, 5))}, 2},
		"restored, and the peer observes":      {restored, notifications{1: inState(peermsg.Observing, 2, has(1, 5))}, 2},
		"restored, and the peer has no record": {restoredEmpty, notifications{1: looking(1, peermsg.LogPosition{LogIntact: true})}, 2},
	} {
		if e, _ := enter(c.start, c.peers); e.State().Leader != c.want {
			t.Errorf("%s: votes for %d, want %d", name, e.State().Leader, c.want)
		}
	}
}

func TestElector_GivesEachAgreementItsOwnFinalizeWait(t *testing.T) {
	start := StartElection{Config: three, LogPosition: has(1, 5)}
	agrees := looking(3, has(1, 5))
	e, out := enter(start, notifications{1: nil, 3: agrees})
	first, _ := find[StartFinalizeTimer](out)
	e.Step(Received{3, looking(1, has(1, 5))}, nil)
	out = e.Step(Received{3, agrees}, nil)
	if got := elected(e.Step(TimerExpired(first), nil)); got != wire.Nobody {
		t.Fatalf("the timer of an earlier agreement has elected %d", got)
	}
	if got, _ := settle(e, out); got != 3 {
		t.Fatalf("elected %d, want 3", got)
	}
	out = e.Step(start, nil)
	if got, _ := settle(e, out); got != 3 || elected(out) != wire.Nobody {
		t.Errorf("the next election elects %d at once and %d after the wait, want nobody and 3", elected(out), got)
	}
}

func TestElector_AnnouncesItsPositionButNoVoteBetweenElections(t *testing.T) {
	check := func(out []Effect, position peermsg.LogPosition) {
		t.Helper()
		want := inState(peermsg.Observing, wire.Nobody, position)
		if sent, ok := find[Send](out); !ok || *sent.Notification != *want {
			t.Errorf("announces %+v, want %+v", sent.Notification, want)
		}
	}
	e := New(2, three)
	e.Step(PeerConnected{Peer: 1}, nil)
	check(e.Step(PositionChanged{has(1, 5)}, nil), has(1, 5))
	e.Step(StartElection{Config: three, LogPosition: has(1, 6)}, nil)
	e.Step(Received{1, looking(2, has(1, 5))}, nil)
	check(e.Step(SteppedDown{}, nil), has(1, 6))
}

func TestElector_ReportsNoLostLeaderWithoutProof(t *testing.T) {
	p := has(1, 5)
	leads := inState(peermsg.Leading, 3, p)
	for name, c := range map[string]struct {
		peers  notifications
		events []Event
	}{
		"a candidate changes its vote": {notifications{1: nil, 3: looking(3, p)}, []Event{Received{3, looking(1, p)}}},
		"the winner reconnects":        {notifications{3: looking(3, p)}, []Event{PeerConnected{Peer: 3}, Received{3, looking(3, p)}}},
		"another follower joins":       {notifications{1: nil, 3: leads}, []Event{Received{1, inState(peermsg.Following, 3, p)}}},
		"another candidate has a vote, but no follower": {notifications{1: looking(2, p)},
			[]Event{PeerConnected{Peer: 3}, Received{1, looking(3, p)}, Received{3, leads}}},
	} {
		e, out := enter(StartElection{Config: three, LogPosition: p}, c.peers)
		for _, ev := range c.events {
			out = e.Step(ev, out)
		}
		if lost, ok := find[LeaderLost](out); ok {
			t.Errorf("%s: got %+v", name, lost)
		}
	}
}
