package link

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/protoactor"
	"troupe/wire"
)

// counted is a connection that counts the bytes that are written.
type counted struct {
	net.Conn
	written *atomic.Int64
}

func (c counted) Write(b []byte) (int, error) {
	c.written.Add(int64(len(b)))
	return c.Conn.Write(b)
}

// TestReceiverActor_AppliesBackpressure: while the receiver actor is busy, a peer can send only what the sockets
// buffer, and the mailbox has one frame from each other stream. Afterwards all messages arrive on the
// right links.
func TestReceiverActor_AppliesBackpressure(t *testing.T) {
	t.Parallel()
	const messages, size = 200, 200_000
	var written atomic.Int64
	f, o := newTestNetwork(), setup{timeout: 10 * waitTimeout}
	counting := o
	counting.change = func(n *NetworkOptions) {
		dial := n.Dial
		n.Dial = func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error) {
			c, err := dial(ctx, to, address)
			if err != nil {
				return nil, err
			}
			return counted{c, &written}, nil
		}
	}
	slow := f.start(t, 4, []wire.ServerID{2, 3}, o) // has the highest id, so that the counted connection is kept
	senders := []*testServer{f.start(t, 2, []wire.ServerID{4}, counting), f.start(t, 3, []wire.ServerID{4}, o)}
	awaitLinkUp(t, slow, senders[0])
	awaitLinkUp(t, slow, senders[1])

	busy, free := make(chan struct{}), make(chan struct{})
	hold := func([]byte) error { close(busy); <-free; return nil }
	slow.links[2].deliver.Store(&hold)
	senders[0].send(4, one([]byte("hold")))
	receive(t, "the actor is busy", busy)
	slow.links[2].deliver.Store(nil)
	for _, s := range senders {
		for i := range messages {
			s.send(4, one(append([]byte{byte(s.id), byte(i)}, make([]byte, size)...)))
		}
	}
	process, _ := slow.system.ProcessRegistry.GetLocal(receiverID)
	waiting := func() int { return new(protoactor.MailboxProbe).QueueLength(process) }
	wait.Until(t, "the socket fills, and a frame waits", func() bool { return written.Load() > size && waiting() > 0 })
	if n, frames := written.Load(), waiting(); n >= messages*size || frames != 1 {
		t.Errorf("%d bytes were sent and %d frames are in the mailbox, want fewer than %d bytes and 1 frame", n, frames, messages*size)
	}
	close(free)
	for _, s := range senders {
		for i := range messages {
			if got := receive(t, "a message", slow.links[s.id].got); got[0] != byte(s.id) || got[1] != byte(i) {
				t.Fatalf("message %d of server %d came as message %d of server %d", got[1], got[0], i, s.id)
			}
		}
	}
}

// TestReceiverActor_SurvivesPanics: a message that causes a panic breaks its own link, and no other.
func TestReceiverActor_SurvivesPanics(t *testing.T) {
	t.Parallel()
	f, o := newTestNetwork(), setup{timeout: 10 * waitTimeout}
	a, b, c := f.start(t, 1, []wire.ServerID{2, 3}, o), f.start(t, 2, []wire.ServerID{1}, o), f.start(t, 3, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, b)
	awaitLinkUp(t, a, c)
	bug := func([]byte) error { a.links[2].deliver.Store(nil); panic("a bug") }
	a.links[2].deliver.Store(&bug)
	b.send(1, one([]byte("x")))
	receive(t, "down", a.links[2].downs)
	a.log.has(t, "a bug")
	awaitLinkUp(t, a, b)
	exchange(t, a, b)
	exchange(t, a, c)
	if len(a.links[3].downs) > 0 || strings.Contains(a.log.String(), "actor failed") {
		t.Errorf("more than one link went down:\n%s", a.log.String())
	}
}
