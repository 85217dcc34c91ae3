package link

import (
	"bytes"
	"context"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// throttledConn reads 4 KiB every 40 ms while it is throttled, so that a frame of 256 KiB takes 2.5 s.
type throttledConn struct {
	net.Conn
	throttled *atomic.Bool
}

func (c throttledConn) Read(b []byte) (int, error) {
	if c.throttled.Load() {
		time.Sleep(40 * time.Millisecond)
		b = b[:min(len(b), 4<<10)]
	}
	return c.Conn.Read(b)
}

// slowPair returns two servers whose link is slow from the second to the first, until throttled is cleared.
func slowPair(t *testing.T, security quorumport.Security) (receiver, sender *testServer, throttled *atomic.Bool) {
	throttled = new(atomic.Bool)
	_, receiver, sender = pair(t, setup{security: security, timeout: 2 * time.Second, change: func(o *NetworkOptions) {
		dial := o.Dial
		o.Dial = func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error) {
			c, err := dial(ctx, to, address)
			if err != nil || to != 2 { // after the merge, both directions use the connection that server 1 has dialed
				return c, err
			}
			return throttledConn{c, throttled}, nil
		}
	}})
	throttled.Store(true)
	return receiver, sender, throttled
}

func TestLink_StaysUpWhileOneFrameTakesLongerThanItsTimeout(t *testing.T) {
	t.Parallel()
	receiver, sender, _ := slowPair(t, quorumport.AuthByAddress())
	sender.send(1, one(make([]byte, 2*fragmentSize)))
	select {
	case <-receiver.links[2].got:
	case why := <-receiver.links[2].downs:
		t.Errorf("the receiver has taken the link down: %v", why)
	case why := <-sender.links[1].downs:
		t.Errorf("the sender has taken the link down: %v", why)
	}
}

func TestLink_UrgentMessagesOvertakeABacklogInOrder(t *testing.T) {
	t.Parallel()
	secret, err := quorumport.AuthBySecret([]byte("a secret of the ensemble"))
	if err != nil {
		t.Fatal(err)
	}
	for name, security := range map[string]quorumport.Security{"plaintext": quorumport.AuthByAddress(), "TLS": secret} {
		t.Run(name, func(t *testing.T) {
			receiver, sender, throttled := slowPair(t, security)
			bulk := make([]byte, 20<<20) // it takes minutes
			sender.send(1, one(bulk))
			urgent := [][]byte{[]byte("first"), []byte("second"), []byte("third")}
			for _, m := range urgent[:2] {
				sender.send(1, &role.Send{Messages: []peermsg.Parts{{m}}, Urgent: []peermsg.Parts{{m}}})
			}
			var got [][]byte
			for len(got) < 2 {
				got = append(got, receive(t, "a copy", receiver.links[2].got))
			}
			sender.send(1, &role.Send{Messages: []peermsg.Parts{{urgent[2]}}, Urgent: []peermsg.Parts{{urgent[2]}}})
			got = append(got, receive(t, "a copy", receiver.links[2].got))
			// On a busy machine, the late confirmation of an earlier heartbeat starts the copies before this backlog shows.
			wait.Until(t, "the link reports a backlog", func() bool { return sender.net.Backlog(1).Delay > 0 })
			throttled.Store(false)
			for range 4 {
				got = append(got, receive(t, "an original", receiver.links[2].got))
			}
			if want := slices.Concat(urgent, [][]byte{bulk}, urgent); !slices.EqualFunc(got, want, bytes.Equal) {
				t.Errorf("got %.10q, want the three copies, and then all originals", got)
			}
			wait.Until(t, "the backlog is gone", func() bool {
				e := sender.net.Backlog(1)
				return e.Delay == 0 && e.SendRate > 0
			})
		})
	}
}

func TestLink_BothEndsSeeABacklog(t *testing.T) {
	t.Parallel()
	receiver, sender, _ := slowPair(t, quorumport.AuthByAddress())
	sender.send(1, one(make([]byte, 20<<20)))
	wait.Until(t, "both ends report a delay, and the direction of the data", func() bool {
		in := receiver.net.Backlog(2)
		out := sender.net.Backlog(1)
		return in.Delay > 0 && in.ReceiveRate > in.SendRate && out.Delay > 0 && out.SendRate > out.ReceiveRate
	})
}

func TestLink_DiscardBacklogTellsThePeerAtOnce(t *testing.T) {
	t.Parallel()
	receiver, sender, throttled := slowPair(t, quorumport.AuthByAddress())
	sender.send(1, one(make([]byte, 20<<20)))
	sender.net.DiscardBacklog(1)
	receive(t, "the link is down", receiver.links[2].downs)
	throttled.Store(false)
	awaitLinkUp(t, receiver, sender)
	sender.send(1, one([]byte("news")))
	if got := receive(t, "a message", receiver.links[2].got); string(got) != "news" {
		t.Errorf("the first message has %d bytes, want the one after the backlog", len(got))
	}
}

func TestSideConnection_NeedsTheNonceOfALinkThatIsUp(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	request := peermsg.SideConnection{Purpose: peermsg.PurposeBypass, Server: a.id, Nonce: 42}
	if _, err := a.net.requests.OpenSideConnection(t.Context(), b.id, request, waitTimeout); err == nil || !strings.Contains(err.Error(), "refuses") {
		t.Errorf("a side connection with another nonce: err = %v, want a refusal", err)
	}
}

func TestNetwork_ProbeReportsOnlyThePeersThatWereReached(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	a := f.start(t, 1, []wire.ServerID{2, 3}, setup{})
	b := f.start(t, 2, []wire.ServerID{1, 3}, setup{})
	c := f.start(t, 3, []wire.ServerID{1, 2}, setup{})
	awaitLinkUp(t, a, b)
	awaitLinkUp(t, b, c)
	wait.Until(t, "server 3 passes, and the unknown server 4 does not", func() bool {
		reached, err := a.net.ProbeLinks(zab.ProbeLinks{From: 2, To: []wire.ServerID{3, 4}, Bytes: 1 << 20})
		return err == nil && slices.Equal(reached, []wire.ServerID{3})
	})
}

func TestSideConnection_FailureIsAWarningThatIsNotRepeated(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	b.net.requests.LinkDown(a.id) // the link stays up, but the peer refuses its nonce
	for range 5 {
		if _, err := a.net.peers.get(2).openSideConn(t.Context(), peermsg.SideConnection{Purpose: peermsg.PurposeBypass}); err == nil {
			t.Fatal("the side connection is open")
		}
	}
	a.log.has(t, "side_connection_failed", "warn")
	if n := strings.Count(a.log.String(), "side_connection_failed"); n != 1 {
		t.Errorf("%d warnings, want 1", n)
	}
}
