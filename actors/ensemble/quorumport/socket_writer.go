package quorumport

import (
	"bytes"
	"cmp"
	"net"
	"sync"
	"syscall"

	"troupe/actors/internal/sys/nonblock"
)

// socketWriter is a connection whose Write never blocks. The caller's goroutine writes what the socket accepts at once.
// The rest is queued, and written by a goroutine that exists only until the queue is empty. The queue has no limit of
// its own: the link's owner bounds the messages in flight, and the link times out if the peer stops reading.
type socketWriter struct {
	net.Conn
	raw syscall.RawConn // nil if the connection has no file descriptor; the goroutine then does all writes

	mu       sync.Mutex
	queue    net.Buffers
	draining bool  // the goroutine is running
	err      error // the first write error; later writes are dropped
}

func newSocketWriter(c net.Conn) *socketWriter {
	return &socketWriter{Conn: c, raw: nonblock.RawConn(c)}
}

// Write implements net.Conn.
func (w *socketWriter) Write(b []byte) (int, error) {
	if err := w.write([][]byte{b}, bytes.Clone); err != nil {
		return 0, err
	}
	return len(b), nil
}

// write writes the concatenation of parts. What the socket does not accept at once goes through keep into the queue.
func (w *socketWriter) write(parts [][]byte, keep func([]byte) []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	written := 0
	if w.raw != nil && !w.draining && w.err == nil {
		written, w.err = w.tryWrite(parts)
	}
	if w.err != nil {
		return w.err
	}
	for _, part := range parts {
		if written < len(part) {
			w.queue = append(w.queue, keep(part[written:]))
		}
		written = max(written-len(part), 0)
	}
	if len(w.queue) > 0 && !w.draining {
		w.draining = true
		go w.drain()
	}
	return nil
}

// tryWrite writes as much as the socket accepts at once.
func (w *socketWriter) tryWrite(parts [][]byte) (n int, err error) {
	closed := w.raw.Write(func(fd uintptr) (done bool) {
		n, err = nonblock.WriteParts(fd, parts)
		return true
	})
	return n, cmp.Or(closed, err)
}

// drain writes the queue, and blocks while the socket is full.
func (w *socketWriter) drain() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.queue) > 0 && w.err == nil {
		batch := w.queue
		w.queue = nil
		w.mu.Unlock()
		_, err := batch.WriteTo(w.Conn)
		w.mu.Lock()
		w.err = err
	}
	w.queue = nil
	w.draining = false
}
