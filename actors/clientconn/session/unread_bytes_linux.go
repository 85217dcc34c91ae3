package session

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// unreadBytes returns the number of bytes in a socket's receive buffer, and reports whether that is known.
func unreadBytes(socket syscall.RawConn) (int64, bool) { return queueLength(socket, unix.SIOCINQ) }

// unackedBytes returns the number of bytes in a socket's send buffer, or 0 if the socket is closed.
func unackedBytes(socket syscall.RawConn) int64 {
	n, _ := queueLength(socket, unix.SIOCOUTQ)
	return n
}

func queueLength(socket syscall.RawConn, queue uint) (int64, bool) {
	if socket == nil {
		return 0, false
	}
	var n int
	var failed error
	err := socket.Control(func(fd uintptr) { n, failed = unix.IoctlGetInt(int(fd), queue) })
	return int64(n), err == nil && failed == nil
}
