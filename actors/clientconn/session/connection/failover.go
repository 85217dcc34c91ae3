package connection

import (
	"time"

	"troupe/actors/data/tree/responder"
)

// PauseWrites holds new writes, and the requests behind them, for the next leader, because the current one is about to
// step down. LeaderLost must follow: it ends the pause, and bounds the wait.
func (c *Conn) PauseWrites() { c.writesPaused = true }

// LeaderLost makes the client's requests wait for the next leader, for a limited time, since another server may have
// one. A client with an unanswered write is disconnected, because the write's outcome is unknown, unless the write is
// retained (resubmit.go). Syncs and dry runs change nothing, and are sent again.
func (c *Conn) LeaderLost(do []Effect) []Effect {
	c.writesPaused = false
	if c.readOnly && c.state < Ending {
		return c.stop(closeWithReason(NotServing), do)
	}
	switch c.state {
	case Connecting, Ended:
		return do
	case VerifyingSession, ReverifyingAfterSync, OpeningSession, RecheckingExpiry, RetryingOpenSession, ReclaimingLocalSession:
		return c.stop(closeWithReason(LostLeader), do)
	case ClientClosed:
		return c.stop(nil, do)
	case Ending:
		return c.closeAfterFlush(closeWithReason(LostLeader), do)
	}
	c.state = LeaderLost
	c.leaderLosses++
	return append(c.countAnswered(do), WaitForLeader{TimerID: c.leaderLosses, Timeout: c.leaderWait()})
}

func (c *Conn) countAnswered(do []Effect) []Effect {
	c.pendingCountRequests++
	return append(do, CountAnswered{})
}

// leaderWait returns how long this client waits for a new leader before it is disconnected. Waits are staggered, so
// that a long election does not make all clients stampede to other servers. Each wait leaves enough of the session
// timeout to reach another server, in case only this one is partitioned: a third of the timeout may have passed since
// the client's last ping, and detecting the leader's loss takes time, too.
func (c *Conn) leaderWait() time.Duration {
	first := min(c.timeout, c.limits.MaxLeaderWait)
	last := max(first, min(c.timeout/2, c.limits.MaxLeaderWait+c.limits.MaxDisconnectStagger))
	const golden = 0x9e3779b9 // spreads successive numbers evenly over 32 bits
	share := float64(uint32(c.id)*golden) / (1 << 32)
	return first + time.Duration(share*float64(last-first))
}

// OnAnsweredRequestCount is called after a leader loss, with the number of forwarded requests that were answered. If a write
// is still unanswered, the connection is closed, unless the write can be resubmitted. Only the latest count matters.
func (c *Conn) OnAnsweredRequestCount(answered uint64, do []Effect) []Effect {
	c.pendingCountRequests--
	if c.pendingCountRequests > 0 || c.state != LeaderLost && c.state != Resuming {
		return do
	}
	writes := int(c.forwarded-answered) - len(c.pending) // unanswered
	switch {
	case writes > 0 && !c.areWritesRetained(writes):
		return c.stop(closeWithReason(WriteOutcomeUnknown), do)
	case c.state == LeaderLost:
		c.state = AwaitingLeader
		return do
	case writes <= 0:
		c.retained = nil
		return c.resume(do)
	case c.retained.leader == c.leader.ID:
		return c.stop(closeWithReason(WriteOutcomeUnknown), do)
	}
	return c.resume(c.resubmit(writes, do))
}

// LeaderFound resumes the connection under a new leader.
func (c *Conn) LeaderFound(do []Effect) []Effect {
	switch {
	case c.readOnly && c.state < Ending:
		return c.closeAfterFlush(closeWithReason(ReadOnlyModeEnded), do)
	case c.state != LeaderLost && c.state != AwaitingLeader:
	case c.retained != nil: // the new leader may have committed some of these writes
		c.state = Resuming
		return c.countAnswered(do)
	case c.state == LeaderLost:
		c.state = Resuming
	default:
		return c.resume(do)
	}
	return do
}

// resume sends the pending syncs or dry run to the new leader, and continues serving.
func (c *Conn) resume(do []Effect) []Effect {
	c.state = Serving
	do = c.renewUnderNewLeader(do)
	for _, p := range c.pending {
		do = append(do, p)
	}
	return c.routeQueued(do)
}

// LeaderWaitElapsed handles the end of a WaitForLeader. If a new leader is already known, the client stays connected.
func (c *Conn) LeaderWaitElapsed(number int, do []Effect) []Effect {
	if (c.state == LeaderLost || c.state == AwaitingLeader) && number == c.leaderLosses {
		return c.stop(closeWithReason(NoLeader), do)
	}
	return do
}

// OnSyncsAnswered records answered syncs and dry runs, and routes the requests that waited for them.
func (c *Conn) OnSyncsAnswered(syncs int, do []Effect) []Effect {
	if syncs == 0 {
		return do
	}
	c.pending = c.pending[syncs:]
	if len(c.pending) == 0 {
		c.pending = nil
	}
	return c.routeQueued(do)
}

// DryRunPassed proposes a large write whose dry run has shown that it changes the tree.
func (c *Conn) DryRunPassed(do []Effect) []Effect {
	switch {
	case c.state == Serving && !c.writesPaused, c.state == ClientClosed:
		var b batch
		c.propose(c.pending[0].(*responder.DryRun).Record, &b)
		c.pending = nil
		return c.routeQueued(b.send(c, do))
	case c.state.attached(): // writes are paused, or there is no leader
		c.forwarded++ // the dry run will be repeated with the next leader, so count it as outstanding again
	}
	return do
}
