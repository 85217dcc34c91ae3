package link

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// mergedPair returns two servers whose streams share the connection that server 1 has dialed, and which never give up their link.
func mergedPair(t *testing.T, o setup) (f *testNetwork, a, b *testServer) {
	o.stepped = true
	f, a, b = pair(t, o)
	a.keepSilentLink(2, 1_000_000)
	b.keepSilentLink(1, 1_000_000)
	exchange(t, a, b)
	wait.Until(t, "one connection is left", func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return len(f.conns) == 1
	})
	return f, a, b
}

func (s *testServer) dialedStream(peer wire.ServerID) *resumableConn {
	return s.net.peers.get(peer).dialedConn().conn
}

// reconnect advances the clock of server 1 until its link continues on a new connection.
func (s *testServer) reconnect() {
	s.t.Helper()
	stream := s.dialedStream(2)
	old := stream.current.Load()
	wait.Until(s.t, "the link is on a new connection", func() bool {
		if stream.current.Load() != old {
			return true
		}
		s.tick(2)
		return false
	})
	wait.Until(s.t, "the link's actor knows that", func() (knows bool) {
		s.inside(2, func(_ actor.Context, l *Link) { knows = !l.isReconnecting })
		return knows
	})
}

func wantNoDown(t *testing.T, a, b *testServer) {
	t.Helper()
	if n := len(a.links[b.id].downs) + len(b.links[a.id].downs); n > 0 {
		t.Errorf("the link went down %d times", n)
	}
}

func TestReconnect_DeliversEachMessageOnceAndInOrder(t *testing.T) {
	t.Parallel()
	for name, security := range map[string]quorumport.Security{"plain": {}, "TLS": secret(t, aSecret)} {
		t.Run(name, func(t *testing.T) {
			f, a, b := mergedPair(t, setup{security: security})
			message := func(i uint64) []byte { return bytes.Repeat(number(i), 1+int(i*i*i%20_000)*int(1+i%7/6*4)) }
			const perRound = 60
			for round := range uint64(3) {
				for i := round * perRound; i < (round+1)*perRound; i++ {
					if i%perRound == perRound/2 {
						f.freeze()
					}
					a.send(2, one(message(i)))
					b.send(1, one(message(i)))
				}
				a.reconnect()
				for i := round * perRound; i < (round+1)*perRound; i++ {
					for _, got := range []chan []byte{a.links[2].got, b.links[1].got} {
						if m := receive(t, "a message", got); !bytes.Equal(m, message(i)) {
							t.Fatalf("message %d has %d bytes that begin with %x", i, len(m), m[:8])
						}
					}
				}
			}
			exchange(t, a, b)
			wantNoDown(t, a, b)
			f.reset(1, 2) // as after a crash; no clock advances
			receive(t, "down here", a.links[2].downs)
			receive(t, "down there", b.links[1].downs)
		})
	}
}

// answerLosingConn is closed once the peer has begun to answer a request to resume.
type answerLosingConn struct {
	net.Conn
	toLose *atomic.Int32
	asked  atomic.Bool
}

func (c *answerLosingConn) Write(b []byte) (int, error) {
	if len(b) == binary.Size(resumePacket{}) && b[0] == packetResume {
		c.asked.Store(c.toLose.Add(-1) >= 0)
	}
	return c.Conn.Write(b)
}

func (c *answerLosingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.asked.Load() {
		return 0, net.ErrClosed
	}
	return n, err
}

// The old connection works here, so each end sees the other close connections.
func TestReconnect_SurvivesLostAnswers(t *testing.T) {
	t.Parallel()
	var toLose atomic.Int32
	toLose.Store(3)
	_, a, b := mergedPair(t, setup{change: func(o *NetworkOptions) {
		dial := o.Dial
		o.Dial = func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error) {
			c, err := dial(ctx, to, address)
			if err != nil {
				return nil, err
			}
			return &answerLosingConn{Conn: c, toLose: &toLose}, nil
		}
	}})
	b.inside(1, func(_ actor.Context, l *Link) { l.peerConn.dropFrames(true) })
	a.reconnect()
	b.inside(1, func(_ actor.Context, l *Link) { l.peerConn.dropFrames(false) })
	exchange(t, a, b)
	wantNoDown(t, a, b)
	if toLose.Load() >= 0 {
		t.Error("too few answers were lost")
	}
}

func TestReconnect_RefusesOtherRequests(t *testing.T) {
	t.Parallel()
	f, a, b := mergedPair(t, setup{})
	f.freeze()
	a.reconnect()
	var nonce uint64
	a.inside(2, func(_ actor.Context, l *Link) { nonce = l.id })
	for name, request := range map[string]resumeRequest{
		"another nonce":      {Server: 1, Nonce: nonce + 2, Attempt: 1000},
		"another server":     {Server: 3, Nonce: nonce, Attempt: 1000},
		"a late request":     {Server: 1, Nonce: nonce, Attempt: 1},
		"more than was sent": {Server: 1, Nonce: nonce, Attempt: 1000, Received: 1 << 40},
	} {
		c, err := net.Dial("tcp", b.net.Addr().String())
		require.NoError(t, err)
		require.NoError(t, exchangePrefaces(c))
		writeFixed(c, resumePacket{packetResume, request})
		var answer resumeAnswer
		require.NoError(t, binary.Read(c, binary.BigEndian, &answer))
		require.NoError(t, c.Close())
		if answer != (resumeAnswer{}) {
			t.Errorf("%s: got %+v, want a refusal", name, answer)
		}
	}
	exchange(t, a, b)
	wantNoDown(t, a, b)
}

func TestReconnect_EndsALinkThatThePeerDoesNotKnow(t *testing.T) {
	t.Parallel()
	f, a, b := mergedPair(t, setup{})
	b.dead.Store(true)
	f.freeze()
	f.listen(t, 2, []wire.ServerID{1}, setup{}).publish() // it dials nobody
	wait.Until(t, "the silent link ends", func() bool {
		a.tick(2)
		return len(a.links[2].downs) > 0
	})
}

func TestReconnect_RetainsOnlyWhatIsUnconfirmed(t *testing.T) {
	t.Parallel()
	_, a, b := mergedPair(t, setup{})
	for range 20 {
		a.send(2, one(make([]byte, 300_000)))
		receive(t, "a message", b.links[1].got)
	}
	stream := a.dialedStream(2)
	retainsAtMost := func(bytes int) func() bool {
		return func() bool {
			stream.mu.Lock()
			defer stream.mu.Unlock()
			return peermsg.Parts(stream.unconfirmed.parts).Len() <= bytes
		}
	}
	wait.Until(t, "a peer that sends nothing confirms most bytes", retainsAtMost(maxUnconfirmedBytes))
	for range 3 {
		b.send(1, one([]byte("ack")))
		receive(t, "an answer", a.links[2].got)
		wait.Until(t, "an answer confirms the rest", retainsAtMost(1000)) // at most the last fragment is left
		a.send(2, one(make([]byte, 70_000)))                              // less than confirmationBytes
		receive(t, "a message", b.links[1].got)
	}
}

func TestRetainedBytes_MatchASlice(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	dice := rand.New(random)
	sizes := []int{0, 1, 100, 101, 1000}
	r := retainedBytes{start: 101, end: 101}
	var want []byte
	for step := range 1000 {
		size := sizes[dice.IntN(len(sizes))]
		if dice.IntN(5) < 2 {
			b := make([]byte, size)
			_, _ = random.Read(b) // it never fails
			r.append([][]byte{b[:size/3], b[size/3:]})
			want = append(want, b...)
		} else {
			size = min(size, len(want))
			r.dropBefore(r.start + uint64(size))
			want = want[size:]
		}
		if got := slices.Concat(r.parts...); !bytes.Equal(got, want) || r.end-r.start != uint64(len(want)) {
			t.Fatalf("step %d: %d bytes in %d parts differ from the %d expected", step, len(got), len(r.parts), len(want))
		}
	}
}
