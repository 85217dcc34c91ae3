package fair

import "time"

const (
	// minWindow is the smallest window, in cost units. Smaller batches would cost too much throughput.
	minWindow = 128
	// queueDelay is the delay that the commit pipeline may add to twice its unloaded latency.
	queueDelay = 3 * time.Millisecond
)

// window sizes the leader's commit pipeline. A write can't overtake what has been proposed, so the pipeline should hold
// just enough to keep disks and CPUs busy. That depends on the hardware, so the size follows the measured latency, as
// in delay-based congestion control.
type window struct {
	size     int
	base     time.Duration // latency of a nearly empty pipeline
	adjusted time.Duration // when size last changed
}

// target returns the latency that the window aims at.
func (w *window) target() time.Duration { return 2*w.base + queueDelay }

// observe adjusts the window to one latency sample: writes that were proposed at start, with load cost units in the
// pipeline, were applied at now. backlogged is true if other writes are waiting for the window.
func (w *window) observe(start, now time.Duration, load int, backlogged bool) {
	latency := now - start
	unloaded := load <= minWindow || w.size == minWindow && load <= 2*minWindow // the last write may exceed the window
	switch {
	case w.base == 0 && unloaded, latency < w.base:
		w.base = latency
	case unloaded: // base rises slowly, so that it adapts to a slower disk but not to a single stall
		w.base += (latency - w.base) / 64
	}
	if start < w.adjusted {
		return // these writes do not show the effect of the last change yet
	}
	switch {
	case latency > w.target():
		w.size, w.adjusted = max(w.size-w.size/8, minWindow), now
	case backlogged:
		w.size, w.adjusted = w.size+w.size/8, now
	}
}
