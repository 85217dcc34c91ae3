package election

import (
	"testing"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestElector_RecoveredDiskStandsOnlyIfItIsTheNewestOfAll(t *testing.T) {
	type peers = map[wire.ServerID]*peermsg.Notification
	at := func(last wire.Zxid) *peermsg.Notification {
		return &peermsg.Notification{State: peermsg.Looking, Leader: wire.Nobody, LastZxid: last}
	}
	candidate := func(n *peermsg.Notification) *peermsg.Notification { n.Electable = true; return n }
	observing := func(n *peermsg.Notification) *peermsg.Notification { n.State = peermsg.Observing; return n }
	wasEmpty := func(n *peermsg.Notification) *peermsg.Notification { n.LostLog = true; return n }
	for name, c := range map[string]struct {
		peers peers
		vote  wire.ServerID
	}{
		"all have answered":        {peers: peers{2: at(5), 3: at(0)}, vote: 1},
		"one has stepped down":     {peers: peers{2: at(4), 3: observing(at(5))}, vote: 1},
		"one is missing":           {peers: peers{2: candidate(at(4))}, vote: wire.Nobody},
		"one is loading":           {peers: peers{2: at(4), 3: observing(at(0))}, vote: wire.Nobody},
		"a newer one still waits":  {peers: peers{2: at(4), 3: at(6)}, vote: wire.Nobody},
		"an observer is newer":     {peers: peers{2: at(4), 3: at(4), 4: at(6)}, vote: wire.Nobody},
		"another has compared all": {peers: peers{2: candidate(at(5))}, vote: 2},
		"a candidate was empty":    {peers: peers{2: candidate(wasEmpty(at(5)))}, vote: wire.Nobody},
	} {
		config := quorum.Config{Voters: []wire.ServerID{1, 2, 3}, Observers: []wire.ServerID{4}}
		e := New(1, config)
		e.Step(StartElection{Config: config, LogPosition: at(5).LogPosition, Stored: origin.Stored{RecoveryIsPending: true}}, nil)
		for id, n := range c.peers {
			e.Step(PeerConnected{Peer: id}, nil)
			e.Step(Received{From: id, Notification: n}, nil)
		}
		if got := e.State().Leader; got != c.vote {
			t.Errorf("%s: the vote is for %d, want %d", name, got, c.vote)
		}
	}
}

// Server 3 cannot reach server 1. If it stood all the same, its higher id would take the vote of server 2, which has compared all disks.
func TestElector_RecoveredDiskThatMissesAVoterVotesForOneThatDoesNot(t *testing.T) {
	disk := peermsg.LogPosition{LastZxid: 5}
	e := New(3, three)
	e.Step(StartElection{Config: three, LogPosition: disk, Stored: origin.Stored{RecoveryIsPending: true}}, nil)
	e.Step(PeerConnected{Peer: 2}, nil)
	e.Step(Received{2, looking(2, disk)}, nil)
	if got := e.State(); got.Leader != 2 || got.Electable {
		t.Errorf("got %+v, want only a vote for server 2", got)
	}
}

// Server 1 is empty and has trustEmptyServers. It starts last, and links to member 2 a moment before it links to the
// recovered server 3, which refuses that member.
func TestElector_TrustedServerElectsNoMemberBeforeItsOtherLinksAreUp(t *testing.T) {
	trusted := peermsg.LogPosition{}
	member := has(1, 5)
	recovered := peermsg.Hello{SplitBrainInfo: &peermsg.SplitBrainInfo{Recovery: &peermsg.Recovery{Pending: true}}}
	for name, c := range map[string]struct {
		self, peer    wire.ServerID
		own, reported peermsg.LogPosition
		// late is what follows once server 1 has heard the recovered server.
		late []Event
	}{
		"the member": {self: 2, peer: 1, own: member, reported: trusted, late: []Event{Received{1, looking(wire.Nobody, trusted)}}},
		"the trusted server": {self: 1, peer: 2, own: trusted, reported: member, late: []Event{
			PeerConnected{Peer: 3, Announced: origin.FromHello(recovered)},
			Received{3, &peermsg.Notification{State: peermsg.Looking, Leader: wire.Nobody, CurrentEpoch: 1, LastZxid: member.LastZxid + 1}},
		}},
	} {
		for _, recoveredServerRuns := range []bool{true, false} {
			e := New(c.self, three)
			e.Step(StartElection{Config: three, LogPosition: c.own, Stored: origin.Stored{ClusterID: "former"}}, nil)
			e.Step(PeerConnected{Peer: c.peer}, nil)
			out := e.Step(Received{c.peer, looking(2, c.reported)}, nil)
			timer, _ := find[StartFinalizeTimer](out)
			want := wire.ServerID(2)
			if recoveredServerRuns {
				want = wire.Nobody
				for _, ev := range c.late {
					out = e.Step(ev, out)
				}
			}
			if got := elected(e.Step(TimerExpired(timer), out)); got != want {
				t.Errorf("%s, recovered server runs = %t: elected %d, want %d", name, recoveredServerRuns, got, want)
			}
		}
	}
}
