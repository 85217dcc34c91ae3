package sim

import "time"

// halfStart restarts all servers at about the same time. Only the last leader has its latest records, so it is elected
// again.
func (w *world) halfStart(_ *world, n *node, d time.Duration) {
	mute(w, n, 200*time.Millisecond)
	w.after(150*time.Millisecond, func() {
		w.halved = n
		for _, all := range w.nodes {
			all.crashFor(d, false)
		}
	})
}

// halve is called when a leader starts synchronizing followers. After halfStart, only one follower gets its history.
// Then both are down for a while, and the others continue without them.
func (w *world) halve(n *node) {
	if n != w.halved || n.leader == nil {
		return
	}
	w.halved = nil
	gets := pick(w, w.nodes)
	w.each(n, func(p *pair) {
		if other := p.n[1-p.side(n)]; other != gets && p.stream != nil {
			p.stream.tear([2]time.Duration{})
		}
	})
	w.after(3*(w.params.lag+w.params.disk), func() {
		w.tell("server %d leads again, but only server %d gets its records before both are gone", n.id, gets.id)
		n.crashFor(3*time.Second, false)
		isolation(w, gets, 3*time.Second)
	})
}
