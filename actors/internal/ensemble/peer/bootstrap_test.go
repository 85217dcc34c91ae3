package peer

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/elector"
	"troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestPeer_EmptyServerResetsEpochsIfAPeerHasOlderData: a server that has bootstrapped empty learns of older data. Its elector
// must not bootstrap again, even for a moment.
func TestPeer_EmptyServerResetsEpochsIfAPeerHasOlderData(t *testing.T) {
	s := actortest.New(t)
	log, electing := s.NewRecorder("the log", nil), s.NewRecorder("the elector", nil)
	p := New(Options{Self: 1, Log: log.PID, RecoveredLog: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}}})
	p.elector = electing.PID
	p.node.OnRoleServing()
	p.node.OnLogFlushed(zab.DiskState{AcceptedEpoch: 1, CurrentEpoch: 1, ClusterID: "new", LogIntact: true})
	s.Start("peer", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if m, ok := c.Message().(*helloReceived); ok {
				p.onHello(c, m)
			}
		})
	})
	s.SendToActor(&helloReceived{3, peermsg.Hello{Server: 3, ClusterID: "old"}})
	if m := actortest.NextMessage[*elector.PeerProbeResult](electing); !m.HasData || !m.HasOlderData {
		t.Errorf("probe result = %+v, want HasData and HasOlderData", m)
	}
	actortest.NextMessage[*txlog.ResetEpochs](log)
	if m := actortest.NextMessage[*elector.PositionChanged](electing); !m.LogPosition.LostLog || !p.node.MayBootstrap() {
		t.Errorf("got %+v, bootstrap blocked = %v; want LostLog and false", m, !p.node.MayBootstrap())
	}
}

// TestPeer_ResetsEpochsOnlyIfThePeerWithDataRunsStandalone: a read-only member also shows data at its client port. That
// must not reset the epochs of a server of the same ensemble, which may be needed for the quorum.
func TestPeer_ResetsEpochsOnlyIfThePeerWithDataRunsStandalone(t *testing.T) {
	for _, alone := range []bool{false, true} {
		s := actortest.New(t)
		log, electing := s.NewRecorder("the log", nil), s.NewRecorder("the elector", nil)
		p := New(Options{Self: 1, Log: log.PID, RecoveredLog: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}}})
		p.elector = electing.PID
		p.node.OnLogFlushed(zab.DiskState{AcceptedEpoch: 1, CurrentEpoch: 1, ClusterID: "this", LogIntact: true})
		s.Start("peer", func() actor.Actor {
			return actor.ReceiveFunc(func(c actor.Context) {
				if m, ok := c.Message().(*clientPortProbed); ok {
					p.onAsked(c, m)
				}
			})
		})
		s.SendToActor(&clientPortProbed{peer: 3, hasData: true, standalone: alone})
		if m := actortest.NextMessage[*elector.PeerProbeResult](electing); !m.HasData || m.HasOlderData != alone {
			t.Errorf("formerly standalone = %v: got %+v, want data that is older only in that case", alone, m)
		}
		if alone {
			actortest.NextMessage[*txlog.ResetEpochs](log)
		}
	}
}

// listingEnsemble is a fake Ensemble with three voters.
type listingEnsemble struct{ Ensemble }

// LocalState implements Ensemble.
func (listingEnsemble) LocalState() node.LocalState {
	return node.LocalState{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, Addresses: map[wire.ServerID]string{1: "a", 2: "b", 3: "c"}}
}

func TestPeer_WaitsForAVoterWhoseDataOnlyAProbeShows(t *testing.T) {
	s := actortest.New(t)
	electing := s.NewRecorder("the elector", nil)
	p := New(Options{Self: 1, Ensemble: listingEnsemble{}, RecoveredLog: zab.RetainedState{Config: listingEnsemble{}.LocalState().Config}})
	p.elector = electing.PID
	p.node.OnLogFlushed(zab.DiskState{})
	s.Start("peer", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if m, ok := c.Message().(*probeAnswered); ok {
				p.onProbeAnswered(c, m)
			}
		})
	})
	s.SendToActor(&probeAnswered{address: "b"})
	s.SendToActor(&probeAnswered{address: "b", lineage: &peermsg.SplitBrainInfo{Server: 2}})
	s.SendToActor(&probeAnswered{address: "elsewhere", lineage: &peermsg.SplitBrainInfo{Server: 2, ClusterID: "other", LastZxid: 7}})
	s.SendToActor(&probeAnswered{address: "c", lineage: &peermsg.SplitBrainInfo{Server: 3, ClusterID: "old", LastZxid: 7}})
	if m := actortest.NextMessage[*elector.PeerProbeResult](electing); m.Peer != 3 || !m.HasData {
		t.Errorf("got %+v, want that only server 3 has data", m)
	}
}
