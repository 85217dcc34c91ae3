package link

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/wire"
)

// grpcOnly makes the given servers behave like a release without the TCP transport.
func grpcOnly(ids ...wire.ServerID) func(*NetworkOptions) {
	return func(o *NetworkOptions) { o.grpcOnly = slices.Contains(ids, o.Self) }
}

// plainSockets bypasses the test network's connections, which have no file descriptor to write to directly.
func plainSockets(o *NetworkOptions) { o.Dial = nil }

func (s *testServer) receivesOnTCP(peer wire.ServerID) bool {
	return s.inbound(peer).conn.tcp.Load() != nil
}

func (f *testNetwork) openConns() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.conns)
}

func TestTCPTransport_UsesOneConnection(t *testing.T) {
	t.Parallel()
	for _, security := range []quorumport.Security{quorumport.AuthByAddress(), secret(t, aSecret)} {
		f, a, b := pair(t, setup{security: security})
		exchange(t, a, b)
		wait.Until(t, "one connection is left", func() bool { return f.openConns() == 1 })
		exchange(t, a, b)
		if !a.receivesOnTCP(2) || !b.receivesOnTCP(1) || len(a.links[2].downs) > 0 {
			t.Errorf("%v: the link uses gRPC, or went down:\n%s", security, a.log)
		}
		a.close()
		receive(t, "down", b.links[1].downs)
		wait.Until(t, "no inbound connection is left", func() bool {
			return b.net.port.Stats().Open == 0
		})
	}
}

// TestTCPTransport_WritesOnTheSendersGoroutine guards the inline endpoints, which depend on how the library spawns actors.
func TestTCPTransport_WritesOnTheSendersGoroutine(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	exchange(t, a, b)
	p := a.net.peers.get(2)
	p.mu.Lock()
	conn := p.stream.transport.(*tcpOutbound).dialed
	p.mu.Unlock()
	var inline atomic.Bool
	conn.writeMu.Lock()
	next := conn.writer
	conn.writer = writerFunc(func(b []byte) (int, error) {
		if bytes.Contains(debug.Stack(), []byte(t.Name())) {
			inline.Store(true)
		}
		return next.Write(b)
	})
	conn.writeMu.Unlock()
	wait.Until(t, "this goroutine writes its own message", func() bool { exchange(t, a, b); return inline.Load() })
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// TestTransports_QueueWhileThePeerDoesNotRead: a sender does not block, in either direction, and order is kept when
// writes change from direct to queued and back.
func TestTransports_QueueWhileThePeerDoesNotRead(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]setup{
		"plain": {change: plainSockets}, "TLS": {change: plainSockets, security: secret(t, aSecret)}, "gRPC": {change: grpcOnly(1)},
	} {
		o.timeout = 10 * waitTimeout
		_, a, b := pair(t, o)
		for _, way := range [][2]*testServer{{a, b}, {b, a}} {
			from, to := way[0], way[1].links[way[0].id]
			free := make(chan struct{})
			hold := func(m []byte) error { <-free; to.got <- m[:8]; return nil }
			to.deliver.Store(&hold)
			const messages = 120 // of 100 kB: more than the sockets and gRPC's window buffer
			for i := range uint64(2 * messages) {
				if i == messages {
					close(free)
				}
				from.send(way[1].id, one(append(number(i), make([]byte, 100_000*(1-i/messages))...)))
			}
			for i := range uint64(2 * messages) {
				if m := receive(t, "a message", to.got); !bytes.Equal(m, number(i)) {
					t.Fatalf("%s: message %d has the number %x", name, i, m)
				}
			}
		}
	}
}

// TestNegotiate_FollowsUpgradeAndRollback: neither side logs a warning or counts a failure because of the other's release.
func TestNegotiate_FollowsUpgradeAndRollback(t *testing.T) {
	t.Parallel()
	for _, security := range []quorumport.Security{quorumport.AuthByAddress(), secret(t, aSecret)} {
		f := newTestNetwork()
		current, earlier := setup{security: security}, setup{security: security, change: grpcOnly(2)}
		a := f.start(t, 1, []wire.ServerID{2}, current)
		for i, o := range []setup{earlier, current, earlier} {
			b := f.start(t, 2, []wire.ServerID{1}, o)
			awaitLinkUp(t, a, b)
			exchange(t, a, b)
			if want := i == 1; a.receivesOnTCP(2) != want || b.receivesOnTCP(1) != want {
				t.Errorf("%v, process %d: want the TCP transport in both directions: %v", security, i, want)
			}
			if c := b.net.Counters(); b.net.port.Stats().Rejected+c.StreamsRefused.Load() > 0 {
				t.Errorf("%v, process %d has rejected something:\n%s", security, i, b.log)
			}
			b.close()
			receive(t, "down", a.links[2].downs)
		}
	}
}

// closesOnTCPPreface is a connection through a proxy that closes without an answer when it sees tcpPreface.
type closesOnTCPPreface struct {
	net.Conn
	closes func() bool
}

func (c closesOnTCPPreface) Write(b []byte) (int, error) {
	if string(b) == tcpPreface && c.closes() {
		return len(b), c.Conn.(*net.TCPConn).CloseRead()
	}
	return c.Conn.Write(b)
}

func TestNegotiate_ThroughProxy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		closes  int64 // how many connections the proxy closes, for each server
		wantTCP bool
	}{"only HTTP/2 passes": {1 << 60, false}, "the server came up late": {1, true}} {
		f := newTestNetwork()
		o := setup{change: func(o *NetworkOptions) {
			var seen atomic.Int64
			o.Dial = func(ctx context.Context, _ wire.ServerID, address string) (net.Conn, error) {
				conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
				if err != nil {
					return nil, err
				}
				return closesOnTCPPreface{conn, func() bool { return seen.Add(1) <= c.closes }}, nil
			}
		}}
		a, b := f.start(t, 1, []wire.ServerID{2}, o), f.start(t, 2, []wire.ServerID{1}, o)
		awaitLinkUp(t, a, b)
		exchange(t, a, b)
		if a.receivesOnTCP(2) != c.wantTCP || b.receivesOnTCP(1) != c.wantTCP {
			t.Errorf("%s: want the TCP transport in both directions: %v", name, c.wantTCP)
		}
	}
}

func packet(kind byte, body []byte) []byte {
	return append(appendPacketHeader(nil, kind, len(body)), body...)
}

func messagePacket(t testing.TB, m *remote.RemoteMessage) []byte {
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return packet(packetMessage, b)
}

// TestTCPTransport_RefusesBadInput: the guard and the size limits apply, the sender is told why, and links stay up.
func TestTCPTransport_RefusesBadInput(t *testing.T) {
	t.Parallel()
	_, a, b := pair(t, setup{})
	toOtherActor := framed(validHello(), func(b *remote.MessageBatch) { b.Targets[0] = actor.NewPID("server-1", "activator") })
	for name, c := range map[string]struct {
		sent []byte
		want string
	}{
		"unknown type":             {packet(99, nil), "malformed packet"},
		"large before the Hello":   {appendPacketHeader(nil, packetMessage, quorumport.MaxUnauthenticatedBytes+1), "malformed packet"},
		"not protobuf":             {packet(packetMessage, []byte{0xff}), "malformed packet"},
		"merge before the Hello":   {packet(packetMerge, nil), "unexpected type"},
		"stray acknowledgement":    {packet(packetMergeAck, nil), "unexpected type"},
		"another actor":            {messagePacket(t, toOtherActor), "unknown recipient"},
		"a frame before the Hello": {messagePacket(t, framed(encodeFrameHeader(kindMessages, 5, 1), nil)), "handshake"},
		"an id that is in use":     {messagePacket(t, framed(validHello(), nil)), "id 2"},
	} {
		conn := raw(t, a)
		if _, err := conn.Write(append([]byte(tcpPreface), c.sent...)); err != nil {
			t.Fatal(err)
		}
		packets := newPacketConn(conn, conn)
		if answer, err := readPreface(packets.reader); string(answer) != tcpPreface {
			t.Fatalf("%s: preface = %q, %v", name, answer, err)
		}
		_, err := packets.read(new(remote.RemoteMessage), maxBatch)
		if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want FailedPrecondition with %q", name, err, c.want)
		}
	}
	exchange(t, a, b)
	if len(a.links[2].downs) > 0 {
		t.Error("the link went down")
	}
}

func TestTCPPreface_LooksLikeHTTP2ToEarlierReleases(t *testing.T) {
	if len(tcpPreface) != len(preface) || tcpPreface[0] != preface[0] {
		t.Errorf("tcpPreface = %q, want the length and the first byte of %q", tcpPreface, preface)
	}
}

// FuzzReadPacket: however the input is split into reads, the packets encode to the bytes that were consumed, no body
// exceeds the limit, and the guard's check copes with every message.
func FuzzReadPacket(f *testing.F) {
	f.Add(slices.Concat(messagePacket(f, connectRequest()), messagePacket(f, framed(validHello(), nil)), packet(packetMerge, nil),
		packet(packetMergeAck, nil), packet(packetStatus, []byte("\x09refused"))))
	f.Add(appendPacketHeader(nil, packetMessage, 1<<24-1))
	f.Add(packet(packetStatus, nil))
	const limit = 1000
	in := &inboundStream{network: &Network{o: NetworkOptions{Self: 1}}}
	f.Fuzz(func(t *testing.T, input []byte) {
		var counts [2]int
		for i, source := range []io.Reader{bytes.NewReader(input), iotest.OneByteReader(bytes.NewReader(input))} {
			r, encoded := bufio.NewReaderSize(source, 256), []byte(nil)
			for ; ; counts[i]++ {
				kind, body, err := readPacket(r, limit)
				if errors.Is(err, errBadPacket) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
					break
				}
				encoded = append(encoded, packet(kind, body)...)
				if err != nil || len(body) > limit || !bytes.HasPrefix(input, encoded) {
					t.Fatalf("packet %d: type %d, body %x, error %v", counts[i], kind, body, err)
				}
				if kind == packetStatus && decodeStatus(body) == nil {
					t.Fatalf("status %x is no error", body)
				}
				if m := new(remote.RemoteMessage); kind == packetMessage && newCodec().decode(body, m, new(batchMemory)) == nil {
					_, _ = firstFrameKind(m), in.check(m.GetMessageBatch()) // must not panic
				}
			}
		}
		if counts[0] != counts[1] {
			t.Errorf("%d packets in one read, %d byte by byte", counts[0], counts[1])
		}
	})
}
