package overload

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// At the connection limit, a client is evicted if it takes longer than requestGrace to send its next request, or longer
// than readingGrace to read a response. scanInterval is how often the limiter looks for such clients.
const requestGrace, readingGrace, scanInterval = 500 * time.Millisecond, 2 * time.Second, 20 * time.Millisecond

// connLimiter limits concurrent connections and the memory of buffered responses. At the limit it evicts the connection
// that has waited longest for its client, so that idle or slow clients cannot starve a health check.
type connLimiter struct {
	maxConns int
	maxBytes int // limit for all buffered responses

	mu            sync.Mutex
	waiting       []net.Conn             // connections that are waiting for their client to read or write, oldest first
	states        map[net.Conn]connState // the state of every open connection
	bufferedBytes int                    // total size of the responses that are being sent
	slotFreed     chan struct{}          // closed when any connection ends; nil unless waitForSlot is blocked
}

// connState is what connLimiter knows about one open HTTP connection.
type connState struct {
	bytes              int       // size of the response being sent, or -1 while the handler runs
	waitingSince       time.Time // when the server began to wait for this client; zero while the connection is idle
	awaitsFirstRequest bool      // the connection has not sent a request yet
}

// handlerRunning is the value of served.bytes for a connection whose response is still being computed.
const handlerRunning = -1

func newConnLimiter(maxConns, maxBytes int) *connLimiter {
	return &connLimiter{maxConns: maxConns, maxBytes: maxBytes, states: make(map[net.Conn]connState)}
}

type connKey struct{}

// connContext stores the connection in the context of its requests. It is an http.Server's ConnContext.
func (c *connLimiter) connContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// onStateChange tracks a connection's state transitions. It is used as http.Server.ConnState.
func (c *connLimiter) onStateChange(conn net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch state {
	case http.StateNew:
		c.states[conn] = connState{waitingSince: time.Now(), awaitsFirstRequest: true}
		c.waiting = append(c.waiting, conn)
	case http.StateIdle:
		if one, there := c.states[conn]; there {
			one.waitingSince = time.Time{}
			c.states[conn] = one
		}
	case http.StateClosed, http.StateHijacked:
		c.remove(conn)
	}
}

// waitForSlot blocks until another connection can be served. It returns false if stop is closed first.
func (c *connLimiter) waitForSlot(stop <-chan struct{}) bool {
	for {
		over, fresh, left := c.evictable()
		switch {
		case fresh:
			reject(over)
		case over != nil:
			_ = over.Close() // the evicted client has its response already, or reads too slowly
		}
		if left == nil {
			return true
		}
		select {
		case <-left:
		case <-time.After(scanInterval):
		case <-stop:
			return false
		}
	}
}

// evictable picks a connection to close when the connection limit is reached: an idle one, or else the oldest whose
// client is too slow. It also reports whether that connection has yet to send a request. If none can be evicted, it
// returns a channel that is closed when any connection ends.
func (c *connLimiter) evictable() (over net.Conn, fresh bool, left <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.states) < c.maxConns {
		return nil, false, nil
	}
	i := slices.IndexFunc(c.waiting, func(conn net.Conn) bool { return c.states[conn].waitingSince.IsZero() })
	if i < 0 {
		i = slices.IndexFunc(c.waiting, func(conn net.Conn) bool { return c.states[conn].isSlow() })
	}
	if i >= 0 {
		over = c.waiting[i]
		fresh = c.states[over].awaitsFirstRequest
		c.remove(over)
		return over, fresh, nil
	}
	if c.slotFreed == nil {
		c.slotFreed = make(chan struct{})
	}
	return nil, false, c.slotFreed
}

// isSlow reports whether the connection has waited too long for its client.
func (s connState) isSlow() bool {
	if s.bytes > 0 {
		return time.Since(s.waitingSince) > readingGrace
	}
	return time.Since(s.waitingSince) > requestGrace
}

// runProtected runs a handler, and protects its connection from eviction meanwhile.
func (c *connLimiter) runProtected(r *http.Request, run func()) {
	c.set(r, handlerRunning)
	defer c.set(r, 0)
	run()
}

// send sends a response of the given size. If responses exceed the memory limit, it evicts the slowest readers.
func (c *connLimiter) send(r *http.Request, bytes int, run func()) {
	for _, slow := range c.set(r, max(bytes, 1)) { // at least one byte, so that an empty response also gets readingGrace
		_ = slow.Close() // aborts the slow client's request
	}
	defer c.set(r, 0)
	run()
}

// set records the size of the response being sent on a request's connection, or -1 while the handler runs. It returns
// the slow connections that must be closed to keep buffered responses within the memory limit.
func (c *connLimiter) set(r *http.Request, bytes int) (over []net.Conn) {
	conn, _ := r.Context().Value(connKey{}).(net.Conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, there := c.states[conn]; !there {
		return nil
	}
	c.remove(conn)
	c.bufferedBytes += max(bytes, 0)
	for c.bufferedBytes > c.maxBytes {
		i := slices.IndexFunc(c.waiting, func(other net.Conn) bool { return c.states[other].bytes > 0 })
		if i < 0 {
			break // nothing is left to evict: this response alone exceeds the limit
		}
		over = append(over, c.waiting[i])
		c.remove(c.waiting[i])
	}
	c.states[conn] = (connState{bytes: bytes, waitingSince: time.Now()})
	if bytes != handlerRunning {
		c.waiting = append(c.waiting, conn)
	}
	return over
}

// remove removes a connection.
func (c *connLimiter) remove(conn net.Conn) {
	c.bufferedBytes -= max(c.states[conn].bytes, 0)
	delete(c.states, conn)
	if c.slotFreed != nil {
		close(c.slotFreed)
		c.slotFreed = nil
	}
	if i := slices.Index(c.waiting, conn); i >= 0 {
		c.waiting = slices.Delete(c.waiting, i, i+1)
	}
}
