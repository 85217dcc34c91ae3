package admission

import (
	"slices"
	"time"

	"troupe/cluster/fair"
)

// Release gives a grant's capacity back to its lane.
func (n *Conn) Release(g Grant) { n.ChargeBytesAndRelease(0, g) }

// ChargeBytesAndRelease charges the client for bytes that were written to its socket, and releases the given grants.
func (n *Conn) ChargeBytesAndRelease(bytes int, released ...Grant) {
	c := n.controller
	c.mu.Lock()
	defer c.mu.Unlock()
	cl, price := n.client.Load(), float64(bytes)/fair.UnitBytes
	cl.counters[counterBytesOut] += float64(bytes)
	cl.counters[counterCost] += price
	n.usage.Add(price)
	if cl.limit.Load() > 0 {
		cl.bucket.Spend(price, time.Since(c.started))
	}
	if c.contended.Load() {
		c.lanes[LaneCPU].Charge(&cl.flows[LaneCPU], price)
	}
	for _, g := range released {
		if g.estimatedReplyCost > 0 {
			c.lanes[LaneCPU].Charge(&g.owner.flows[LaneCPU], -float64(g.estimatedReplyCost))
		}
		n.release(g)
	}
}

func (n *Conn) grantIndex(g Grant) int {
	return slices.IndexFunc(n.grants, func(h Grant) bool { return h.owner == g.owner && h.lane == g.lane && h.epoch == g.epoch })
}

func (n *Conn) holdsGrantIn(lane Lane) bool {
	return slices.ContainsFunc(n.grants, func(h Grant) bool { return h.lane == lane })
}

func (n *Conn) recordGrant(g *Grant) {
	g.epoch = n.controller.epoch
	if i := n.grantIndex(*g); i >= 0 {
		n.grants[i].cost += g.cost
	} else {
		n.grants = append(n.grants, *g)
	}
}

// release gives a grant's capacity back to its lane. It ignores a grant that StopAdmitting or Close has released.
func (n *Conn) release(g Grant) {
	i := n.grantIndex(g)
	if i < 0 {
		return
	}
	n.grants[i].cost -= g.cost
	if n.grants[i].cost == 0 {
		n.grants = slices.Delete(n.grants, i, i+1)
	}
	n.controller.release(g)
}

// IsStopped reports whether StopAdmitting or Close has been called.
func (n *Conn) IsStopped() bool {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	return n.stopped
}

// StopAdmitting stops admitting the connection's requests, and releases its grants except those of requests that may
// still be in flight at the leader. Otherwise a client could exceed the in-flight limit by reconnecting.
func (n *Conn) StopAdmitting() {
	n.releaseAll(func(l Lane) bool { return l != LaneWrites && l != LaneConnects && l != LaneLargeRequests })
}

// ReleaseAll stops admitting the connection's requests, and releases all of its grants.
func (n *Conn) ReleaseAll() { n.releaseAll(func(Lane) bool { return true }) }

func (n *Conn) releaseAll(of func(Lane) bool) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.stopped = true
	for _, g := range slices.Backward(n.grants) {
		if of(g.lane) {
			n.release(g)
		}
	}
}

// Close releases all grants and removes the connection from the Controller.
func (n *Conn) Close() {
	n.ReleaseAll()
	c := n.controller
	c.mu.Lock()
	defer c.mu.Unlock()
	if n.closed {
		return
	}
	now := time.Since(c.started)
	if n.ownsNewSession {
		n.detachSession(now)
	}
	n.setHoldings(ResourceUsage{}, now)
	cl := n.client.Load()
	n.closed, cl.conns, cl.lastClosedAt = true, cl.conns-1, now
	delete(c.conns, n)
	n.releaseAllShared()
}
