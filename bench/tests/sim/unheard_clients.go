package sim

import (
	"time"

	"troupe/cluster/sessions"
	"troupe/wire"
)

// In the scenario UnheardClients, the servers are healthy, but the packets of some lock holders stop reaching them. Watch events
// still reach those clients, and no disconnection does. checkNoLibraryBelieves finds an expiry that is too early, and this scenario
// one that is too late.

// newsPath is a znode that changes while the clients are unheard.
const newsPath = "/news"

func (w *world) planUnheardClients() {
	for _, n := range w.nodes {
		n.localEnabled = false
	}
	w.addHolders(3000, 9000)
	w.at(slowFrom, func() {
		w.orderAtLeader(&wire.Create{Kind: wire.OpCreate, Path: newsPath, ACL: wire.OpenACL})
		for _, c := range w.holders {
			w.after(w.randUpTo(2*time.Second), c.becomeUnheard)
		}
		interval := pick(w, []time.Duration{300, 1500, 4000}) * time.Millisecond
		w.whileLinksAreSlow(interval, func() { w.orderAtLeader(&wire.SetData{Path: newsPath, Version: -1}) })
	})
}

// becomeUnheard sends a last request, which for most clients sets a watch.
func (c *client) becomeUnheard() {
	w := c.w
	if c.conn == nil || !c.hasSession || c.readOnly {
		return
	}
	limit := c.limit()
	if w.oneIn(3) {
		c.sendOp(op{kind: opSync, path: "/", request: &wire.Sync{Path: "/"}})
	} else {
		c.sendOp(op{kind: opWatchNews, path: newsPath, request: &wire.AddWatch{Path: newsPath}})
		limit *= 2
	}
	w.result.Faults++
	w.summarize("fault: the packets of client %d are lost", c.id)
	c.finished = true
	id := c.session
	const maxDelay = time.Second // for the echo and the commit
	limit += limit / 5           // the leader does not count its late ticks
	limit += sessions.TimeoutSlack(c.limit()) + c.conn.extraLatency + maxDelay
	w.after(limit, func() {
		if _, hasExpired := w.expiredAt[id]; !hasExpired {
			w.fail(SessionSemantics, "session %v, whose timeout is %v, has not expired %v after its last request", id, c.limit(), limit)
		}
	})
}
