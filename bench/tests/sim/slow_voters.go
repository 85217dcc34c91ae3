package sim

import (
	"slices"
	"time"
)

// In the scenario SlowVoters, a minority of the voters have slow ports or disks, and stay slow.

const (
	// timePerSlowVoter is how long a slow voter may lead, with the election that follows.
	timePerSlowVoter = 15 * time.Second
	// settledTime is the last part of the scenario, in which large and small writes must commit.
	settledTime = 6 * time.Second
)

func (w *world) configureSlowVoters(voters, observers *int) {
	*voters = []int{5, 3, 5, 7}[w.o.Seed%4]
	*observers = 0
	w.configureSlowLinks(time.Duration(*voters/2)*timePerSlowVoter + settledTime)
	w.params.thinkTime = 500 * time.Millisecond
}

// planSlowVoters checks what a user sees: the leader changes at most once for each slow voter, and then writes commit.
func (w *world) planSlowVoters() {
	small := w.addLoadClients()
	large := w.addLoadClients()
	w.at(slowFrom, func() {
		slow, fast := w.drawSlowVoters()
		w.result.Faults++
		w.summarize("fault: %v are slow", slow)
		kind := pick(w, slowVoterKinds)
		for _, n := range slow {
			if w.oneIn(4) {
				kind = pick(w, slowVoterKinds)
			}
			kind(w, n)
		}
		w.expectLeaderChanges(len(slow))
		slot := pick(w, fast).slot
		w.expectSettledWrites(small[slot], 10, 300*time.Millisecond)
		w.expectSettledWrites(large[slot], 900_000, 2*time.Second)
	})
}

// drawSlowVoters prefers the worst case, in which the slow voters have the highest ids, and one of them leads.
func (w *world) drawSlowVoters() (slow, fast []*node) {
	voters := slices.Clone(w.nodes)
	slices.Reverse(voters)
	if w.oneIn(2) {
		w.rnd.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	}
	if leader := slices.Index(voters, w.currentLeader()); leader >= 0 && !w.oneIn(8) {
		voters = slices.Concat(voters[leader:leader+1], voters[:leader], voters[leader+1:])
	}
	minority := len(voters) / 2
	count := pick(w, []int{minority, 1 + w.rnd.IntN(minority)})
	return voters[:count], voters[count:]
}

var slowVoterKinds = []func(*world, *node){
	func(w *world, n *node) { w.throttleToOneMbit(&n.port.in, &n.port.out) },
	func(w *world, n *node) { w.throttleToOneMbit(&n.port.in) },
	func(w *world, n *node) { w.throttleToOneMbit(&n.port.out) },
	func(w *world, n *node) {
		n.disk.fsyncLatency = w.randBetween(500*time.Millisecond, 900*time.Millisecond)
		w.after(w.params.slowFor, func() { n.disk.fsyncLatency = 0 })
	},
}

func (w *world) throttleToOneMbit(directions ...*bottleneck) {
	for _, b := range directions {
		w.throttle(b, 125_000, w.params.slowFor)
	}
}

// expectLeaderChanges also counts a server that is elected again.
func (w *world) expectLeaderChanges(limit int) {
	leaders := []*node{w.currentLeader()}
	epoch := leaders[0].leader.Epoch()
	w.whileLinksAreSlow(tickInterval, func() {
		n := w.currentLeader()
		if n == nil || n.leader.Epoch() <= epoch {
			return
		}
		epoch = n.leader.Epoch()
		// A leader with a slow disk chooses its successor, and does not know who has stepped down before.
		if wasTransferred := leaders[len(leaders)-1].disk.fsyncLatency > 0; wasTransferred && slices.Contains(leaders[:len(leaders)-1], n) {
			limit++
		}
		leaders = append(leaders, n)
		if len(leaders)-1 > limit {
			w.fail(Liveness, "the leaders are %v, although only %d voters are slow", leaders, limit)
		}
	})
}

// expectSettledWrites has a client write steadily, and checks that it succeeds during the last settledTime.
func (w *world) expectSettledWrites(c *client, size int, interval time.Duration) {
	var writtenAt time.Duration
	c.onLoadWritten = func() { writtenAt = w.now }
	w.whileLinksAreSlow(interval, func() { c.writeLoad(1, size) })
	w.after(w.params.slowFor, func() {
		if w.now-writtenAt > settledTime {
			w.fail(Liveness, "no write of %d bytes since %v, although a quorum is fast: %s", size, writtenAt, w.describe())
		}
	})
}
