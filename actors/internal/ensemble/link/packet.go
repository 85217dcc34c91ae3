package link

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"troupe/actors/ensemble/quorumport"
	"troupe/wire/peermsg"
)

// tcpPreface is the first thing that each side sends on a connection of the TCP transport, inside TLS if there is TLS.
// The NUL tells a service mesh that this is not HTTP.
const tcpPreface = "P\x00troupe peer packets 1\n"

// After the preface, a connection carries packets: one byte for the kind, the length of the body in three bytes
// (big-endian), and the body.
const (
	packetMessage  byte = iota + 1 // a RemoteMessage of Proto.Actor's remote, as protobuf
	packetStatus                   // ends a stream: a gRPC status code in one byte, and the reason as text
	packetMerge                    // empty; see tcp_transport.go
	packetMergeAck                 // empty
	packetReceived                 // how many bytes after the preface the sender has received on this connection, in 8 bytes
	packetResume                   // only as the first packet, in a format of its own: see reconnect.go
	packetChunk                    // a RemoteMessage with one chunk, as only the bytes of that chunk: see large_messages.go
)

const (
	packetHeaderSize = 4
	maxStatusBytes   = 16 << 10
	// ioBufferSize is the size of a connection's read buffer.
	ioBufferSize = 64 << 10
	// maxCopiedBytes is the size up to which a packet's data are copied behind its header, so that TLS needs one record less.
	maxCopiedBytes = 16 << 10
	// Once confirmationBytes have arrived, a packetReceived precedes the next packet in the other direction, such as an Ack or a
	// heartbeat. So the peer of an idle link retains no more. At maxUnconfirmedBytes, it is sent by itself.
	// Chunks are confirmed however few bytes they have, because a retained one keeps its whole message in memory.
	confirmationBytes   = 128 << 10
	maxUnconfirmedBytes = 512 << 10
)

var errBadPacket = errors.New("protocol error: the peer sent a malformed packet")

// readPacket reads a packet whose body has at most limit bytes. The caller owns the body. chunkMemory returns the
// memory for the body of a packetChunk. If it is nil, such a packet is malformed.
func readPacket(r *bufio.Reader, limit int, chunkMemory func(size int) []byte) (kind byte, body []byte, err error) {
	head, err := r.Peek(packetHeaderSize)
	if err != nil {
		return 0, nil, err
	}
	kind = head[0]
	size := int(binary.BigEndian.Uint32(head) & 0xffffff)
	var valid bool
	switch kind {
	case packetMessage:
		valid = size <= limit
	case packetChunk:
		valid = chunkMemory != nil && size >= 1 && size <= min(limit, fragmentSize)
	case packetStatus:
		valid = size >= 1 && size <= min(limit, maxStatusBytes)
	case packetMerge, packetMergeAck:
		valid = size == 0
	case packetReceived:
		valid = size == 8
	}
	if !valid {
		return 0, nil, fmt.Errorf("%w (type %d, %d bytes)", errBadPacket, kind, size)
	}
	_, _ = r.Discard(packetHeaderSize) // cannot fail after Peek
	switch {
	case kind == packetChunk:
		body = chunkMemory(size)
	case size <= r.Buffered():
		buffered, _ := r.Peek(size)
		body = bytes.Clone(buffered) // unlike make, this does not zero the memory first
		_, _ = r.Discard(size)
		return kind, body, nil
	default:
		body = make([]byte, size)
	}
	if _, err := io.ReadFull(r, body); err != nil {
		return 0, nil, err
	}
	return kind, body, nil
}

func appendPacketHeader(b []byte, kind byte, size int) []byte {
	return binary.BigEndian.AppendUint32(b, uint32(kind)<<24|uint32(size))
}

// decodeStatus returns the error in the body of a packetStatus. It is never nil.
func decodeStatus(body []byte) error {
	code := codes.Code(body[0])
	if code == codes.OK {
		code = codes.Unavailable
	}
	return status.Error(code, strings.ToValidUTF8(string(body[1:]), "?"))
}

// packetConn is a connection of the TCP transport. One goroutine at a time reads it. Any goroutine may write, and never
// blocks. A failed write is not reported: the reader sees the connection end, after the packets that the peer has sent.
type packetConn struct {
	reader    *bufio.Reader
	codec     codec
	conn      *resumableConn
	confirmed atomic.Uint64 // the content of the last packetReceived that was sent; changed under writeMu
	chunksEnd atomic.Uint64 // how many bytes had been received when the last chunk was read

	writeMu sync.Mutex
	send    func([][]byte) // conn.write
	held    [][]byte       // whole packets that have not been sent yet

	closeOnce sync.Once
	closed    chan struct{}
	cause     error // why the connection was closed, as a gRPC status; set before closed is closed
}

// newPacketConn returns a packetConn on a connection whose prefaces are not read or written through it.
func newPacketConn(first *segment) *packetConn {
	conn := newResumableConn(first)
	return &packetConn{reader: bufio.NewReaderSize(conn, ioBufferSize), send: conn.write, conn: conn,
		codec: newCodec(), closed: make(chan struct{})}
}

// errCanceled is the cause of a connection that this server has closed.
var errCanceled = status.Error(codes.Canceled, "closed by this server")

// close closes the socket at once, dropping unsent data. It returns the cause that the first call has given.
func (c *packetConn) close(cause error) error {
	c.closeOnce.Do(func() {
		c.cause = cause
		close(c.closed)
		_ = c.conn.Close() // nothing depends on unsent data
	})
	return c.cause
}

func (c *packetConn) cancel() { _ = c.close(errCanceled) }

// read returns the kind of the next packet, and decodes a packetMessage or packetChunk into m. A packetStatus is returned as an error.
// After any error except errBadPacket, which the peer should still be told, the connection is closed.
func (c *packetConn) read(m *remote.RemoteMessage, limit int, chunkMemory func(int) []byte) (kind byte, err error) {
	kind, body, err := c.nextPacket(limit, chunkMemory)
	switch {
	case errors.Is(err, errBadPacket):
		return 0, err
	case errors.Is(err, net.ErrClosed):
		return 0, c.close(errCanceled)
	case err != nil:
		return 0, c.close(status.Error(codes.Unavailable, quorumport.ErrorWithoutPorts(err)))
	case kind == packetStatus:
		return 0, c.close(decodeStatus(body))
	case kind == packetMessage:
		if err := c.codec.decode(body, m); err != nil {
			return 0, fmt.Errorf("%w: %w", errBadPacket, err)
		}
	case kind == packetChunk:
		setChunk(m, body)
		c.chunksEnd.Store(c.conn.received.Load())
	}
	return kind, nil
}

// nextPacket is readPacket, except that it sends and handles packetReceived.
func (c *packetConn) nextPacket(limit int, chunkMemory func(int) []byte) (kind byte, body []byte, err error) {
	for {
		if c.unconfirmedBytes() >= maxUnconfirmedBytes {
			c.writeConfirmation()
		}
		kind, body, err = readPacket(c.reader, limit, chunkMemory)
		if err != nil || kind != packetReceived {
			return kind, body, err
		}
		if !c.conn.confirm(binary.BigEndian.Uint64(body)) {
			return 0, nil, fmt.Errorf("%w (it confirms more than was sent)", errBadPacket)
		}
	}
}

// writeMessage writes a packetMessage or a packetChunk, whose data must never change. It fails only if m cannot be encoded.
func (c *packetConn) writeMessage(m *remote.RemoteMessage) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	// A large message goes out in one write, with its last fragment, because each write may cost the peer a wakeup.
	if data := chunkOf(m); data != nil {
		c.holdLocked(packetChunk, data)
		return nil
	}
	parts, err := c.codec.encode(m)
	if err != nil {
		return err
	}
	c.holdLocked(packetMessage, parts...)
	if firstFrameKind(m) != kindAnnouncement {
		c.flushLocked()
	}
	return nil
}

// writeStatus tells the peer why its stream has ended.
func (c *packetConn) writeStatus(err error) {
	s := status.Convert(err)
	c.write(packetStatus, []byte{byte(s.Code())}, []byte(s.Message()[:min(len(s.Message()), maxStatusBytes-1)]))
}

// write writes a packet whose body is the concatenation of parts.
func (c *packetConn) write(kind byte, parts ...[]byte) {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	c.holdLocked(kind, parts...)
	c.flushLocked()
}

// holdLocked adds a packet to those of the next write. It refers to the last part if that is large, and copies the others.
func (c *packetConn) holdLocked(kind byte, parts ...[]byte) {
	size := peermsg.Parts(parts).Len()
	var shared []byte
	if last := len(parts) - 1; last >= 0 && len(parts[last]) > maxCopiedBytes {
		shared = parts[last]
		parts = parts[:last]
	}
	b := make([]byte, 0, 2*packetHeaderSize+8+size-len(shared)) // with room for a packetReceived
	b = appendPacketHeader(c.appendConfirmationLocked(b), kind, size)
	c.held = append(c.held, peermsg.Parts(parts).AppendTo(b))
	if shared != nil {
		c.held = append(c.held, shared)
	}
}

func (c *packetConn) flushLocked() {
	c.send(c.held)
	clear(c.held)
	c.held = c.held[:0]
}

// unconfirmedBytes returns how much of what has arrived the peer still retains.
func (c *packetConn) unconfirmedBytes() uint64 {
	if !c.conn.isEnabled.Load() {
		return 0
	}
	confirmed := c.confirmed.Load() // first, so that it cannot exceed the other number
	return c.conn.received.Load() - confirmed
}

// appendConfirmationLocked appends a packetReceived, if one is due.
func (c *packetConn) appendConfirmationLocked(b []byte) []byte {
	unconfirmed := c.unconfirmedBytes()
	hasChunks := unconfirmed > 0 && c.confirmed.Load() < c.chunksEnd.Load()
	if unconfirmed < confirmationBytes && !hasChunks {
		return b
	}
	received := c.conn.received.Load()
	c.confirmed.Store(received)
	return binary.BigEndian.AppendUint64(appendPacketHeader(b, packetReceived, 8), received)
}

// writeConfirmation writes a packetReceived without another packet, if one is due.
func (c *packetConn) writeConfirmation() {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if b := c.appendConfirmationLocked(nil); len(b) > 0 {
		c.held = append(c.held, b)
		c.flushLocked()
	}
}
