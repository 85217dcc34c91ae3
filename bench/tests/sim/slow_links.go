package sim

import (
	"slices"
	"time"

	"troupe/wire"
)

// The scenarios SlowLinks and EqualLinks run with real sizes and the default limits. Their checks see only what clients see.

const (
	slowLinksTime = 25 * time.Second
	// maxSmallWritePause is how long small writes may pause while a quorum has fast links. It applies to each slow voter,
	// because an election can replace one slow leader by another.
	maxSmallWritePause = 10 * time.Second
	// maxValueBytes leaves room for the rest of a request within the default jute.maxbuffer.
	maxValueBytes = 1<<20 - 64
	maxBurstBytes = 8 << 20
)

func (w *world) configureSlowLinks(slowFor time.Duration) {
	p := &w.params
	p.slowFor = slowFor
	p.faultsFrom = slowFrom + slowFor + 2*time.Second
	p.faultsUntil = p.faultsFrom + time.Second
	p.messageWeight = 1
	p.syncTimeout = 10 * time.Second
	p.windowBytes = 4 << 20
	p.keepBytes = 16 << 20
	p.lastCounter = 0
	p.thinkTime = 100 * time.Millisecond
	p.clients = 2
	p.trimsLogs = false
}

func (w *world) drawValueSize() int { return pick(w, []int{10_000, 100_000, 900_000, maxValueBytes}) }

// addLoadClients adds a client for each server, which stays with that server and waits for its replies.
func (w *world) addLoadClients() (bySlot []*client) {
	for _, n := range w.nodes {
		c := newClient(w, len(w.clients))
		c.windingDown = true // it takes no random actions
		c.acceptsReadOnly = false
		c.timeout = int32((slowLinksTime * 3 / 2).Milliseconds())
		c.onlyServer = n
		w.at(slowFrom+w.params.slowFor, func() { c.quitting = true })
		c.onLoadWritten = func() {}
		w.clients = append(w.clients, c)
		bySlot = append(bySlot, c)
	}
	return bySlot
}

// writeLoad sends writes without waiting, unless the client is disconnected or still waits for earlier ones.
func (c *client) writeLoad(writes, size int) {
	if c.conn == nil || !c.hasSession || len(c.open) > 0 {
		return
	}
	request := &wire.SetData{Path: "/", Data: make([]byte, size), Version: -1}
	for range writes {
		c.sendOp(op{kind: opLoad, path: request.Path, request: request})
	}
}

// whileLinksAreSlow calls f periodically.
func (w *world) whileLinksAreSlow(interval time.Duration, f func()) {
	for at := w.randUpTo(min(interval, time.Second)); at < w.params.slowFor; at += interval {
		w.at(slowFrom+at, f)
	}
}

// planSlowLinks keeps the links within one quorum fast, and slows down others under large writes. Whoever leads, the
// clients of that quorum must get small writes through. If only the leader's port is slow, that holds on each other server.
func (w *world) planSlowLinks() {
	small := w.addLoadClients()
	large := w.addLoadClients()
	w.at(slowFrom, func() {
		size := w.drawValueSize()
		w.result.Faults++
		w.summarize("fault: links are slow, and values have %d bytes", size)
		for _, c := range pick(w, [][]*client{large, {pick(w, large)}}) {
			w.whileLinksAreSlow(slowLinksTime/2, func() { c.writeLoad(maxValueBytes/size, size) })
		}
		if w.oneIn(2) {
			fast := w.drawFastQuorum()
			w.throttleAllBut(fast)
			w.expectSmallWrites(small, fast, time.Duration(len(w.voters)-len(fast))*maxSmallWritePause)
			return
		}
		leader := w.currentLeader()
		w.throttle(&leader.port.in, min(w.drawBandwidth(), w.drawBandwidth()), slowLinksTime)
		w.throttle(&leader.port.out, w.drawBandwidth(), slowLinksTime)
		for _, n := range w.nodes {
			if n.voter && n != leader {
				w.expectSmallWrites(small, []*node{n}, maxSmallWritePause)
			}
		}
	})
}

// expectSmallWrites has the clients of some servers write steadily, and checks that they never all wait for maxPause.
func (w *world) expectSmallWrites(bySlot []*client, servers []*node, maxPause time.Duration) {
	writtenAt := w.now
	w.whileLinksAreSlow(200*time.Millisecond, func() {
		for _, n := range servers {
			bySlot[n.slot].onLoadWritten = func() { writtenAt = w.now }
			bySlot[n.slot].writeLoad(1, 10)
		}
		if w.now-writtenAt > maxPause {
			w.fail(Liveness, "no small write through %v since %v, although a quorum has fast links: %s", servers, writtenAt, w.describe())
		}
	})
}

// drawFastQuorum returns a majority of the voters, most often without the leader.
func (w *world) drawFastQuorum() []*node {
	voters := slices.Clone(w.nodes[:len(w.voters)])
	if !w.oneIn(5) {
		voters = slices.DeleteFunc(voters, func(n *node) bool { return n.leader != nil })
	}
	w.rnd.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	return voters[:pick(w, []int{len(w.voters)/2 + 1, len(w.voters) - 1})]
}

// throttleAllBut draws a bandwidth for each direction of each port and link. Those that the given servers need to reach each
// other are fast, and the rest may be slow.
func (w *world) throttleAllBut(fast []*node) {
	const fastBytesPerSecond = 25_000_000
	draw := func(b *bottleneck, isFast bool) {
		rate := w.drawBandwidth()
		if isFast || w.oneIn(3) {
			rate = fastBytesPerSecond + w.rnd.IntN(4*fastBytesPerSecond)
		}
		w.throttle(b, rate, slowLinksTime)
	}
	for _, n := range w.nodes {
		draw(&n.port.in, slices.Contains(fast, n))
		draw(&n.port.out, slices.Contains(fast, n))
	}
	for _, p := range w.pairs {
		for side := range p.towards {
			draw(&p.towards[side], slices.Contains(fast, p.nodes[0]) && slices.Contains(fast, p.nodes[1]))
		}
	}
}

// planEqualLinks gives all servers the same limits, and has the clients of some write a burst. The leader must stay, and
// every write must succeed, in little more than the time that the network needs to carry them.
func (w *world) planEqualLinks() {
	const burstSeconds = 10
	unanswered := 0
	clients := w.addLoadClients()
	w.at(slowFrom, func() {
		leader := w.currentLeader()
		role := leader.roleID
		rate := w.drawBandwidth()
		passes := w.throttleEqually(rate)
		writers := pick(w, [][]*client{{clients[leader.slot]}, {pick(w, clients)}, clients})
		if len(writers) > 1 || writers[0].onlyServer != leader {
			passes++ // on the way to the leader
		}
		bytesEach := min(rate*burstSeconds/passes, maxBurstBytes) / len(writers)
		size := min(w.drawValueSize(), bytesEach)
		for _, c := range writers {
			c.onLoadWritten = func() { unanswered-- }
			c.writeLoad(bytesEach/size, size)
			unanswered += bytesEach / size
		}
		needed := time.Duration(unanswered*size*passes) * time.Second / time.Duration(rate)
		w.result.Faults++
		w.summarize("fault: all servers are limited to %d bytes/s, and %d values have %d bytes each", rate, unanswered, size)
		w.after(needed*3/2+time.Second, func() {
			if unanswered > 0 {
				w.fail(Liveness, "%d writes are unanswered, although the network carries all in %v: %s", unanswered, needed, w.describe())
			}
		})
		w.whileLinksAreSlow(tickInterval, func() {
			if leader.roleID != role {
				w.fail(Liveness, "%v has stepped down, although all servers are limited to %d bytes/s", leader, rate)
			}
		})
	})
}

// throttleEqually limits every link, or every port in one or both directions. It returns how often a proposal passes the
// busiest bottleneck.
func (w *world) throttleEqually(rate int) (passes int) {
	in := w.oneIn(2)
	out := w.oneIn(2)
	for _, p := range w.pairs {
		for side := range p.towards {
			w.throttle(&p.towards[side], rate, slowLinksTime)
		}
	}
	for _, n := range w.nodes {
		if in {
			w.throttle(&n.port.in, rate, slowLinksTime)
		}
		if out {
			w.throttle(&n.port.out, rate, slowLinksTime)
		}
	}
	if out {
		return len(w.nodes) - 1
	}
	return 1
}
