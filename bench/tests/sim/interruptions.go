package sim

import (
	"time"

	"troupe/wire"
)

// The scenario Interruptions has the default timeouts, and one short fault after another while clients write.
// A resubmission is often hit by a second failure.

// patientTimeout is the session timeout of the clients that must not notice these faults.
const patientTimeout = 20 * time.Second

var interruptions = []fault{
	{"crash", 2 * time.Second, 0, crashFault},
	{"pause", 3 * time.Second, 0, func(_ *world, n *node, d time.Duration) { n.pause(d) }},
	{"isolation", 3 * time.Second, 0, isolationFault},
	{"isolation of all", 3 * time.Second, 0, isolateAll},
	{"mute", 3 * time.Second, 0, blockOutbound},
	{"cut", 0, 0, linkCutFault},
	{"stranded records", 600 * time.Millisecond, time.Second, muteAndCrash},
	{"move", 500 * time.Millisecond, 2 * time.Second, moveDuringPartition},
	{"move", 500 * time.Millisecond, 2 * time.Second, moveDuringPartition},
	{"retirement", time.Second, time.Second, gracefulRestart},
}

func (w *world) configureInterruptions() {
	p := &w.params
	p.syncTimeout = 10 * time.Second
	p.faultsUntil = 25 * time.Second
	p.crashOdds = 0
	p.thinkTime = 50 * time.Millisecond
	p.pipelined = 4
}

func (w *world) planInterruptions() {
	for _, c := range w.clients {
		if c.id%2 == 0 {
			c.timeout = int32(patientTimeout.Milliseconds())
		}
	}
	w.at(w.params.faultsFrom, w.interrupt)
}

// interrupt injects a fault once all servers serve, mostly into the leader, and schedules the next one.
func (w *world) interrupt() {
	if w.now > w.params.faultsUntil {
		return
	}
	target := pick(w, w.nodes)
	for _, n := range w.nodes {
		if !n.serving {
			w.after(100*time.Millisecond, w.interrupt)
			return
		}
		if n.leader != nil && !w.oneIn(3) {
			target = n
		}
	}
	w.inject(pick(w, interruptions), target)
	w.at(w.healed+w.randBetween(500*time.Millisecond, 1500*time.Millisecond), w.interrupt)
}

func isolateAll(w *world, _ *node, d time.Duration) {
	for _, n := range w.nodes {
		blockInbound(w, n, d)
	}
}

// moveDuringPartition leaves a write at a follower that is partitioned. Its client moves to the leader without closing the
// old connection, and reads. Then the leader crashes, and no running server has seen the move.
func moveDuringPartition(w *world, leader *node, d time.Duration) {
	for _, c := range w.clients {
		if leader.leader == nil || c.conn == nil || c.conn.node == leader || !c.hasSession || c.readOnly || c.expectsClose() {
			continue
		}
		p := w.pairOf(leader, c.conn.node)
		p.block(0, d+2*time.Second)
		p.block(1, d+2*time.Second)
		r := pick(w, w.history.registers)
		c.write(r)
		c.conn = nil
		c.connect(leader)
		c.silentUntil = w.now + 2*time.Second
		w.after(300*time.Millisecond, func() {
			if c.conn != nil && c.hasSession && !c.expectsClose() {
				c.read(r, c.version(r))
			}
		})
		leader.after(500*time.Millisecond+d, func() { leader.crashFor(time.Second, false) })
		return
	}
}

// onResubmitted counts a connection's resubmission, and may add a second failure.
func (c *conn) onResubmitted() {
	n, w := c.node, c.node.w
	counts := &w.result.Resubmissions
	counts.All++
	c.resubmissions++
	if c.resubmissions > 1 {
		counts.Repeated++
	}
	if c.local {
		counts.LocalSession++
	}
	if !n.voter {
		counts.ByObserver++
	}
	if len(w.voters) == 5 {
		counts.FiveVoters++
	}
	if w.o.Scenario != Interruptions || n.leaderID == wire.Nobody {
		return
	}
	leader := w.node(n.leaderID)
	if w.now < w.params.faultsUntil && w.oneIn(8) {
		second := pick(w, []fault{{"second crash", 300 * time.Millisecond, 0, crashFault}, {"second cut", 0, 0, linkCutFault}})
		w.after(w.randUpTo(2*w.params.networkLatency+w.params.fsyncLatency), func() { w.inject(second, leader) })
	}
}

// ResubmissionCounts says how often connections have resubmitted writes, and under which circumstances.
type ResubmissionCounts struct {
	All          int
	Repeated     int // the connection has resubmitted before
	LocalSession int
	ByObserver   int
	FiveVoters   int
}
