package session

import (
	"errors"
	"syscall"
)

// hasHungUp reports whether the client has closed or reset a socket, and has left nothing to read. socket may be nil.
func hasHungUp(socket syscall.RawConn) (hungUp bool) {
	if socket == nil {
		return false
	}
	err := socket.Control(func(fd uintptr) {
		n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK) // Go's sockets do not block
		hungUp = err == nil && n == 0 || errors.Is(err, syscall.ECONNRESET)
	})
	return hungUp || err != nil
}
