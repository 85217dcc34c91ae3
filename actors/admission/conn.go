package admission

import (
	"net/netip"
	"runtime"
	"sync/atomic"
	"time"

	"troupe/cluster/fair"
	"troupe/wire"
)

// WaitCallbackInterval is how often a reader goroutine that is blocked by admission control calls Hooks.OnWaiting. In a fair queue
// the interval is longer for sessions with a long timeout: see ticksPerTimeout.
const WaitCallbackInterval = 200 * time.Millisecond

const ticksPerTimeout = 16

const (
	// batchOverhead is the fixed cost of one socket read and write, in cost units (one unit is one small operation).
	batchOverhead = 3
	// eventCost is the cost of writing watch events to one connection when a change notifies many connections.
	eventCost = 2 * batchOverhead
	// yieldCost is the batch cost at or above which Admit yields the CPU under contention.
	yieldCost = 8
)

// Hooks are the callbacks from a Conn to its network connection. Any of them may be nil.
type Hooks struct {
	// OnWaiting is called periodically (see WaitCallbackInterval) on the reader goroutine while a batch waits for the
	// client's rate limit or in a fair queue.
	OnWaiting func(now time.Time, rateLimited bool) WaitDecision
	// Evict closes the connection and, if endSession is set, expires its session. It must not block.
	Evict func(why error, endSession bool)
}

// WaitDecision is what becomes of a batch that is waiting for admission.
type WaitDecision int

// The decisions.
const (
	KeepWaiting WaitDecision = iota
	WaiveLimit               // exempt the batch from the rate limit
	Overdue                  // the client library will drop the connection unless a request is answered soon
)

// Conn tracks the admission state and the resource usage of one client connection.
type Conn struct {
	controller        *Controller
	hooks             Hooks
	client            atomic.Pointer[client] // written under Controller.mu
	refusesEphemerals atomic.Bool            // see RefusesEphemerals
	paced             atomic.Bool            // the connection's requests are admitted one per pacedRequestInterval

	// Controller.mu guards the rest.
	ids              []wire.ID
	remote           netip.AddrPort
	openOrder        uint64 // sequence number of the connection, in order of opening
	session          wire.SessionID
	timeout          time.Duration
	ownsNewSession   bool    // this connection has created its session, and has not closed it
	grants           []Grant // the capacity that the connection holds, summed by client, lane and stall epoch
	held             ResourceUsage
	sharedReplyBytes int64 // bytes of shared replies that are charged to this connection
	restored         Restored
	restoreUntil     time.Duration // the end of the restoreWindow; 0 unless the connection has resumed a session
	watchPeak        int64         // the most bytes that the connection's watches have taken
	watchBaseline    int64         // the part of watchPeak that is not suspected of being a leak
	requests         int64
	rate             movingRate
	usage            fair.Usage
	stopped          bool // the connection has stopped admitting requests
	closed           bool
	evicted          bool
}

// Grant is capacity that a connection has acquired in a Lane, and holds until it is released. The zero value holds
// nothing.
type Grant struct {
	owner *client
	lane  Lane
	epoch uint32 // number of CPU lane stalls when the grant was issued; a later stall makes the grant stale
	cost  int
	// estimatedReplyCost is the part of cost that is an estimate of the reply bytes. ChargeBytesAndRelease replaces the estimate with
	// the actual cost.
	estimatedReplyCost int
}

// PrepaidBytes returns the number of reply bytes that were charged in advance as part of the grant.
func (g Grant) PrepaidBytes() int { return g.estimatedReplyCost * fair.UnitBytes }

// Batch describes a group of requests from one connection that are admitted together.
type Batch struct {
	Requests, Writes   int
	Operations         int // the sum of wire.Cost
	Bytes              int
	ReplyCost          int  // estimated cost of the replies' bytes
	AnsweredLocally    bool // this server answers all of the requests at once, without the leader
	IsControlRequest   bool // a single ping, auth or close request, which normally bypasses the queue
	AlreadyRateLimited bool // a large request that was already charged to the rate limit by Conn.Throttle
	NewSession         bool // a connect request that creates a session
	Urgent             bool // a single request that follows Result.Overdue, and waits neither for the rate limit nor in a queue
}

// waiter is a request in a lane's queue.
type waiter struct {
	conn           *Conn
	grant          Grant
	ready          chan bool   // wakes a blocked reader goroutine; nil if the waiter is an actor
	deliverToActor func(Grant) // callback that delivers the grant to a waiting actor; must not block
	withdrawn      bool        // the reader no longer waits
}

// deliverGrant delivers the grant to the waiter. It returns false if the connection has stopped admitting requests.
func (w *waiter) deliverGrant() bool {
	wanted := !w.conn.stopped && !w.withdrawn
	if wanted {
		w.conn.recordGrant(&w.grant)
	}
	switch {
	case w.ready != nil:
		w.ready <- wanted
	case wanted:
		w.deliverToActor(w.grant)
	}
	return wanted
}

// OpenConn adds a connection from an address, with the identities that it has before it authenticates.
func (c *Controller) OpenConn(remote netip.AddrPort, ids []wire.ID) *Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.connsOpened++
	conn, now := &Conn{controller: c, ids: ids, remote: remote, openOrder: c.connsOpened}, time.Since(c.started)
	c.conns[conn] = struct{}{}
	conn.assignToClient(now)
	conn.setHoldings(ResourceUsage{Connections: {1, connectionBytes}}, now)
	return conn
}

// SetHooks must be called before the reader starts.
func (n *Conn) SetHooks(h Hooks) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.hooks = h
}

// SetIdentities replaces the connection's identities, which may move it to another client.
func (n *Conn) SetIdentities(ids []wire.ID) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.ids = ids
	if !n.closed {
		n.assignToClient(time.Since(n.controller.started))
	}
}

// SetSession records the connection's session. created is true for a new session, and false for a resumed one.
func (n *Conn) SetSession(session wire.SessionID, timeout time.Duration, created bool) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.session, n.timeout, n.ownsNewSession = session, timeout, created
	if !created {
		n.beginRestore(time.Since(n.controller.started))
	}
}

// SessionEnded records that the session was closed or has expired, so Close does not count it as a detached session.
func (n *Conn) SessionEnded() {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.ownsNewSession = false
}

func (n *Conn) assignToClient(now time.Duration) {
	from, to := n.client.Load(), n.controller.clientFor(n.controller.Policy().ClientOf(n.ids), now)
	if from == to {
		return
	}
	if from != nil {
		from.conns, from.lastClosedAt = from.conns-1, now
		from.held.add(n.held, -1)
	}
	to.conns++
	to.held.add(n.held, 1)
	// The memory only changes its owner, which is no growth. But a new session that authenticates adds to its user's connections.
	to.exemptGain(Watches, n.held[Watches].Bytes)
	to.exemptGain(Ephemerals, n.held[Ephemerals].Bytes)
	if !n.ownsNewSession {
		to.exemptGain(Connections, n.held[Connections].Bytes)
	}
	n.client.Store(to)
}

// BatchCostLimit returns the maximum cost of the connection's next batch. A rate-limited client gets small batches, so that
// its connections share the limit fairly and its replies are evenly paced.
func (n *Conn) BatchCostLimit() int {
	const batchesPerSecond = 100
	if n.paced.Load() {
		return 1
	}
	if limit := n.client.Load().limit.Load(); limit > 0 {
		return int(min(max(limit/batchesPerSecond, 1), MaxBatchCost))
	}
	return MaxBatchCost
}

// Result is the result of Admit.
type Result struct {
	Grant
	QueuedFor, ThrottledFor time.Duration // time spent in the fair queue, and waiting for the client's rate limit
	// Overdue means that Hooks.OnWaiting has ended the wait, and that the batch was not admitted. The caller admits its
	// first request as Batch.Urgent, so that the client gets a reply.
	Overdue bool
}

// Admit blocks until the rate limit and the fair queue let a batch enter the server. at is the time when the batch was
// read from the socket. ok is false if the connection has stopped admitting requests.
func (n *Conn) Admit(b Batch, at time.Time) (a Result, ok bool) {
	c, price := n.controller, float64(b.Operations)+float64(b.Bytes)/fair.UnitBytes
	if !b.IsControlRequest && !b.NewSession && !b.AlreadyRateLimited && !b.Urgent {
		a, ok = n.throttle(price)
		if !ok || a.Overdue {
			return a, ok
		}
	}
	now := at.Sub(c.started) + a.ThrottledFor
	c.mu.Lock()
	cl := n.client.Load()
	n.count(b, price, 1)
	switch {
	case cl.limit.Load() == 0:
	case b.AlreadyRateLimited:
		cl.bucket.Spend(float64(b.Operations), time.Since(c.started))
	case b.Urgent:
		cl.bucket.Overdraw(price, time.Since(c.started))
	}
	ok = !n.stopped
	if !ok || b.IsControlRequest && len(n.grants) == 0 && !cl.countBatchInBurst(now) {
		c.mu.Unlock()
		return a, ok
	}
	c.contention.Observe(cl.id, &n.usage, price, now)
	c.checkContention(now)
	if b.Urgent || b.NewSession && !c.contended.Load() {
		c.mu.Unlock()
		return a, true
	}
	a.Grant = n.laneAndCost(b)
	heavy := c.contended.Load() && a.lane == LaneCPU && (cl.countBatchInBurst(now) || a.cost >= yieldCost)
	w, interval := n.acquire(&a.Grant), max(WaitCallbackInterval, n.timeout/ticksPerTimeout)
	if b.NewSession {
		interval = 0 // no keep-alive callbacks: there is no session yet, and tens of thousands of connections may be waiting
	}
	c.mu.Unlock()
	switch {
	case w != nil:
		a.QueuedFor, ok = n.awaitGrant(w, interval, func(_ time.Time, d WaitDecision) {
			if d == Overdue && n.withdraw(w, b, price) {
				a.Overdue = true
			}
		})
		if a.Overdue {
			return Result{QueuedFor: a.QueuedFor, ThrottledFor: a.ThrottledFor, Overdue: true}, true
		}
		a.Grant = w.grant
	case heavy:
		// Yield the CPU, so that the client's other reader goroutines enter the fair queue too. Otherwise each would
		// run its batch to completion in turn, and the queue would never see the contention.
		runtime.Gosched()
	}
	return a, ok
}

// withdraw ends a batch's wait in a queue, unless it has just been admitted. The waiter keeps its place, and the lane
// charges the client for it when its turn comes.
func (n *Conn) withdraw(w *waiter, b Batch, price float64) bool {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	if len(w.ready) > 0 {
		return false
	}
	w.withdrawn = true
	n.count(b, price, -1) // the requests are counted again when they are admitted
	return true
}

// count adds a batch to the usage counters, or subtracts it if sign is -1.
func (n *Conn) count(b Batch, price float64, sign int) {
	cl := n.client.Load()
	n.requests += int64(sign * b.Requests)
	cl.counters[counterRequests] += float64(sign * b.Requests)
	cl.counters[counterWrites] += float64(sign * b.Writes)
	cl.counters[counterCost] += float64(sign) * price
	cl.counters[counterBytesIn] += float64(sign * b.Bytes)
}

// CountFailures counts requests of the client that were answered with an error.
func (n *Conn) CountFailures(requests int) { n.client.Load().failures.Add(int64(requests)) }

// laneAndCost chooses the lane for a batch and computes the batch's cost. Without contention, the cost is just the number of
// operations.
func (n *Conn) laneAndCost(b Batch) Grant {
	lane, cost := LaneWrites, b.Operations
	if b.AnsweredLocally && !n.holdsGrantIn(LaneWrites) {
		lane = LaneCPU
	}
	g := n.grant(lane, cost)
	switch {
	case !n.controller.contended.Load():
	case b.NewSession:
		g.lane = LaneConnects
	case lane == LaneCPU:
		g.cost, g.estimatedReplyCost = cost+b.ReplyCost+b.Bytes/fair.UnitBytes+batchOverhead, b.ReplyCost
	default:
		g.cost += b.ReplyCost
	}
	return g
}

func (n *Conn) grant(lane Lane, cost int) Grant {
	if n.controller.Policy().Disabled {
		return Grant{owner: &n.controller.sharedClient, lane: lane, cost: cost}
	}
	return Grant{owner: n.client.Load(), lane: lane, cost: cost}
}

// Acquire blocks until it gets capacity in a lane. While it waits, it calls tick, if not nil, every WaitCallbackInterval. It
// returns false if the connection has stopped admitting requests.
func (n *Conn) Acquire(lane Lane, cost int, tick func(now time.Time)) (Grant, bool) {
	n.controller.mu.Lock()
	if n.stopped {
		n.controller.mu.Unlock()
		return Grant{}, false
	}
	g := n.grant(lane, cost)
	w := n.acquire(&g)
	n.controller.mu.Unlock()
	if w == nil {
		return g, true
	}
	_, ok := n.awaitGrant(w, WaitCallbackInterval, func(now time.Time, _ WaitDecision) {
		if tick != nil {
			tick(now)
		}
	})
	return w.grant, ok
}

// TryAcquire is like Acquire, but reports false instead of waiting.
func (n *Conn) TryAcquire(lane Lane, cost int) (Grant, bool) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	if g := n.grant(lane, cost); !n.stopped && n.tryAcquire(&g) {
		return g, true
	}
	return Grant{}, false
}

func (n *Conn) tryAcquire(g *Grant) bool {
	ok := n.controller.lanes[g.lane].TryAcquire(&g.owner.flows[g.lane], g.cost)
	if ok {
		n.recordGrant(g)
	}
	return ok
}

// acquire takes the grant and returns nil if the lane has capacity. Otherwise it queues a waiter and returns it.
func (n *Conn) acquire(g *Grant) *waiter {
	if n.tryAcquire(g) {
		return nil
	}
	w := &waiter{conn: n, grant: *g, ready: make(chan bool, 1)}
	n.enqueue(w)
	return w
}

func (n *Conn) enqueue(w *waiter) {
	g := w.grant
	n.controller.lanes[g.lane].Enqueue(&g.owner.flows[g.lane], g.cost, 0, w)
	n.controller.dispatch(g.lane)
}

// awaitGrant waits for a grant, or until tick withdraws the waiter. Unless interval is 0, it calls Hooks.OnWaiting at that
// interval, and passes the decision to tick.
func (n *Conn) awaitGrant(w *waiter, interval time.Duration, tick func(time.Time, WaitDecision)) (waited time.Duration, ok bool) {
	start := time.Now()
	var ticks <-chan time.Time
	if interval > 0 {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		ticks = ticker.C
	}
	for answered := false; !answered && !w.withdrawn; { // only this goroutine sets withdrawn
		select {
		case ok = <-w.ready:
			answered = true
		case now := <-ticks:
			decision := KeepWaiting
			if n.hooks.OnWaiting != nil && !n.IsStopped() {
				decision = n.hooks.OnWaiting(now, false)
			}
			tick(now, decision)
		}
	}
	waited = time.Since(start)
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.client.Load().counters[waitSeconds] += waited.Seconds()
	n.controller.totals.QueuedTime += waited
	return waited, ok
}

// TryAcquireEventWrite acquires CPU capacity for writing watch events to the socket. Unlike RequestSocketWrite, it returns false
// instead of queueing.
func (n *Conn) TryAcquireEventWrite() (Grant, bool) {
	if !n.controller.contended.Load() {
		return Grant{}, true
	}
	return n.TryAcquire(LaneCPU, eventCost)
}

// RequestSocketWrite asks the fair scheduler for permission to write to the socket, without blocking. If it returns
// false, the caller may write at once and holds no grant. Otherwise the callback delivers the grant; it must not block
// or call the Controller. bulk is true for a full batch of replies, and false for watch events only.
func (n *Conn) RequestSocketWrite(bulk bool, turn func(Grant)) (wait bool) {
	c := n.controller
	if !c.contended.Load() {
		return false
	}
	c.mu.Lock()
	if n.stopped {
		c.mu.Unlock()
		return false
	}
	w := &waiter{conn: n, grant: n.grant(LaneCPU, eventCost), deliverToActor: turn}
	if bulk {
		w.grant.cost, w.grant.estimatedReplyCost = MaxBatchCost, MaxBatchCost
	}
	if !n.tryAcquire(&w.grant) {
		n.enqueue(w)
		c.mu.Unlock()
		return true
	}
	c.mu.Unlock()
	runtime.Gosched() // yield so that other connections reach the queue, as in Admit
	turn(w.grant)
	return true
}
