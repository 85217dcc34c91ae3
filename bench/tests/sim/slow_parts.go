package sim

import (
	"slices"
	"time"

	"troupe/cluster/zab"
)

// Each part of a server has a speed: it takes no time for an event until a fault slows it down. The stall monitor does not
// watch a slow part here, as it does not see one that computes. So the sessions' safety rests on their leases alone.

// mailbox holds the events of a part that is slow.
type mailbox struct {
	perEvent time.Duration // 0 unless a fault slows the part down
	events   []func()
	handling bool // the first event is being handled, and what it causes in the same part is part of it
}

// isSlow reports whether a part has queued an event, rather than handling it at once.
func (n *node) isSlow(p part, event func()) bool {
	m := &n.mailboxes[p]
	if m.handling || m.perEvent == 0 && len(m.events) == 0 {
		return false
	}
	m.events = append(m.events, event)
	if len(m.events) == 1 {
		n.handleNext(m)
	}
	return true
}

func (n *node) hasSlowRole() bool { return len(n.mailboxes[rolePart].events) > 0 }

func (n *node) handleNext(m *mailbox) {
	n.after(m.perEvent, func() {
		incarnation := n.incarnation
		m.handling = true
		m.events[0]()
		m.handling = false
		if n.incarnation != incarnation {
			return
		}
		m.events = m.events[1:]
		if len(m.events) > 0 {
			n.handleNext(m)
		}
	})
}

func slowActorFault(w *world, n *node, d time.Duration) {
	m := &n.mailboxes[pick(w, []part{rolePart, rolePart, electorPart, gatewayPart})]
	m.perEvent = pick(w, []time.Duration{10, 50, 300}) * time.Millisecond
	w.after(d, func() { m.perEvent = 0 })
}

// The scenario SlowParts slows things down in this period, and injects no random faults before its end.
const slowFrom, slowUntil = 3 * time.Second, 20 * time.Second

// planSlowParts slows down links or an actor for longer than any session's timeout, while clients hold locks. Meanwhile the
// leadership is transferred or lost, servers restart, and the membership changes.
func (w *world) planSlowParts() {
	w.addHolders(2000, 6000)
	w.addHolders(400, 800) // these can expire before a deposed leader notices its partition
	w.at(slowFrom, func() {
		victim := pick(w, w.nodes)
		if leader := w.currentLeader(); leader != nil && w.oneIn(3) {
			victim = leader
		}
		w.result.Faults++
		w.summarize("fault: server %d is slow", victim.id)
		pick(w, []func(*world, *node, time.Duration){slowDownlinkFault, slowUplinkFault, slowNetworkFault, slowActorFault})(w, victim, slowUntil-slowFrom)
	})
	for range 3 {
		w.at(w.randBetween(slowFrom, slowUntil), func() {
			switch leader := w.currentLeader(); {
			case leader != nil && w.oneIn(3):
				w.inject(fault{"deposition", time.Second, 2 * w.params.peerTimeout, partitionUnnoticed}, leader)
			case w.oneIn(2):
				pick(w, w.nodes).stepRole(zab.RequestLeadership{})
			default:
				w.inject(fault{"restart", time.Second, time.Second, gracefulRestart}, pick(w, w.nodes))
			}
		})
	}
}

// addHolders adds clients that only ping, like the holders of locks. Their timeouts are in milliseconds.
func (w *world) addHolders(minTimeout, maxTimeout int) {
	for range 2 * len(w.nodes) {
		c := newClient(w, len(w.clients))
		c.windingDown = true
		c.timeout = int32(minTimeout + w.rnd.IntN(maxTimeout-minTimeout))
		w.clients = append(w.clients, c)
		w.holders = append(w.holders, c)
	}
}

func (w *world) currentLeader() *node {
	if i := slices.IndexFunc(w.nodes, func(n *node) bool { return n.leader != nil && n.serving }); i >= 0 {
		return w.nodes[i]
	}
	return nil
}
