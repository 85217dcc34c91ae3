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
	id     fair.Client
	flows  [lanes]fair.Flow[*waiter]
	bucket fair.TokenBucket
	limit  atomic.Int64  // the client's rate limit, which is the token bucket's rate
	gate   chan struct{} // mutex for the token bucket: the client's connections take it in FIFO order
	conns  int
	seen   time.Duration // when the client's last connection closed

	slot  time.Duration // index of the current 2 ms interval, for burst detection
	burst int           // number of batches admitted in the current 2 ms interval

	counters [counters]float64
	rates    [counters]rate

	held     ResourceUsage // resources held by the client's connections and detached sessions
	detached []detached    // sessions without a connection, in order of expiry

	growth          [resources]growth
	reachedPlateau  bool            // the growth of the client's watches has ended since the last tick
	evictableAtTick int64           // held.evictable() at the last tick
	refused         [resources]bool // the resources of which the client may not add more
	pacedUntil      time.Duration   // see pacedRequestInterval
}

// counter identifies one of the usage counters of a client.
type counter int

const (
	requests counter = iota
	writes
	cost
	bytesIn
	bytesOut
	waitSeconds
	counters
)

// clientFor returns the client with the given id, and creates it if necessary.
func (c *Controller) clientFor(id fair.Client, now time.Duration) *client {
	cl := c.clients[id]
	if cl == nil {
		id.Name = strings.Clone(id.Name) // cloned, because the name may alias a request buffer
		cl = &client{id: id, gate: make(chan struct{}, 1), seen: now}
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

// bursts counts an admitted batch, and reports whether the client has sent too many batches in the current 2 ms
// interval. Such a client can saturate a CPU even if each batch is small.
func (cl *client) bursts(now time.Duration) bool {
	const burstSlot, maxBurst = 2 * time.Millisecond, 48
	if slot := now / burstSlot; slot > cl.slot {
		cl.slot, cl.burst = slot, 0
	}
	cl.burst++
	return cl.burst > maxBurst
}

func (cl *client) updateRates(elapsed time.Duration) {
	for i := range cl.rates {
		cl.rates[i].update(cl.counters[i], elapsed)
	}
}

// forgettable reports whether the client is idle and its state can be discarded. A client whose token bucket is in debt
// is kept, so that it cannot escape its rate limit by reconnecting.
func (cl *client) forgettable(now time.Duration) bool {
	for i := range cl.flows {
		if !cl.flows[i].Idle() {
			return false
		}
	}
	return cl.conns == 0 && len(cl.detached) == 0 && now-cl.seen > idleClientTTL && now >= cl.pacedUntil && cl.bucket.Delay(now) == 0
}

// rate is an exponential moving average of a counter's increase per second.
type rate struct{ last, perSecond float64 }

// smoothing is the weight of the latest interval in the moving average of a rate. After a change in load, the average
// reflects 94% of the change within four seconds.
const smoothing = 0.5

func (r *rate) update(total float64, elapsed time.Duration) {
	r.perSecond += smoothing * ((total-r.last)/elapsed.Seconds() - r.perSecond)
	if r.last = total; r.perSecond < 1e-6 {
		r.perSecond = 0
	}
}
