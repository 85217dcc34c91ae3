package quorumport

import (
	"bytes"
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
	raw        syscall.RawConn       // nil if the connection has no file descriptor; the goroutine then does all writes
	tryWriteFn func(fd uintptr) bool // the method value w.tryWrite, allocated once

	mu       sync.Mutex
	unsent   []byte // the argument and the result of tryWrite
	queue    net.Buffers
	draining bool  // the goroutine is running
	err      error // the first write error; later writes are dropped
}

func newSocketWriter(c net.Conn) *socketWriter {
	w := &socketWriter{Conn: c, raw: nonblock.RawConn(c)}
	w.tryWriteFn = w.tryWrite
	return w
}

// Write implements net.Conn.
func (w *socketWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.unsent = b
	if w.raw != nil && !w.draining && w.err == nil {
		if err := w.raw.Write(w.tryWriteFn); err != nil {
			w.err = err
		}
	}
	rest := w.unsent
	w.unsent = nil
	if w.err != nil {
		return 0, w.err
	}
	if len(rest) > 0 {
		w.queue = append(w.queue, bytes.Clone(rest))
		if !w.draining {
			w.draining = true
			go w.drain()
		}
	}
	return len(b), nil
}

// tryWrite writes w.unsent until the socket is full. It returns true, so that syscall.RawConn.Write does not wait.
func (w *socketWriter) tryWrite(fd uintptr) bool {
	w.unsent, w.err = nonblock.Write(fd, w.unsent)
	return true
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
