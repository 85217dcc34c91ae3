package link

import (
	"bufio"
	"bytes"
	"errors"
	"io"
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
)

// plainSockets bypasses the test network's connections, which have no file descriptor to write to directly.
func plainSockets(o *NetworkOptions) { o.Dial = nil }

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
		if len(a.links[2].downs) > 0 {
			t.Errorf("%v: the link went down:\n%s", security, a.log)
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
	conn := p.stream.transport.dialed
	p.mu.Unlock()
	var inline atomic.Bool
	conn.writeMu.Lock()
	next := conn.send
	conn.send = func(parts [][]byte) {
		if bytes.Contains(debug.Stack(), []byte(t.Name())) {
			inline.Store(true)
		}
		next(parts)
	}
	conn.writeMu.Unlock()
	wait.Until(t, "this goroutine writes its own message", func() bool { exchange(t, a, b); return inline.Load() })
}

// TestTCPTransport_QueueWhileThePeerDoesNotRead: a sender does not block, in either direction, and order is kept when
// writes change from direct to queued and back.
func TestTCPTransport_QueueWhileThePeerDoesNotRead(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]setup{
		"plain": {change: plainSockets}, "TLS": {change: plainSockets, security: secret(t, aSecret)},
	} {
		o.timeout = 10 * waitTimeout
		_, a, b := pair(t, o)
		for _, way := range [][2]*testServer{{a, b}, {b, a}} {
			from, to := way[0], way[1].links[way[0].id]
			free := make(chan struct{})
			hold := func(m []byte) error { <-free; to.got <- m[:8]; return nil }
			to.deliver.Store(&hold)
			const messages = 120 // of 100 kB: more than the sockets buffer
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
		"unknown type":                   {packet(99, nil), "malformed packet"},
		"large before the Hello":         {appendPacketHeader(nil, packetMessage, quorumport.MaxUnauthenticatedBytes+1), "malformed packet"},
		"not protobuf":                   {packet(packetMessage, []byte{0xff}), "malformed packet"},
		"merge before the Hello":         {packet(packetMerge, nil), "unexpected type"},
		"stray acknowledgement":          {packet(packetMergeAck, nil), "unexpected type"},
		"another actor":                  {messagePacket(t, toOtherActor), "unknown recipient"},
		"a frame before the Hello":       {messagePacket(t, framed(encodeFrameHeader(kindMessages, 5, 1), nil)), "handshake"},
		"a chunk before the Hello":       {packet(packetChunk, []byte("x")), "handshake"},
		"an empty chunk":                 {packet(packetChunk, nil), "malformed packet"},
		"a large chunk before the Hello": {appendPacketHeader(nil, packetChunk, quorumport.MaxUnauthenticatedBytes+1), "malformed packet"},
		"an id that is in use":           {messagePacket(t, framed(validHello(), nil)), "id 2"},
	} {
		conn := raw(t, a)
		if _, err := conn.Write(append([]byte(tcpPreface), c.sent...)); err != nil {
			t.Fatal(err)
		}
		packets := newPacketConn(plainSegment(conn))
		if answer, err := readPreface(packets.reader); string(answer) != tcpPreface {
			t.Fatalf("%s: preface = %q, %v", name, answer, err)
		}
		_, err := packets.read(new(remote.RemoteMessage), maxBatch, nil)
		if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want FailedPrecondition with %q", name, err, c.want)
		}
	}
	exchange(t, a, b)
	if len(a.links[2].downs) > 0 {
		t.Error("the link went down")
	}
}

// FuzzReadPacket: however the input is split into reads, the packets encode to the bytes that were consumed, no body
// exceeds the limit, and the guard's check copes with every message.
func FuzzReadPacket(f *testing.F) {
	f.Add(slices.Concat(messagePacket(f, connectRequest()), messagePacket(f, framed(validHello(), nil)), packet(packetMerge, nil),
		packet(packetMergeAck, nil), packet(packetStatus, []byte("\x09refused"))))
	f.Add(appendPacketHeader(nil, packetMessage, 1<<24-1))
	f.Add(packet(packetStatus, nil))
	f.Add(packet(packetChunk, []byte("chunk")))
	const limit = 1000
	in := &inboundStream{network: &Network{o: NetworkOptions{Self: 1}}}
	f.Fuzz(func(t *testing.T, input []byte) {
		var counts [2]int
		for i, source := range []io.Reader{bytes.NewReader(input), iotest.OneByteReader(bytes.NewReader(input))} {
			r, encoded := bufio.NewReaderSize(source, 256), []byte(nil)
			for ; ; counts[i]++ {
				kind, body, err := readPacket(r, limit, func(size int) []byte { return make([]byte, size) })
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
				if m := new(remote.RemoteMessage); kind == packetMessage && newCodec().decode(body, m) == nil {
					_, _ = firstFrameKind(m), in.check(m.GetMessageBatch()) // must not panic
				}
			}
		}
		if counts[0] != counts[1] {
			t.Errorf("%d packets in one read, %d byte by byte", counts[0], counts[1])
		}
	})
}
