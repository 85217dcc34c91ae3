package quorumport

import (
	"io"
	"net"
	"sync/atomic"
)

// Socket is a TCP connection whose writes block, as TLS handshakes expect, until SetNonblocking.
type Socket struct {
	net.Conn
	reader io.Reader
	writer *socketWriter

	bytesRead      atomic.Uint64
	authentication atomic.Pointer[authentication] // nil without TLS, and until its handshake has succeeded
}

// SetNonblocking makes Write queue what the kernel does not take at once. It must not run concurrently with Read or Write.
func (s *Socket) SetNonblocking() {
	s.reader = newSocketReader(s.Conn)
	s.writer = newSocketWriter(s.Conn)
}

// Read implements net.Conn.
func (s *Socket) Read(b []byte) (int, error) {
	var r io.Reader = s.Conn
	if s.reader != nil {
		r = s.reader
	}
	n, err := r.Read(b)
	s.bytesRead.Add(uint64(n))
	return n, err
}

// Write implements net.Conn.
func (s *Socket) Write(b []byte) (int, error) {
	if s.writer != nil {
		return s.writer.Write(b)
	}
	return s.Conn.Write(b)
}

// Close implements net.Conn.
func (s *Socket) Close() error {
	if a := s.authentication.Load(); a != nil {
		a.security.open.set(s, false)
	}
	return s.Conn.Close()
}

// BytesRead returns the number of bytes that have been read.
func (s *Socket) BytesRead() uint64 { return s.bytesRead.Load() }
