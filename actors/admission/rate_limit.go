package admission

import (
	"time"

	"troupe/cluster/fair"
)

// Throttle blocks until the client's rate limit allows a large request of the given size, or the request is Overdue.
// Call it before allocating memory for the request, so that a throttled client holds no memory that other clients wait
// for. It returns false if the connection has stopped admitting requests.
func (n *Conn) Throttle(bytes int) bool {
	price := float64(bytes) / fair.UnitBytes
	a, ok := n.throttle(price)
	if a.Overdue {
		n.controller.mu.Lock()
		defer n.controller.mu.Unlock()
		n.client.Load().bucket.Overdraw(price, time.Since(n.controller.started))
	}
	return ok
}

// throttle blocks until the client's rate limit allows a batch. The client's connections proceed one at a time, in
// order of arrival. The first in line rechecks the token bucket every WaitCallbackInterval, so that a reloaded limit
// applies at once.
func (n *Conn) throttle(price float64) (a Result, ok bool) {
	if n.paced.Load() {
		time.Sleep(pacedRequestInterval)
		a.ThrottledFor = pacedRequestInterval
	}
	cl := n.client.Load()
	if cl.limit.Load() == 0 {
		return a, true
	}
	start, gate := time.Now(), cl.bucketLock // gate becomes nil once this connection is first in line
	defer func() {
		if gate == nil {
			<-cl.bucketLock
		}
		n.controller.mu.Lock()
		defer n.controller.mu.Unlock()
		cl.counters[waitSeconds] += a.ThrottledFor.Seconds()
		n.controller.totals.ThrottledTime += a.ThrottledFor
	}()
	select {
	case gate <- struct{}{}:
		gate = nil
	default:
	}
	for {
		delay, stopped := n.takeTokens(cl, price, gate == nil)
		if stopped || delay == 0 {
			return a, !stopped
		}
		// Call OnWaiting before the first sleep too, so that exempted batches are not each delayed by a WaitCallbackInterval.
		if n.hooks.OnWaiting != nil {
			if decision := n.hooks.OnWaiting(time.Now(), true); decision != KeepWaiting {
				a.Overdue = decision == Overdue
				return a, true
			}
		}
		timer := time.NewTimer(min(delay, WaitCallbackInterval))
		select {
		case gate <- struct{}{}:
			gate = nil
		case <-timer.C:
		}
		timer.Stop()
		a.ThrottledFor = time.Since(start)
	}
}

// takeTokens takes tokens from the client's bucket if the connection is first in line and the bucket is not in debt.
// Otherwise it returns how long to wait.
func (n *Conn) takeTokens(cl *client, price float64, first bool) (delay time.Duration, stopped bool) {
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	if !first || n.stopped {
		return WaitCallbackInterval, n.stopped
	}
	now := time.Since(n.controller.started)
	delay = cl.bucket.Delay(now)
	if delay == 0 {
		cl.bucket.Spend(price, now)
	}
	return delay, false
}
