package admission

import (
	"cmp"
	"slices"
	"time"

	"troupe/actors/telemetry/disconnects"
)

// Memory is a sample of the process's memory.
type Memory struct {
	UsedBytes, LimitBytes int64 // UsedBytes is as of the last garbage collection
	GCCycles              int64
}

// These constants are percentages of the memory limit. The refusal and eviction thresholds are below memory.fullAt, so
// that the client that uses the most memory is stopped before other clients' writes are refused.
const (
	refuseMargin = 10 // percentage points below memory.fullAt at which the largest memory consumer is refused further resources
	evictMargin  = 4  // percentage points below memory.fullAt at which the largest memory consumer's connections are closed
	hysteresis   = 3  // percentage points by which usage must fall below the threshold before a refusal ends
	// A client can be refused or evicted only if it holds largeHolding percent of the memory limit, or has gained
	// minHolding percent since memory pressure began (twice that for an eviction). So ordinary clients are not affected
	// when znodes fill the memory.
	largeHolding = 10
	minHolding   = 2
)

// MemoryThresholds returns the percentages of the memory limit at which the client that uses the most memory is refused
// further resources, and at which its connections are closed.
func MemoryThresholds(fullAt int) (refuseAt, evictAt int64) {
	return int64(fullAt - refuseMargin), int64(fullAt - evictMargin)
}

const (
	checkInterval = 5 * time.Millisecond // minimum time between two memory checks
	checkSteps    = 200                  // memory is checked whenever clients' usage grows by 1/checkSteps of the limit
	// evictPause is how long to wait after an eviction for the freed memory to show in the samples. During the pause,
	// more connections are evicted only if clients' usage grows again.
	evictPause = 3 * time.Second
)

// ReasonEvicted is the disconnect reason for a connection that is closed because its client uses the most memory.
const ReasonEvicted disconnects.Reason = "connection closed: memory is nearly full, and this client is the largest consumer"

// memoryGuard is the state for refusing or evicting the client that uses the most memory under memory pressure.
type memoryGuard struct {
	total     int64 // Invariant: the sum of all clients' holdings, in bytes
	checked   int64 // the clients' lowest total memory usage since the last check
	checkedAt time.Duration
	step      int64

	collections int64
	collected   int64 // the clients' total memory usage at the last garbage collection

	shared map[any]*sharedReply // reply data that several connections share, by the key passed to HoldSharedReply

	underPressure      bool    // memory was low at the last check
	refusedClient      *client // the client that is being refused resources; nil if there is none
	loggedAt           time.Duration
	logged             *client
	evictedAt          time.Duration
	totalAfterEviction int64 // the clients' total memory usage after the last eviction
}

func (c *Controller) heldChanged(bytes int64, now time.Duration) {
	g := &c.guard
	g.total += bytes
	if g.checked = min(g.checked, g.total); g.total > g.checked+g.step && now-g.checkedAt >= checkInterval {
		c.checkMemory(now)
	}
}

// checkMemory samples the memory, decides which client to refuse resources, and evicts connections if usage has reached
// the eviction threshold.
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
	// A leaking client can fill the memory between two garbage collections, so add the growth since the last one.
	needed, percent := m.UsedBytes+g.total-g.collected, m.LimitBytes/100
	refuseAt, evictAt := MemoryThresholds(c.o.MemoryFullPercent)
	refuseAt, evictAt = refuseAt*percent, evictAt*percent
	if g.refusedClient != nil {
		refuseAt -= hysteresis * percent
	}
	var refusedClient *client
	if g.underPressure = needed >= refuseAt; g.underPressure {
		refusedClient = c.largestSuspect(minHolding*percent, percent, (*ResourceUsage).bytes)
	}
	if refusedClient != nil || g.refusedClient != nil {
		c.refuse(refusedClient, needed/max(percent, 1), now)
	}
	if needed >= evictAt && (now-g.evictedAt >= evictPause || g.evictedAt == 0 || g.total > g.totalAfterEviction+g.step) {
		c.evict(c.largestSuspect(2*minHolding*percent, percent, (*ResourceUsage).evictable), needed-evictAt+percent, now)
	}
}

// evictable returns the bytes that closing connections frees. Ephemerals stay until their session ends.
func (h *ResourceUsage) evictable() int64 {
	return h[Watches].Bytes + h[Replies].Bytes + h[Connections].Bytes
}

// largestSuspect returns the client that is most likely to cause the memory pressure: the largest consumer, by the
// given size function, among those whose usage is high or has grown enough. Each client's largest getChildren reply is
// exempt, so that an operator can still list znodes in order to delete them when they have filled the memory.
func (c *Controller) largestSuspect(gain, percent int64, size func(*ResourceUsage) int64) (largest *client) {
	atLeast, exempt := minHolding*percent, c.largestSharedReplies()
	for _, cl := range c.clients {
		all := cl.held.bytes() - exempt[cl]
		if n := size(&cl.held) - exempt[cl]; n >= atLeast && (n >= largeHolding*percent || all-cl.baselineBytes >= gain) {
			largest, atLeast = cl, n
		}
	}
	return largest
}

// dominatedBy reports whether resource r accounts for at least a quarter of the client's memory.
func (cl *client) dominatedBy(r Resource) bool { return cl.held[r].Bytes*4 >= cl.held.bytes() }

// refuse marks the connections of refusedClient that may not add watches or ephemerals, and unmarks all others. Several
// applications may share an IP address, so a connection that holds less than half of the client's average is exempt.
func (c *Controller) refuse(refusedClient *client, percent int64, now time.Duration) {
	for n := range c.conns {
		var set uint32
		for _, r := range [...]Resource{Watches, Ephemerals} {
			if n.client.Load() == refusedClient && refusedClient.dominatedBy(r) && 2*n.held[r].Bytes*int64(refusedClient.conns) >= refusedClient.held[r].Bytes {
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
		c.o.Log.Info().Str("code", "client_memory_recovered").Msg("memory pressure has ended: the server no longer refuses any client's new watches, ephemerals or sessions")
	case refusedClient != nil && (g.loggedAt == 0 || now-g.loggedAt >= time.Minute || refusedClient != g.logged && now-g.loggedAt >= 5*time.Second):
		g.logged, g.loggedAt = refusedClient, now
		r := refusedClient.held.largest()
		c.o.Log.Warn().Str("code", "client_memory_refused").Stringer("holder", refusedClient.id).Stringer("resource", r).
			Int64("count", refusedClient.held[r].Count).Int64("bytes", refusedClient.held[r].Bytes).Int64("percent", percent).
			Msg("memory is low, so the client that uses the most memory cannot create new watches, ephemeral znodes or sessions. " +
				"Other clients are not affected. Fix or restart that client (see 'troupe top'), or give the server more memory")
	}
}

// evict closes a client's connections, largest first, until the given number of bytes is freed.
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
	slices.SortFunc(conns, func(a, b *Conn) int { // largest first; ties go to the newest connection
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
		c.totals.EvictedConns++
		bytes -= freed.bytes()
	}
	c.guard.evictedAt, c.guard.totalAfterEviction = now, c.guard.total
}

// IsRefusedForMemory reports whether memory pressure forbids the connection to add more of r, which is Watches or Ephemerals.
func (n *Conn) IsRefusedForMemory(r Resource) bool { return n.refusing.Load()&(1<<r) != 0 }

// CountMemoryRefusal counts a request that has been refused because of IsRefusedForMemory.
func (n *Conn) CountMemoryRefusal() {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	n.c.totals.RefusedRequests++
}

// ReasonSessionRefused is the disconnect reason for a client that is refused a new session under memory pressure.
const ReasonSessionRefused disconnects.Reason = "connection refused: memory is low, and this client's connections and sessions use the most"

// CheckNewSession returns an error if memory pressure forbids the connection to create a session.
func (n *Conn) CheckNewSession() error {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	cl := n.client.Load()
	for _, r := range [...]Resource{Sessions, Connections} {
		if cl == n.c.guard.refusedClient && cl.dominatedBy(r) {
			n.c.totals.RefusedRequests++
			return disconnects.NewError(ReasonSessionRefused, "code", "client_memory_refused", "holder", cl.id.String(), "resource", r.String(),
				"count", cl.held[r].Count, "bytes", cl.held[r].Bytes)
		}
	}
	return nil
}
