package sim

import (
	"math"
	"time"
)

// Data between two servers pass three bottlenecks: the sender's port, that direction of their link, and the receiver's port.
// Each has a bandwidth of its own, which is unlimited until a fault lowers it, and which its transfers share equally.

// segmentTime is how long a transfer keeps its share of the bandwidth, before that is computed again.
const segmentTime = 50 * time.Millisecond

type bottleneck struct {
	bytesPerSecond int // 0 if it has no limit
	transfers      int
}

// port is a server's connection to the network.
type port struct{ in, out bottleneck }

// route is the way from one server to another.
type route [3]*bottleneck

func (p *serverPair) routeTo(side int) route {
	return route{&p.nodes[1-side].port.out, &p.towards[side], &p.nodes[side].port.in}
}

// share returns the bytes per second that each transfer gets. limited is false if the route takes no time.
func (r route) share() (rate int, limited bool) {
	rate = math.MaxInt
	for _, b := range r {
		if b.bytesPerSecond > 0 {
			rate = min(rate, b.bytesPerSecond/max(b.transfers, 1))
		}
	}
	return rate, rate < math.MaxInt
}

func (r route) addTransfers(n int) {
	for _, b := range r {
		b.transfers += n
	}
}

// transfer sends bytes along a route. It calls onSegment for each part that arrives, and is aborted if that returns false.
func (w *world) transfer(r route, bytes int, onSegment func(bytes int) bool, onComplete func()) {
	r.addTransfers(1)
	segment := bytes
	var takes time.Duration
	if rate, limited := r.share(); limited {
		segment = min(bytes, rate/int(time.Second/segmentTime))
		takes = time.Duration(segment) * time.Second / time.Duration(rate)
	}
	w.after(takes, func() {
		r.addTransfers(-1)
		switch {
		case !onSegment(segment):
		case segment < bytes:
			w.transfer(r, bytes-segment, onSegment, onComplete)
		default:
			onComplete()
		}
	})
}

// throttle limits a bottleneck for d.
func (w *world) throttle(b *bottleneck, bytesPerSecond int, d time.Duration) {
	b.bytesPerSecond = bytesPerSecond
	w.after(d, func() { b.bytesPerSecond = 0 })
}

// drawBandwidth returns the bytes per second of a slow link or port: from a quarter of a Mbit/s to 32 Mbit/s.
func (w *world) drawBandwidth() int {
	least := 32_000 << w.rnd.IntN(7)
	return least + w.rnd.IntN(least)
}

func slowDownlinkFault(w *world, n *node, d time.Duration) {
	w.throttle(&n.port.in, w.drawBandwidth(), d)
	w.eachLink(n, func(p *serverPair) { w.throttle(&p.towards[p.side(n)], w.drawBandwidth(), d) })
}

func slowUplinkFault(w *world, n *node, d time.Duration) {
	w.throttle(&n.port.out, w.drawBandwidth(), d)
	w.eachLink(n, func(p *serverPair) { w.throttle(&p.towards[1-p.side(n)], w.drawBandwidth(), d) })
}

func slowNetworkFault(w *world, n *node, d time.Duration) {
	slowDownlinkFault(w, n, d)
	slowUplinkFault(w, n, d)
}
