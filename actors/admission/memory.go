package admission

import (
	"cmp"
	"slices"
	"time"

	"troupe/actors/telemetry/disconnects"
)

// Memory is a sample of the process's memory.
type Memory struct {
	UsedBytes, LimitBytes int64 // bytes; UsedBytes is as of the last garbage collection
	GCCycles              int64
}

// The thresholds are in percent of the memory limit. Both marks lie below memory.fullAt, so that the largest holder is
// stopped before anybody else's writes are refused.
const (
	refuseMargin = 10 // at this margin below fullAt, the largest holder is refused further resources
	evictMargin  = 4  // at this margin below fullAt, the largest holder's connections are evicted
	hysteresis   = 3  // a refusal ends once usage is this far below its threshold
	// A client is a suspect if it holds largeHolding, or has gained minHolding since memory pressure began (twice that
	// for an eviction). So an ordinary client is unaffected when znodes fill the memory.
	largeHolding = 10
	minHolding   = 2
)

// MemoryThresholds returns the percentages of the memory limit from which the largest holder is refused, and evicted.
func MemoryThresholds(fullAt int) (refuseAt, evictAt int64) {
	return int64(fullAt - refuseMargin), int64(fullAt - evictMargin)
}

const (
	checkInterval = 5 * time.Millisecond // minimum time between two memory checks
	checkSteps    = 200                  // memory is checked whenever holdings have grown by this fraction of the limit
	// evictPause is how long the memory of evicted connections may take to show as free. Meanwhile only new growth leads to
	// more evictions.
	evictPause = 3 * time.Second
)

// ReasonEvicted is the reason for closing a connection of the largest holder.
const ReasonEvicted disconnects.Reason = "connection closed: memory is nearly full, and this client is the largest consumer"

// memoryGuard stops the client that holds the most memory when memory runs short.
type memoryGuard struct {
	total     int64 // Invariant: the sum of all clients' holdings, in bytes
	checked   int64 // the lowest total since the last check
	checkedAt time.Duration
	step      int64

	collections int64
	collected   int64 // total at the last garbage collection

	shared map[any]*sharedReply // by the key that was passed to HoldShared

	short         bool    // at the last check
	refusedClient *client // is being refused; nil if nobody is
	loggedAt      time.Duration
	logged        *client
	evictedAt     time.Duration
	evictedDown   int64 // total after the last eviction
}

func (c *Controller) heldChanged(bytes int64, now time.Duration) {
	g := &c.guard
	g.total += bytes
	if g.checked = min(g.checked, g.total); g.total > g.checked+g.step && now-g.checkedAt >= checkInterval {
		c.checkMemory(now)
	}
}

// checkMemory updates who is refused, and evicts connections if refusals have not been enough.
func (c *Controller) checkMemory(now time.Duration) {
	g := &c.guard
	if c.o.SampleMemory == nil || c.o.MemoryFullPercent == 0 {
		return
	}
	m := c.o.SampleMemory()
	if m.GCCycles != g.collections {
		g.collections, g.collected = m.GCCycles, g.checked
	}
	g.checked, g.checkedAt, g.step = g.total, now, m.LimitBytes/checkSteps
	// A leak can fill the memory between two collections, so the growth since the last one is added.
	needed, percent := m.UsedBytes+g.total-g.collected, m.LimitBytes/100
	refuseAt, evictAt := MemoryThresholds(c.o.MemoryFullPercent)
	refuseAt, evictAt = refuseAt*percent, evictAt*percent
	if g.refusedClient != nil {
		refuseAt -= hysteresis * percent
	}
	var refusedClient *client
	if g.short = needed >= refuseAt; g.short {
		refusedClient = c.largestSuspect(minHolding*percent, percent, (*ResourceUsage).bytes)
	}
	if refusedClient != nil || g.refusedClient != nil {
		c.refuse(refusedClient, needed/max(percent, 1), now)
	}
	if needed >= evictAt && (now-g.evictedAt >= evictPause || g.evictedAt == 0 || g.total > g.evictedDown+g.step) {
		c.evict(c.largestSuspect(2*minHolding*percent, percent, (*ResourceUsage).evictable), needed-evictAt+percent, now)
	}
}

// evictable returns the bytes that closing connections frees. Ephemerals stay until their session ends.
func (h *ResourceUsage) evictable() int64 {
	return h[Watches].Bytes + h[Replies].Bytes + h[Connections].Bytes
}

func (c *Controller) largestSuspect(gain, percent int64, size func(*ResourceUsage) int64) (largest *client) {
	atLeast := minHolding * percent
	for _, cl := range c.clients {
		all := cl.held.bytes()
		if n := size(&cl.held); n >= atLeast && (n >= largeHolding*percent || all-cl.usual >= gain) {
			largest, atLeast = cl, n
		}
	}
	return largest
}

// leaks reports whether a resource is a substantial part of what a client holds.
func (cl *client) leaks(r Resource) bool { return cl.held[r].Bytes*4 >= cl.held.bytes() }

// refuse marks the connections that are responsible for the culprit's resource usage. Several applications may share an
// address, so a connection that holds little compared to the client's others is spared.
func (c *Controller) refuse(refusedClient *client, percent int64, now time.Duration) {
	for n := range c.conns {
		var set uint32
		for _, r := range [...]Resource{Watches, Ephemerals} {
			if n.client.Load() == refusedClient && refusedClient.leaks(r) && 2*n.held[r].Bytes*int64(refusedClient.conns) >= refusedClient.held[r].Bytes {
				set |= 1 << r
			}
		}
		n.refusing.Store(set)
	}
	g := &c.guard
	g.refusedClient = refusedClient
	switch {
	case refusedClient == nil && g.logged != nil:
		g.logged = nil
		c.o.Log.Info().Str("code", "client_memory_recovered").Msg("memory pressure has ended: no client is refused any longer")
	case refusedClient != nil && (g.loggedAt == 0 || now-g.loggedAt >= time.Minute || refusedClient != g.logged && now-g.loggedAt >= 5*time.Second):
		g.logged, g.loggedAt = refusedClient, now
		r := refusedClient.held.largest()
		c.o.Log.Warn().Str("code", "client_memory_refused").Stringer("holder", refusedClient.id).Stringer("resource", r).
			Int64("count", refusedClient.held[r].Count).Int64("bytes", refusedClient.held[r].Bytes).Int64("percent", percent).
			Msg("memory is low: the client that holds the most of this resource is refused more, and other clients are not affected; " +
				"fix or restart that application (see troupe top), or give the server more memory")
	}
}

// evict closes a client's largest connections until they have freed a number of bytes.
func (c *Controller) evict(cl *client, bytes int64, now time.Duration) {
	if cl == nil {
		return
	}
	var conns []*Conn
	for n := range c.conns {
		if n.client.Load() == cl && !n.evicted && n.hooks.Evict != nil {
			conns = append(conns, n)
		}
	}
	slices.SortFunc(conns, func(a, b *Conn) int { // among equals the newest, which has the highest number
		return cmp.Or(cmp.Compare(b.held.evictable(), a.held.evictable()), cmp.Compare(b.number, a.number))
	})
	bytes = min(bytes, cl.held.evictable()/2) // evict at most half, then re-evaluate which client is the largest
	for _, n := range conns {
		if bytes <= 0 {
			break
		}
		freed := n.held
		freed[Ephemerals] = ResourceAmount{}
		r := freed.largest()
		n.hooks.Evict(disconnects.NewError(ReasonEvicted, "code", "client_memory_evicted", "holder", cl.id.String(), "resource", r.String(),
			"count", cl.held[r].Count, "bytes", cl.held[r].Bytes))
		n.evicted = true
		n.held.add(freed, -1)
		cl.held.add(freed, -1)
		c.guard.total -= freed.bytes()
		c.totals.ReasonEvicted++
		bytes -= freed.bytes()
	}
	c.guard.evictedAt, c.guard.evictedDown = now, c.guard.total
}

// IsRefused reports whether the connection may not have more watches, or more ephemerals.
func (n *Conn) IsRefused(r Resource) bool { return n.refusing.Load()&(1<<r) != 0 }

// CountRefusal counts a request that has been refused because of IsRefused.
func (n *Conn) CountRefusal() {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	n.c.totals.Refused++
}

// ReasonSessionRefused is the reason for closing a connection that asks for a new session.
const ReasonSessionRefused disconnects.Reason = "connection refused: memory is low, and this client's connections and sessions use the most"

// CheckNewSession returns why the connection may not create a session, or nil.
func (n *Conn) CheckNewSession() error {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	cl := n.client.Load()
	for _, r := range [...]Resource{Sessions, Connections} {
		if cl == n.c.guard.refusedClient && cl.leaks(r) {
			n.c.totals.Refused++
			return disconnects.NewError(ReasonSessionRefused, "code", "client_memory_refused", "holder", cl.id.String(), "resource", r.String(),
				"count", cl.held[r].Count, "bytes", cl.held[r].Bytes)
		}
	}
	return nil
}
