package client

import (
	"context"
	"fmt"
	"math"

	"troupe/wire"
)

// call is a request that waits for its reply.
type call struct {
	xid  wire.Xid
	op   wire.OpCode
	done func(Reply)
}

// Go sends req asynchronously. The callback is called once with the outcome, unless Go returns an error, in which case
// nothing was sent. Consecutive requests are batched into one write. The caller must limit the outstanding requests.
func (c *Conn) Go(req wire.Request, done func(Reply)) error { return c.submit(req, done, false) }

// Do sends req at once and waits for its reply. The error is the reply's ErrorCode, or says why
// there is no reply; see OutcomeUnknown. If the context ends, Do stops waiting, but the request is
// still carried out.
func (c *Conn) Do(ctx context.Context, req wire.Request) (Reply, error) { return c.do(ctx, req, nil) }

// do is like Do, with an optional callback that gets the outcome before any later watch event or reply is handled.
func (c *Conn) do(ctx context.Context, req wire.Request, seen func(error)) (Reply, error) {
	w := c.spareWaiter.Swap(nil)
	if w == nil {
		w = newWaiter()
	}
	w.onOutcome = seen
	if err := c.submit(req, w.done, true); err != nil {
		c.spareWaiter.Store(w)
		return Reply{}, err
	}
	select {
	case reply := <-w.reply:
		c.spareWaiter.Store(w)
		return reply, reply.Err()
	case <-ctx.Done():
		return Reply{}, context.Cause(ctx)
	}
}

// waiter receives the reply of a synchronous call. It is not reused if the caller stopped waiting:
// the reply may still come.
type waiter struct {
	reply     chan Reply
	onOutcome func(error)
	done      func(Reply)
}

func newWaiter() *waiter {
	w := &waiter{reply: make(chan Reply, 1)}
	w.done = func(r Reply) {
		if w.onOutcome != nil {
			w.onOutcome(r.Err())
		}
		w.reply <- r.Keep()
	}
	return w
}

// submit queues a request. If direct is true and no other goroutine is writing, the caller writes it to the socket;
// otherwise the writer goroutine does.
func (c *Conn) submit(req wire.Request, done func(Reply), direct bool) error {
	if op := req.Op(); c.opts.OnWrite != nil && op.IsWrite() && op != wire.OpCloseSession {
		c.opts.OnWrite()
	}
	req = addChroot(c.opts.Chroot, req)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lostErr != nil {
		return fmt.Errorf("%w (%w)", ErrNotSent, c.lostErr)
	}
	xid := c.nextXid(req.Op())
	c.out.RequestFrame(xid, req)
	if xid > 0 {
		c.pending.push(call{xid, req.Op(), done})
	} else {
		c.outOfOrder = append(c.outOfOrder, call{xid, req.Op(), done})
	}
	switch {
	case c.writing:
	case direct:
		c.writeLocked()
		c.wakeLocked()
	case !c.reading:
		c.wakeLocked()
	}
	return nil
}

// nextXid returns the xid for a request. Requests that servers answer out of order have special xids.
func (c *Conn) nextXid(op wire.OpCode) wire.Xid {
	switch op {
	case wire.OpPing:
		return wire.XidPing
	case wire.OpAuth:
		return wire.XidAuth
	case wire.OpSetWatches, wire.OpSetWatches2:
		return wire.XidSetWatches
	}
	if c.xid == math.MaxInt32 {
		c.xid = 0
	}
	c.xid++
	return c.xid
}

// writeLocked writes all queued frames. It releases the lock while it writes. The caller has
// checked that no other goroutine is writing.
func (c *Conn) writeLocked() {
	const keep = 1 << 20 // a buffer grown beyond this is not kept
	batch := c.out
	c.out, c.spareBuffer, c.writing = c.spareBuffer, nil, true
	c.mu.Unlock()
	_, err := c.socket.Write(batch.Bytes())
	c.mu.Lock()
	if batch.Len() > keep {
		batch = wire.NewEncoder(nil)
	}
	batch.Reset()
	c.spareBuffer, c.writing = batch, false
	if err != nil {
		c.failLocked(err)
	}
}

// wakeLocked wakes the writer goroutine if frames are queued and no goroutine is writing. The caller holds the mutex.
func (c *Conn) wakeLocked() {
	if c.writing || c.out.Len() == 0 {
		return
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// flush is the loop of the writer goroutine, which writes queued request frames to the socket.
func (c *Conn) flush() {
	for {
		select {
		case <-c.done:
			return
		case <-c.wake:
			c.mu.Lock()
			for !c.writing && c.out.Len() > 0 && c.lostErr == nil {
				c.writeLocked()
			}
			c.mu.Unlock()
		}
	}
}
