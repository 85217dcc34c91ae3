package sim

import "time"

// planPartialSync restarts all servers at about the same time. Only the last leader has its latest records, so it is elected
// again.
func (w *world) planPartialSync(_ *world, n *node, d time.Duration) {
	blockOutbound(w, n, 200*time.Millisecond)
	w.after(150*time.Millisecond, func() {
		w.interruptedLeader = n
		for _, all := range w.nodes {
			all.crashFor(d, false)
		}
	})
}

// interruptSync is called when a leader starts synchronizing followers. After planPartialSync, only one follower gets its history.
// Then both are down for a while, and the others continue without them.
func (w *world) interruptSync(n *node) {
	if n != w.interruptedLeader || n.leader == nil {
		return
	}
	w.interruptedLeader = nil
	gets := pick(w, w.nodes)
	w.eachLink(n, func(p *pair) {
		if other := p.n[1-p.side(n)]; other != gets && p.stream != nil {
			p.stream.sever([2]time.Duration{})
		}
	})
	w.after(3*(w.params.lag+w.params.disk), func() {
		w.summarize("server %d leads again, but only server %d gets its records before both are gone", n.id, gets.id)
		n.crashFor(3*time.Second, false)
		isolation(w, gets, 3*time.Second)
	})
}
