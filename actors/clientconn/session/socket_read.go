package session

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// readAtLeast reads until the buffer has at least n bytes. The buffer grows with the bytes that have arrived, and not with the
// length that the client has announced.
func (r *reader) readAtLeast(n int) error {
	for r.filled < n {
		if err := r.read(); err != nil {
			return err
		}
	}
	return nil
}

// read reads at least one byte from the socket. For a large frame, the buffer has exactly the frame's size, so that no
// bytes of the next frame are read into it.
func (r *reader) read() error {
	switch {
	case r.pooledBuffer == nil && len(r.ahead) > 0:
		r.setBuffer(getBuffer(r.size))
	case r.pooledBuffer == nil && r.tlsConn != nil:
		if err := r.tlsConn.WaitReadable(); err != nil {
			return err
		}
		r.setBuffer(getBuffer(r.size))
	case r.pooledBuffer == nil && r.raw != nil:
		return r.waitAndRead()
	case r.pooledBuffer == nil:
		r.setBuffer(getBuffer(r.size))
	case r.filled == len(r.buf) && r.upload != nil:
		r.grow(r.upload.size) // memory for the whole frame is already reserved
	case r.filled == len(r.buf):
		r.grow(2 * len(r.buf))
	case len(r.buf) < r.size && r.upload == nil:
		r.grow(r.size)
	}
	if len(r.ahead) > 0 {
		n := copy(r.buf[r.filled:], r.ahead)
		r.filled += n
		r.setAhead(r.ahead[n:])
		return nil
	}
	n, err := r.conn.Read(r.buf[r.filled:])
	r.filled += n
	r.adaptBufferSize()
	if n > 0 {
		return nil
	}
	return err
}

// adaptBufferSize chooses the size of the next buffer. One read should get everything that the client has sent
// together, since each read and each message to the actor costs as much as several requests. A large frame
// does not change the size.
func (r *reader) adaptBufferSize() {
	switch size := len(r.buf); {
	case r.upload != nil:
	case r.filled == size:
		r.size = max(r.size, min(2*size, maxPooledBuffer))
	case r.filled < size/8:
		r.size = max(size/2, initialBuffer)
	}
}

// waitAndRead blocks until the socket is readable, and then reads. It holds no buffer while it waits, to save memory.
func (r *reader) waitAndRead() error {
	if err := r.raw.Read(r.attemptFunc); err != nil {
		return err
	}
	return r.lastReadErr
}

// readOnce does one non-blocking read into a pooled buffer. It returns false if no data has arrived yet.
func (r *reader) readOnce(fd uintptr) (done bool) {
	b := getBuffer(r.size)
	r.filled, done, r.lastReadErr = readNonBlocking(fd, b.bytes)
	if r.filled == 0 {
		putBuffer(b)
		return done
	}
	r.setBuffer(b)
	r.adaptBufferSize()
	return true
}

// readNonBlocking reads from a socket without blocking. done is false if no data has arrived yet.
func readNonBlocking(fd uintptr, b []byte) (n int, done bool, err error) {
	for {
		n, err = syscall.Read(int(fd), b)
		switch {
		case err == nil && n > 0:
			return n, true, nil
		case err == nil:
			return 0, true, io.EOF
		case errors.Is(err, syscall.EAGAIN):
			return 0, false, nil
		case !errors.Is(err, syscall.EINTR):
			return 0, true, os.NewSyscallError("read", err)
		}
	}
}

// setBuffer makes b the reader's buffer.
func (r *reader) setBuffer(b *buffer) {
	r.pooledBuffer, r.buf = b, b.bytes
}

// grow replaces the buffer by a larger one with the same data.
func (r *reader) grow(size int) {
	b := getBuffer(size)
	copy(b.bytes, r.buf[:r.filled])
	putBuffer(r.pooledBuffer)
	r.setBuffer(b)
	r.size = min(size, maxPooledBuffer)
}

// consume removes the first n bytes from the buffer, and returns the buffer to its pool if that leaves it empty.
func (r *reader) consume(n int) {
	r.filled = copy(r.buf, r.buf[n:r.filled])
	if r.filled == 0 && r.pooledBuffer != nil {
		putBuffer(r.pooledBuffer)
		r.pooledBuffer, r.buf = nil, nil
	}
}
