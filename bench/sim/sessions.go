package sim

import (
	"cmp"
	"slices"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// lead starts the leader's session tracking, once all records of earlier leaders are applied.
func (n *node) lead(e wire.Epoch) {
	if n.sessions.HasBegun() {
		n.sessions.EnterEpoch(e)
		n.w.result.EpochRollovers++
		return
	}
	here := n.responder.Sessions()
	p := sessions.SessionList{Epoch: e, Sessions: here.Sessions, AttachedSessions: n.w.o.Mutation.attached(inOrder(here.AttachedSessions)), TickInterval: tickEvery, WallMillis: n.wall()}
	n.ticked, n.silent = n.now(), nil
	n.w.chain.restarted(n)
	n.w.chain.reported(n, p.AttachedSessions)
	n.follow(n.sessions.Begin(p, n.now(), nil))
	term := n.roleID
	var again func()
	again = func() {
		if n.roleID == term {
			n.probe()
			n.after(time.Second, again)
		}
	}
	n.after(time.Second, again)
}

// inOrder sorts connections by session id, which keeps runs deterministic.
func inOrder(all []peermsg.AttachedSession) []peermsg.AttachedSession {
	slices.SortFunc(all, func(a, b peermsg.AttachedSession) int { return cmp.Compare(a.Session, b.Session) })
	return all
}

// ask sends a request to the leader, which may be this server.
func (n *node) ask(m peermsg.PeerMessage) {
	if n.leader != nil {
		n.asked(n.id, m)
	} else {
		n.send(n.leaderID, m)
	}
}

// asked handles a session request on the leader.
func (n *node) asked(from wire.ServerID, m peermsg.PeerMessage) {
	if t, ok := m.(*peermsg.TouchSessions); ok {
		for _, id := range t.Sessions {
			n.heardOf(id)
		}
	}
	n.schedule(forwarded{from, m})
}

// follow performs the effects that the session tracker (package sessions) has returned.
func (n *node) follow(effects []sessions.Effect) {
	for _, f := range effects {
		switch f := f.(type) {
		case sessions.Propose:
			n.order(f.Requests)
		case sessions.VerifyLeader:
			n.w.o.Mutation.confirm(n, f.PendingRequest)
		case sessions.Send:
			if a, ok := f.Message.(*peermsg.OpenSessionReply); ok {
				n.w.checkAdmitted(n, a)
				n.w.checkResumed(n, a)
				n.heardOf(a.Session)
			}
			if f.To == n.id {
				n.answered(f.Message)
			} else {
				n.send(f.To, f.Message)
			}
		}
	}
}

// answered handles the leader's reply to a session request of this server.
func (n *node) answered(m peermsg.PeerMessage) {
	n.tellTree(n.clients.Received(m))
}

// tellTree passes the leader's answer to a session request on to the tree's request processor.
func (n *node) tellTree(answer sessions.Answer) {
	n.w.o.Mutation.reached(n, answer)
	n.handle(responder.MessageFor(answer))
}

// handle passes a message about sessions to the tree's request processor, and delivers the resulting messages to the
// connections.
func (n *node) handle(m any) {
	n.responder.HandleSessionMessage(m, func(id watch.ConnID) bool { return n.conn(id) != nil })
	n.deliver()
}

// deliver passes the pending messages of the tree's request processor on to the connections.
func (n *node) deliver() {
	n.responder.Flush(func(to watch.ConnID, m any) {
		if c := n.conn(to); c != nil {
			n.w.o.Mutation.delivered(c, m)
			c.fromResponder(m)
		}
	})
}

func (n *node) conn(number watch.ConnID) *conn {
	for _, c := range n.conns {
		if c.number == number {
			return c
		}
	}
	return nil
}

func (n *node) order(requests []schema.Record) {
	for i := range requests {
		if requests[i].Op == wire.OpCloseSession {
			n.ended[requests[i].Session] = true
		}
	}
	n.step(zab.Submit{Requests: n.w.o.Mutation.submitted(requests), NowMillis: n.wall()})
}

// tickSessions expires sessions on the leader, or sends the leader this server's heartbeats.
func (n *node) tickSessions() {
	n.tickLocal()
	n.tickReader()
	if n.leader != nil {
		n.w.checkOverdue(n)
		over := n.w.o.Mutation.expired(n)
		for _, id := range over {
			n.w.checkExpired(n, id)
		}
		if len(over) > 0 {
			n.order(sessions.Close(over))
		}
	}
	if n.follower != nil && n.serving {
		if m := n.clients.TakeTouched(); m != nil {
			n.send(n.leaderID, m)
		}
	}
}

func (n *node) touch(by *sessions.Clients, id wire.SessionID) {
	switch {
	case by.Touch(id, n.now()):
	case n.leader != nil && n.sessions.HasBegun():
		n.w.chain.heard(id, n)
		n.heardOf(id)
		n.sessions.Touch(id, n.now())
	case n.follower != nil:
		by.Forwarder.Touch(id)
	}
}

func (n *node) syncPoint(f zab.SyncPoint) {
	t := f.Ticket.(*sessions.PendingRequest)
	effects := n.sessions.OnLeaderVerified(t, f.Zxid, n.now(), nil)
	if id, timeout := t.ResumedSession(); id != 0 && len(effects) > 0 {
		n.w.o.Mutation.admitted(n, id, effects[0])
		n.w.chain.granted(n, id, timeout)
	}
	n.follow(effects)
}
