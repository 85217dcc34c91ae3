package session

import (
	"bytes"
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"troupe/actors/internal/clientconn/session/compression"
	"troupe/actors/internal/sys/nonblock"
	"troupe/actors/security/tlsserver"
)

// minDrainTimeout is how long a client may read nothing of its pending output before it is disconnected, unless its
// session timeout is longer.
const minDrainTimeout = 30 * time.Second

// drainPollInterval is how often a blocked write is tried again. The kernel reports a socket as writable only when a
// third of its buffer is free, which can take a slow reader longer than its session timeout.
const drainPollInterval = 500 * time.Millisecond

// maxPendingOutput is the number of buffered bytes at which the outbox accepts no more.
const maxPendingOutput = 128 << 10

// outbox writes to a socket without blocking the actor. If the socket does not take everything at
// once, a goroutine writes the rest, and later writes wait for that.
type outbox struct {
	conn        net.Conn
	raw         syscall.RawConn // nil if the connection has no file descriptor; the goroutine then does all writes
	tlsConn     *tlsserver.Conn // encrypts what is written to conn; nil without TLS
	send        func(any)       // sends a message to the actor
	timeout     time.Duration   // how long the client may read nothing
	compress    bool            // the client has asked for compression
	draining    bool            // the writer goroutine is running
	ownedBytes  []byte          // the outbox's own copy of the bytes that the writer goroutine is writing
	sharedBytes int             // bytes that the writer goroutine is writing from shared memory, without a copy
	next        []byte          // output queued until the writer goroutine has finished
}

func newOutbox(conn net.Conn, send func(any)) *outbox {
	o := &outbox{conn: conn, send: send, timeout: minDrainTimeout}
	if s, ok := conn.(*tlsserver.Conn); ok {
		o.tlsConn, o.conn = s, s.Socket()
	}
	o.raw = nonblock.RawConn(o.conn)
	return o
}

// hasRoom reports whether the outbox accepts more output.
func (o *outbox) hasRoom() bool { return !o.draining || len(o.next) < maxPendingOutput }

// write compresses and encrypts b as the connection requires, and writes it without blocking, in one system call. The
// caller may reuse b. If b has parts of several messages, ends has the offsets at which a message ends.
//
// Each message ends its compressed block and its TLS record. kazoo and ClickHouse read one message each time that their
// socket is readable, so a second message in the same record or block would wait there until more data arrives.
func (o *outbox) write(b []byte, ends ...int) error {
	if o.tlsConn == nil && !o.compress {
		return o.writeEncoded(b)
	}
	var blocks []byte
	for start := 0; start < len(b); {
		end := len(b)
		if len(ends) > 0 {
			end, ends = ends[0], ends[1:]
		}
		message := b[start:end]
		start = end
		if o.compress {
			from := len(blocks)
			blocks = compression.AppendBlock(blocks, message)
			message = blocks[from:]
		}
		if o.tlsConn != nil {
			if _, err := o.tlsConn.Write(message); err != nil {
				return err
			}
		}
	}
	if o.tlsConn != nil {
		return o.tlsConn.Flush(o.writeEncoded)
	}
	return o.writeEncoded(blocks)
}

// isPlain reports whether the connection is a socket without TLS or compression, which writeShared requires.
func (o *outbox) isPlain() bool { return o.raw != nil && o.tlsConn == nil && !o.compress }

// writeShared writes several buffers with one writev call. If the socket does not accept everything, a goroutine writes
// the rest: the first and the last buffer are copied for it, and the others must never change. It requires that isPlain
// is true and that no writer goroutine is running.
func (o *outbox) writeShared(parts net.Buffers) error {
	var n int
	var err error
	waitErr := o.raw.Write(func(fd uintptr) bool {
		n, err = nonblock.WriteParts(fd, parts)
		return true
	})
	if err = errors.Join(err, waitErr); err != nil {
		return err
	}
	for i, p := range parts {
		sent := min(n, len(p))
		n, parts[i], o.sharedBytes = n-sent, p[sent:], o.sharedBytes+len(p)-sent
	}
	if last := len(parts) - 1; o.sharedBytes > 0 {
		parts[0], parts[last] = bytes.Clone(parts[0]), bytes.Clone(parts[last])
		o.drainParts(parts...)
	}
	return nil
}

// writeEncoded writes bytes that are ready for the wire. What the socket does not accept immediately is copied, and written in
// the background.
func (o *outbox) writeEncoded(b []byte) error {
	if o.draining {
		o.next = append(o.next, b...)
		return nil
	}
	n, err := o.writeNonBlocking(b)
	if err != nil || n == len(b) {
		return err
	}
	o.drain(append([]byte(nil), b[n:]...))
	return nil
}

// writeNonBlocking writes as much as the socket accepts at once.
func (o *outbox) writeNonBlocking(b []byte) (n int, err error) {
	if o.raw == nil {
		return 0, nil
	}
	w := writeAttempts.Get().(*writeAttempt)
	w.unwritten = b
	waitErr := o.raw.Write(w.run)
	n, err = len(b)-len(w.unwritten), w.err
	w.unwritten, w.err = nil, nil
	writeAttempts.Put(w)
	return n, errors.Join(err, waitErr)
}

// writeAttempt is the state of one non-blocking write. It is pooled, because a closure for syscall.RawConn.Write would
// cost three allocations per reply.
type writeAttempt struct {
	unwritten []byte // the bytes that the socket has not accepted
	err       error
	run       func(fd uintptr) bool // the method value w.write
}

var writeAttempts = sync.Pool{New: func() any {
	w := new(writeAttempt)
	w.run = w.write
	return w
}}

// write writes until the socket is full. It returns true, so that syscall.RawConn.Write does not wait.
func (w *writeAttempt) write(fd uintptr) bool {
	w.unwritten, w.err = nonblock.Write(fd, w.unwritten)
	return true
}

// drain starts a goroutine that writes b to the socket, and then sends SocketWritten to the actor.
func (o *outbox) drain(b []byte) {
	o.ownedBytes = b
	o.drainParts(b)
}

func (o *outbox) drainParts(parts ...[]byte) {
	o.draining = true
	if o.tlsConn != nil {
		o.tlsConn.SetWriteInProgress(true)
	}
	timeout := o.timeout
	go func() { o.send(&SocketWritten{o.writeAll(parts, timeout)}) }()
}

// writeAll blocks until the socket has accepted all parts, or has accepted nothing for the timeout. While the client is
// reading, it is reported alive, since its pings are not read until its backlog shrinks.
func (o *outbox) writeAll(parts [][]byte, timeout time.Duration) error {
	progressAt := time.Now()
	aliveSentAt := progressAt
	for _, b := range parts {
		for len(b) > 0 {
			began, wait := time.Now(), timeout
			if o.raw != nil {
				wait = min(drainPollInterval, timeout/4)
			}
			if err := o.conn.SetWriteDeadline(began.Add(wait)); err != nil {
				return err
			}
			n, err := o.writeSome(b)
			// Only an attempt that began after the timeout counts, since this process may have been paused.
			if errors.Is(err, os.ErrDeadlineExceeded) && o.raw != nil && began.Sub(progressAt) < timeout {
				continue
			}
			if err != nil {
				return err
			}
			b, progressAt = b[n:], time.Now()
			if progressAt.Sub(aliveSentAt) >= drainPollInterval {
				aliveSentAt = progressAt
				o.send(&ClientAlive{At: progressAt})
			}
		}
	}
	return o.conn.SetWriteDeadline(time.Time{}) // clear the deadline, which would otherwise apply to later writes
}

// writeSome blocks until the socket accepts part of b, which shows that the client is reading.
func (o *outbox) writeSome(b []byte) (n int, err error) {
	if o.raw == nil {
		n, err = o.conn.Write(b[:min(len(b), 1<<20)])
		if n > 0 && errors.Is(err, os.ErrDeadlineExceeded) {
			err = nil // the client reads, but slowly
		}
		return n, err
	}
	waitErr := o.raw.Write(func(fd uintptr) bool {
		n, err = syscall.Write(int(fd), b)
		return !errors.Is(err, syscall.EAGAIN)
	})
	if waitErr != nil || errors.Is(err, syscall.EINTR) {
		err = nil
	}
	return max(n, 0), errors.Join(err, waitErr)
}

// onDrained handles the end of the writer goroutine, and starts another if output is queued. Two buffers alternate, so
// that a long reply does not keep allocating; both are released once nothing is left to write.
func (o *outbox) onDrained(err error) error {
	written, next := o.ownedBytes[:0], o.next
	o.draining, o.ownedBytes, o.sharedBytes, o.next = false, nil, 0, nil
	if o.tlsConn != nil {
		o.tlsConn.SetWriteInProgress(err != nil)
	}
	if err == nil && len(next) > 0 {
		if cap(written) <= 4*maxPendingOutput {
			o.next = written
		}
		o.drain(next)
	}
	return err
}
