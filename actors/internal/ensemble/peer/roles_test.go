package peer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/leader"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

// startStandalone starts the peer of a standalone server, with a log and a tree that answer.
func startStandalone(t *testing.T) (s *actortest.Harness, log *actortest.Recorder, modes <-chan string) {
	s = actortest.New(t)
	log = answeringLog(s)
	told := make(chan string, 10)
	o := standaloneOptions(s, log)
	o.OnRoleChange = func(mode state.Role) { told <- string(mode) }
	s.Start("peer", func() actor.Actor { return New(o) })
	return s, log, told
}

// answeringLog returns a fake log actor that is empty and acknowledges writes at once.
func answeringLog(s *actortest.Harness) *actortest.Recorder {
	return s.NewRecorder("the log", func(c actor.Context) {
		switch m := c.Message().(type) {
		case *txlog.Flush:
			c.Respond(&txlog.Flushed{LogIntact: true})
		case *txlog.Barrier:
			c.Send(m.To, m.Message)
		case *txlog.SetAcceptedEpoch:
			c.Send(m.ReplyTo, &txlog.AcceptedEpochSet{Epoch: m.Epoch})
		case *txlog.SetCurrentEpoch:
			c.Send(m.ReplyTo, &txlog.CurrentEpochSet{Epoch: m.Epoch})
		}
	})
}

// standaloneOptions returns the options for a standalone server's peer, with a fake tree actor.
func standaloneOptions(s *actortest.Harness, log *actortest.Recorder) Options {
	nodes := s.NewRecorder("the tree", func(c actor.Context) {
		if _, ok := c.Message().(*tree.ListSessions); ok {
			c.Respond(&responder.SessionList{})
		}
	})
	return Options{Self: 1, RecoveredLog: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1}}}, Log: log.PID,
		OnRoleChange: func(state.Role) {}, OnElected: func(wire.ServerID) {}, OnDigestMismatch: func() {}, OnCutOff: func(health.Reason) {},
		Leader: leader.Options{Log: log.PID, Tree: nodes.PID, Zab: zab.Options{Self: 1}, TickTime: time.Hour,
			OnProposed: func([]schema.Entry) {}, OnExpired: func(int) {}, OnStats: func(zab.LeaderStats) {},
			SampleMemory: func() zab.MemoryUsage { return zab.MemoryUsage{} }}}
}

// next returns the next message to the replica, apart from Unavailable. The test fails unless it is a T.
func next[T any](t *testing.T, s *actortest.Harness) T {
	t.Helper()
	for {
		switch m := actortest.NextMessage[any](s.Parent).(type) {
		case T:
			return m
		case *Unavailable, *role.TurnAwayClients:
		default:
			t.Fatalf("the replica got %T %+v, want %T", m, m, *new(T))
		}
	}
}

// TestPeer_StartsElectionWhenLeaderOrFollowerStops: after role.Ended, the peer starts a new election.
func TestPeer_StartsElectionWhenLeaderOrFollowerStops(t *testing.T) {
	s, log, modes := startStandalone(t)
	actortest.NextMessage[*txlog.Flush](log)
	first := next[*Serving](t, s)
	s.SendToActor(&role.Ended{Role: s.Actor, Reason: "not from the role"})
	s.SendToActor(&role.Ended{Role: first.Role, Reason: "for the test", CarryOver: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1}}}})
	next[*Suspended](t, s)
	if second := next[*Serving](t, s); second.Role.Equal(first.Role) {
		t.Error("the ended role serves again, want a new role")
	}
	if got := []string{<-modes, <-modes, <-modes}; !slices.Equal(got, []string{"standalone", "", "standalone"}) {
		t.Errorf("modes = %q, want standalone, none, standalone", got)
	}
}

// TestPeer_HaltsIfNoQuorumHasTheSameDigest: after a digest mismatch in which no quorum has the same tree, the server
// starts no new election, and reports why.
func TestPeer_HaltsIfNoQuorumHasTheSameDigest(t *testing.T) {
	s, _, _ := startStandalone(t)
	s.SendToActor(&role.Ended{Role: next[*Serving](t, s).Role, Halt: true, Reason: "for the test"})
	next[*Suspended](t, s)
	if got := actortest.NextMessage[*Unavailable](s.Parent).Why; !strings.Contains(got.Text, "digest mismatch") {
		t.Errorf("reason = %q, want a digest mismatch", got)
	}
	next[*role.TurnAwayClients](t, s)
	s.SendToActor(&Shutdown{})
	next[*Stopped](t, s) // no other message may precede Stopped
}

// TestPeer_RebuildsFromReceivedSnapshot: once the leader's snapshot is on disk, the replica is asked to restart from
// it.
func TestPeer_RebuildsFromReceivedSnapshot(t *testing.T) {
	s, _, _ := startStandalone(t)
	next[*Serving](t, s)
	finished := false
	s.SendToActor(&role.SnapshotReceived{Finish: func() error { finished = true; return nil }})
	if err := next[*RestartFromSnapshot](t, s).Finish(); err != nil || !finished {
		t.Errorf("Finish: called = %v, error = %v; want the snapshot's own Finish to succeed", finished, err)
	}
}

// TestPeer_ShutdownStopsLeaderOrFollowerFirst: the role ends before the peer answers Stopped.
func TestPeer_ShutdownStopsLeaderOrFollowerFirst(t *testing.T) {
	s, _, _ := startStandalone(t)
	next[*Serving](t, s)
	s.SendToActor(&Shutdown{})
	next[*Suspended](t, s)
	next[*Stopped](t, s)
}

// TestPeer_IgnoresResultOfASupersededElection: the peer may start a second election before it learns the result of the
// first. Only the second result counts, or two roles would write to the same log.
func TestPeer_IgnoresResultOfASupersededElection(t *testing.T) {
	s := actortest.New(t)
	roles := make(map[string]bool)
	log := s.NewRecorder("the log", func(c actor.Context) {
		switch m := c.Message().(type) {
		case *txlog.Flush:
			c.Respond(&txlog.Flushed{})
			c.Respond(&txlog.Flushed{})
		case *txlog.Barrier:
			c.Send(m.To, m.Message)
		case *txlog.SetCurrentEpoch:
			roles[m.ReplyTo.Id] = true
			c.Send(m.ReplyTo, &txlog.CurrentEpochSet{Epoch: m.Epoch})
		}
	})
	s.Start("peer", func() actor.Actor { return New(standaloneOptions(s, log)) })
	next[*Serving](t, s)
	s.SendToActor(&Shutdown{})
	next[*Suspended](t, s)
	next[*Stopped](t, s)
	if len(roles) != 1 {
		t.Errorf("%d roles have written to the log, want 1", len(roles))
	}
}
