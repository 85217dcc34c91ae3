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
		return &peermsg.Notification{State: peermsg.Looking, Leader: wire.Nobody, LogPosition: peermsg.LogPosition{LastZxid: last}}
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
