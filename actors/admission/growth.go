package admission

import "time"

// minPlateau is the least time for which a client's usage must stay level before its earlier growth is forgiven.
const minPlateau = 10 * time.Second

// peakMemory is how long a peak is remembered after usage has fallen below it. Watches that fire and are set again
// within this time are no growth.
const peakMemory = 10 * time.Minute

// growth tells a leak from a steady working set, for one resource of one client. It follows the peak of the usage, so
// that only a new peak is growth. All amounts are in bytes.
//
// Invariant: settled <= peak.
type growth struct {
	peak    int64
	settled int64 // the peak at the last plateau; what is above it is the current run of growth
	calm    int64 // the peak when memory was last free

	began, rose time.Duration // the first and the latest new peak of the current run
	atPeak      time.Duration // when usage was last near the peak
	leakUntil   time.Duration // until then the peak is known to be a leak, and is no excuse for growing to it again
}

// observe records the current usage. rose reports a new peak, by at least step. plateau reports that the run of growth
// has ended, because usage has been level for longer than the run took. Runs below minRun never end, so that a slow leak
// is not mistaken for a series of plateaus.
func (g *growth) observe(held, step, minRun int64, now time.Duration) (rose, plateau bool) {
	if now < g.leakUntil {
		g.lowerTo(held)
	}
	switch {
	case held >= g.peak+step:
		if g.peak == g.settled {
			g.began = now
		}
		g.peak, g.rose, g.atPeak = held, now, now
		return true, false
	case held > g.peak-step:
		g.atPeak = now
	case now-g.atPeak > peakMemory:
		g.lowerTo(held)
	}
	plateau = g.run() >= minRun && now-g.rose > max(minPlateau, g.rose-g.began)
	if plateau {
		g.settled = g.peak
	}
	return false, plateau
}

// run returns the growth since the last plateau.
func (g *growth) run() int64 { return g.peak - g.settled }

// lowerTo forgets a peak above the current usage.
func (g *growth) lowerTo(held int64) {
	g.peak, g.settled, g.calm = min(g.peak, held), min(g.settled, held), min(g.calm, held)
}

// excuse keeps the last gain of the current usage from counting as growth.
func (g *growth) excuse(gain, held int64) {
	abovePeak := min(gain, max(held-g.peak, 0))
	g.peak += abovePeak
	g.settled += abovePeak
	g.calm += min(gain, max(held-g.calm, 0))
}

func (cl *client) excuse(r Resource, gain int64) { cl.growth[r].excuse(gain, cl.held[r].Bytes) }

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
	if _, evicted := n.c.guard.evictedSessions[n.session]; !evicted {
		n.restoreUntil = now + restoreWindow
		n.client.Load().excuse(Connections, connectionBytes)
	}
}

// excuseRestored excuses the increase of the connection's restored memory. The client's usage already includes it.
func (n *Conn) excuseRestored(total Restored, now time.Duration) {
	watches, ephemerals := total.Watches-n.restored.Watches, total.Ephemerals-n.restored.Ephemerals
	n.restored = total
	cl := n.client.Load()
	if watches > 0 && now < n.restoreUntil {
		cl.excuse(Watches, watches)
		n.watchBaseline += watches
	}
	if ephemerals > 0 {
		cl.excuse(Ephemerals, ephemerals)
		cl.excuse(Sessions, ephemerals)   // the session's previous connection may have left it detached
		n.c.guard.collected += ephemerals // they were in the tree at the last garbage collection
	}
}
