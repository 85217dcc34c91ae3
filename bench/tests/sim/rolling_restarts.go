package sim

import "time"

// planRollingRestarts restarts each server at a random time, and some of them three times, as an upgrade with a rollback does.
func (w *world) planRollingRestarts() {
	for _, n := range w.nodes {
		at := w.randBetween(w.params.faultsFrom, w.params.faultsUntil)
		for range pick(w, []int{1, 1, 3}) {
			if at <= w.params.faultsUntil {
				w.at(at, func() { w.restart(n) })
			}
			at += w.randUpTo(4 * time.Second)
		}
	}
}

// restart stops a server briefly, gracefully or by a crash.
func (w *world) restart(n *node) {
	d := w.randUpTo(500 * time.Millisecond)
	w.healed = max(w.healed, w.now+d+time.Second)
	if w.oneIn(2) && n.alive && n.pauseCount == 0 && !n.machine.ShuttingDown() {
		gracefulRestart(w, n, d)
	} else {
		n.crashFor(d, false)
	}
}
