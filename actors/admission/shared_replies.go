package admission

import (
	"slices"
	"time"
)

// sharedReply is memory that the unread replies of several connections refer to, such as a long list of children. It is
// charged once, to the first of its holders. Charging each of them would evict the replicas of an application that all
// list the same znode, and charging none would hide lists that are never read.
//
// Invariant: holders is not empty, and has one entry per reply.
type sharedReply struct {
	bytes   int64
	holders []*Conn
}

// HoldSharedReply records that one more of the connection's unread replies refers to the memory that key identifies.
func (n *Conn) HoldSharedReply(key any, bytes int64) {
	c := n.controller
	c.mu.Lock()
	defer c.mu.Unlock()
	if n.closed {
		return
	}
	if r := c.guard.sharedReplies[key]; r != nil {
		r.holders = append(r.holders, n)
		return
	}
	if c.guard.sharedReplies == nil {
		c.guard.sharedReplies = make(map[any]*sharedReply)
	}
	c.guard.sharedReplies[key] = &sharedReply{bytes, []*Conn{n}}
	n.chargeShared(bytes)
}

// ReleaseSharedReply undoes one call of HoldSharedReply.
func (n *Conn) ReleaseSharedReply(key any) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	if r := n.controller.guard.sharedReplies[key]; r != nil {
		if i := slices.Index(r.holders, n); i >= 0 {
			n.controller.changeHolders(key, func(holders []*Conn) []*Conn { return slices.Delete(holders, i, i+1) })
		}
	}
}

// releaseAllShared removes the connection from the holders of every shared reply.
func (n *Conn) releaseAllShared() {
	for key := range n.controller.guard.sharedReplies {
		n.controller.changeHolders(key, func(holders []*Conn) []*Conn {
			return slices.DeleteFunc(holders, func(h *Conn) bool { return h == n })
		})
	}
}

// changeHolders removes connections from those that refer to a shared reply. If the connection that is charged for the
// reply's memory is removed, the charge moves to the oldest remaining one.
func (c *Controller) changeHolders(key any, remove func([]*Conn) []*Conn) {
	r := c.guard.sharedReplies[key]
	charged := r.holders[0]
	r.holders = remove(r.holders)
	switch {
	case len(r.holders) == 0:
		delete(c.guard.sharedReplies, key)
		charged.chargeShared(-r.bytes)
	case r.holders[0] != charged:
		charged.chargeShared(-r.bytes)
		r.holders[0].chargeShared(r.bytes)
	}
}

func (n *Conn) chargeShared(bytes int64) {
	n.sharedReplyBytes += bytes
	if n.closed || n.evicted {
		return
	}
	h := n.held
	h[Replies].Bytes += bytes
	n.setHoldings(h, time.Since(n.controller.started))
}

// largestSharedReplies returns the size of the largest shared reply that is charged to each client.
func (c *Controller) largestSharedReplies() map[*client]int64 {
	longest := make(map[*client]int64)
	for _, r := range c.guard.sharedReplies {
		if charged := r.holders[0]; !charged.evicted {
			cl := charged.client.Load()
			longest[cl] = max(longest[cl], r.bytes)
		}
	}
	return longest
}
