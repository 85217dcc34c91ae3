package session

import "sync"

// Credits is a FIFO semaphore that limits the outstanding requests of one connection. Releasing never blocks.
type Credits struct {
	mu      sync.Mutex
	free    int
	waiting []waiter
	closed  bool
}

type waiter struct {
	n     int
	given chan bool
}

// NewCredits returns a semaphore with n free credits.
func NewCredits(n int) *Credits { return &Credits{free: n} }

// Acquire waits until at least one credit is free, and then takes n credits. The balance may go negative, so that a
// batch larger than the limit does not block forever. It returns false after Close.
func (c *Credits) Acquire(n int) bool {
	c.mu.Lock()
	if c.closed || c.take(n) {
		defer c.mu.Unlock()
		return !c.closed
	}
	w := waiter{n, make(chan bool, 1)}
	c.waiting = append(c.waiting, w)
	c.mu.Unlock()
	return <-w.given
}

// take takes n credits if this is possible without waiting.
func (c *Credits) take(n int) bool {
	if c.free <= 0 || len(c.waiting) > 0 {
		return false
	}
	c.free -= n
	return true
}

// Release gives n credits back.
func (c *Credits) Release(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.free += n
	for c.free > 0 && len(c.waiting) > 0 {
		w := c.waiting[0]
		if c.waiting = c.waiting[1:]; len(c.waiting) == 0 {
			c.waiting = nil
		}
		c.free -= w.n
		w.given <- true
	}
}

// Close makes every Acquire return false, also those that are waiting.
func (c *Credits) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for _, w := range c.waiting {
		w.given <- false
	}
	c.waiting = nil
}
