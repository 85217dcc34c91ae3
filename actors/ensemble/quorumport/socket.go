package quorumport

import (
	"net"
	"slices"
	"sync/atomic"
)

// Socket is a TCP connection whose writes block, as TLS handshakes expect, until SetNonblocking.
type Socket struct {
	net.Conn
	writer *socketWriter

	bytesRead      atomic.Uint64
	authentication atomic.Pointer[authentication] // nil without TLS, and until its handshake has succeeded
}

// SetNonblocking makes Write queue what the kernel does not take at once. It must not run concurrently with Write.
func (s *Socket) SetNonblocking() { s.writer = newSocketWriter(s.Conn) }

// Read implements net.Conn.
func (s *Socket) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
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

// WriteShared writes the concatenation of parts, whose bytes must never change: the queue refers to them.
func (s *Socket) WriteShared(parts [][]byte) error {
	if s.writer != nil {
		return s.writer.write(parts, func(part []byte) []byte { return part })
	}
	buffers := net.Buffers(slices.Clone(parts)) // WriteTo consumes them
	_, err := buffers.WriteTo(s.Conn)
	return err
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
