package admission

import (
	"slices"
	"time"

	"troupe/wire"
)

// Resource is a kind of memory that has an owner. Persistent znodes have none: quotas and memory.fullAt bound them.
type Resource int

// The resources.
const (
	Watches Resource = iota
	Ephemerals
	Replies // replies and events that the client has not read
	Connections
	Sessions // sessions that were left without being closed, and their ephemerals, until they time out
	resources
)

// String returns the resource's name in logs.
func (r Resource) String() string {
	return [resources]string{"watches", "ephemerals", "replies", "connections", "sessions"}[r]
}

// Approximate memory of an idle connection, and of a session in the tree and at the leader.
const (
	connectionBytes = 8 << 10
	sessionBytes    = 400
)

// ResourceAmount is a number of things and an estimate of their memory.
type ResourceAmount struct{ Count, Bytes int64 }

// ResourceUsage is what a connection or a client holds of each resource.
type ResourceUsage [resources]ResourceAmount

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

// largest returns the resource that takes the most memory.
func (h *ResourceUsage) largest() (largest Resource) {
	for r := range resources {
		if h[r].Bytes > h[largest].Bytes {
			largest = r
		}
	}
	return largest
}

// ReportUsage replaces what the connection holds.
func (n *Conn) ReportUsage(watches, ephemerals, replies ResourceAmount) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	if n.closed || n.evicted {
		return
	}
	h := n.held
	replies.Bytes += n.shared
	h[Watches], h[Ephemerals], h[Replies] = watches, ephemerals, replies
	n.setHoldings(h, time.Since(n.c.started))
}

func (n *Conn) setHoldings(h ResourceUsage, now time.Duration) {
	change := h
	change.add(n.held, -1)
	n.held = h
	n.client.Load().held.add(change, 1)
	n.c.heldChanged(change.bytes(), now)
}

// detached are sessions that expire in the same second, unless their clients resume them. A server does not learn of a
// resumption elsewhere, so it counts them until then in any case.
type detached struct {
	until time.Duration
	ResourceAmount
}

// detach charges the connection's session to its address: a request for a new session comes before authentication.
func (n *Conn) detach(now time.Duration) {
	address := slices.DeleteFunc(slices.Clone(n.ids), func(id wire.ID) bool { return id.Scheme == "sasl" || id.Scheme == "digest" })
	cl := n.c.clientFor(n.c.Policy().ClientOf(address), now)
	d := detached{(now + n.timeout).Truncate(time.Second) + time.Second, ResourceAmount{1, sessionBytes + n.held[Ephemerals].Bytes}}
	i, found := slices.BinarySearchFunc(cl.detached, d, func(a, b detached) int { return int((a.until - b.until) / time.Second) })
	if !found {
		cl.detached = slices.Insert(cl.detached, i, detached{until: d.until})
	}
	cl.detached[i].Count++
	cl.detached[i].Bytes += d.Bytes
	cl.held.add(ResourceUsage{Sessions: d.ResourceAmount}, 1)
	n.c.guard.total += d.Bytes // Close checks the memory afterwards
}

func (c *Controller) expireDetached(cl *client, now time.Duration) {
	for len(cl.detached) > 0 && cl.detached[0].until <= now {
		d := cl.detached[0]
		cl.detached = cl.detached[1:]
		cl.held.add(ResourceUsage{Sessions: d.ResourceAmount}, -1)
		c.guard.total -= d.Bytes
	}
}
