package session

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/wire"
)

// kazoo 2.11 drops a connection whose ping stays unanswered, even while other replies arrive. So the reader of a
// rate-limited client reads ahead, and lets a ping overtake the backlog.

const (
	maxReadAhead      = 1 << 20  // bytes per connection
	maxTotalReadAhead = 32 << 20 // bytes for all connections
	readAheadChunk    = 16 << 10
)

// pingFrame is a ping as every client library sends it.
var pingFrame = func() []byte {
	var e wire.Encoder
	e.RequestFrame(wire.XidPing, &wire.Ping{})
	return e.Bytes()
}()

// readAhead appends to r.ahead what has arrived, without waiting.
func (r *reader) readAhead() {
	if r.raw == nil {
		return
	}
	chunk := getBuffer(readAheadChunk)
	defer putBuffer(chunk)
	for len(r.ahead) < maxReadAhead && r.window.sharedLimits.readAheadBytes.Load() < maxTotalReadAhead {
		// The errors are dropped: the next blocking read fails too, after the requests before it have been served.
		var n int
		if r.tlsConn != nil {
			n, _ = r.tlsConn.ReadAvailable(chunk.bytes)
		} else {
			_ = r.raw.Control(func(fd uintptr) { n, _, _ = readNonBlocking(fd, chunk.bytes) })
		}
		if n == 0 {
			return
		}
		r.setAhead(append(r.ahead, chunk.bytes[:n]...))
	}
}

// setAhead replaces the bytes that were read ahead, and accounts for them.
func (r *reader) setAhead(ahead []byte) {
	r.window.sharedLimits.readAheadBytes.Add(int64(len(ahead) - len(r.ahead)))
	r.ahead = ahead
	if len(ahead) == 0 {
		r.ahead = nil
	}
}

// forwardPing takes the first ping out of the undecoded input, and sends it to the actor without admission control.
func (r *reader) forwardPing(now time.Time) {
	if r.raw == nil { // a dialect may attach state to each frame
		return
	}
	at := r.findPing()
	switch {
	case at < 0:
		return
	case at >= r.filled:
		at -= r.filled
		r.setAhead(slices.Delete(r.ahead, at, at+len(pingFrame)))
	default:
		copy(r.buf[len(pingFrame):], r.buf[:at])
		r.consume(len(pingFrame))
	}
	r.window.ChargeCredits(1)
	r.send(&Frames{ReceivedAt: now, Frames: []connection.Frame{{Xid: wire.XidPing, Op: wire.OpPing, Request: &wire.Ping{}}}})
}

// findPing returns the offset of a ping in the buffer followed by r.ahead, or -1. It skips one that lies in both.
func (r *reader) findPing() int {
	buffered := r.buf[:r.filled]
	end := len(buffered) + len(r.ahead)
	head := make([]byte, len(pingFrame))
	for at := 0; at+len(head) <= end; at += lengthPrefixSize + int(min(binary.BigEndian.Uint32(head), uint32(end))) {
		n := copy(head, buffered[min(at, len(buffered)):])
		copy(head[n:], r.ahead[max(0, at-len(buffered)):])
		if isInOnePart := n == 0 || n == len(head); isInOnePart && bytes.Equal(head, pingFrame) {
			return at
		}
	}
	return -1
}
