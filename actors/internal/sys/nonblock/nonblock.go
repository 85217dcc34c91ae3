// Package nonblock writes to the descriptors of non-blocking sockets, such as those that syscall.RawConn passes to its
// callbacks.
package nonblock

import (
	"errors"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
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

// Write writes until the socket is full, and returns the bytes that it has not accepted.
func Write(fd uintptr, b []byte) (unwritten []byte, err error) {
	for len(b) > 0 {
		switch n, err := syscall.Write(int(fd), b); {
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

// maxParts is IOV_MAX: how many buffers one system call takes.
const maxParts = 1024

// WriteParts writes the concatenation of parts with one system call, and returns how many bytes the socket has accepted.
func WriteParts(fd uintptr, parts [][]byte) (int, error) {
	if len(parts) == 0 { // macOS would return EINVAL
		return 0, nil
	}
	n, err := unix.Writev(int(fd), parts[:min(len(parts), maxParts)])
	switch {
	case err == nil:
		return n, nil
	case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.EINTR):
		return 0, nil
	}
	return 0, err
}
