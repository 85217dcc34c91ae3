// Package nonblock reads and writes the descriptors of non-blocking sockets, such as those that syscall.RawConn passes
// to its callbacks.
//
// On Linux, a short transfer is a raw system call. An ordinary one tells Go's scheduler that it may block, which wakes
// the runtime's monitor thread (sysmon), and on a busy machine often moves the caller's P to another thread.
//
// sysmon also preempts goroutines, and polls the network while no thread does. A loop that can stay busy without waking
// another goroutine, such as the reader of a client connection, must therefore make some ordinary system calls.
package nonblock

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
)

// RawConn returns the raw connection of c, or nil if c has no file descriptor.
func RawConn(c net.Conn) syscall.RawConn {
	if socket, ok := c.(syscall.Conn); ok {
		if raw, err := socket.SyscallConn(); err == nil {
			return raw
		}
	}
	return nil
}

// Read reads the data that have arrived. It returns 0 and no error if there are none, and io.EOF at the end of the stream.
func Read(fd uintptr, b []byte) (int, error) {
	for len(b) > 0 {
		switch n, err := read(fd, b); {
		case err == nil && n == 0:
			return 0, io.EOF
		case err == nil:
			return n, nil
		case errors.Is(err, syscall.EAGAIN):
			return 0, nil
		case !errors.Is(err, syscall.EINTR):
			return 0, os.NewSyscallError("read", err)
		}
	}
	return 0, io.ErrShortBuffer
}

// Write writes until the socket is full, and returns the bytes that it has not accepted.
func Write(fd uintptr, b []byte) (unwritten []byte, err error) {
	for len(b) > 0 {
		switch n, err := write(fd, b); {
		case err == nil:
			b = b[n:]
		case errors.Is(err, syscall.EAGAIN):
			return b, nil
		case !errors.Is(err, syscall.EINTR):
			return b, err
		}
	}
	return nil, nil
}
