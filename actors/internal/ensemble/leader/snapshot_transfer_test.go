package leader

import (
	"errors"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/actortest"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// twoChunks is a snapshot of two chunks, of which the second may be unreadable.
type twoChunks struct {
	err  error
	read int
}

func (*twoChunks) Zxid() wire.Zxid       { return 7 }
func (*twoChunks) Digest() uint64        { return 0 }
func (*twoChunks) EstimatedBytes() int64 { return 0 }
func (*twoChunks) Close()                {}

func (e *twoChunks) NextChunk(int) (chunk []byte, done bool, err error) {
	e.read++
	if e.read == 2 {
		return nil, true, e.err
	}
	return nil, false, nil
}

// TestExport_RetainsWALOnlyAfterACompleteTransfer: the WAL after a snapshot is retained only for a learner that received the whole snapshot. Any
// other learner needs a newer snapshot anyway.
func TestExport_RetainsWALOnlyAfterACompleteTransfer(t *testing.T) {
	for name, c := range map[string]struct {
		credits int
		err     error
		keeps   bool
	}{
		"complete":         {2, nil, true},
		"stopped":          {1, nil, false},
		"cannot be read":   {2, errors.New("a bad block"), false},
		"stopped at first": {0, nil, false},
	} {
		released := 0
		l := &Leader{o: Options{ExportSnapshot: func() (SnapshotExport, func(), error) { return &twoChunks{err: c.err}, func() { released++ }, nil }}}
		to := &snapshotTransfer{credits: make(chan struct{}), stop: make(chan struct{})}
		go func() {
			for range c.credits {
				to.credits <- struct{}{}
			}
			close(to.stop)
		}()
		release, err := l.sendSnapshot(zab.SendSnapshot{Peer: 2}, to, func(peermsg.PeerMessage) {})
		if (release != nil) != c.keeps || (released == 0) != c.keeps || !errors.Is(err, c.err) {
			t.Errorf("%s: WAL retained = %v, released %d times, error = %v; want retained = %v and error %v",
				name, release != nil, released, err, c.keeps, c.err)
		}
	}
}

// TestTransfer_SnapshotDoesNotOvertakeEarlierMessages: the learner is told that its history has diverged before the
// snapshot arrives. Otherwise it would not quarantine its own data.
func TestTransfer_SnapshotDoesNotOvertakeEarlierMessages(t *testing.T) {
	s := actortest.New(t)
	senders, servers := s.FakePeerSenders(2)
	l := New(Options{Senders: senders, ExportSnapshot: func() (SnapshotExport, func(), error) { return &twoChunks{}, func() {}, nil }})
	checked := make(chan struct{})
	s.Start("leader", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if m, ok := c.Message().(zab.SendSnapshot); ok {
				l.outbox.Send(c, m.Peer, &peermsg.LogDiverged{JoinAttemptID: m.JoinID})
				l.beginTransfer(c, m)
				<-checked // block the actor, so that it cannot flush its outbox later
			}
		})
	})
	s.SendToActor(zab.SendSnapshot{Peer: 2, JoinID: 7})
	first := actortest.NextMessage[*role.Send](servers[2])
	close(checked)
	m, err := peermsg.UnpackMessage(slices.Concat(first.Messages[0]...))
	if _, forked := m.(*peermsg.LogDiverged); !forked || err != nil {
		t.Errorf("first message = %T, %v; want LogDiverged", m, err)
	}
}
