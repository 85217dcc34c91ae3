package sim

import "time"

// planPartialSync restarts all servers at about the same time, after the leader n has logged records that no other
// server has. n is therefore elected again, and interruptSync then interrupts its synchronization.
func (w *world) planPartialSync(_ *world, n *node, d time.Duration) {
	blockOutbound(w, n, 200*time.Millisecond)
	w.after(150*time.Millisecond, func() {
		w.interruptedLeader = n
		for _, all := range w.nodes {
			all.crashFor(d, false)
		}
	})
}

// interruptSync is called when a leader starts synchronizing followers. After planPartialSync, it lets only one
// follower receive the leader's history. It then crashes the leader and partitions that follower, so that the others
// continue without them.
func (w *world) interruptSync(n *node) {
	if n != w.interruptedLeader || n.leader == nil {
		return
	}
	w.interruptedLeader = nil
	gets := pick(w, w.nodes)
	w.eachLink(n, func(p *serverPair) {
		if other := p.nodes[1-p.side(n)]; other != gets && p.stream != nil {
			p.stream.sever([2]time.Duration{})
		}
	})
	w.after(3*(w.params.networkLatency+w.params.fsyncLatency), func() {
		w.summarize("server %d leads again, but only server %d gets its records before both fail", n.id, gets.id)
		n.crashFor(3*time.Second, false)
		isolationFault(w, gets, 3*time.Second)
	})
}
