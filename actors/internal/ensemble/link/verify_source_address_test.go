package link

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/remote"

	"troupe/actors/actortest/wait"
	"troupe/actors/internal/actortest/deadport"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// from makes the connections of some servers come from other addresses, as behind a sidecar or a router,
// or with a second network card.
func from(addresses map[wire.ServerID]string) setup {
	return setup{change: func(o *NetworkOptions) {
		if a := addresses[o.Self]; a != "" {
			o.Dial, o.LocalAddress = nil, a
		}
	}}
}

// TestSourceVerification_AcceptsPeersBehindNAT: a server that connects from an address outside the membership is
// verified and accepted, even if both servers are behind NAT, and again after each disconnect.
func TestSourceVerification_AcceptsPeersBehindNAT(t *testing.T) {
	t.Parallel()
	for _, addresses := range []map[wire.ServerID]string{{2: "127.0.0.6"}, {1: "127.0.0.6", 2: "127.0.0.6"}, {1: "127.0.0.7", 2: "127.0.0.6"}} {
		t.Run(fmt.Sprint(addresses), func(t *testing.T) {
			t.Parallel()
			f, o := newTestNetwork(), from(addresses)
			a, b := f.start(t, 1, []wire.ServerID{2}, o), f.start(t, 2, []wire.ServerID{1}, o)
			for range 5 {
				awaitLinkUp(t, a, b)
				exchange(t, a, b)
				if host := a.inbound(2).conn.RemoteAddr().String(); !strings.HasPrefix(host, addresses[2]+":") {
					t.Errorf("source address = %v, want %v", host, addresses[2])
				}
				a.send(2, &Disconnect{Reason: "the test"})
				receive(t, "down here", a.links[2].downs)
				receive(t, "down there", b.links[1].downs)
			}
			awaitLinkUp(t, a, b)
			wait.Until(t, "all connections are confirmed", func() bool { return a.net.port.Stats().FromUnknownHosts+b.net.port.Stats().FromUnknownHosts == 0 })
		})
	}
}

// unlistedStream opens a stream to a server as a peer would, but from an address that is not in the membership.
func unlistedStream(t *testing.T, s *testServer) *rawStream {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP("127.0.0.9")}}
	conn, err := d.Dial("tcp", s.net.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &rawStream{t: t, conn: conn}
}

// claim returns a Hello that claims to be from server 2.
func claim(id, echo uint64) []byte {
	h, err := peermsg.UnpackHello(validHello()[1:])
	if err != nil {
		panic(err)
	}
	h.Nonce, h.EchoedNonce = id, echo
	return packHello(&h)
}

// TestSourceVerification_ClosesImpostorStreams: a stream from an unlisted address times out if the peer claims to be server 2 and echoes nonces
// that were not sent to it, whether server 2 runs or not. It causes no dial.
func TestSourceVerification_ClosesImpostorStreams(t *testing.T) {
	t.Parallel()
	for _, runs := range []bool{false, true} {
		t.Run(fmt.Sprint("server 2 runs: ", runs), func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			dialed := map[string]bool{}
			f, o := newTestNetwork(), setup{}
			o.change = func(o *NetworkOptions) {
				dial := o.Dial
				o.helloTimeout = 2 * time.Second
				o.Dial = func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error) {
					mu.Lock()
					dialed[address] = true
					mu.Unlock()
					return dial(ctx, to, address)
				}
			}
			closed := deadport.Closed(t)
			f.setAddress(2, closed)
			a := f.start(t, 1, []wire.ServerID{2}, o)
			if runs {
				awaitLinkUp(t, a, f.start(t, 2, []wire.ServerID{1}, o))
			}
			sent := []*remote.RemoteMessage{connectRequest()}
			for _, echo := range []uint64{0, 1, 5, 6, 1 << 63} {
				sent = append(sent, framed(claim(5, echo), nil), framed(claim(6, echo), nil))
			}
			if st := unlistedStream(t, a).refused(sent...); !strings.Contains(st.String(), "Unavailable") {
				t.Errorf("got %v, want a text with \"Unavailable\"", st)
			}
			a.log.has(t, "connection cut", "the peer claims to be server 2", "a callback to server 2 at 127.0.0.1:", `"from":"127.0.0.9:`)
			if len(a.links[2].downs) > 0 || !runs && len(a.links[2].ups) > 0 {
				t.Error("the link has gone up or down")
			}
			mu.Lock()
			defer mu.Unlock()
			delete(dialed, f.address(1))
			delete(dialed, f.address(2))
			delete(dialed, closed)
			if len(dialed) > 0 {
				t.Errorf("other addresses were dialed: %v", dialed)
			}
		})
	}
}

// TestSourceVerification_RejectsFramesUntilVerified: a stream that sends anything but a Hello before its source is
// verified is refused.
func TestSourceVerification_RejectsFramesUntilVerified(t *testing.T) {
	t.Parallel()
	_, a, _ := pair(t, setup{})
	st := unlistedStream(t, a).refused(framed(claim(5, 0), nil), framed(encodeFrameHeader(kindMessages, 5, 1), nil))
	if !strings.Contains(st.Message(), "did not start the connection with a handshake") {
		t.Errorf("got %v, want an error about the missing handshake", st)
	}
}

// TestSourceVerification_SucceedsDespiteImpostors: many streams that claim to be server 2 do not keep the real server 2 from
// being confirmed.
func TestSourceVerification_SucceedsDespiteImpostors(t *testing.T) {
	t.Parallel()
	f, o := newTestNetwork(), from(map[wire.ServerID]string{1: "127.0.0.6", 2: "127.0.0.6"})
	f.setAddress(2, deadport.Closed(t))
	a := f.start(t, 1, []wire.ServerID{2}, o)
	for i := range uint64(20) {
		sent := slices.Concat([]byte(tcpPreface), messagePacket(t, framed(claim(i+1, 0), nil)), messagePacket(t, framed(claim(i+1, i), nil)))
		if _, err := unlistedStream(t, a).conn.Write(sent); err != nil {
			t.Fatal(err)
		}
	}
	b := f.start(t, 2, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, b)
	exchange(t, a, b)
}
