package election

import (
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestStandaloneData_LeadEmptyServersAfterTheWaitOfABootstrap(t *testing.T) {
	for name, c := range map[string]struct {
		standalone, thirdHasData bool
		want                     wire.ServerID
	}{
		"a standalone server grows":         {true, false, 2},
		"the absent voter has data":         {true, true, wire.Nobody},
		"a member's peer has lost its disk": {false, false, wire.Nobody},
	} {
		e := New(2, three)
		e.Step(PeerConnected{Peer: 1}, nil)
		e.Step(StartElection{Config: three, LogPosition: has(0, 5), HasStandaloneData: c.standalone}, nil)
		out := e.Step(Received{1, looking(2, nothing)}, nil)
		if elected(out) != wire.Nobody {
			t.Errorf("%s: does not wait for server 3", name)
		}
		e.Step(PeerProbeResult{Peer: 3, HasData: c.thirdHasData}, nil)
		wait, _ := find[AwaitAbsentVoters](out)
		if got := elected(e.Step(TimerExpired(wait), nil)); got != c.want {
			t.Errorf("%s: elected %d, want %d", name, got, c.want)
		}
	}
}

func TestElector_EmptyFollowerDoesNotEndTheWaitOfClones(t *testing.T) {
	config := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}
	data := peermsg.LogPosition{LastZxid: 5, LogIntact: true}
	empty := peermsg.LogPosition{LostLog: true}
	for follower, waits := range map[peermsg.LogPosition]bool{empty: true, data: false} {
		e := New(5, config)
		e.Step(StartElection{Config: config, LogPosition: data, HasStandaloneData: true}, nil)
		for id, n := range map[wire.ServerID]*peermsg.Notification{
			2: {State: peermsg.Following, Voter: true, Leader: 5, LogPosition: follower},
			3: {State: peermsg.Looking, Voter: true, Leader: 5, LogPosition: data},
			4: {State: peermsg.Looking, Voter: true, Leader: 5, LogPosition: data},
		} {
			e.Step(PeerConnected{Peer: id}, nil)
			e.Step(Received{From: id, Notification: n}, nil)
		}
		if got := e.State().State; (got == peermsg.Looking) != waits {
			t.Errorf("with a follower at %v, the server is %v", follower.LastZxid, got)
		}
	}
}

func TestElector_ClonesWaitOnePeriodForTheirOriginal(t *testing.T) {
	config := quorum.Config{Voters: []wire.ServerID{1, 2, 3}}
	data := peermsg.LogPosition{LastZxid: 5, LogIntact: true}
	vote := &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: 3, LogPosition: data}
	for name, events := range map[string][]Event{
		"the period ends":      {TimerExpired{TimerID: 1}},
		"the original answers": {PeerConnected{Peer: 1}, Received{From: 1, Notification: vote}},
	} {
		e := New(3, config)
		e.Step(StartElection{Config: config, LogPosition: data, HasStandaloneData: true}, nil)
		e.Step(PeerConnected{Peer: 2}, nil)
		e.Step(Received{From: 2, Notification: vote}, nil)
		before := e.State().State
		for _, event := range events {
			e.Step(event, nil)
		}
		if after := e.State().State; before != peermsg.Looking || after != peermsg.Leading {
			t.Errorf("the server is %v, and %v once %s; want looking, and then leading", before, after, name)
		}
	}
}

// The original refuses the link of a clone that has forked from it. Once an ensemble has formed, it must not wait for that.
func TestElector_ClonesDoNotOutvoteAnUnlinkedVoterWithData(t *testing.T) {
	config := quorum.Config{Voters: []wire.ServerID{1, 2, 3}}
	data := peermsg.LogPosition{LastZxid: 5, LogIntact: true}
	inEnsemble := peermsg.LogPosition{CurrentEpoch: 1, LastZxid: 5, LogIntact: true}
	for candidate, waits := range map[peermsg.LogPosition]bool{data: true, inEnsemble: false} {
		e := New(2, config)
		e.Step(StartElection{Config: config, LogPosition: data, HasStandaloneData: true}, nil)
		e.Step(PeerProbeResult{Peer: 1, HasData: true}, nil)
		e.Step(PeerConnected{Peer: 3}, nil)
		e.Step(Received{From: 3, Notification: &peermsg.Notification{State: peermsg.Looking, Voter: true, Electable: true, Leader: 3,
			LogPosition: candidate}}, nil)
		e.Step(TimerExpired{TimerID: 1}, nil)
		e.Step(TimerExpired{TimerID: 2}, nil)
		if got := e.State().State; (got == peermsg.Looking) != waits {
			t.Errorf("with a candidate in epoch %d, the server is %v", candidate.CurrentEpoch, got)
		}
	}
}

// An empty voter completes the quorum, so only the wait protects the data of server 1.
func TestElector_StandaloneDataDoNotOutvoteOtherDataWithAnEmptyVoter(t *testing.T) {
	config := quorum.Config{Voters: []wire.ServerID{1, 2, 3}}
	e := New(3, config)
	e.Step(StartElection{Config: config, LogPosition: peermsg.LogPosition{LastZxid: 5, LogIntact: true}, HasStandaloneData: true}, nil)
	e.Step(PeerConnected{Peer: 1}, nil)
	e.Step(Received{From: 1, Notification: &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: 1,
		LogPosition: peermsg.LogPosition{LastZxid: 4, LogIntact: true}}}, nil)
	e.Step(PeerConnected{Peer: 2}, nil)
	e.Step(Received{From: 2, Notification: &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: 3,
		LogPosition: peermsg.LogPosition{LostLog: true}}}, nil)
	e.Step(TimerExpired{TimerID: 1}, nil)
	if got := e.State().State; got != peermsg.Looking {
		t.Errorf("the server is %v, want looking", got)
	}
}

func TestElector_CloneDoesNotLeadAnOriginalThatIsNoCandidateYet(t *testing.T) {
	config := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}
	clone := peermsg.LogPosition{LastZxid: 5, LogIntact: true}
	vote := func(p peermsg.LogPosition) *peermsg.Notification {
		return &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: 5, LogPosition: p}
	}
	for name, others := range map[string]peermsg.LogPosition{"clones": clone, "empty servers": {LostLog: true}} {
		for original, waits := range map[wire.Zxid]bool{5: false, 6: true} {
			e := New(5, config)
			e.Step(StartElection{Config: config, LogPosition: clone, HasStandaloneData: true}, nil)
			for id, p := range map[wire.ServerID]peermsg.LogPosition{1: {LastZxid: original, LogIntact: true}, 2: others, 3: others, 4: others} {
				e.Step(PeerConnected{Peer: id}, nil)
				e.Step(Received{From: id, Notification: vote(p)}, nil)
			}
			if got := e.State().State; (got == peermsg.Looking) != waits {
				t.Errorf("beside %s and an original at %v, the clone is %v", name, original, got)
			}
		}
	}
}

// A restarted original is no candidate at first. The time for which it was down must not use up the wait for it.
func TestElector_ClonesWaitAnewForAnOriginalThatReturns(t *testing.T) {
	for _, endsWhileDown := range []bool{true, false} {
		e := New(3, three)
		e.Step(StartElection{Config: three, LogPosition: has(0, 5), HasStandaloneData: true}, nil)
		e.Step(PeerConnected{Peer: 2}, nil)
		wait, _ := find[AwaitAbsentVoters](e.Step(Received{2, looking(3, has(0, 5))}, nil))
		e.Step(PeerProbeResult{Peer: 1, HasData: true}, nil)
		if endsWhileDown {
			e.Step(TimerExpired(wait), nil)
		}
		e.Step(PeerConnected{Peer: 1}, nil)
		e.Step(Received{1, &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: 3, LogPosition: has(0, 6)}}, nil)
		e.Step(TimerExpired(wait), nil)
		if got := e.State().State; got != peermsg.Looking {
			t.Errorf("the period ends while the original is down: %t; the clone is %v, want looking", endsWhileDown, got)
		}
	}
}

func TestElector_OriginalWaitsBeforeItFollowsAShorterStandaloneLog(t *testing.T) {
	for name, c := range map[string]struct {
		candidate peermsg.LogPosition
		want      peermsg.PeerState
	}{
		"an older clone": {has(0, 5), peermsg.Looking},
		"an equal clone": {has(0, 6), peermsg.Following},
		"a member":       {peermsg.LogPosition{CurrentEpoch: 1, LastZxid: 5, LogIntact: true}, peermsg.Following},
	} {
		e := New(1, three)
		e.Step(StartElection{Config: three, LogPosition: has(0, 6), HasStandaloneData: true, Ineligible: true}, nil)
		for _, id := range []wire.ServerID{2, 3} {
			e.Step(PeerConnected{Peer: id}, nil)
			e.Step(Received{id, looking(3, c.candidate)}, nil)
		}
		if got := e.State().State; got != c.want {
			t.Errorf("with %s as the candidate, the original is %v, want %v", name, got, c.want)
		}
	}
}

// A clone that starts after the original has stopped knows nothing of it, and leads if it gets the votes.
func TestElector_NoVoteForACloneWhileItsOriginalIsDown(t *testing.T) {
	member := func(last wire.Zxid) peermsg.LogPosition {
		return peermsg.LogPosition{CurrentEpoch: 1, LastZxid: last, LogIntact: true}
	}
	for name, c := range map[string]struct {
		own, stopped, candidate peermsg.LogPosition
		want                    wire.ServerID
	}{
		"a clone saw the original":         {own: has(0, 5), stopped: has(0, 6), candidate: has(0, 5), want: wire.Nobody},
		"an empty server saw the original": {stopped: has(0, 6), candidate: has(0, 5), want: wire.Nobody},
		"the candidate has the same log":   {own: has(0, 5), stopped: has(0, 6), candidate: has(0, 6), want: 3},
		"the candidate is the original":    {own: has(0, 5), stopped: has(0, 5), candidate: has(0, 6), want: 3},
		"the candidate is a member":        {own: has(0, 5), stopped: has(0, 6), candidate: member(5), want: 3},
		"the stopped log is not intact":    {own: has(0, 5), stopped: peermsg.LogPosition{LastZxid: 6}, candidate: has(0, 5), want: 3},
	} {
		e := New(2, three)
		e.Step(StartElection{Config: three, LogPosition: c.own, HasStandaloneData: c.own.LastZxid != 0}, nil)
		e.Step(PeerConnected{Peer: 1}, nil)
		e.Step(Received{1, looking(wire.Nobody, c.stopped)}, nil)
		e.Step(PeerDisconnected{Peer: 1}, nil)
		e.Step(PeerConnected{Peer: 1}, nil) // it crashes again while it loads its data
		e.Step(Received{1, &peermsg.Notification{State: peermsg.Observing, Leader: wire.Nobody}}, nil)
		e.Step(PeerDisconnected{Peer: 1}, nil)
		e.Step(PeerConnected{Peer: 3}, nil)
		e.Step(Received{3, looking(3, c.candidate)}, nil)
		if got := e.State().Leader; got != c.want {
			t.Errorf("%s: vote = %d, want %d", name, got, c.want)
		}
		e.Step(PeerConnected{Peer: 1}, nil)
		e.Step(Received{1, looking(3, peermsg.LogPosition{})}, nil)
		if got := e.State().Leader; got != 3 {
			t.Errorf("%s: after server 1 has returned empty, vote = %d, want 3", name, got)
		}
	}
}
