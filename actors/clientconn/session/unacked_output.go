package session

import (
	"net"
	"time"

	"troupe/actors/internal/sys/nonblock"
	"troupe/actors/security/tlsserver"
)

// Output that the client's machine has not acknowledged may still arrive, and would prolong its library's belief in the session.
// A FIN would wait behind that output. So once the session may expire, such a connection is reset, which discards the output.
// Any other connection is closed as usual, because TCP repeats a lost FIN, but not a lost reset.

// CheckLease is sessions.Lease.Check for a connection whose output may arrive late. Any goroutine may call it.
func (s *Session) CheckLease(now time.Time) (disconnect bool, until time.Time) {
	disconnect, until = s.Lease().Check(now)
	if !disconnect && s.Lease().HasExpired(now) {
		disconnect = s.hasUnackedOutput()
	}
	return disconnect, until
}

func (s *Session) hasUnackedOutput() bool {
	tcp := s.tcpConn()
	return tcp != nil && unackedBytes(nonblock.RawConn(tcp)) > 0
}

// tcpConn returns nil for a connection from within the process.
func (s *Session) tcpConn() *net.TCPConn {
	socket := s.o.Conn
	if secure, isTLS := socket.(*tlsserver.Conn); isTLS {
		socket = secure.Socket()
	}
	tcp, _ := socket.(*net.TCPConn)
	return tcp
}
