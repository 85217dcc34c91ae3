// Package deadport gives tests loopback addresses at which no server answers.
package deadport

import (
	"net"
	"strconv"
	"syscall"
	"testing"
	"time"
)

// boundSocket returns a socket with a port of its own, and its address.
func boundSocket(t testing.TB) (fd int, address string) {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(fd) })
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	return fd, net.JoinHostPort("127.0.0.1", strconv.Itoa(name.(*syscall.SockaddrInet4).Port))
}

// Closed returns an address that refuses connections. The test holds the port, so that no other
// process can get it and be dialed.
func Closed(t testing.TB) string {
	t.Helper()
	_, address := boundSocket(t)
	return address
}

// BlackHole returns an address that neither accepts nor refuses connections: the backlog of its listener
// is full.
func BlackHole(t *testing.T) string {
	t.Helper()
	fd, address := boundSocket(t)
	if err := syscall.Listen(fd, 0); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if c, err := net.DialTimeout("tcp", address, 20*time.Millisecond); err == nil {
			t.Cleanup(func() { c.Close() })
		}
	}
	return address
}
