package leader

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestTransfer_WaitsForAFreeSlot: a transfer frees its slot whether it completes or fails.
func TestTransfer_WaitsForAFreeSlot(t *testing.T) {
	observers := []wire.ServerID{4, 5, 6}
	opened, results, logged := make(chan struct{}, len(observers)), make(chan error), make(chan string, 100)

	b := newBench(t, 0, nil, func(o *Options) {
		o.Senders = &role.Senders{}
		o.MaxSnapshotTransfers = 1
		o.Logger = zerolog.New(codeWriter(logged))
		o.ExportSnapshot = func() (SnapshotExport, func(), error) {
			opened <- struct{}{}
			return &twoChunks{}, func() {}, <-results
		}
	})
	for _, id := range observers {
		join := peermsg.JoinAttemptID(id)
		for _, m := range []peermsg.PeerMessage{&peermsg.FollowerInfo{JoinAttemptID: join, NeedSnapshot: true},
			&peermsg.AckEpoch{JoinAttemptID: join, Epoch: 0, NewlyAccepted: true}, &peermsg.AckNewLeader{JoinAttemptID: join, Zxid: 1 << 40}} {
			b.root.Send(b.leader, &role.Received{From: id, Message: m})
		}
	}
	for queued := 0; queued < 2; {
		if wait.Receive(t, logged) == "snapshot_send_queued" {
			queued++
		}
	}
	for _, result := range []error{nil, errors.New("unreadable"), nil} {
		wait.Receive(t, opened)
		if len(opened) > 0 {
			t.Fatal("two snapshots are being sent at once")
		}
		results <- result
	}
}

// codeWriter passes on the code of each log line.
type codeWriter chan<- string

func (w codeWriter) Write(line []byte) (int, error) {
	var entry struct{ Code string }
	err := json.Unmarshal(line, &entry)
	w <- entry.Code
	return len(line), err
}

// TestTransfer_KeepsWaitingLearnerAlive: without messages, the learner would leave after initLimit.
func TestTransfer_KeepsWaitingLearnerAlive(t *testing.T) {
	s := actortest.New(t)
	senders, servers := s.FakePeerSenders(2)
	l := New(Options{Senders: senders, MaxSnapshotTransfers: 1})
	l.transfers[3] = &snapshotTransfer{started: true}
	s.Start("leader", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			switch m := c.Message().(type) {
			case zab.SendSnapshot:
				l.beginTransfer(c, m)
			case *actor.Stopping:
				l.stopSending(2)
			}
		})
	})
	s.SendToActor(zab.SendSnapshot{Peer: 2, JoinID: 7})
	for range 2 {
		if m := actortest.NextPeerMessage[*peermsg.Commit](servers[2]); *m != (peermsg.Commit{JoinAttemptID: 7}) {
			t.Errorf("keepalive = %+v, want a Commit of nothing for join attempt 7", m)
		}
	}
}
