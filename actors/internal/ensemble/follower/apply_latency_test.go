package follower

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/require"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func TestFollower_ReportsApplyLatencyOfHeavyCommits(t *testing.T) {
	s := actortest.New(t)
	senders, servers := s.FakePeerSenders(2)
	applier := s.NewRecorder("the tree", nil)
	f := New(Options{OnProgress: func([]peermsg.LearnerProgress) {}, SampleMemory: func() zab.MemoryUsage { return zab.MemoryUsage{} },
		Zab:     zab.FollowerOptions{Self: 1, Leader: 2, Voter: true, JoinID: join, InitTimeout: time.Hour},
		Senders: senders, Log: s.NewRecorder("the log", nil).PID, Tree: applier.PID, DiskWaitGroup: new(sync.WaitGroup)})
	s.Start("follower", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if r, ok := c.Message().(schema.Record); ok {
				f.commit(c, []schema.Record{r})
			} else {
				f.Receive(c)
			}
		})
	})
	actortest.NextMessage[*tree.ListSessions](applier)
	s.SendToActor(&responder.SessionList{})
	for _, operations := range []int{2, 2000} {
		var multi wire.Encoder
		multi.EncodeRequest(&wire.Multi{Ops: slices.Repeat([]wire.Request{&wire.SetData{Path: "/a"}}, operations)})
		s.SendToActor(schema.Record{Op: wire.OpMulti, Body: multi.Bytes()})
		if actortest.NextMessage[*tree.Commit](applier).ReplyTo != nil {
			s.SendToActor(&tree.Applied{})
		}
	}
	s.SendToActor(&sessions.Submit{Requests: []schema.Record{{Op: wire.OpPing, Session: 5}}})
	if got := reportsBeforeNextWrite(t, servers[2]); got != 1 {
		t.Errorf("the leader got %d reports for one light and one heavy commit, want 1", got)
	}
}

// reportsBeforeNextWrite counts the ApplyLatency messages that the leader gets before a forwarded write.
func reportsBeforeNextWrite(t *testing.T, leader *actortest.Recorder) (reports int) {
	for {
		for _, packed := range actortest.NextMessage[*role.Send](leader).Messages {
			m, err := peermsg.UnpackMessage(slices.Concat(packed...))
			require.NoError(t, err)
			switch m.(type) {
			case *peermsg.ApplyLatency:
				reports++
			case *peermsg.SubmitRequest:
				return reports
			}
		}
	}
}
