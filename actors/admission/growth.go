package admission

import "time"

// minPlateau is the least time for which a client's usage must stay level before its earlier growth is forgiven.
const minPlateau = 10 * time.Second

// peakMemory is how long a peak is remembered after usage has fallen below it. Watches that fire and are set again
// within this time are no growth.
const peakMemory = 10 * time.Minute

// growthTracker tells a leak from a steady working set, for one resource of one client. It follows the peak of the usage, so
// that only a new peak is growth. All amounts are in bytes.
//
// Invariant: settled <= peak.
type growthTracker struct {
	peak               int64
	plateauPeak        int64 // the peak at the last plateau; what is above it is the current run of growth
	peakWhenMemoryFree int64 // the peak when memory was last free

	runStartedAt, lastPeakAt time.Duration // the first and the latest new peak of the current run
	atPeak                   time.Duration // when usage was last near the peak
	leakUntil                time.Duration // until then the peak is known to be a leak, and is no excuse for growing to it again
}

// observe records the current usage. rose reports a new peak, by at least step. plateau reports that the run of growth
// has ended, because usage has been level for longer than the run took. Runs below minRun never end, so that a slow leak
// is not mistaken for a series of plateaus.
func (g *growthTracker) observe(held, step, minRun int64, now time.Duration) (rose, plateau bool) {
	if now < g.leakUntil {
		g.lowerTo(held)
	}
	switch {
	case held >= g.peak+step:
		if g.peak == g.plateauPeak {
			g.runStartedAt = now
		}
		g.peak, g.lastPeakAt, g.atPeak = held, now, now
		return true, false
	case held > g.peak-step:
		g.atPeak = now
	case now-g.atPeak > peakMemory:
		g.lowerTo(held)
	}
	plateau = g.run() >= minRun && now-g.lastPeakAt > max(minPlateau, g.lastPeakAt-g.runStartedAt)
	if plateau {
		g.plateauPeak = g.peak
	}
	return false, plateau
}

// run returns the growth since the last plateau.
func (g *growthTracker) run() int64 { return g.peak - g.plateauPeak }

// lowerTo forgets a peak above the current usage.
func (g *growthTracker) lowerTo(held int64) {
	g.peak, g.plateauPeak, g.peakWhenMemoryFree = min(g.peak, held), min(g.plateauPeak, held), min(g.peakWhenMemoryFree, held)
}

// exemptGain keeps the last gain of the current usage from counting as growth.
func (g *growthTracker) exemptGain(gain, held int64) {
	abovePeak := min(gain, max(held-g.peak, 0))
	g.peak += abovePeak
	g.plateauPeak += abovePeak
	g.peakWhenMemoryFree += min(gain, max(held-g.peakWhenMemoryFree, 0))
}

func (cl *client) exemptGain(r Resource, gain int64) { cl.growth[r].exemptGain(gain, cl.held[r].Bytes) }

// restoreWindow is how long after resuming its session a connection may restore watches without that counting as growth.
const restoreWindow = time.Minute

// Restored is the memory that a resumed session has brought to a connection, in bytes.
type Restored struct {
	Watches    int64 // set by setWatches
	Ephemerals int64
}

// beginRestore excuses what a resumed session brings along. A session that this server has evicted gets no such
// credit, or its leak would come back as a working set.
func (n *Conn) beginRestore(now time.Duration) {
	if _, evicted := n.controller.guard.evictedSessions[n.session]; !evicted {
		n.restoreUntil = now + restoreWindow
		n.client.Load().exemptGain(Connections, connectionBytes)
	}
}

// excuseRestored excuses the increase of the connection's restored memory. The client's usage already includes it.
func (n *Conn) excuseRestored(total Restored, now time.Duration) {
	watches, ephemerals := total.Watches-n.restored.Watches, total.Ephemerals-n.restored.Ephemerals
	n.restored = total
	cl := n.client.Load()
	if watches > 0 && now < n.restoreUntil {
		cl.exemptGain(Watches, watches)
		n.watchBaseline += watches
	}
	if ephemerals > 0 {
		cl.exemptGain(Ephemerals, ephemerals)
		cl.exemptGain(Sessions, ephemerals)            // the session's previous connection may have left it detached
		n.controller.guard.totalAtLastGC += ephemerals // they were in the tree at the last garbage collection
	}
}
