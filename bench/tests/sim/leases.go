package sim

import (
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// leaseCheckInterval is how often a server's stall monitor looks for expired leases.
const leaseCheckInterval = 50 * time.Millisecond

// hasLeases reports whether the server has session leases, which two planted bugs take away.
func (n *node) hasLeases() bool {
	return n.w.o.PlantedBug != AnswerWithoutLease && n.w.o.PlantedBug != IgnoreStuckParts
}

// clock returns the time by which the server measures leases and idleness.
func (n *node) clock() time.Time { return time.Unix(0, int64(n.now())) }

// enforceLeases disconnects the clients whose leases have expired, as a real server's stall monitor does.
func (n *node) enforceLeases() {
	if n.freezes.Tick(n.clock()) && n.w.o.PlantedBug != AddUpAllPauses {
		n.checkContact()
	}
	for _, c := range n.conns {
		if expired, _ := c.Lease().Check(n.clock()); expired {
			n.w.result.ExpiredLeases++
			c.close(&connection.CloseReason{Reason: connection.WhyExpired(c.Lease())})
		}
	}
	n.after(leaseCheckInterval, n.enforceLeases)
}

// checkContact asks the leader for the confirmation that ends the sum of the server's pauses, as a real server's gateway does.
func (n *node) checkContact() {
	if !n.serving || n.isRoleStuck(n.checkContact) {
		return
	}
	checkedAt := n.clock()
	n.clients.AwaitContact(&sessions.ContactCheck{OnConfirmed: func() {
		if n.w.o.PlantedBug == TrustWaitingConfirmation {
			n.freezes.Take(n.clock())
		}
		n.freezes.OnContact(checkedAt)
	}})
	if n.follower != nil {
		n.forwardTouches()
	}
	n.renewLeases()
}

// renewLeases asks the leader, which may be this server, to acknowledge the touches so far.
func (n *node) renewLeases() {
	q := n.clients.RenewalRequest(n.clock())
	switch {
	case q == nil:
	case n.leader != nil && n.w.o.PlantedBug == RenewLeasesWithoutQuorum:
		n.onSessionReply(&peermsg.SyncReply{JoinAttemptID: q.JoinAttemptID, RequestID: q.RequestID})
	default:
		n.sendToLeader(q)
	}
}

// awaitRenewal is called for a touch that is on its way to the leader.
func (n *node) awaitRenewal(by *sessions.Clients, t *sessions.Touch) {
	if n.w.o.PlantedBug == RenewLeasesWhenTouching {
		t.Lease.Renew(t.At, n.clock())
		return
	}
	by.AwaitRenewal(t)
}

// maySend reports whether the connection's lease allows a reply or an event. If not, it has closed the connection.
func (c *conn) maySend() bool {
	effects, allowed := c.BeforeSend(c.clock(), nil)
	c.performEffects(effects)
	if allowed && c.HasSession() {
		c.answeredAt = c.node.w.now
		if at, expired := c.node.w.expiredAt[c.session]; expired && c.isCoveredByLease() {
			c.node.w.fail(DisconnectBeforeExpiry, "%v answers client %d, whose session %v has expired at %v", c.node, c.client.id, c.session, at)
		}
	}
	return allowed
}

// isCoveredByLease reports whether the promise applies to a connection.
func (c *conn) isCoveredByLease() bool {
	return c.client.conn == c && c.node.w.history.sessions[c.session] != nil
}

// checkDisconnected is called when a record is first committed. If it closes a session that has timed out, no running server
// may still be answering that session's client.
func (w *world) checkDisconnected(r *schema.Record) {
	timedOut := r.Op == wire.OpCloseSession && r.SessionGeneration == 0
	if !timedOut || w.apache != nil {
		return
	}
	w.expiredAt[r.Session] = w.now
	for _, c := range w.clients {
		k := c.conn
		if k == nil || k.session != r.Session || k.closed || !k.HasSession() || !k.node.acceptsConnections() || !k.isCoveredByLease() {
			continue
		}
		if w.now-k.answeredAt < k.Timeout()/2 {
			w.fail(DisconnectBeforeExpiry, "session %v expires while client %d is connected to %v, which has last answered it at %v",
				r.Session, c.id, k.node, k.answeredAt)
		}
	}
}
