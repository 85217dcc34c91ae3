package fair

import (
	"math"
	"time"
)

const (
	// contentionMemory is how long a client counts as active after its last request. It is long, so that a client that
	// sends a request every few seconds finds the queues already short.
	contentionMemory = 10 * time.Second

	// The connections of one client contend if a request of one arrives while another is busy that has recently used at
	// least minHeavy cost units, and imbalance times as much. That then holds for imbalanceMemory.
	minHeavy, imbalance, imbalanceMemory = 2000, 8, 2 * time.Second
	// heavyIdleAfter is the pause after which a heavy connection no longer counts as busy.
	heavyIdleAfter = 250 * time.Millisecond
	// usageHalfLife is the interval at which a Usage is halved.
	usageHalfLife = time.Second
)

// ContentionDetector detects whether work has to be scheduled: when several clients are active, or when a light connection is
// active beside a heavy one. Applications that share an address, and do not authenticate, differ only in the second way.
// The zero value is ready for use.
type ContentionDetector struct {
	last      Client
	lastUntil time.Duration // last is active until then
	until     time.Duration // there is contention until then
	heavy     Usage         // of the heaviest connection
	heavyAt   time.Duration // when a connection about that heavy last made a request
}

// ObserveClient records that a client is active.
func (c *ContentionDetector) ObserveClient(client Client, now time.Duration) {
	if client != c.last {
		c.last, c.until = client, max(c.until, c.lastUntil)
	}
	c.lastUntil = now + contentionMemory
}

// Observe records a request of a client on a connection, and adds its cost to the connection's usage.
func (c *ContentionDetector) Observe(client Client, conn *Usage, cost float64, now time.Duration) {
	c.ObserveClient(client, now)
	conn.cost = conn.at(now) + cost
	switch used, heavy := conn.cost, c.heavy.at(now); {
	case used >= heavy || now-c.heavyAt > heavyIdleAfter:
		c.heavy, c.heavyAt = *conn, now
	case 2*used >= heavy:
		c.heavyAt = now
	case heavy >= minHeavy && imbalance*used < heavy:
		c.until = max(c.until, now+imbalanceMemory)
	}
}

// Contended reports whether work has to be scheduled.
func (c *ContentionDetector) Contended(now time.Duration) bool { return now < c.until }

// Usage is the cost that a connection has recently used. The zero value is ready for use.
type Usage struct {
	cost   float64
	period time.Duration // number of half-lives at which cost was last halved
}

// Add adds cost that becomes known after its request was observed.
func (u *Usage) Add(cost float64) { u.cost += cost }

func (u *Usage) at(now time.Duration) float64 {
	if period := now / usageHalfLife; period > u.period {
		u.cost, u.period = math.Ldexp(u.cost, -int(period-u.period)), period
	}
	return u.cost
}
