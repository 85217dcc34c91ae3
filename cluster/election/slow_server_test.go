package election

import (
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

type notifications map[wire.ServerID]*peermsg.Notification

// slowFifth returns the elector of server 5 of five, which is slow and has 7 records.
func slowFifth(peers notifications) *Elector {
	five := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}, Observers: []wire.ServerID{6}}
	e := New(5, five)
	for id, n := range peers {
		e.Step(PeerConnected{Peer: id}, nil)
		if n != nil {
			e.Step(Received{id, n}, nil)
		}
	}
	e.Step(StartElection{Config: five, LogPosition: has(1, 7), Slow: true}, nil)
	return e
}

func TestElector_SlowServerLeadsOnlyIfNoOtherCan(t *testing.T) {
	equal := looking(wire.Nobody, has(1, 7))
	behind := looking(wire.Nobody, has(1, 6))
	noCandidate := &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: wire.Nobody, LogPosition: has(1, 7)}
	emptied := looking(wire.Nobody, peermsg.LogPosition{LostLog: true})
	in := func(state peermsg.PeerState, leader wire.ServerID) *peermsg.Notification {
		n := looking(leader, has(1, 6))
		n.State = state
		return n
	}
	for name, c := range map[string]struct {
		peers notifications
		vote  wire.ServerID
	}{
		"another server has the same log":       {notifications{1: equal, 2: behind}, 1},
		"the others are a quorum":               {notifications{1: behind, 2: behind, 3: behind}, 3},
		"one of that quorum has finished":       {notifications{1: in(peermsg.Following, 3), 2: behind, 3: behind}, 3},
		"every quorum needs its longer log":     {notifications{1: behind, 2: behind}, 5},
		"the third server has lost its log":     {notifications{1: behind, 2: behind, 3: emptied}, 5},
		"the third server's disk hangs":         {notifications{1: behind, 2: behind, 3: in(peermsg.Observing, wire.Nobody)}, 5},
		"the disk with the same log hangs":      {notifications{1: behind, 2: behind, 3: inState(peermsg.Observing, wire.Nobody, has(1, 7))}, 5},
		"only an observer is yet to be heard":   {notifications{1: behind, 2: behind, 6: nil}, 5},
		"the leadership is transferred to it":   {notifications{1: noCandidate, 2: noCandidate, 3: noCandidate}, 5},
		"the third server has not noticed yet":  {notifications{1: behind, 2: behind, 3: in(peermsg.Following, 4)}, wire.Nobody},
		"the third server has only just linked": {notifications{1: behind, 2: behind, 3: nil}, wire.Nobody},
	} {
		if got := slowFifth(c.peers).State(); got.Leader != c.vote || got.Electable != (c.vote == 5) {
			t.Errorf("%s: vote = %d, electable = %v; want a vote for %d", name, got.Leader, got.Electable, c.vote)
		}
	}
}

func TestElector_SlowServerDoesNotStandBecauseItsLinksWereDown(t *testing.T) {
	e := slowFifth(nil)
	for _, id := range []wire.ServerID{1, 2} {
		e.Step(PeerConnected{Peer: id}, nil)
		e.Step(Received{id, looking(id, has(1, 7))}, nil)
	}
	if got := e.State().Leader; got != 2 {
		t.Errorf("vote = %d, want 2", got)
	}
}

// electsAnyone runs an election among servers 1 to 4 of five voters. links, longer and slow are bit sets: of the six links
// that work, of the servers with one more record, and of the slow servers.
func electsAnyone(links, longer, slow uint32) bool {
	type delivery struct {
		to    wire.ServerID
		event Event
	}
	var queue, timers []delivery
	for i, ends := range [][2]wire.ServerID{{1, 2}, {1, 3}, {1, 4}, {2, 3}, {2, 4}, {3, 4}} {
		if links>>i&1 == 1 {
			queue = append(queue, delivery{ends[0], PeerConnected{Peer: ends[1]}}, delivery{ends[1], PeerConnected{Peer: ends[0]}})
		}
	}
	five := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}
	electors := make(map[wire.ServerID]*Elector)
	for i, id := range five.Voters[:4] {
		electors[id] = New(id, five)
		queue = append(queue, delivery{id, StartElection{Config: five, LogPosition: has(1, 6+longer>>i&1), Slow: slow>>i&1 == 1}})
	}
	for len(queue) > 0 {
		d := queue[0]
		queue = queue[1:]
		for _, effect := range electors[d.to].Step(d.event, nil) {
			switch f := effect.(type) {
			case Send:
				queue = append(queue, delivery{f.To, Received{d.to, f.Notification}})
			case StartFinalizeTimer:
				timers = append(timers, delivery{d.to, TimerExpired(f)})
			case Elected:
				if f.Leader == d.to {
					return true
				}
			}
		}
		if len(queue) == 0 {
			queue, timers = timers, nil
		}
	}
	return false
}

func TestElector_SlowServersPreventNoElection(t *testing.T) {
	for links := range uint32(1 << 6) {
		for _, longer := range []uint32{0, 0b0001, 0b1001} {
			want := electsAnyone(links, longer, 0)
			for _, slow := range []uint32{0b0001, 0b1000, 0b0011, 0b1111} {
				if got := electsAnyone(links, longer, slow); got != want {
					t.Fatalf("links %06b, longer logs %04b, slow %04b: elected = %v, want %v as without slow servers", links, longer, slow, got, want)
				}
			}
		}
	}
}

func TestElector_SlowServerDoesNotStandOutsideAnElection(t *testing.T) {
	e := slowFifth(notifications{1: looking(wire.Nobody, has(1, 7)), 2: looking(wire.Nobody, has(1, 6))})
	e.Step(SteppedDown{}, nil)
	e.Step(Received{1, inState(peermsg.Leading, 1, has(1, 7))}, nil)
	if e.State().Electable {
		t.Error("the slow server announces itself as a candidate")
	}
}
