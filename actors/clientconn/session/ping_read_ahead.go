package session

import (
	"bytes"
	"encoding/binary"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/wire"
)

// kazoo 2.11 drops a connection whose ping stays unanswered, even while other replies arrive. So the ping of a
// rate-limited client overtakes its backlog, provided that the backlog fits into the largest read buffer.

// pingFrame is a ping as every client library sends it.
var pingFrame = func() []byte {
	var e wire.Encoder
	e.RequestFrame(wire.XidPing, &wire.Ping{})
	return e.Bytes()
}()

// readAhead adds to the buffer what has arrived, without waiting.
func (r *reader) readAhead() {
	switch {
	case r.raw == nil || r.filled >= maxPooledBuffer:
		return
	case r.pooledBuffer == nil:
		r.setBuffer(getBuffer(initialBuffer))
	case r.filled == len(r.buf):
		r.grow(2 * len(r.buf))
	}
	// The errors are dropped: the next blocking read fails too, after the buffered requests have been served.
	var n int
	if free := r.buf[r.filled:]; r.tlsConn != nil {
		n, _ = r.tlsConn.ReadAvailable(free)
	} else {
		_ = r.raw.Control(func(fd uintptr) { n, _, _ = readNonBlocking(fd, free) })
	}
	r.filled += n
	r.bytesRead += int64(n)
	switch r.filled {
	case 0:
		r.consume(0) // returns the buffer
	case len(r.buf):
		r.readAhead()
	}
}

// forwardPing takes the first ping out of the buffer, and sends it to the actor without admission control.
func (r *reader) forwardPing(now time.Time) {
	if r.raw == nil { // a dialect may attach state to each frame
		return
	}
	for at := 0; at+len(pingFrame) <= r.filled; {
		if !bytes.HasPrefix(r.buf[at:], pingFrame) {
			at += lengthPrefixSize + int(min(binary.BigEndian.Uint32(r.buf[at:]), uint32(r.filled)))
			continue
		}
		copy(r.buf[len(pingFrame):], r.buf[:at])
		r.consume(len(pingFrame))
		r.window.ChargeCredits(1)
		r.send(&Frames{ReceivedAt: now, Frames: []connection.Frame{{Xid: wire.XidPing, Op: wire.OpPing, Request: &wire.Ping{}}}})
		return
	}
}
