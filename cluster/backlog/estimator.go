// Package backlog estimates how long data wait on a link between two servers, and how fast that link is.
//
// Each end sends heartbeats, which say how many frames it has received. A heartbeat waits behind the other frames of its
// direction, so the time until one is confirmed is the sum of both directions' queues. That includes the buffers of the
// kernel and of proxies, which a process cannot see.
package backlog

import (
	"slices"
	"time"
)

const (
	// MaxFrameBytes is the largest payload of a link's frame.
	MaxFrameBytes = 256 << 10
	// minBytes is how much must be on its way, in either direction, for a delay to count. A distant peer confirms late, but has
	// no backlog.
	minBytes = 16 << 10
	// maxRoundTrip is the delay that no distance explains. A link that is too slow even for its heartbeats reaches it long
	// before minBytes wait.
	maxRoundTrip = 3 * time.Second
	// minLateConfirmations tells such a link from one that recovers from an outage, which confirms late once or twice and
	// then catches up.
	minLateConfirmations = 3
	// The rates are averages over the present delay, and at least over minRateWindow. They leave out the delay's first
	// settleTime, in which the peer may still confirm what the link has carried while it was fast.
	minRateWindow = 2500 * time.Millisecond
	settleTime    = 500 * time.Millisecond
)

// Estimate is the state of a link, as one of its ends sees it.
type Estimate struct {
	// Delay is how long a round trip takes. It is 0 if only a few bytes wait, and distance, an outage or a pause of
	// the peer can explain that.
	Delay time.Duration
	// IsQuiet is set if there is a Delay although only a few bytes wait, such as heartbeats.
	IsQuiet bool
	// IsSilent is set, and nothing else, while a link that has timed out is kept: see package silence.
	IsSilent bool
	// SendRate and ReceiveRate are what the link has recently carried, in bytes per second. SendRate errs on the high side,
	// because it includes the frame that is on its way.
	SendRate, ReceiveRate int
}

// Estimator is the state of one end of a link. Its zero value is that of a link that has just come up.
type Estimator struct {
	unconfirmed               []int // the size of each frame that the peer has not confirmed, oldest first
	confirmedFrames           uint64
	sentBytes, confirmedBytes uint64
	samples                   []sample // oldest first; all that are unconfirmed, or lie within minRateWindow
	lateConfirmations         int      // the ticks with a new confirmation since the delay has reached maxRoundTrip
}

// sample has a link's counters just after it has sent a heartbeat.
type sample struct {
	at                            time.Duration
	sentFrames                    uint64
	confirmedBytes, receivedBytes uint64
}

// OnSent counts a frame, which may be a heartbeat.
func (e *Estimator) OnSent(bytes int) {
	e.unconfirmed = append(e.unconfirmed, bytes)
	e.sentBytes += uint64(bytes)
}

// Restart forgets the delays so far, because an outage explains them.
func (e *Estimator) Restart() {
	e.samples = nil
	e.lateConfirmations = 0
}

// OnConfirmed handles the peer's count of the frames that it has received.
func (e *Estimator) OnConfirmed(frames uint64) {
	n := 0
	for ; n < len(e.unconfirmed) && e.confirmedFrames < frames; n++ {
		e.confirmedFrames++
		e.confirmedBytes += uint64(e.unconfirmed[n])
	}
	e.unconfirmed = slices.Delete(e.unconfirmed, 0, n)
}

// Tick must follow each heartbeat that is sent at the given interval. receivedBytes counts all that has arrived from the
// peer, including parts of frames.
func (e *Estimator) Tick(now, interval time.Duration, receivedBytes uint64) Estimate {
	latest := sample{at: now, sentFrames: e.confirmedFrames + uint64(len(e.unconfirmed)), confirmedBytes: e.confirmedBytes, receivedBytes: receivedBytes}
	hasProgress := len(e.samples) > 0 && e.samples[len(e.samples)-1].confirmedBytes < e.confirmedBytes
	e.samples = slices.DeleteFunc(append(e.samples, latest), func(s sample) bool { return !e.awaits(s) && now-s.at > minRateWindow })

	delay, waitingBytes := e.delay(latest, interval)
	switch {
	case delay < maxRoundTrip:
		e.lateConfirmations = 0
	case hasProgress:
		e.lateConfirmations++
	}
	var estimate Estimate
	switch {
	case delay > interval/2 && waitingBytes >= minBytes:
		estimate.Delay = delay
	case e.trickles(now):
		estimate.Delay = delay
		estimate.IsQuiet = true
	}
	first := e.oldestSince(now - max(estimate.Delay-settleTime, minRateWindow))
	if seconds := (now - first.at).Seconds(); seconds > 0 {
		estimate.SendRate = int(float64(e.confirmedBytes-first.confirmedBytes+e.bytesInTransit()) / seconds)
		estimate.ReceiveRate = int(float64(receivedBytes-first.receivedBytes) / seconds)
	}
	return estimate
}

// trickles reports whether the link keeps delivering, later than distance can explain. A paused peer confirms nothing, and
// is left to the link's timeout.
func (e *Estimator) trickles(now time.Duration) bool {
	return e.lateConfirmations >= minLateConfirmations && e.confirmedBytes > e.oldestSince(now-minRateWindow).confirmedBytes
}

// oldestSince returns the first sample from a time on, which must not be after the latest sample.
func (e *Estimator) oldestSince(at time.Duration) sample {
	return e.samples[slices.IndexFunc(e.samples, func(s sample) bool { return s.at >= at })]
}

// awaits reports whether a sample's heartbeat is unconfirmed.
func (e *Estimator) awaits(s sample) bool { return s.sentFrames > e.confirmedFrames }

// bytesInTransit returns how much may have arrived of a frame that the peer cannot confirm yet.
func (e *Estimator) bytesInTransit() uint64 {
	if len(e.unconfirmed) == 0 {
		return 0
	}
	return uint64(e.unconfirmed[0])
}

// delay returns the age of the oldest unconfirmed heartbeat, less the interval by which a confirmation follows an arrival. It
// also returns the bytes that are on their way in the busier direction.
//
// For example, a follower forwards 900 kB at 60 kB/s. The leader sends next to nothing, and that arrives at once. But the
// confirmations wait behind the large write, so after 3 s the leader has received 180 kB, and sees a delay of 3 s.
func (e *Estimator) delay(latest sample, interval time.Duration) (delay time.Duration, waitingBytes uint64) {
	i := slices.IndexFunc(e.samples, e.awaits)
	if i < 0 {
		return 0, 0
	}
	oldest := e.samples[i]
	outbound := e.sentBytes - e.confirmedBytes
	inbound := latest.receivedBytes - oldest.receivedBytes
	return latest.at - oldest.at - interval, max(outbound, inbound)
}
