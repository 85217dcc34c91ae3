package admission

import (
	"slices"
	"time"

	"troupe/wire"
)

// Resource is a kind of memory use that is charged to a client. Persistent znodes are not charged to any client: quotas
// and memory.fullAt limit them.
type Resource int

// The resources.
const (
	Watches Resource = iota
	Ephemerals
	Replies // replies and events that the client has not read
	Connections
	Sessions // disconnected sessions that have not expired yet, including their ephemerals
	numResources
)

// String returns the resource's name in logs.
func (r Resource) String() string {
	return [numResources]string{"watches", "ephemerals", "replies", "connections", "sessions"}[r]
}

// Approximate memory of an idle connection, and of a session in the tree and at the leader.
const (
	connectionBytes = 8 << 10
	sessionBytes    = 400
)

// ResourceAmount is a count of items, such as watches, and an estimate of their memory.
type ResourceAmount struct{ Count, Bytes int64 }

// ResourceUsage is what a connection or a client holds of each resource.
type ResourceUsage [numResources]ResourceAmount

func (h *ResourceUsage) add(other ResourceUsage, sign int64) {
	for r := range h {
		h[r].Count += sign * other[r].Count
		h[r].Bytes += sign * other[r].Bytes
	}
}

func (h *ResourceUsage) bytes() (n int64) {
	for _, a := range h {
		n += a.Bytes
	}
	return n
}

// largestEvictable returns the resource that takes the most memory, among those that closing a connection frees.
func (h *ResourceUsage) largestEvictable() Resource {
	largest := Watches
	for _, r := range [...]Resource{Replies, Connections} {
		if h[r].Bytes > h[largest].Bytes {
			largest = r
		}
	}
	return largest
}

// ReportUsage sets the connection's current usage of watches, ephemerals and unread replies, and how much it has
// restored so far.
func (n *Conn) ReportUsage(watches, ephemerals, replies ResourceAmount, restored Restored) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	if n.closed || n.evicted {
		return
	}
	h, now := n.held, time.Since(n.controller.started)
	replies.Bytes += n.sharedReplyBytes
	h[Watches], h[Ephemerals], h[Replies] = watches, ephemerals, replies
	change := n.replaceHoldings(h)
	n.watchPeak = max(n.watchPeak, watches.Bytes)
	n.excuseRestored(restored, now)
	n.controller.heldChanged(change, now)
}

func (n *Conn) setHoldings(h ResourceUsage, now time.Duration) {
	n.controller.heldChanged(n.replaceHoldings(h), now)
}

// replaceHoldings sets the usage of the connection, updates that of its client, and returns the change in bytes.
func (n *Conn) replaceHoldings(h ResourceUsage) int64 {
	change := h
	change.add(n.held, -1)
	n.held = h
	n.client.Load().held.add(change, 1)
	return change.bytes()
}

// detachedSessions sums a client's disconnected sessions that expire in the same second. This server does not learn whether a
// session is resumed on another server, so it charges for each session until its timeout has passed.
type detachedSessions struct {
	expiresAt time.Duration
	ResourceAmount
}

// detachSession charges the session of a closed connection to the client's IP address rather than to its user. Clients request
// a session before they authenticate, so new sessions can be refused only by address.
func (n *Conn) detachSession(now time.Duration) {
	address := slices.DeleteFunc(slices.Clone(n.ids), func(id wire.ID) bool { return id.Scheme == "sasl" || id.Scheme == "digest" })
	cl := n.controller.clientFor(n.controller.Policy().ClientOf(address), now)
	d := detachedSessions{(now + n.timeout).Truncate(time.Second) + time.Second, ResourceAmount{1, sessionBytes + n.held[Ephemerals].Bytes}}
	i, found := slices.BinarySearchFunc(cl.detached, d, func(a, b detachedSessions) int { return int((a.expiresAt - b.expiresAt) / time.Second) })
	if !found {
		cl.detached = slices.Insert(cl.detached, i, detachedSessions{expiresAt: d.expiresAt})
	}
	cl.detached[i].Count++
	cl.detached[i].Bytes += d.Bytes
	cl.held.add(ResourceUsage{Sessions: d.ResourceAmount}, 1)
	n.controller.guard.total += d.Bytes // the caller, Conn.Close, then checks for memory pressure
}

func (c *Controller) expireDetached(cl *client, now time.Duration) {
	for len(cl.detached) > 0 && cl.detached[0].expiresAt <= now {
		d := cl.detached[0]
		cl.detached = cl.detached[1:]
		cl.held.add(ResourceUsage{Sessions: d.ResourceAmount}, -1)
		c.guard.total -= d.Bytes
	}
}
