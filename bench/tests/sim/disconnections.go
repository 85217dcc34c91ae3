package sim

import (
	"slices"
	"strings"
	"time"

	"troupe/actors/clientconn/session/connection"
)

// reviewClientWait disconnects the clients that wait for a leader, once the server has no hope of serving them soon.
func (n *node) reviewClientWait() {
	turnsAway := n.clientWait.TurnsAway(n.machine, n.now())
	refusesNew := n.clientWait.RefusesNewSessions(n.machine, n.servers(), n.now())
	switch {
	case turnsAway:
		n.turnAwayClients()
	case refusesNew:
		n.expectsLeader = false
		for _, c := range n.conns {
			c.refuseNewSession()
		}
	}
}

func (c *conn) refuseNewSession() {
	if !c.node.isStuck(gatewayPart, c.refuseNewSession) {
		c.schedule(&c.fromServer, c.node.w.randUpTo(maxActorDelay), func() { c.performEffects(c.RefuseNewSession(nil)) })
	}
}

func (n *node) turnAwayClients() {
	n.expectsLeader = false
	for _, c := range n.conns {
		c.turnAway()
	}
}

func (c *conn) turnAway() {
	if c.node.isStuck(gatewayPart, c.turnAway) {
		return
	}
	n := c.node
	wasLongCutOff := n.cutOffAt > 0 && n.w.now-n.cutOffAt >= n.w.params.syncTimeout*95/100
	c.mayBeTurnedAway = c.mayBeTurnedAway || wasLongCutOff || n.receiving || n.machine.Halted() || n.machine.NeedSnapshot()
	c.schedule(&c.fromServer, n.w.randUpTo(maxActorDelay), func() { c.performEffects(c.TurnAway(nil)) })
}

// stuckServer is why a server with a stuck part disconnects its clients.
const stuckServer connection.Reason = "the server is stuck"

// checkDisconnection fails the run if the server closes the connection that a client with a session is using, outside the cases
// that the manual lists.
func (c *conn) checkDisconnection(why connection.Reason) {
	if c.client.conn == c && c.client.session == 0 && why == connection.LostLeader && c.node.w.apache == nil {
		c.node.w.fail(ClientsStayConnected, "%v disconnects client %d, which waits for a new session: %s", c.node, c.client.id, why)
	}
	if c.client.conn == c && c.client.hasSession && !c.mayDisconnect(why) {
		c.node.w.fail(ClientsStayConnected, "%v disconnects client %d, whose timeout is %v: %s", c.node, c.client.id, c.Timeout(), why)
	}
}

func (c *conn) mayDisconnect(why connection.Reason) bool {
	p := &c.node.w.params
	const clockTolerance = 0.95
	waited := time.Duration(float64(c.node.w.now-c.leaderLostAt) / clockTolerance)
	if c.isCutOff {
		waited = max(waited, time.Duration(float64(c.node.w.now-c.cutOffAt)/clockTolerance))
	}
	closesSession := slices.ContainsFunc(c.client.open, func(o op) bool { return o.kind >= closingSession })
	switch {
	case c.readOnly, why == connection.UnknownOperation, why == connection.ClientSilent, why == stuckServer:
		return true
	case strings.HasSuffix(string(why), "session expired"), strings.HasSuffix(string(why), "closed by the client"):
		return true
	case strings.Contains(string(why), "session moved"): // the client's earlier attempt at another server has arrived late
		return true
	case why == connection.NoLeader:
		return waited >= min(p.syncTimeout, c.Timeout()/2-p.peerTimeout)
	case why == connection.OutOfTouch:
		return waited >= p.syncTimeout
	case why == connection.CannotRejoin:
		return c.mayBeTurnedAway || waited >= 3*p.peerTimeout
	case why == connection.WriteOutcomeUnknown, why == connection.LostLeader:
		return c.local && closesSession
	case why == connection.LeaderSilent: // the faults of the other scenarios may outlast any lease
		return c.node.w.o.Scenario != Interruptions || c.Timeout() < patientTimeout || c.node.w.now-c.client.silentUntil < c.Timeout()
	}
	return false
}
