package role

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/protoactor"
	"troupe/actors/supervise"
	"troupe/wire"
	"troupe/wire/peermsg"
)

type senderFunc func(Send)

func (f senderFunc) Send(s Send) { f(s) }

// TestOutbox_BatchesMessages: messages sent during one mailbox batch are transmitted together. The outbox flushes
// earlier once flushThreshold are buffered.
func TestOutbox_BatchesMessages(t *testing.T) {
	sys := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	t.Cleanup(sys.Shutdown)
	sent := make(chan int, 10)
	senders := &Senders{}
	senders.Set(2, senderFunc(func(s Send) { sent <- len(s.Messages) }))
	outbox := NewOutbox(senders).WithBatchFlusher(new(protoactor.BatchFlusher))
	sys.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		switch c.Message().(type) {
		case *actor.Started:
			for range 3 {
				outbox.Send(c, 2, &peermsg.Commit{})
			}
			for range 2 {
				outbox.Send(c, 2, &peermsg.SnapshotChunk{Data: make([]byte, flushThreshold)})
			}
			outbox.Send(c, 2, &peermsg.Commit{})
		case protoactor.FlushBatch:
			outbox.Flush()
		}
	}))
	for _, want := range []int{4, 1, 1} {
		select {
		case got := <-sent:
			if got != want {
				t.Fatalf("batch size = %d, want %d", got, want)
			}
		case <-time.After(20 * time.Second):
			t.Fatal("no message is sent")
		}
	}
}

func TestOutbox_LetsARenewalOvertakeWritesButNotItsTouches(t *testing.T) {
	sends := 0
	senders := &Senders{}
	senders.Set(2, senderFunc(func(s Send) {
		sends++
		if len(s.Messages) != 3 || !reflect.DeepEqual(s.Urgent, s.Messages[1:]) {
			t.Errorf("the link gets %+v, want three messages, of which the last two are urgent", s)
		}
	}))
	outbox := NewOutbox(senders)
	for range 2 {
		outbox.buffer(2, &peermsg.SubmitRequest{})
		outbox.buffer(2, &peermsg.TouchSessions{})
		outbox.SendNow(2, &peermsg.SyncRequest{RequestID: peermsg.LeaseRenewalBit})
	}
	if sends != 2 {
		t.Errorf("the link gets %d batches, want 2", sends)
	}
}

// TestOutbox_SortsMessagesByServer: each server gets exactly its own messages, in order. Server 4 has no Sender.
func TestOutbox_SortsMessagesByServer(t *testing.T) {
	got, want := map[wire.ServerID][]peermsg.PeerMessage{}, map[wire.ServerID][]peermsg.PeerMessage{}
	senders := &Senders{}
	for id := range wire.ServerID(4) {
		senders.Set(id, senderFunc(func(s Send) {
			for _, packed := range s.Messages {
				m, err := peermsg.UnpackMessage(packed.AppendTo(nil))
				if err != nil {
					t.Fatal(err)
				}
				got[id] = append(got[id], m)
			}
		}))
	}
	outbox, random := NewOutbox(senders), rand.New(rand.NewPCG(1, 1))
	for z := range wire.Zxid(1000) {
		to, m := wire.ServerID(random.IntN(5)), &peermsg.Commit{Zxid: z}
		outbox.buffer(to, m)
		want[to] = append(want[to], m)
		if random.IntN(4) == 0 {
			outbox.Flush()
		}
	}
	outbox.Flush()
	delete(want, 4)
	if !reflect.DeepEqual(got, want) {
		t.Error("the servers got other messages than were sent to them")
	}
}
