package admission

import (
	"strings"
	"sync/atomic"
	"time"

	"troupe/cluster/fair"
)

// idleClientTTL is how long a client without connections stays in the statistics.
const idleClientTTL = 10 * time.Second

// client holds the scheduling state and the usage counters of one fair.Client, which is an authenticated user or an IP
// address. Controller.mu guards all fields except the atomic ones.
type client struct {
	id           fair.Client
	flows        [numLanes]fair.Flow[*waiter]
	bucket       fair.TokenBucket
	limit        atomic.Int64  // the client's rate limit, which is the token bucket's rate
	bucketLock   chan struct{} // mutex for the token bucket: the client's connections take it in FIFO order
	conns        int
	lastClosedAt time.Duration // when the client's last connection closed

	burstInterval     time.Duration // index of the current 2 ms interval, for burst detection
	batchesInInterval int           // number of batches admitted in the current 2 ms interval

	failures atomic.Int64 // the source of counters[counterFailures]
	counters [numCounters]float64
	rates    [numCounters]movingRate
	paths    pathRates

	held     ResourceUsage      // resources held by the client's connections and detached sessions
	detached []detachedSessions // sessions without a connection, in order of expiry

	growth           [numResources]growthTracker
	reachedPlateau   bool               // the growth of the client's watches has ended since the last tick
	evictableAtTick  int64              // held.evictable() at the last tick
	refusedResources [numResources]bool // the resources of which the client may not add more
	pacedUntil       time.Duration      // see pacedRequestInterval
}

// usageCounter identifies one of the usage counters of a client.
type usageCounter int

const (
	counterRequests usageCounter = iota
	counterWrites
	counterFailures
	counterCost
	counterBytesIn
	counterBytesOut
	waitSeconds
	numCounters
)

// clientFor returns the client with the given id, and creates it if necessary.
func (c *Controller) clientFor(id fair.Client, now time.Duration) *client {
	cl := c.clients[id]
	if cl == nil {
		id.Name = strings.Clone(id.Name) // cloned, because the name may alias a request buffer
		cl = &client{id: id, bucketLock: make(chan struct{}, 1), lastClosedAt: now}
		c.clients[id] = cl
		c.configure(cl, now)
	}
	return cl
}

func (c *Controller) configure(cl *client, now time.Duration) {
	weight, limit := c.Policy().Weight(cl.id), c.Policy().Limit(cl.id)
	for lane, q := range c.lanes {
		q.SetWeight(&cl.flows[lane], weight)
	}
	cl.bucket.SetRate(limit, now)
	cl.limit.Store(int64(limit))
}

// countBatchInBurst counts an admitted batch, and reports whether the client has sent too many batches in the current 2 ms
// interval. Such a client can saturate a CPU even if each batch is small.
func (cl *client) countBatchInBurst(now time.Duration) bool {
	const burstSlot, maxBurst = 2 * time.Millisecond, 48
	if slot := now / burstSlot; slot > cl.burstInterval {
		cl.burstInterval, cl.batchesInInterval = slot, 0
	}
	cl.batchesInInterval++
	return cl.batchesInInterval > maxBurst
}

func (cl *client) updateRates(elapsed time.Duration) {
	cl.counters[counterFailures] = float64(cl.failures.Load())
	for i := range cl.rates {
		cl.rates[i].update(cl.counters[i], elapsed)
	}
	cl.paths.rotate(elapsed, maxClientPaths)
}

// isIdle reports whether the client is idle and its state can be discarded. A client whose token bucket is in debt
// is kept, so that it cannot escape its rate limit by reconnecting.
func (cl *client) isIdle(now time.Duration) bool {
	for i := range cl.flows {
		if !cl.flows[i].Idle() {
			return false
		}
	}
	return cl.conns == 0 && len(cl.detached) == 0 && now-cl.lastClosedAt > idleClientTTL && now >= cl.pacedUntil && cl.bucket.Delay(now) == 0
}

// movingRate is an exponential moving average of a counter's increase per second.
type movingRate struct{ lastTotal, perSecond float64 }

// rateSmoothing is the weight of the latest interval in the moving average of a rate. After a change in load, the average
// reflects 94% of the change within four seconds.
const rateSmoothing = 0.5

func (r *movingRate) update(total float64, elapsed time.Duration) {
	r.perSecond += rateSmoothing * ((total-r.lastTotal)/elapsed.Seconds() - r.perSecond)
	r.lastTotal = total
	if r.perSecond < 1e-6 {
		r.perSecond = 0
	}
}
