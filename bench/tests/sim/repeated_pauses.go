package sim

import (
	"slices"
	"time"
)

// In the scenario RepeatedPauses, all servers pause together, as on an overloaded host, and serve in between. The pauses add up to
// more than syncLimit. Then either the leader crashes, which the other servers' clients must not notice, or one follower pauses for
// longer than syncLimit, after which it must keep no client.

const repeatedPausesTime = 42 * time.Second

func (w *world) planRepeatedPauses() {
	clients := w.addLoadClients()
	if w.oneIn(2) { // otherwise few leases need a renewal
		w.whileLinksAreSlow(500*time.Millisecond, func() { pick(w, clients).writeLoad(1, 10) })
	}
	at := slowFrom
	for range 9 {
		pause := w.randBetween(1300*time.Millisecond, 1600*time.Millisecond)
		w.at(at, func() {
			w.result.Faults++
			w.summarize("fault: all servers pause for %v", pause)
			for _, n := range w.nodes {
				n.pause(pause)
			}
		})
		at += pause + w.randBetween(500*time.Millisecond, time.Second)
	}
	w.at(at, func() {
		switch leader := w.currentLeader(); {
		case leader == nil:
			w.fail(NoNeedlessElection, "the pauses have ended the leadership: %s", w.describe())
		case w.o.Seed%2 == 0:
			w.crashLeaderUnnoticed(leader, clients)
		default:
			w.pauseBehindConfirmation(pick(w, slices.DeleteFunc(slices.Clone(clients), func(c *client) bool { return c.onlyServer == leader })))
		}
	})
}

func (w *world) crashLeaderUnnoticed(leader *node, clients []*client) {
	w.summarize("fault: %v crashes", leader)
	leader.crashFor(time.Second, false)
	for _, c := range clients {
		before := c.conn
		w.after(5*time.Second, func() {
			if c.onlyServer != leader && c.conn != before {
				w.fail(ClientsStayConnected, "%v has disconnected client %d, although it has served between its pauses", c.onlyServer, c.id)
			}
		})
	}
}

// pauseBehindConfirmation pauses a client's server right after that has asked for a confirmation, which then waits in its socket.
func (w *world) pauseBehindConfirmation(c *client) {
	n := c.onlyServer
	before := c.conn
	pause := w.params.syncTimeout * 11 / 10
	w.summarize("fault: %v pauses for %v", n, pause)
	n.checkContact()
	n.pause(pause)
	w.after(pause+3*time.Second, func() {
		if before != nil && c.conn == before {
			w.fail(ExactlyOnce, "%v has kept client %d through a pause of %v, so a write of that client could be late", n, c.id, pause)
		}
	})
}
