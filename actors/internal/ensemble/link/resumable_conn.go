package link

import (
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"troupe/actors/ensemble/quorumport"
)

// resumableConn is a stream of bytes that can continue on a new connection: see reconnect.go. Each end counts the bytes, and
// retains those that it has written until the other end confirms them. One goroutine at a time reads. A write never blocks.
type resumableConn struct {
	first *segment

	current   atomic.Pointer[segment]
	received  atomic.Uint64
	isEnabled atomic.Bool
	resuming  sync.Mutex // held by the dialing end while it continues the stream, which it does for silence and for new credentials

	mu           sync.Mutex
	changed      sync.Cond // wakes a reader whose connection has failed
	unconfirmed  retainedBytes
	nonce        uint64 // of the link's frames from the dialing end
	attempt      uint64 // the number of the latest request to resume
	awaitsAnswer bool   // this end has sent a request, so the other end may have closed the current connection
	isClosed     bool
}

// segment is one connection of a resumableConn.
type segment struct {
	stream  io.ReadWriter // socket, or TLS on top of it
	socket  *quorumport.Socket
	isPlain bool      // stream has no TLS
	closer  io.Closer // for the first segment, it also ends the context of an accepted stream

	readBefore uint64 // what the sockets of all earlier segments have read

	// Only for the reader, once the segment is current.
	offset       uint64 // of the next byte from stream
	mayBeGivenUp bool   // nothing shows yet that the dialing end has received the answer to its request
}

// write writes bytes that never change. If that fails, so does the next read.
func (s *segment) write(parts [][]byte) {
	if s.isPlain {
		_ = s.socket.WriteShared(parts)
		return
	}
	for _, part := range parts {
		_, _ = s.stream.Write(part)
	}
}

var errCannotResume = errors.New("the peer does not know this link")

func newResumableConn(first *segment) *resumableConn {
	c := &resumableConn{first: first}
	c.changed.L = &c.mu
	c.current.Store(first)
	return c
}

// enable starts to retain the written bytes.
func (c *resumableConn) enable(nonce uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nonce = nonce
	c.isEnabled.Store(true)
}

// Read implements io.Reader. It skips the bytes that an earlier connection has delivered already.
func (c *resumableConn) Read(b []byte) (int, error) {
	for {
		s := c.current.Load()
		n, err := s.stream.Read(b)
		repeated := min(c.received.Load()-s.offset, uint64(n))
		s.offset += uint64(n)
		s.mayBeGivenUp = s.mayBeGivenUp && n == 0
		if repeated > 0 {
			n = copy(b, b[repeated:n])
		}
		if n > 0 { // the next read repeats an error
			c.received.Add(uint64(n))
			return n, nil
		}
		if err != nil {
			if err := c.awaitNext(s, err); err != nil {
				return 0, err
			}
		}
	}
}

// awaitNext returns nil once a failed connection is replaced, or the error that ends the stream. A connection that the peer has
// closed ends it at once, so that a crash is noticed without a timeout, unless that may be a step of resuming.
func (c *resumableConn) awaitNext(failed *segment, err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		mayResume := c.awaitsAnswer || failed.mayBeGivenUp || isPathFailure(err)
		switch {
		case c.isClosed:
			return net.ErrClosed
		case c.current.Load() != failed:
			return nil
		case !mayResume || !c.isEnabled.Load():
			return err
		}
		c.changed.Wait()
	}
}

// isPathFailure reports whether the kernel has given up retransmitting, which it may do before syncLimit.
func isPathFailure(err error) bool {
	return errors.Is(err, syscall.ETIMEDOUT) || errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH)
}

// write writes bytes, and refers to them until they are confirmed. They must never change.
func (c *resumableConn) write(parts [][]byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current.Load().write(parts)
	c.unconfirmed.append(parts)
	if !c.isEnabled.Load() {
		c.unconfirmed.dropBefore(c.unconfirmed.end)
	}
}

// confirm forgets the bytes before an offset. It returns false if not that many were written.
func (c *resumableConn) confirm(offset uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if offset > c.unconfirmed.end {
		return false
	}
	c.unconfirmed.dropBefore(offset)
	return true
}

// request returns the dialing end's next request. From then on, that end must repeat it until it calls onAnswer.
func (c *resumableConn) request() resumeRequest {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.attempt++
	c.awaitsAnswer = true
	return resumeRequest{Nonce: c.nonce, Attempt: c.attempt, Received: c.received.Load()}
}

// isAwaitingAnswer reports whether the dialing end has to repeat its request.
func (c *resumableConn) isAwaitingAnswer() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.awaitsAnswer
}

// onRequest moves the accepting end to the connection of a request, and answers on it. onValid is called before the first byte
// is read from that connection. After an error, nothing has changed.
func (c *resumableConn) onRequest(r resumeRequest, next *segment, onValid func()) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	isThisLink := c.isEnabled.Load() && r.Nonce == c.nonce
	if !isThisLink || r.Attempt <= c.attempt || r.Received > c.unconfirmed.end {
		return errCannotResume
	}
	onValid()
	c.attempt = r.Attempt
	c.unconfirmed.dropBefore(r.Received) // the old connection may have confirmed more since
	next.offset = c.received.Load()
	next.mayBeGivenUp = true
	writeFixed(next.stream, resumeAnswer{IsAccepted: true, Received: next.offset, ResendsFrom: c.unconfirmed.start})
	c.moveToLocked(next)
	return nil
}

// onAnswer moves the dialing end to the connection of an answer. After an error, it stays on the old one.
func (c *resumableConn) onAnswer(a resumeAnswer, next *segment) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.awaitsAnswer = false
	c.changed.Broadcast()
	leavesGap := a.ResendsFrom > c.received.Load() || a.Received < c.unconfirmed.start
	switch {
	case c.isClosed:
		return net.ErrClosed
	case !a.IsAccepted, leavesGap, a.Received > c.unconfirmed.end:
		return errCannotResume
	}
	c.unconfirmed.dropBefore(a.Received)
	next.offset = a.ResendsFrom
	c.moveToLocked(next)
	return nil
}

func (c *resumableConn) moveToLocked(next *segment) {
	next.readBefore = c.bytesRead()
	old := c.current.Swap(next)
	c.disconnect(old)
	c.changed.Broadcast()
	next.write(c.unconfirmed.parts)
}

// bytesRead returns how much the sockets have read, which grows even within a TLS record or among repeated bytes.
func (c *resumableConn) bytesRead() uint64 {
	s := c.current.Load()
	return s.readBefore + s.socket.BytesRead()
}

func (c *resumableConn) roundTrip() time.Duration { return c.current.Load().socket.RoundTrip() }

// disconnect closes a segment's connection, which may have failed already. Nothing depends on unsent data.
func (c *resumableConn) disconnect(s *segment) {
	if s == c.first {
		_ = s.socket.Close()
	} else {
		_ = s.closer.Close()
	}
}

// release ends the stream, but leaves the first segment's closer to Close.
func (c *resumableConn) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isClosed = true
	c.isEnabled.Store(false)
	c.unconfirmed.dropBefore(c.unconfirmed.end)
	c.changed.Broadcast()
	c.disconnect(c.current.Load())
}

// Close implements io.Closer.
func (c *resumableConn) Close() error {
	c.release()
	return c.first.closer.Close()
}
