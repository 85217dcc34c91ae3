package tlsserver

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"troupe/actors/internal/security/revocation"
	"troupe/wire"
)

// Conn is a client's TLS connection after the handshake. While HasNoBufferedData is true, the reader may wait for the
// socket in a poller. Write never blocks: it only encrypts its data, into TLS records of their own, which Flush hands
// to the caller.
type Conn struct {
	*tls.Conn
	transport           *recordConn
	ids                 []wire.ID
	certificate         *revocation.Accepted
	mayHaveBufferedData bool        // crypto/tls may hold unread data from the last record
	writing             atomic.Bool // a write is in progress, so Close must not send close_notify
}

// newConn prepares the server's side of a handshake.
func newConn(tcp net.Conn, config *tls.Config) (*Conn, error) {
	l, err := newLine(tcp)
	if err != nil {
		return nil, err
	}
	return &Conn{Conn: tls.Server(l, config), transport: l}, nil
}

// Identities returns the identities that the client's certificate proves.
func (c *Conn) Identities() []wire.ID { return c.ids }

// Certificate returns the client's certificate, or nil if it has presented none.
func (c *Conn) Certificate() *revocation.Accepted { return c.certificate }

// Socket returns the underlying TCP connection, on which the caller writes encrypted data and waits for input.
func (c *Conn) Socket() net.Conn { return c.transport.Conn }

// Read reads the data that has arrived, from several records if they came together.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	return c.readRest(b, n, err)
}

// ReadAvailable is like Read, but returns 0 instead of waiting for a record.
func (c *Conn) ReadAvailable(b []byte) (int, error) {
	for {
		if n, err := c.readRest(b, 0, nil); n > 0 || err != nil {
			return n, err
		}
		switch err := c.transport.fillBuffer(false); {
		case errors.Is(err, errWouldBlock):
			return 0, nil
		case err != nil:
			return 0, err
		}
	}
}

// readRest fills b[n:] with the records that have arrived, unless the read of b[:n] has failed.
func (c *Conn) readRest(b []byte, n int, err error) (int, error) {
	c.transport.nonBlocking = true
	for err == nil && n < len(b) {
		var more int
		more, err = c.Conn.Read(b[n:])
		n += more
	}
	c.transport.nonBlocking = false
	c.mayHaveBufferedData = n == len(b)
	if errors.Is(err, errWouldBlock) {
		err = nil
	}
	return n, err
}

// HasNoBufferedData reports whether all received data has been read.
func (c *Conn) HasNoBufferedData() bool { return !c.mayHaveBufferedData && c.transport.isDrained() }

// WaitReadable waits until there is data to read. It needs no buffer meanwhile.
func (c *Conn) WaitReadable() error {
	if !c.HasNoBufferedData() {
		return nil
	}
	return c.transport.fill()
}

// Flush gives the records of all writes since the last Flush to the callback, which must write them to the socket in the
// order of the calls to Flush. Flush itself never blocks.
func (c *Conn) Flush(pass func([]byte) error) error { return c.transport.release(pass) }

// SetWriteInProgress records whether a write is in progress or incomplete, in which case Close sends no close_notify.
func (c *Conn) SetWriteInProgress(is bool) { c.writing.Store(is) }

// Close closes the connection. It sends close_notify if that does not block.
func (c *Conn) Close() error {
	if !c.writing.Swap(true) {
		_ = errors.Join(c.Conn.CloseWrite(), c.transport.SetWriteDeadline(time.Time{}), // CloseWrite leaves an expired write deadline, which is cleared here
			c.transport.release(c.transport.writeNonBlocking)) // best effort: the connection closes with or without close_notify
	}
	return c.transport.Conn.Close()
}

// errWouldBlock is returned by a non-blocking read without data. It is temporary, so the TLS connection stays usable.
var errWouldBlock = wouldBlockError{}

type wouldBlockError struct{}

func (wouldBlockError) Error() string   { return "nothing to read yet" }
func (wouldBlockError) Timeout() bool   { return true }
func (wouldBlockError) Temporary() bool { return true }

var _ net.Error = wouldBlockError{}

// handshakeRecord is the first byte that a client with TLS sends.
const handshakeRecord = 0x16

// SniffTLS waits for the first byte from a client, which shows whether the client speaks TLS. It does not consume the
// byte.
func SniffTLS(c net.Conn) (bool, error) {
	sc, ok := c.(syscall.Conn)
	if !ok {
		return false, errors.New("no socket")
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return false, err
	}
	var b [1]byte
	var n int
	var failed error
	waited := raw.Read(func(fd uintptr) bool {
		for {
			n, _, failed = syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
			if !errors.Is(failed, syscall.EINTR) {
				return !errors.Is(failed, syscall.EAGAIN)
			}
		}
	})
	switch {
	case waited != nil:
		return false, waited
	case failed != nil:
		return false, os.NewSyscallError("recvfrom", failed)
	case n == 0:
		return false, errNoHello
	}
	return b[0] == handshakeRecord, nil
}

// errNoHello means that a client closed the connection without sending anything.
var errNoHello = errors.New("the client closed the connection without sending anything")
