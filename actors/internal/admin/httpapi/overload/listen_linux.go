package overload

import (
	"context"
	"net"
	"syscall"
)

// listen sets TCP_DEFER_ACCEPT for one second, so that acceptQueue can recognize a health check by its first bytes.
func listen(network, address string) (net.Listener, error) {
	l := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) {
			// best effort: without the option, health checks may wait longer
			_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_DEFER_ACCEPT, 1)
		})
	}}
	return l.Listen(context.Background(), network, address)
}
