package session

import (
	"io"
	"slices"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// TestSession_QueuesAnyNumberOfEventsWhileMemoryIsFree delivers far more events than the socket holds before the client
// starts to read.
func TestSession_QueuesAnyNumberOfEventsWhileMemoryIsFree(t *testing.T) {
	const transactions, eventsEach = 300, 1000
	client, _, tell := resumed(t)
	var frame wire.Encoder
	event := wire.Reply{Xid: wire.XidWatchEvent, Body: &wire.WatchEvent{Path: "/tables/segment-of-an-ordinary-length"}}
	frame.ReplyFrame(&event)
	for range transactions {
		tell(&responder.Deliver{Replies: slices.Repeat([]wire.Reply{event}, eventsEach)})
	}
	want := int64(transactions * eventsEach * frame.Len())
	if n, err := io.CopyN(io.Discard, client, want); err != nil {
		t.Fatalf("the client gets %d of %d bytes: %v", n, want, err)
	}
}

func TestSession_LongQueueKeepsItsOrderAndItsCharge(t *testing.T) {
	s := &Session{window: testWindow(1, testShared(1, 1, 1<<25)), out: new(outbox)}
	var last, first wire.Xid
	for _, size := range []int{1, maxQueueChunk, 3, 2 * maxQueueChunk, 0, 5, maxQueueChunk, 1} {
		replies := make([]wire.Reply, size)
		for i := range replies {
			last++
			replies[i].Xid = last
		}
		s.enqueue(replies)
		s.reportMemoryUsage()
	}
	for ; len(s.queue) > 0; s.dequeue() {
		left := int64(last - first)
		first++
		if got := s.usage.queued; s.queue[0].Xid != first || got.Count != left || got.Bytes != left*replyOverhead {
			t.Fatalf("xid %d is next, and %+v is charged; want xid %d, and %d replies", s.queue[0].Xid, got, first, left)
		}
	}
	if first != last || s.usage.queued.Bytes != 0 {
		t.Errorf("%d of %d replies came out, and %d bytes are still charged", first, last, s.usage.queued.Bytes)
	}
}

func TestSession_OneLargeEphemeralDoesNotInflateTheOthers(t *testing.T) {
	s := &Session{createsSession: true, window: testWindow(1, testShared(1, 1, 1<<25))}
	s.window.ephemeralBytes.Store(50)
	s.updateTreeUsage(responder.ResourceUsage{Ephemerals: 1000})
	s.window.ephemeralBytes.Store(500_000)
	s.updateTreeUsage(responder.ResourceUsage{Ephemerals: 1001})
	if got, want := s.usage.ephemerals.Bytes, int64(1000*50+500_000+1001*ephemeralOverhead); got != want {
		t.Errorf("the ephemerals are charged %d bytes, want %d", got, want)
	}
}
