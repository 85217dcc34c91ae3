package sim

import (
	"slices"
	"time"
)

// In the scenario LargePacketsLost, paths drop large packets in silence, as with a wrong MTU. Servers still connect and shake
// hands, but a stream delivers nothing behind a large message.

const largePacketBytes = 8500

// dropLargePacketsFrom makes a server's paths to the others drop large packets for d. A stream resumes after TCP's backoff.
func (w *world) dropLargePacketsFrom(n *node, d time.Duration) {
	w.eachLink(n, func(p *serverPair) {
		side := 1 - p.side(n)
		p.dropsLargeUntil[side] = w.now + d
		w.after(d+w.randUpTo(time.Second), func() {
			if s := p.stream; s != nil && s.isStalled[side] {
				s.isStalled[side] = false
				s.releaseHeld(side)
			}
		})
	})
}

// transferLarge is transfer for a connection of its own, which waits while its packets are dropped.
func (w *world) transferLarge(p *serverPair, side, bytes int, onSegment func(bytes int) bool, onComplete func()) {
	if until := p.dropsLargeUntil[side]; w.now < until && bytes > largePacketBytes {
		w.at(until, func() { w.transferLarge(p, side, bytes, onSegment, onComplete) })
		return
	}
	w.transfer(p.routeTo(side), bytes, onSegment, onComplete)
}

func (w *world) planLargePacketLoss() {
	small := w.addLoadClients()
	large := w.addLoadClients()
	w.at(slowFrom, func() {
		leader := w.currentLeader()
		others := slices.DeleteFunc(slices.Clone(w.nodes[:len(w.voters)]), func(n *node) bool { return n == leader })
		w.result.Faults++
		w.summarize("fault: the large packets of %v are lost", leader)
		writer := large[leader.slot]
		stepDowns := 1
		if isEverywhere := w.o.Seed%4 == 3; !isEverywhere {
			w.dropLargePacketsFrom(leader, w.params.slowFor)
		}
		switch w.o.Seed % 4 {
		case 0:
			writer = large[pick(w, others).slot]
			w.expectSmallWrites(small, others, maxSmallWritePause)
		case 1:
			w.expectSmallWrites(small, others, maxSmallWritePause)
		case 2:
			w.leaveLeaderNoSuccessor(others, small)
		case 3:
			stepDowns = 0
			w.dropLargePacketsEverywhere()
			w.whileLinksAreSlow(4*time.Second, func() { pick(w, large).writeLoad(1, w.drawValueSize()) })
		}
		writer.writeLoad(1, w.drawValueSize())
		w.expectStepDownsForLinks(stepDowns)
	})
}

// leaveLeaderNoSuccessor stops so many voters that the rest need the leader. Writes must resume once they are back.
func (w *world) leaveLeaderNoSuccessor(others []*node, small []*client) {
	const downFor = 8 * time.Second
	for _, n := range others[:len(others)/2] {
		w.summarize("fault: %v is down for %v", n, downFor)
		n.crashFor(downFor, false)
	}
	w.expectSmallWrites(small, others, downFor+maxSmallWritePause*3/2) // the others keep their links while they hear no quorum
}

// dropLargePacketsEverywhere ends at any moment, so that a probe may be the first to find the network repaired.
func (w *world) dropLargePacketsEverywhere() {
	d := w.randBetween(2*time.Second, w.params.slowFor-2*time.Second)
	w.summarize("fault: so are those of all others, for %v", d)
	for _, n := range w.nodes {
		w.dropLargePacketsFrom(n, d)
	}
}

func (w *world) expectStepDownsForLinks(limit int) {
	w.whileLinksAreSlow(tickInterval, func() {
		if w.result.StepDownsForLinks > limit {
			w.fail(NoNeedlessElection, "%d leaders have stepped down for their links, but only %d should", w.result.StepDownsForLinks, limit)
		}
	})
}
