// Package relay forwards TCP connections for the benchmarks and the failure tests, which can delay, hold back, inspect and
// cut what passes. It ignores the errors of a connection, which both sides notice themselves.
package relay

import (
	"context"
	"errors"
	"net"
	"sync"
)

// Server handles the connections of a listener.
type Server struct {
	listener   net.Listener
	cancel     context.CancelFunc
	goroutines sync.WaitGroup
}

// Serve calls handle for each connection, in a goroutine of its own. The connection is closed when handle returns, or when
// Close ends its context. Closing the listener only ends the accepting.
func Serve(listener net.Listener, handle func(ctx context.Context, near net.Conn)) *Server {
	ctx, cancel := context.WithCancel(context.Background())
	s := &Server{listener: listener, cancel: cancel}
	s.goroutines.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return // the listener is closed
			}
			s.goroutines.Go(func() {
				defer near.Close()
				defer context.AfterFunc(ctx, func() { _ = near.Close() })()
				handle(ctx, near)
			})
		}
	})
	return s
}

// Start forwards each connection to a free port of loopback to the target. It calls newRoute for each.
func Start(target string, newRoute func() Route) (*Server, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return Serve(listener, func(ctx context.Context, near net.Conn) {
		if far, err := new(net.Dialer).DialContext(ctx, "tcp", target); err == nil {
			newRoute().Forward(ctx, near, far)
		}
	}), nil
}

// Addr returns the listener's address.
func (s *Server) Addr() *net.TCPAddr { return s.listener.Addr().(*net.TCPAddr) }

// Close closes the listener and all connections, and waits for their handlers.
func (s *Server) Close() error {
	s.cancel()
	err := s.listener.Close()
	s.goroutines.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}
