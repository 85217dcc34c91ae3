package quorumport

import (
	"errors"
	"io"
	"net"
	"syscall"

	"troupe/actors/internal/sys/nonblock"
)

// socketReader reads a socket as net.TCPConn does, but with package nonblock. One goroutine at a time may use it.
type socketReader struct {
	raw       syscall.RawConn
	tryReadFn func(fd uintptr) bool // the method value r.tryRead, allocated once

	// The argument and the results of tryRead.
	buffer []byte
	n      int
	err    error
}

// newSocketReader returns c itself if it has no file descriptor.
func newSocketReader(c net.Conn) io.Reader {
	r := &socketReader{raw: nonblock.RawConn(c)}
	if r.raw == nil {
		return c
	}
	r.tryReadFn = r.tryRead
	return r
}

// Read implements io.Reader.
func (r *socketReader) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	r.buffer = b
	err := r.raw.Read(r.tryReadFn)
	r.buffer = nil
	switch {
	case err != nil:
		if op, ok := errors.AsType[*net.OpError](err); ok {
			op.Op = "read" // "raw-read" would appear in the log
		}
		return 0, err
	case r.err != nil && r.err != io.EOF:
		return 0, &net.OpError{Op: "read", Net: "tcp", Err: r.err}
	}
	return r.n, r.err
}

// tryRead returns false if no data have arrived, so that syscall.RawConn.Read waits for some.
func (r *socketReader) tryRead(fd uintptr) bool {
	r.n, r.err = nonblock.Read(fd, r.buffer)
	return r.n > 0 || r.err != nil
}
