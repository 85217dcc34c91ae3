package client

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"troupe/wire"
)

const readBuffer = 64 << 10

// Reply is the outcome of a call. In a callback it is valid until the callback returns; Keep
// returns a copy that stays valid.
type Reply struct {
	wire.ReplyHeader
	op      wire.OpCode
	body    []byte
	chroot  string
	lostErr error
}

// Err returns nil if the request succeeded, its wire.ErrorCode if it failed, an error that
// wraps ErrConnectionLost if there was no reply, and ErrTooLong if the reply was skipped.
func (r *Reply) Err() error {
	if r.lostErr != nil {
		return r.lostErr
	}
	if r.ReplyHeader.Err != wire.OK {
		return r.ReplyHeader.Err
	}
	return nil
}

// Body decodes the reply's body; it is nil for operations that have none. Byte slices in it are
// valid as long as the reply.
func (r *Reply) Body() (wire.Body, error) {
	if err := r.Err(); err != nil {
		return nil, err
	}
	body, err := wire.DecodeReply(r.op, wire.NewDecoder(r.body))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	return stripBody(r.chroot, r.op, body), nil
}

// Keep returns a deep copy of the reply, which stays valid after the callback has returned.
func (r Reply) Keep() Reply {
	r.body = bytes.Clone(r.body)
	return r
}

// socketSource is the io.Reader under the connection's read buffer. Before each read, it wakes the writer goroutine to send
// the requests that callbacks have queued. A read fails after two thirds of the session timeout, which leaves time to
// reconnect.
type socketSource struct {
	conn   *Conn
	socket net.Conn // below TLS, if there is any
}

func (s socketSource) Read(p []byte) (int, error) {
	s.conn.setReading(false)
	if err := s.socket.SetReadDeadline(time.Now().Add(s.conn.timeout * 2 / 3)); err != nil {
		return 0, err
	}
	n, err := s.socket.Read(p)
	s.conn.setReading(true)
	return n, err
}

// tlsTransport is the socket below crypto/tls, whose source of data can be replaced.
type tlsTransport struct {
	net.Conn
	in io.Reader
}

func (t *tlsTransport) Read(p []byte) (int, error) { return t.in.Read(p) }

// frameSource returns the stream of the server's frames. Servers send each frame in its own TLS record, and crypto/tls
// returns one record at a time. So the socketSource goes below TLS, or each reply would cause a read and a write.
func (c *Conn) frameSource() io.Reader {
	if secured, ok := c.socket.(*tls.Conn); ok {
		if t, ok := secured.NetConn().(*tlsTransport); ok {
			t.in = bufio.NewReaderSize(socketSource{c, t.Conn}, readBuffer)
			return secured
		}
	}
	return socketSource{c, c.socket}
}

// setReading records whether the reader goroutine is handling replies, and wakes the writer goroutine when it is done.
func (c *Conn) setReading(reading bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reading = reading
	if !reading {
		c.wakeLocked()
	}
}

// read handles the server's frames until the connection ends, and then ends the calls that have no
// reply.
func (c *Conn) read() {
	defer close(c.done)
	in := bufio.NewReaderSize(c.frameSource(), readBuffer)
	var err error
	for err == nil {
		err = c.readFrame(in)
	}
	c.fail(err)
	c.mu.Lock()
	lost := fmt.Errorf("%w: %w", ErrConnectionLost, c.lostErr)
	orphans := append(c.pending.drain(), c.outOfOrder...)
	c.outOfOrder = nil
	c.mu.Unlock()
	for _, o := range orphans {
		o.done(Reply{op: o.op, lostErr: lost})
	}
}

// readFrame reads and handles one frame. It copies a frame only if that does not fit into the
// buffer.
func (c *Conn) readFrame(in *bufio.Reader) error {
	head, err := in.Peek(4)
	if err != nil {
		return err
	}
	size := int(binary.BigEndian.Uint32(head))
	if size > c.opts.MaxFrame && c.awaitsKeeper() {
		return c.skipOversized(in, size)
	}
	if size > c.opts.MaxFrame {
		return fmt.Errorf("%w: a reply of %d bytes exceeds the client's limit of %d, as the names of very many children can", ErrProtocol, size, c.opts.MaxFrame)
	}
	if size < wire.ReplyHeaderSize {
		return fmt.Errorf("%w: the server sent a frame with an invalid length of %d bytes", ErrProtocol, size)
	}
	if 4+size > readBuffer {
		frame := make([]byte, 4+size)
		if _, err := io.ReadFull(in, frame); err != nil {
			return err
		}
		return c.handle(frame[4:])
	}
	frame, err := in.Peek(4 + size)
	if err != nil {
		return err
	}
	if err := c.handle(frame[4:]); err != nil {
		return err
	}
	_, err = in.Discard(4 + size)
	return err
}

// awaitsKeeper reports whether the oldest pending call is one of ClickHouse Keeper's extension operations.
func (c *Conn) awaitsKeeper() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	first, ok := c.pending.peek()
	return ok && first.op.OfKeeper()
}

// skipOversized discards an oversized reply of the given length, and fails its call with ErrTooLong.
func (c *Conn) skipOversized(in *bufio.Reader, size int) error {
	head, err := in.Peek(4 + wire.ReplyHeaderSize)
	if err != nil {
		return err
	}
	header := wire.NewDecoder(head[4:]).ReplyHeader()
	if _, err := in.Discard(4 + size); err != nil {
		return err
	}
	call, err := c.takePending(header.Xid)
	if err == nil {
		call.done(Reply{ReplyHeader: header, op: call.op, lostErr: ErrTooLong})
	}
	return err
}

// handle dispatches a frame from the server: a reply completes its pending call, and a watch event goes to OnEvent.
func (c *Conn) handle(frame []byte) error {
	d := wire.NewDecoder(frame)
	header := d.ReplyHeader()
	if header.Xid == wire.XidWatchEvent {
		event := d.WatchEvent()
		if err := d.Err(); err != nil {
			return fmt.Errorf("%w: cannot decode a watch event: %w", ErrProtocol, err)
		}
		event.Path, event.Zxid = stripPath(c.opts.Chroot, event.Path), header.Zxid
		c.opts.OnEvent(*event)
		return nil
	}
	call, err := c.takePending(header.Xid)
	if err != nil && header.Xid == wire.XidPing {
		return nil // ignore a ping reply without a pending ping: a busy server may send it early
	}
	if err != nil {
		return err
	}
	// Track the highest zxid. Ignore 0, which comes with auth replies, and -1, which comes with errors before any
	// transaction.
	if z := uint64(header.Zxid); int64(z) > 0 && z > c.lastZxid.Load() {
		c.lastZxid.Store(z)
	}
	call.done(Reply{ReplyHeader: header, op: call.op, body: d.Rest(), chroot: c.opts.Chroot})
	return nil
}

// takePending removes and returns the pending call that a reply answers: the oldest call or, for a special xid such as a
// ping's, the oldest call with that xid.
func (c *Conn) takePending(xid wire.Xid) (call, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if first, ok := c.pending.peek(); ok && first.xid == xid {
		c.pending.pop()
		return first, nil
	}
	for i, a := range c.outOfOrder {
		if a.xid == xid {
			c.outOfOrder = append(c.outOfOrder[:i], c.outOfOrder[i+1:]...)
			return a, nil
		}
	}
	return call{}, fmt.Errorf("%w: the server's reply to xid %d is out of order", ErrProtocol, xid)
}

// callQueue is a queue of pending calls, implemented as a growing ring buffer.
type callQueue struct {
	ring   []call
	head   int
	length int
}

func (f *callQueue) push(c call) {
	if f.length == len(f.ring) {
		ring := make([]call, max(16, 2*len(f.ring)))
		n := copy(ring, f.ring[f.head:])
		copy(ring[n:], f.ring[:f.head])
		f.ring, f.head = ring, 0
	}
	f.ring[(f.head+f.length)&(len(f.ring)-1)] = c
	f.length++
}

func (f *callQueue) peek() (call, bool) {
	if f.length == 0 {
		return call{}, false
	}
	return f.ring[f.head], true
}

func (f *callQueue) pop() {
	f.ring[f.head] = call{}
	f.head = (f.head + 1) & (len(f.ring) - 1)
	f.length--
}

// drain removes all calls and returns them, oldest first.
func (f *callQueue) drain() []call {
	all := make([]call, 0, f.length)
	for f.length > 0 {
		first, _ := f.peek()
		f.pop()
		all = append(all, first)
	}
	return all
}
