package sim

import (
	"fmt"
	"slices"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/cluster/election"
	"troupe/cluster/origin"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// conn is the server side of a client connection. It drives connection.Conn, as the session actor does in a real
// server.
type conn struct {
	connection.Conn
	node            *node
	incarnation     int
	connID          watch.ConnID
	client          *client
	password        []byte                   // the password for a new session
	session         wire.SessionID           // 0 until the client is attached
	generation      schema.SessionGeneration // orders the connections of one session; 0 until the client is attached
	prevGeneration  schema.SessionGeneration // the generation of the session's newest connection when the client connected
	unread          []connection.Frame       // received requests that will be handled as one batch
	roleID          int                      // the role (leader or follower) that handles the connection's requests
	sessionHandler  *sessions.Clients        // the session handler of the server's current leader or follower role
	answeredAt      time.Duration            // for the checker: when the client was last sent anything
	requestAt       time.Duration            // for the checker: when the last request arrived
	earlierWrites   int                      // for the checker: the client's counter when it connected
	leaderLostAt    time.Duration            // for the checker: when the server lost its leader, as far as the connection has been told
	isInterrupted   bool                     // for the checker: no leader has taken the connection's writes since leaderLostAt
	isCutOff        bool                     // for the checker: the wait has begun before the server's role has ended
	cutOffAt        time.Duration            // for the checker
	mayBeTurnedAway bool                     // for the checker: the server's tree is being replaced, or may be wrong
	resubmissions   int
	closed          bool
	readOnly        bool // the server was in read-only mode when the client connected
	local           bool // the connection was attached to a local (not global) session

	toServer, toClient   time.Duration // delivery time of the last message, which later ones must not overtake
	fromTree, fromServer time.Duration // delivery time of the last message from the tree's actor, and from the server's, which keeps them FIFO
	extraLatency         time.Duration // extra latency of messages to the server
}

// newConn returns a client's connection to a server.
func newConn(n *node, number watch.ConnID, c *client) *conn {
	k := &conn{node: n, incarnation: n.incarnation, connID: number, client: c, password: fmt.Append(nil, number), earlierWrites: c.counter}
	k.Conn = connection.New(number, n.connLimits(), k)
	k.SetLeader(sessions.LeaderInfo{})
	if n.hasLeases() {
		k.UseLease(sessions.NewLease(sessions.Unshared{}))
	}
	return k
}

// Authenticate implements connection.Authenticator. Clients here do not authenticate.
func (c *conn) Authenticate(wire.Request) connection.AuthResult { return connection.AuthResult{} }

// clock returns the time by which connections measure idleness.
func (c *conn) clock() time.Time { return c.node.clock() }

// schedule schedules f after a delay, unless the connection is closed by then. *last is the delivery time of the previous
// message in the same direction; f runs no earlier, which keeps the messages in FIFO order.
func (c *conn) schedule(last *time.Duration, delay time.Duration, f func()) {
	w := c.node.w
	*last = max(*last, w.now+delay)
	w.at(*last, func() {
		c.node.runUnlessPaused(c.incarnation, func() {
			if !c.closed {
				f()
			}
		})
	})
}

// maxActorDelay is the maximum latency between two actors of a server.
const maxActorDelay = 200 * time.Microsecond

// toServerDo calls f at the server, after everything that the client sent earlier.
func (c *conn) toServerDo(f func()) {
	w := c.node.w
	c.schedule(&c.toServer, w.randBetween(100*time.Microsecond, time.Millisecond)+w.randUpTo(c.extraLatency), f)
}

// toClientDo calls f at the client after a network delay, unless the client has abandoned the connection.
func (c *conn) toClientDo(f func()) {
	w := c.node.w
	c.toClient = max(c.toClient, w.now+w.randBetween(100*time.Microsecond, time.Millisecond))
	w.at(c.toClient, func() {
		if c.client.conn == c {
			c.client.lastHeard = w.now
			f()
		}
	})
}

// onConnectRequest handles the connect request.
func (c *conn) onConnectRequest(q *wire.ConnectRequest) {
	n := c.node
	if n.isStuck(gatewayPart, func() {}) { // the client gives up
		return
	}
	n.w.o.PlantedBug.alterConnectRequest(q)
	if q.Session == 0 {
		q.Password = c.password
	}
	n.conns = append(n.conns, c)
	c.roleID, c.sessionHandler, c.readOnly = n.roleID, n.clients, n.serviceLevel() == connection.ServeReadOnly
	if n.serviceLevel() == connection.ServeNothing && n.elector != nil && origin.ClientShowsData(q.LastZxidSeen) {
		n.stepElector(election.ClientSawData{})
	}
	c.performEffects(c.Connect(q, n.serviceLevel(), c.clock(), nil))
}

// onRequest handles a request. Requests that arrive at about the same time are handled as a batch.
func (c *conn) onRequest(f connection.Frame) {
	if c.IsServing() {
		c.node.w.locals.onHeard(c)
		if c.node.leader != nil {
			c.node.w.history.onClientHeard(c.session, c.node)
		}
	}
	c.requestAt = c.node.w.now
	c.unread = append(c.unread, f)
	if len(c.unread) == 1 {
		c.schedule(new(time.Duration), c.node.w.randUpTo(maxActorDelay), c.read)
	}
}

func (c *conn) read() {
	if all := c.unread; len(all) > 0 {
		c.unread = nil
		c.performEffects(c.HandleRequests(all, c.clock(), nil))
	}
}

// clientClosed handles the client's close of the connection.
func (c *conn) clientClosed() {
	c.read()
	if !c.closed {
		c.performEffects(c.OnClientClosed(nil))
	}
}

// performEffects performs the effects that the connection's state machine has returned.
func (c *conn) performEffects(effects []connection.Effect) {
	n := c.node
	for _, f := range effects {
		if c.closed {
			return
		}
		n.w.o.PlantedBug.alterConnEffect(c, f)
		switch f.(type) {
		case *sessions.Touch, *sessions.Admit, *sessions.Submit, *responder.Sync, *responder.Revalidate, *responder.DryRun:
			if c.readOnly {
				c.serveReadOnly(f)
				continue
			}
		}
		switch f := f.(type) {
		case *responder.Connect:
			v := n.responder.Connect(f)
			c.fromResponder(&v)
		case *responder.Requests:
			n.responder.HandleRequests(f)
			n.deliver()
		case connection.CatchUp:
			c.catchUp(f)
		case *sessions.Touch:
			n.touch(c.sessionHandler, f)
		case *sessions.Admit:
			n.admit(c.sessionHandler, f)
		case *sessions.Submit:
			c.noteForwarded(f.Requests)
			n.submit(c.sessionHandler, f.Requests)
		case *responder.Sync, *responder.Revalidate, *responder.DryRun:
			if c.roleID == n.roleID {
				n.sendToLeader(c.sessionHandler.Sync(f))
			}
		case *wire.ConnectResponse:
			if c.maySend() {
				n.w.checkTimeoutIsLogged(f.Session, c.Timeout())
				c.toClientDo(func() { c.client.onConnected(f) })
			}
		case connection.WaitForLeader:
			c.schedule(new(time.Duration), f.Timeout, func() { c.performEffects(c.LeaderWaitElapsed(f.TimerID, nil)) })
		case connection.FlushAndClose:
			c.close(f.CloseReason)
		case connection.CloseSocket:
			c.closeSocket(f.CloseReason)
		case connection.CloseNow:
			c.close(f.CloseReason)
		}
	}
}

func (c *conn) catchUp(f connection.CatchUp) {
	n, m := c.node, &responder.CatchUp{Conn: c.connID, Round: f.Round}
	switch {
	case !f.WithLeader:
		n.handleSessionMessage(m)
	case c.roleID == n.roleID:
		n.sendToLeader(c.sessionHandler.Sync(m))
	}
}

func (c *conn) onCaughtUp(m *responder.CaughtUp) {
	resubmits := c.HasUnansweredWrites()
	effects := c.OnCaughtUp(m.Round, c.clock(), nil)
	if resubmits && len(effects) > 0 && c.State() != connection.Ended {
		c.onResubmitted()
		effects = c.node.w.o.PlantedBug.alterResubmission(effects)
	}
	c.performEffects(effects)
	c.isInterrupted = c.isInterrupted && (!c.IsServing() || c.HasUnansweredWrites())
}

// fromResponder delivers a message from the tree's request processor to the connection, after a simulated delay between
// actors.
func (c *conn) fromResponder(m any) {
	if m, ok := m.(*responder.Attached); ok {
		c.session, c.generation, c.local = m.Session, m.Generation, m.IsLocalSession && !c.node.w.readers[m.Session]
		c.node.w.checkAttached(c)
		c.node.w.locals.onAttached(c)
	}
	c.schedule(&c.fromTree, c.node.w.randUpTo(maxActorDelay), func() {
		switch m := m.(type) {
		case *responder.ConnectResult:
			c.performEffects(c.OnSessionVerified(m, nil))
		case *responder.Attached:
			c.performEffects(c.AttachSession(m, nil))
			c.performEffects(c.OnConnectAnswered(c.clock(), nil))
		case *responder.Deliver:
			if len(m.Replies) > 0 && !c.maySend() {
				return
			}
			for _, r := range m.Replies {
				c.noteOutput()
				c.toClientDo(func() { c.client.onReceived(&r) })
			}
			c.isInterrupted = c.isInterrupted && (!c.IsServing() || m.AnsweredWrites == 0)
			c.OnWritesAnswered(c.node.w.o.PlantedBug.answeredWrites(c, m.AnsweredWrites))
			c.performEffects(c.OnSyncsAnswered(m.AnsweredSyncs, nil))
		case *responder.NeedsProposal:
			c.performEffects(c.DryRunPassed(nil))
		case *responder.Ended:
			c.performEffects(c.OnSessionEnded(m, nil))
		case *responder.SessionGone:
			c.performEffects(c.OnSessionRefused(nil))
		case *responder.Redirect:
			c.performEffects(c.OnRedirectToOtherServer(nil))
		case *responder.CaughtUp:
			c.onCaughtUp(m)
		}
	})
}

// leaderLost and leaderFound tell the connection, after a simulated delay between actors, that the server has lost or
// found a leader.
func (c *conn) leaderLost(frozenFor time.Duration) { c.tellLeaderLost(c.node.w.now, frozenFor) }

func (c *conn) tellLeaderLost(at, frozenFor time.Duration) {
	if c.node.isStuck(gatewayPart, func() { c.tellLeaderLost(at, frozenFor) }) {
		return
	}
	c.schedule(&c.fromServer, c.node.w.randUpTo(maxActorDelay), func() {
		if c.isCutOff {
			at = c.cutOffAt
		}
		if !c.isInterrupted || at-frozenFor < c.leaderLostAt {
			c.leaderLostAt = at - frozenFor
		}
		c.isInterrupted = c.State() >= connection.Serving
		c.NoteInterruption(c.CutOffSince(c.clock()).Add(-frozenFor))
		c.performEffects(c.LeaderLost(c.clock(), nil))
	})
}

func (c *conn) leaderFound(term int) {
	if c.node.isStuck(gatewayPart, func() { c.leaderFound(term) }) {
		return
	}
	c.schedule(&c.fromServer, c.node.w.randUpTo(maxActorDelay), func() {
		c.roleID = term
		c.isCutOff = false
		if term == c.node.roleID {
			c.sessionHandler = c.node.clients
		}
		c.performEffects(c.LeaderFound(c.clock(), nil))
	})
}

// close ends the connection from the server's side.
func (c *conn) close(end *connection.CloseReason) {
	c.closeSocket(end)
	c.closed = true
	c.node.responder.Detach(c.connID)
	c.node.conns = slices.DeleteFunc(slices.Clone(c.node.conns), func(x *conn) bool { return x == c })
}

// closeSocket disconnects the client.
func (c *conn) closeSocket(end *connection.CloseReason) {
	why := "by the client"
	if end != nil {
		why = string(end.Reason)
		c.checkDisconnection(end.Reason)
	}
	c.node.tracef("client %d: %s", c.client.id, why)
	// An ensemble that has lost a client's writes refuses it, as ZooKeeper does, until an operator restarts the application.
	needsRestart := false
	if end != nil && end.Reason == connection.ClientSeenLaterZxid && !c.readOnly {
		_, isKnown := c.node.tree.Session(c.client.session)
		needsRestart = !isKnown && c.client.session != 0
	}
	c.toClientDo(func() {
		if needsRestart {
			c.client.onConnected(&wire.ConnectResponse{})
		}
		c.client.onClosed(why)
	})
}

// onServerCrash ends the connection because the server has crashed.
func (c *conn) onServerCrash(after time.Duration) {
	c.closed = true
	c.node.w.after(after, func() {
		if c.client.conn == c {
			c.client.onClosed("broken")
		}
	})
}
