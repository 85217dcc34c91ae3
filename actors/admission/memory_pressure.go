package admission

import (
	"cmp"
	"time"

	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// Memory is a sample of the process's memory.
type Memory struct {
	UsedBytes, LimitBytes int64 // UsedBytes is as of the last garbage collection
	GCCycles              int64
}

// The server's memory usage at which it acts, in percentage points below memory.fullAt. A leaking client is thus stopped
// before the writes of all clients are refused.
const (
	refuseMargin = 10 // memory pressure begins: a client that grows is refused ephemerals and sessions
	largeMargin  = 7  // a client whose growth is large is evicted; the samples are noisy under such a load
	evictMargin  = 4  // a client whose growth is sustained is evicted
	burstMargin  = 1  // a client is evicted even for a short burst of growth
	hysteresis   = 3  // points by which usage must fall below the threshold before a refusal ends
	// defaultFullPercent takes the place of memory.fullAt=0, which turns off leak protection but still bounds unread replies.
	defaultFullPercent = 90
)

// A client's growth at which the server acts on it, in percent of the memory limit. A client with steady usage is
// therefore never affected, however much it holds.
const (
	refuseGrowth = 2
	evictGrowth  = 4
	largeGrowth  = 20
	// sustainedGrowth is the duration from which growth is no longer a burst, such as a cache that is being loaded.
	sustainedGrowth = 30 * time.Second
)

const (
	checkInterval = 5 * time.Millisecond // minimum time between two memory checks
	checkSteps    = 200                  // memory is checked whenever clients' usage grows by 1/checkSteps of the limit
)

// memoryGuard is the state for refusing and evicting leaking clients under memory pressure.
type memoryGuard struct {
	total            int64 // Invariant: the sum of all clients' holdings, in bytes
	lowestSinceCheck int64 // the clients' lowest total memory usage since the last check
	checkedAt        time.Duration
	step             int64

	collections   int64
	totalAtLastGC int64 // the clients' total memory usage at the last garbage collection

	sharedReplies map[any]*sharedReply // reply data that several connections share, by the key passed to HoldSharedReply

	underPressure    bool    // memory was low at the last check
	restricting      bool    // some client was being refused or paced at the last check
	lastLoggedClient *client // the refused client that was last logged; nil once no client is refused
	loggedAt         time.Duration

	evictedAt          time.Duration
	totalAfterEviction int64                            // the clients' total memory usage after the last eviction
	evictedSessions    map[wire.SessionID]time.Duration // when each session was evicted, for peakMemory
}

// memoryPressure is the result of a memory check.
type memoryPressure struct {
	usedBytes       int64 // the server's memory usage, in bytes
	bytesPerPercent int64 // one percent of the memory limit, in bytes
	fullAt          int64 // memory.fullAt
	now             time.Duration
}

// isWithinMargin reports whether memory usage is within margin percentage points of memory.fullAt, or above it.
func (p memoryPressure) isWithinMargin(margin int64) bool {
	return p.usedBytes >= (p.fullAt-margin)*p.bytesPerPercent
}

func (c *Controller) heldChanged(bytes int64, now time.Duration) {
	g := &c.guard
	g.total += bytes
	g.lowestSinceCheck = min(g.lowestSinceCheck, g.total)
	if g.total > g.lowestSinceCheck+g.step && now-g.checkedAt >= checkInterval {
		c.checkMemory(now)
	}
}

// checkMemory samples the memory, and refuses or evicts the clients that fill it.
func (c *Controller) checkMemory(now time.Duration) {
	g := &c.guard
	if c.o.SampleMemory == nil {
		return
	}
	m := c.o.SampleMemory()
	if m.GCCycles != g.collections {
		g.collections, g.totalAtLastGC = m.GCCycles, g.lowestSinceCheck
	}
	g.lowestSinceCheck, g.checkedAt, g.step = g.total, now, m.LimitBytes/checkSteps
	// A leaking client can fill the memory between two garbage collections, so add the growth since the last one.
	p := memoryPressure{usedBytes: m.UsedBytes + g.total - g.totalAtLastGC, bytesPerPercent: max(m.LimitBytes/100, 1),
		fullAt: int64(cmp.Or(c.o.MemoryFullPercent, defaultFullPercent)), now: now}
	c.evictLargestBacklog(&p)
	if c.o.MemoryFullPercent == 0 {
		return
	}
	g.underPressure = p.isWithinMargin(refuseMargin) || g.restricting && p.isWithinMargin(refuseMargin+hysteresis)
	for _, cl := range c.clients {
		c.checkGrowth(cl, &p)
	}
	c.evictFastestRiser(&p)
	if g.underPressure || g.restricting {
		c.restrict(p)
	}
}

// checkGrowth updates a client's growth, and evicts it if it leaks watches or connections. It does so only at a new
// peak, so a client that has stopped growing is left alone.
func (c *Controller) checkGrowth(cl *client, p *memoryPressure) {
	for _, r := range [...]Resource{Watches, Connections, Ephemerals, Sessions} {
		g := &cl.growth[r]
		rose, plateau := g.observe(cl.held[r].Bytes, c.guard.step, refuseGrowth*p.bytesPerPercent, p.now)
		cl.reachedPlateau = cl.reachedPlateau || plateau && r == Watches
		if !c.guard.underPressure {
			g.peakWhenMemoryFree = g.peak
		}
		if rose && (r == Watches || r == Connections) && g.isLeak(*p) {
			c.evict(cl, r, reasonLeak, p)
		}
	}
}

// isLeak reports whether growth that has just reached a new peak warrants an eviction.
func (g *growthTracker) isLeak(p memoryPressure) bool {
	underPressure, large := g.peak-g.peakWhenMemoryFree, g.run() >= largeGrowth*p.bytesPerPercent
	if min(g.run(), underPressure) < refuseGrowth*p.bytesPerPercent || underPressure < evictGrowth*p.bytesPerPercent && !large {
		return false
	}
	repeated := g.plateauPeak-g.peakWhenMemoryFree >= refuseGrowth*p.bytesPerPercent // an earlier run under the same pressure has reached a plateau
	sustained := repeated || g.lastPeakAt-g.runStartedAt >= sustainedGrowth
	return p.isWithinMargin(burstMargin) || sustained && p.isWithinMargin(evictMargin) || large && p.isWithinMargin(largeMargin)
}

// tickMemory does the memory check of each tick, and moves the baselines that growth is measured from.
func (c *Controller) tickMemory(now time.Duration) {
	c.checkMemory(now)
	for n := range c.conns {
		if !c.guard.underPressure || n.client.Load().reachedPlateau {
			n.watchBaseline = n.watchPeak
		}
	}
	for _, cl := range c.clients {
		cl.reachedPlateau, cl.evictableAtTick = false, cl.held.evictableBytes()
	}
	for id, at := range c.guard.evictedSessions {
		if now-at > peakMemory {
			delete(c.guard.evictedSessions, id)
		}
	}
}

// watchGrowth returns how much the connection's watches have grown under memory pressure, in bytes.
func (n *Conn) watchGrowth() int64 { return n.held[Watches].Bytes - n.watchBaseline }

// restrict decides which clients are refused ephemerals and sessions, and which connections are paced. Watches are never
// refused: client libraries do not retry a failed read, so their caches would go stale silently.
func (c *Controller) restrict(p memoryPressure) {
	g := &c.guard
	var refused *client
	var leaked Resource
	for _, cl := range c.clients {
		cl.refusedResources = [numResources]bool{}
		for _, r := range [...]Resource{Ephemerals, Sessions, Connections} {
			cl.refusedResources[r] = g.underPressure && cl.held[r].Bytes-cl.growth[r].peakWhenMemoryFree >= refuseGrowth*p.bytesPerPercent
			if !cl.refusedResources[r] {
				continue
			}
			cl.growth[r].leakUntil = p.now + peakMemory
			if refused == nil || cl.held[r].Bytes > refused.held[leaked].Bytes {
				refused, leaked = cl, r
			}
		}
	}
	g.restricting = refused != nil
	for n := range c.conns {
		cl := n.client.Load()
		// Several applications may share an IP address, so a connection that holds less than half of the average is exempt.
		n.refusesEphemerals.Store(cl.refusedResources[Ephemerals] && 2*n.held[Ephemerals].Bytes*int64(cl.conns) >= cl.held[Ephemerals].Bytes)
		paced := g.underPressure && p.now < cl.pacedUntil && n.watchGrowth() >= g.step
		n.paced.Store(paced)
		g.restricting = g.restricting || paced
	}
	c.logRefusal(refused, leaked, p)
}

func (c *Controller) logRefusal(cl *client, r Resource, p memoryPressure) {
	g := &c.guard
	since := p.now - g.loggedAt
	switch {
	case cl == nil && g.lastLoggedClient != nil:
		g.lastLoggedClient = nil
		c.o.Log.Info().Str("code", "client_memory_recovered").
			Msg("memory pressure has ended: the server no longer refuses any client's new ephemeral znodes or sessions")
	case cl != nil && (g.loggedAt == 0 || since >= time.Minute || cl != g.lastLoggedClient && since >= 5*time.Second):
		g.lastLoggedClient, g.loggedAt = cl, p.now
		event.ClientMemoryRefused.Emit(c.o.Events, c.o.Log).Stringer("holder", cl.id).Stringer("resource", r).
			Int64("count", cl.held[r].Count).Int64("bytes", cl.held[r].Bytes).Int64("percent", p.usedBytes/p.bytesPerPercent).
			Msg("memory is low, so a client whose ephemeral znodes or sessions keep growing cannot create more. " +
				"Other clients are not affected. Fix or restart that client (see 'troupe top'), or give the server more memory")
	}
}

// RefusesEphemerals reports whether memory pressure forbids the connection to create ephemeral znodes.
func (n *Conn) RefusesEphemerals() bool { return n.refusesEphemerals.Load() }

// CountMemoryRefusal counts a request that has been refused because of RefusesEphemerals.
func (n *Conn) CountMemoryRefusal() {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.controller.totals.RefusedRequests++
}

const reasonSessionRefused disconnects.Reason = "connection refused: memory is low, and this client's connections and sessions keep growing"

// CheckNewSession returns an error if memory pressure forbids the connection to create a session.
func (n *Conn) CheckNewSession() error {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	cl := n.client.Load()
	for _, r := range [...]Resource{Sessions, Connections} {
		if cl.refusedResources[r] {
			n.controller.totals.RefusedRequests++
			return disconnects.NewError(reasonSessionRefused, "code", event.ClientMemoryRefused, "holder", cl.id.String(),
				"resource", r.String(), "count", cl.held[r].Count, "bytes", cl.held[r].Bytes)
		}
	}
	return nil
}
