package elector

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/actortest"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func has(counter uint32) peermsg.LogPosition {
	return peermsg.LogPosition{CurrentEpoch: 1, LastZxid: wire.MakeZxid(1, counter), LogIntact: true}
}

// votes waits until the other server has received a vote for leader. It skips earlier notifications, since each one
// supersedes the previous.
func votes(t *testing.T, other *actortest.Recorder, leader wire.ServerID) {
	t.Helper()
	for {
		if n := actortest.NextPeerMessage[*peermsg.Notification](other); n.State == peermsg.Looking && n.Leader == leader {
			return
		}
	}
}

// TestElector_SendsVotesAndReportsTheLeader runs an election among three servers, and then has the winner step down.
func TestElector_SendsVotesAndReportsTheLeader(t *testing.T) {
	s := actortest.New(t)
	senders, others := s.FakePeerSenders(2, 3)
	s.Start("elector", func() actor.Actor {
		return New(1, quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, senders, time.Minute)
	})

	s.SendToActor(&PeerConnected{Peer: 2})
	s.SendToActor(&StartElection{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, LogPosition: has(5)})
	votes(t, others[2], 1)

	// Server 2 has a longer history, and votes for itself. Server 3 cannot be reached, so nobody waits for its vote.
	better := &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: 2, LogPosition: has(6), Electable: true}
	s.SendToActor(&Received{From: 2, Notification: better})
	if e := result[*Elected](s.Parent); e.Leader != 2 {
		t.Errorf("elected server %d, want 2", e.Leader)
	}

	// The elected leader steps down.
	lost := *better
	lost.Leader = wire.Nobody
	s.SendToActor(&Received{From: 2, Notification: &lost})
	if f := result[*LeaderLost](s.Parent); f.ReportedBy != 2 {
		t.Errorf("LeaderLost names server %d, want 2", f.ReportedBy)
	}
}

// TestElector_SilentVoterDelaysElectionOnlyBriefly: a server that can be reached but does not vote delays the election
// only for a moment.
func TestElector_SilentVoterDelaysElectionOnlyBriefly(t *testing.T) {
	s := actortest.New(t)
	senders, _ := s.FakePeerSenders(2, 3)
	s.Start("elector", func() actor.Actor {
		return New(1, quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, senders, time.Minute)
	})
	s.SendToActor(&PeerConnected{Peer: 2})
	s.SendToActor(&PeerConnected{Peer: 3})
	s.SendToActor(&StartElection{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, LogPosition: has(6)})
	s.SendToActor(&Received{From: 2, Notification: &peermsg.Notification{State: peermsg.Looking, Voter: true, Leader: 1, LogPosition: has(5), Electable: true}})
	if e := result[*Elected](s.Parent); e.Leader != 1 {
		t.Errorf("elected server %d, want 1", e.Leader)
	}
}

// result returns the parent's next message, apart from the reasons to wait.
func result[M any](parent *actortest.Recorder) M {
	for {
		m := actortest.NextMessage[any](parent)
		if _, waits := m.(*Waiting); !waits {
			return m.(M)
		}
	}
}
