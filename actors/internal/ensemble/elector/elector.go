// Package elector is the actor that drives election.Elector. During an election it votes. Otherwise it tells looking
// servers which leader this server follows. It lives as long as the peer.
//
//	peer --PeerConnected, PeerDisconnected, Received, StartElection, PeerProbeResult,
//	       ZooKeeperProbed, ClientSawData, TookOver, ConfigChanged, PositionChanged, SteppedDown--> elector --Elected, Waiting, LeaderLost--> peer
//	elector --role.Send--> other servers
package elector

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/election"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Messages from the parent, the peer actor.
type (
	// PeerConnected says that another server is reachable.
	PeerConnected election.PeerConnected
	// PeerDisconnected says that another server is no longer reachable.
	PeerDisconnected struct{ Peer wire.ServerID }
	// Received carries an election notification from another server.
	Received struct {
		From         wire.ServerID
		Notification *peermsg.Notification
	}
	// StartElection begins an election; answered by Elected.
	StartElection struct {
		ElectionID uint64 // identifies the election; echoed in Elected
		election.StartElection
	}
	// PeerProbeResult carries the result of probing a server from which no election notifications arrive.
	PeerProbeResult struct{ election.PeerProbeResult }
	// ZooKeeperProbed says whether Apache ZooKeeper runs in the place of a silent voter.
	ZooKeeperProbed election.ZooKeeperProbed
	// ClientSawData says that a client has come that has seen data.
	ClientSawData struct{}
	// TookOver says that this server has seen the cutover of a live migration.
	TookOver struct{}
	// ConfigChanged says that a new membership is active.
	ConfigChanged struct{ Config quorum.Config }
	// PositionChanged updates this server's log position while it follows or leads.
	PositionChanged struct{ LogPosition peermsg.LogPosition }
	// SteppedDown says that this server has stopped leading. StartElection follows once the log is flushed.
	SteppedDown struct{}
)

// Messages to the parent, the peer actor.
type (
	// Elected announces the result of an election. This server leads if Leader is its own id, and follows Leader
	// otherwise. ElectionID repeats that of the last StartElection.
	Elected struct {
		Leader     wire.ServerID
		ElectionID uint64
		Absent     []wire.ServerID // see origin.Verdict
	}
	// Waiting says why the election does not end.
	Waiting election.Waiting
	// LeaderLost says that this server's chosen leader has stopped leading, or will not lead after all. If ReportedBy
	// is this server, a quorum follows another leader.
	LeaderLost struct{ ReportedBy wire.ServerID }
)

// Messages that the elector sends to itself.
type (
	// timerExpired says that the timer of an election.StartFinalizeTimer or election.AwaitAbsentVoters has fired.
	timerExpired struct{ timerID uint64 }
)

// Elector is the actor that drives the leader election state machine.
type Elector struct {
	machine            *election.Elector
	electionID         uint64 // id of the most recent election
	outbox             *role.Outbox
	absentVoterTimeout time.Duration // how long to wait for unreachable voters before bootstrapping
	effects            []election.Effect
}

// New returns an Elector. The duration is how long an empty ensemble waits for unreachable voters before it bootstraps.
func New(self wire.ServerID, servers quorum.Config, senders *role.Senders, absentVoterTimeout time.Duration) *Elector {
	return &Elector{machine: election.New(self, servers), outbox: role.NewOutbox(senders), absentVoterTimeout: absentVoterTimeout}
}

// Receive implements actor.Actor.
func (e *Elector) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *PeerConnected:
		e.step(c, election.PeerConnected(*m))
	case *PeerDisconnected:
		e.step(c, election.PeerDisconnected{Peer: m.Peer})
	case *Received:
		e.step(c, election.Received{From: m.From, Notification: m.Notification})
	case *StartElection:
		e.electionID = m.ElectionID
		e.step(c, m.StartElection)
	case *PeerProbeResult:
		e.step(c, m.PeerProbeResult)
	case *ZooKeeperProbed:
		e.step(c, election.ZooKeeperProbed(*m))
	case *ClientSawData:
		e.step(c, election.ClientSawData{})
	case *TookOver:
		e.step(c, election.TookOver{})
	case *ConfigChanged:
		e.step(c, election.ConfigChanged{Config: m.Config})
	case *PositionChanged:
		e.step(c, election.PositionChanged{LogPosition: m.LogPosition})
	case *SteppedDown:
		e.step(c, election.SteppedDown{})
	case *timerExpired:
		e.step(c, election.TimerExpired{TimerID: m.timerID})
	}
}

func (e *Elector) step(c actor.Context, ev election.Event) {
	e.effects = e.machine.Step(ev, e.effects[:0])
	for _, f := range e.effects {
		switch f := f.(type) {
		case election.Send:
			e.outbox.SendNow(f.To, f.Notification)
		case election.Elected:
			c.Send(c.Parent(), &Elected{Leader: f.Leader, ElectionID: e.electionID, Absent: f.Absent})
		case election.Waiting:
			c.Send(c.Parent(), (*Waiting)(&f))
		case election.LeaderLost:
			c.Send(c.Parent(), &LeaderLost{f.ReportedBy})
		case election.StartFinalizeTimer:
			startTimer(c, election.FinalizeWait, f.TimerID)
		case election.AwaitAbsentVoters:
			startTimer(c, e.absentVoterTimeout, f.TimerID)
		}
	}
}

func startTimer(c actor.Context, d time.Duration, number uint64) {
	self := c.Self()
	root := c.ActorSystem().Root
	time.AfterFunc(d, func() { root.Send(self, &timerExpired{number}) })
}
