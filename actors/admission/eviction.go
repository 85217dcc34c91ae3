package admission

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// The reasons for an eviction.
const (
	reasonLeak        disconnects.Reason = "connection closed: memory is nearly full, and this client's watches or connections keep growing"
	reasonLeakResumed disconnects.Reason = "session ended: memory is nearly full, and this client's watches come back with every reconnect"
	reasonBacklog     disconnects.Reason = "connection closed: memory is nearly full, and this client has the most unread replies and watch events"
	reasonOutOfMemory disconnects.Reason = "connection closed: the server is out of memory, and this client's usage is rising fastest"
)

const (
	// evictPause is how long it takes for the memory that an eviction frees to show in the samples. Meanwhile a backlog is
	// evicted only if clients' usage grows again.
	evictPause = 3 * time.Second
	// pacedRequestInterval slows down a client that grows again under memory pressure after its session was ended. An
	// application whose watches do not fit then waits for free memory, instead of being evicted in a loop.
	pacedRequestInterval = 10 * time.Millisecond
)

// IsBacklogEviction reports whether Hooks.Evict was called because of unread replies and events.
func IsBacklogEviction(why error) bool {
	var e *disconnects.Error
	return errors.As(why, &e) && e.Reason == reasonBacklog
}

// evictableBytes returns the bytes that closing connections frees. Ephemerals stay until their session ends.
func (h *ResourceUsage) evictableBytes() int64 {
	return h[Watches].Bytes + h[Replies].Bytes + h[Connections].Bytes
}

// evictLargestBacklog evicts the client with the most unread replies and events if memory is nearly full. Nothing else
// bounds the events of a client that reads. Each client's largest getChildren reply is exempt, so that an operator can
// still list znodes in order to delete them when they have filled the memory.
func (c *Controller) evictLargestBacklog(p *memoryPressure) {
	g := &c.guard
	pausing := g.evictedAt != 0 && p.now-g.evictedAt < evictPause && g.total <= g.totalAfterEviction+g.step
	if !p.isWithinMargin(largeMargin) || pausing {
		return
	}
	atLeast := largeGrowth * p.bytesPerPercent
	if p.isWithinMargin(burstMargin) {
		atLeast = evictGrowth * p.bytesPerPercent
	}
	var largest *client
	exempt := c.largestSharedReplies()
	for _, cl := range c.clients {
		if backlog := cl.held[Replies].Bytes - exempt[cl]; backlog >= atLeast {
			largest, atLeast = cl, backlog
		}
	}
	if largest != nil {
		c.evict(largest, Replies, reasonBacklog, p)
	}
}

// evictFastestRiser is the last resort before the process runs out of memory, for growth that is no leak: restored
// watches that do not fit, for example.
func (c *Controller) evictFastestRiser(p *memoryPressure) {
	if p.usedBytes < 100*p.bytesPerPercent {
		return
	}
	var fastest *client
	atLeast, exempt := c.guard.step, c.largestSharedReplies()
	for _, cl := range c.clients {
		held := cl.held.evictableBytes() - exempt[cl]
		if rise := held - cl.evictableAtTick; rise >= atLeast && held >= refuseGrowth*p.bytesPerPercent {
			fastest, atLeast = cl, rise
		}
	}
	if fastest != nil {
		c.evict(fastest, fastest.held.largestEvictable(), reasonOutOfMemory, p)
	}
}

// evict closes connections of a client until memory usage is below the eviction threshold, or half of the client's
// memory is freed. Several applications may share an IP address, so it takes those that are most to blame for resource r.
func (c *Controller) evict(cl *client, r Resource, why disconnects.Reason, p *memoryPressure) {
	blame := func(n *Conn) int64 {
		if r == Watches && why == reasonLeak {
			return n.watchGrowth()
		}
		return n.held[r].Bytes
	}
	var conns []*Conn
	for n := range c.conns {
		if n.client.Load() == cl && !n.evicted && n.hooks.Evict != nil && blame(n) > 0 {
			conns = append(conns, n)
		}
	}
	slices.SortFunc(conns, func(a, b *Conn) int { // ties go to the newest connection
		return cmp.Or(cmp.Compare(blame(b), blame(a)), cmp.Compare(b.openOrder, a.openOrder))
	})
	target := max((p.fullAt-largeMargin-1)*p.bytesPerPercent, p.usedBytes-cl.held[r].Bytes/2)
	var worst int64
	for _, n := range conns {
		worst = max(worst, blame(n))
		if p.usedBytes <= target || blame(n) < worst/8 { // a connection with a much smaller share is a bystander
			break
		}
		p.usedBytes -= c.evictConn(n, r, why, p.now)
	}
	cl.growth[r].lowerTo(cl.held[r].Bytes)
	cl.evictableAtTick = cl.held.evictableBytes()
	c.guard.evictedAt, c.guard.totalAfterEviction = p.now, c.guard.total
}

// evictConn closes a connection, and returns the bytes that this frees. Most client libraries restore their watches when
// they reconnect. If the client has shown that it does, its session is ended too, which makes it drop them.
func (c *Controller) evictConn(n *Conn, r Resource, why disconnects.Reason, now time.Duration) int64 {
	cl, g := n.client.Load(), &c.guard
	endSession := false
	if r == Watches && n.session != 0 {
		_, evictedBefore := g.evictedSessions[n.session]
		endSession = evictedBefore || why == reasonLeak && 2*n.restored.Watches >= n.held[Watches].Bytes
		if g.evictedSessions == nil {
			g.evictedSessions = make(map[wire.SessionID]time.Duration)
		}
		g.evictedSessions[n.session] = now
	}
	if endSession {
		why, cl.pacedUntil, n.ownsNewSession = reasonLeakResumed, now+peakMemory, false
	}
	n.hooks.Evict(disconnects.NewError(why, "code", event.ClientMemoryEvicted, "holder", cl.id.String(), "resource", r.String(),
		"count", cl.held[r].Count, "bytes", cl.held[r].Bytes), endSession)
	freed := n.held
	freed[Ephemerals] = ResourceAmount{}
	n.evicted = true
	n.held.add(freed, -1)
	cl.held.add(freed, -1)
	g.total -= freed.bytes()
	g.lowestSinceCheck = min(g.lowestSinceCheck, g.total)
	c.totals.EvictedConns++
	return freed.bytes()
}
