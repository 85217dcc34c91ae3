package tlsserver

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
)

const (
	recordHeader    = 5
	chunkSize       = 32 << 10  // enough for the longest record, or for many short ones
	maxPooledBuffer = 256 << 10 // maximum size of a pooled buffer
)

// recordConn is the net.Conn underneath crypto/tls. Read returns at most one TLS record, so that crypto/tls never
// buffers part of the next and the poller can tell whether data is pending. It holds no buffer while idle. After the
// handshake, it buffers the ciphertext that crypto/tls writes, for the caller to send.
type recordConn struct {
	net.Conn
	raw              syscall.RawConn
	in               *[]byte
	start, end       int  // bounds of the unread data in the buffer
	recordRemaining  int  // bytes of the current TLS record that crypto/tls has not read yet
	nonBlocking      bool // non-blocking mode: Read returns only buffered data
	alerts           *rejectionAlert
	beforeFirstWrite func() // called once, when the server answers the client's hello; may be nil

	mu        sync.Mutex
	buffering bool    // buffer what crypto/tls writes, instead of sending it
	out       *[]byte // the buffered output
}

var (
	readBufferPool  = sync.Pool{New: func() any { b := make([]byte, chunkSize); return &b }}
	writeBufferPool = sync.Pool{New: func() any { return new([]byte) }}
)

func newLine(c net.Conn) (*recordConn, error) {
	sc, ok := c.(syscall.Conn)
	if !ok {
		return nil, errors.New("no socket")
	}
	raw, err := sc.SyscallConn()
	return &recordConn{Conn: c, raw: raw}, err
}

// Read implements net.Conn for TLS.
func (l *recordConn) Read(b []byte) (int, error) {
	for l.recordRemaining == 0 && l.end-l.start < recordHeader || l.start == l.end {
		if l.nonBlocking {
			return 0, errWouldBlock
		}
		if err := l.fill(); err != nil {
			return 0, err
		}
	}
	if l.recordRemaining == 0 {
		l.recordRemaining = recordHeader + int(binary.BigEndian.Uint16((*l.in)[l.start+3:]))
	}
	n := copy(b, (*l.in)[l.start:min(l.end, l.start+l.recordRemaining)])
	l.start += n
	l.recordRemaining -= n
	if l.start == l.end {
		l.releaseReadBuffer()
	}
	return n, nil
}

// isDrained reports whether TLS has consumed everything that was read from the socket.
func (l *recordConn) isDrained() bool { return l.recordRemaining == 0 && l.start == l.end }

func (l *recordConn) releaseReadBuffer() {
	if l.in != nil {
		readBufferPool.Put(l.in)
	}
	l.in, l.start, l.end = nil, 0, 0
}

// fill reads from the socket, and waits for data.
func (l *recordConn) fill() error { return l.fillBuffer(true) }

// fillBuffer reads from the socket. If there is no data, it waits or returns errWouldBlock.
func (l *recordConn) fillBuffer(mayWait bool) error {
	if l.start > 0 {
		l.end = copy(*l.in, (*l.in)[l.start:l.end])
		l.start = 0
	}
	var n int
	var failed error
	waited := l.raw.Read(func(fd uintptr) bool {
		if l.in == nil {
			l.in = readBufferPool.Get().(*[]byte)
		}
		n, failed = readNonBlocking(fd, (*l.in)[l.end:])
		if !errors.Is(failed, syscall.EAGAIN) {
			return true
		}
		if l.end == 0 {
			l.releaseReadBuffer()
		}
		return !mayWait
	})
	l.end += max(n, 0)
	switch {
	case waited != nil:
		return waited
	case errors.Is(failed, syscall.EAGAIN):
		return errWouldBlock
	case failed != nil:
		return os.NewSyscallError("read", failed)
	case n == 0:
		return io.EOF
	}
	return nil
}

func readNonBlocking(fd uintptr, b []byte) (n int, err error) {
	for {
		n, err = syscall.Read(int(fd), b)
		if !errors.Is(err, syscall.EINTR) {
			return n, err
		}
	}
}

// writeNonBlocking makes one non-blocking write to the socket, and drops whatever does not fit.
func (l *recordConn) writeNonBlocking(b []byte) error {
	var failed error
	waited := l.raw.Write(func(fd uintptr) bool {
		_, failed = syscall.Write(int(fd), b)
		return true
	})
	return errors.Join(failed, waited)
}

// Write implements net.Conn for TLS.
func (l *recordConn) Write(b []byte) (int, error) {
	l.mu.Lock()
	if !l.buffering {
		if l.beforeFirstWrite != nil {
			l.beforeFirstWrite()
			l.beforeFirstWrite = nil
		}
		l.mu.Unlock()
		return l.Conn.Write(l.alerts.substitute(b))
	}
	defer l.mu.Unlock()
	if l.out == nil {
		l.out = writeBufferPool.Get().(*[]byte)
	}
	*l.out = append(*l.out, b...)
	return len(b), nil
}

// startBuffering makes recordConn buffer what TLS writes from now on.
func (l *recordConn) startBuffering() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.buffering = true
	l.alerts = nil // the handshake is over, so forget the TLS secret that was kept for alerts
}

// release gives the buffered TLS output to the callback, and empties the buffer.
func (l *recordConn) release(pass func([]byte) error) error {
	l.mu.Lock()
	out := l.out
	l.out = nil
	l.mu.Unlock()
	if out == nil {
		return nil
	}
	err := pass(*out)
	*out = (*out)[:0]
	if cap(*out) <= maxPooledBuffer {
		writeBufferPool.Put(out)
	}
	return err
}
