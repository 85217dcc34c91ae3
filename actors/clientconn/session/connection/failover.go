package connection

import (
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
)

// leaderState says whether a connection may send requests to a leader. It is independent of the connection's State.
type leaderState uint8

const (
	hasLeader      leaderState = iota
	awaitingLeader             // the server has no leader
	catchingUp                 // the server has a leader again, and the answer to a CatchUp is outstanding
)

// LeaderLost makes the client's writes and syncs wait for the next leader, for a limited time, since another server may
// have one. Its reads are still answered.
func (c *Conn) LeaderLost(now time.Time, do []Effect) []Effect {
	switch {
	case c.state == Connecting, c.state == Ended:
		return do
	case c.state == Ending && (c.readOnly || c.isLocalSession):
		return c.closeAfterFlush(closeWithReason(LostLeader), do)
	case c.readOnly:
		return c.stop(closeWithReason(NotServing), do)
	case c.opensSession():
		return c.holdNewSession(now, do)
	case c.state < Serving:
		return c.stop(closeWithReason(LostLeader), do)
	case c.state == ClientClosed && !c.isOrphan():
		return c.stop(nil, do)
	case c.leaderState == awaitingLeader:
		return do
	}
	c.leaderState = awaitingLeader
	c.round++
	c.NoteInterruption(now)
	left := c.interruptionLeft(now)
	switch {
	case c.isOrphan():
		return do
	case left < 0:
		return c.disconnect(closeWithReason(OutOfTouch), do)
	}
	if !c.writes.areAllRetained() { // the tree may have answered them already
		do = append(do, CatchUp{Round: c.round})
	}
	return append(do, WaitForLeader{TimerID: c.round, Timeout: min(c.leaderWait(now), left)})
}

// leaderWait returns how long this client waits for a leader before it is disconnected. In case only this server is
// partitioned, the wait leaves a sixth of the session timeout to reach another one.
//
// For example, with a timeout of 12 s, the client's last ping may be 4 s old, and noticing the leader's loss has taken
// 1 s. The client waits for 5 s, or longer if its lease shows a later ping.
func (c *Conn) leaderWait(now time.Time) time.Duration {
	reserve := c.timeout / 6
	pingInterval := c.timeout / 3
	affordable := c.timeout - pingInterval - c.limits.PeerTimeout - reserve
	switch {
	case c.isLocalSession: // it cannot move, and does not expire without a leader
		affordable = c.limits.MaxLeaderWait
	case c.holdsLease():
		affordable = max(affordable, c.lease.Remaining(now)-reserve)
	}
	election := min(c.timeout, 2*c.limits.PeerTimeout) // an election ignores servers that are silent for one PeerTimeout
	return max(election, min(affordable, c.limits.MaxLeaderWait))
}

// LeaderWaitElapsed handles the end of a WaitForLeader. If a new leader is already known, the client stays connected.
func (c *Conn) LeaderWaitElapsed(timerID int, do []Effect) []Effect {
	if c.isCutOffWait(timerID) {
		return c.disconnect(closeWithReason(NoLeader), do)
	}
	if timerID != c.round {
		return do
	}
	return c.stopWaiting(NoLeader, do)
}

// TurnAway disconnects a client that waits for a leader, because this server will not serve it soon.
func (c *Conn) TurnAway(do []Effect) []Effect { return c.stopWaiting(CannotRejoin, do) }

func (c *Conn) stopWaiting(why Reason, do []Effect) []Effect {
	if c.leaderState != awaitingLeader || c.state == Ended {
		return do
	}
	return c.disconnect(closeWithReason(why), do)
}

// LeaderFound begins to resume the connection under a leader. Even without unanswered writes, the connection first waits
// for the tree, which may have found that the session has moved.
func (c *Conn) LeaderFound(now time.Time, do []Effect) []Effect {
	c.isCutOff = false
	switch {
	case c.readOnly && c.state < Ending:
		return c.closeAfterFlush(closeWithReason(ReadOnlyModeEnded), do)
	case c.leaderState != awaitingLeader, c.state == Ended:
		return do
	case c.state < Serving:
		return c.reopenSession(now, do)
	}
	c.leaderState = catchingUp
	c.round++
	needsBarrier := c.writes.count > 0 && !c.leader.IsZooKeeper
	return c.renewUnderNewLeader(append(do, CatchUp{Round: c.round, WithLeader: needsBarrier}))
}

// OnCaughtUp handles the answer to a CatchUp. With a leader, it sends the unanswered requests again, and then those that have
// waited.
func (c *Conn) OnCaughtUp(round int, now time.Time, do []Effect) []Effect {
	switch {
	case round != c.round, c.state == Ended:
		return do
	case !c.writes.areAllRetained():
		return c.stop(closeWithReason(WriteOutcomeUnknown), do)
	case c.leaderState != catchingUp:
		return do
	}
	if why := c.whyTooLate(now); why != nil {
		do = c.disconnect(why, do)
	}
	switch {
	case c.state == Ended:
		return do
	case c.isOrphan():
		return c.resubmitCloseSession(do)
	}
	c.leaderState = hasLeader
	do = c.resubmit(do)
	if c.reliesOnLeader { // the lost leader's proof may have rested on a record that was never committed
		do = c.claimSession(do)
	}
	for _, p := range c.pending {
		do = append(do, p)
	}
	do = c.routeQueued(do)
	if c.writes.count == 0 {
		c.interruptedAt = time.Time{}
	}
	return do
}

// whyTooLate returns why the requests that have waited for a leader must not be sent any more, or nil.
func (c *Conn) whyTooLate(now time.Time) *CloseReason {
	switch {
	case c.writes.count == 0 && len(c.queue) == 0 && !c.inDryRun():
		return nil
	case c.HasLeaseExpired(now): // the client would get no reply, and has probably given up
		return closeWithReason(WhyExpired(c.lease), "timeout", c.timeout.String())
	case c.isLocalSession && now.Sub(c.lastFrameAt) >= sessions.LeaseTime(c.timeout):
		// A local session has no lease. Its client may have expired it by itself, and have gone on with a new session.
		return closeWithReason(ClientSilent, "timeout", c.timeout.String())
	case c.interruptionLeft(now) < 0:
		return closeWithReason(OutOfTouch)
	}
	return nil
}

// OnSyncsAnswered records answered syncs and dry runs, and routes the requests that waited for them.
func (c *Conn) OnSyncsAnswered(syncs int, do []Effect) []Effect {
	if syncs == 0 {
		return do
	}
	c.reliesOnLeader = false
	c.pending = c.pending[syncs:]
	if len(c.pending) == 0 {
		c.pending = nil
	}
	return c.routeQueued(do)
}

// DryRunPassed proposes a large write whose dry run has shown that it changes the tree.
func (c *Conn) DryRunPassed(do []Effect) []Effect {
	switch {
	case c.state != Serving && c.state != ClientClosed:
		return do
	case c.leaderState != hasLeader:
		c.forwarded++ // the dry run will be repeated with the next leader, so count it as outstanding again
		return do
	}
	var b batch
	c.propose(c.pending[0].(*responder.DryRun).Record, &b)
	c.pending = nil
	return c.routeQueued(b.send(c, do))
}
