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

// startSessionTracking starts the leader's session tracking, once all records of earlier leaders are applied.
func (n *node) startSessionTracking(e wire.Epoch) {
	if n.sessions.IsInitialized() {
		n.sessions.EnterEpoch(e)
		n.w.result.EpochRollovers++
		return
	}
	here := n.responder.Sessions()
	p := sessions.SessionList{Epoch: e, Sessions: here.Sessions,
		AttachedSessions: sortBySession(here.AttachedSessions), TickInterval: tickInterval, WallMillis: n.wall(),
		HighCounters: here.HighCounters, Previous: n.deadlines, Outage: n.now() - n.ledUntil}
	n.lastSessionTick = n.now()
	n.wasEstablished = true
	if leadsAgain := n.ledEpoch != 0 && e == n.ledEpoch+1; leadsAgain {
		n.w.history.onTimeoutsContinued(n)
	} else {
		n.silentTicks = nil
		n.w.history.onTimeoutsRestarted(n)
	}
	n.noteReportedConnections(p.AttachedSessions)
	n.performSessionEffects(n.sessions.Initialize(p, n.now(), nil))
	term := n.roleID
	var again func()
	again = func() {
		if n.roleID == term {
			n.startDigestCheck()
			n.after(time.Second, again)
		}
	}
	n.after(time.Second, again)
}

// sortBySession sorts connections by session id, which keeps runs deterministic.
func sortBySession(all []peermsg.AttachedSession) []peermsg.AttachedSession {
	slices.SortFunc(all, func(a, b peermsg.AttachedSession) int { return cmp.Compare(a.Session, b.Session) })
	return all
}

// sendToLeader sends a request to the leader, which may be this server.
func (n *node) sendToLeader(m peermsg.PeerMessage) {
	if n.isRoleStuck(func() { n.sendToLeader(m) }) {
		return
	}
	if n.leader != nil {
		n.handleSessionRequest(n.id, m)
	} else {
		n.send(n.leaderID, m)
	}
}

// handleSessionRequest handles a session request on the leader.
func (n *node) handleSessionRequest(from wire.ServerID, m peermsg.PeerMessage) {
	if t, ok := m.(*peermsg.TouchSessions); ok {
		for _, id := range t.Sessions {
			n.touchSession(id)
		}
	}
	n.schedule(forwardedRequest{from, m})
}

// performSessionEffects performs the effects that the session tracker (package sessions) has returned.
func (n *node) performSessionEffects(effects []sessions.Effect) {
	for _, f := range effects {
		switch f := f.(type) {
		case sessions.Propose:
			n.order(f.Requests)
		case sessions.Expire:
			n.closeExpired(f.Sessions)
		case sessions.VerifyLeader:
			n.w.o.PlantedBug.verifyLeadership(n, f.PendingRequest)
		case sessions.Send:
			if a, ok := f.Message.(*peermsg.OpenSessionReply); ok {
				n.w.checkResumed(n, a)
				if l := n.w.history.sessions[a.Session]; l == nil || l.ownerGeneration[n.slot] < a.Generation { // see noteResumed
					n.w.checkAdmitted(n, a)
					n.touchSession(a.Session)
				}
			}
			if f.To == n.id {
				n.onSessionReply(f.Message)
			} else {
				n.send(f.To, f.Message)
			}
		}
	}
}

// onSessionReply handles the leader's reply to a session request of this server.
func (n *node) onSessionReply(m peermsg.PeerMessage) {
	n.answerToTree(n.clients.Received(m))
}

// answerToTree passes the leader's answer to a session request on to the tree's request processor.
func (n *node) answerToTree(answer sessions.Answer) {
	if r, renews := answer.(sessions.Renewal); renews {
		r.Apply(n.clock())
		return
	}
	n.w.o.PlantedBug.onSessionAnswer(n, answer)
	n.handleSessionMessage(responder.MessageFor(answer))
}

// handleSessionMessage passes a message about sessions to the tree's request processor, and delivers the resulting messages to the
// connections.
func (n *node) handleSessionMessage(m any) {
	n.responder.HandleSessionMessage(m, func(id watch.ConnID) bool { return n.conn(id) != nil })
	n.deliver()
}

// deliver passes the pending messages of the tree's request processor on to the connections.
func (n *node) deliver() {
	n.responder.Flush(func(to watch.ConnID, m any) {
		if c := n.conn(to); c != nil {
			n.w.o.PlantedBug.alterDelivery(c, m)
			c.fromResponder(m)
		}
	})
}

func (n *node) conn(number watch.ConnID) *conn {
	for _, c := range n.conns {
		if c.connID == number {
			return c
		}
	}
	return nil
}

func (n *node) order(requests []schema.Record) {
	for i := range requests {
		if requests[i].Op == wire.OpCloseSession {
			n.closesProposed[requests[i].Session] = true
		}
	}
	if n.sessions != nil && n.w.o.PlantedBug != LetCountersWrap {
		n.sessions.Sequences.Filter(requests)
	}
	n.stepRole(zab.Submit{Requests: n.w.o.PlantedBug.alterWrites(requests), NowMillis: n.wall()})
}

// tickSessions expires sessions on the leader, or sends the leader this server's heartbeats.
func (n *node) tickSessions() {
	n.tickLocal()
	n.tickReader()
	if n.leader != nil {
		n.performSessionEffects(n.sessions.ReleaseOverdueResumptions(n.now()))
		n.w.checkOverdue(n)
		n.closeExpired(n.w.o.PlantedBug.expireSessions(n))
	}
	if n.leader != nil {
		n.performSessionEffects(n.sessions.RequestEchoes(n.now()))
	}
	if n.follower != nil && n.serving {
		n.forwardTouches()
	}
	if n.serving {
		n.renewLeases()
	}
}

func (n *node) closeExpired(ids []wire.SessionID) {
	for _, id := range ids {
		n.w.checkExpired(n, id)
	}
	if len(ids) > 0 {
		n.order(sessions.CloseSessionRecords(ids))
	}
}

func (n *node) forwardTouches() {
	if m := n.clients.TakeTouchedSessions(); m != nil {
		n.send(n.leaderID, m)
	}
}

func (n *node) touch(by *sessions.Clients, t *sessions.Touch) {
	switch id := t.Session; {
	case n.isRoleStuck(func() { n.touch(by, t) }):
	case by.Touch(id, n.now()):
	case n.leader != nil && n.sessions.IsInitialized():
		n.w.history.onClientHeard(id, n)
		n.touchSession(id)
		n.sessions.Touch(id, n.now())
		n.awaitRenewal(by, t)
	case n.follower != nil:
		by.Forwarder.Touch(id)
		n.awaitRenewal(by, t)
	}
}

// noteResumed tells the checker of a resumption whose reply the leader may hold back.
func (n *node) noteResumed(id wire.SessionID, effects []sessions.Effect) {
	for _, f := range effects {
		send, _ := f.(sessions.Send)
		if notice, ok := send.Message.(*peermsg.SessionMovedNotice); ok {
			n.w.checkAdmitted(n, &peermsg.OpenSessionReply{Session: id, Generation: notice.Generation})
			n.touchSession(id)
		}
	}
}

func (n *node) syncPoint(f zab.SyncPoint) {
	t := f.Token.(*sessions.PendingRequest)
	effects := n.sessions.OnLeaderVerified(t, f.Zxid, n.now(), nil)
	if id, timeout := t.ResumedSession(); id != 0 && len(effects) > 0 {
		n.w.o.PlantedBug.alterResumeReply(n, id, effects[len(effects)-1])
		n.noteResumed(id, effects)
		n.w.history.onResumeAnswered(n, id, timeout, effects[len(effects)-1])
	}
	n.performSessionEffects(effects)
}

// onResumeAnswered records the timeout that a client has asked for, unless the answer says that its session has ended.
func (c *globalHistory) onResumeAnswered(n *node, id wire.SessionID, timeout int32, answer sessions.Effect) {
	send, _ := answer.(sessions.Send)
	if reply, ok := send.Message.(*peermsg.OpenSessionReply); !ok || reply.Session != 0 {
		c.onTimeoutGranted(n, id, timeout)
	}
}
