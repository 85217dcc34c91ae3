package connection

import (
	"time"

	"troupe/actors/data/tree/responder"
)

// PauseWrites holds new writes, and the requests behind them, for the next leader, because the current one is about to
// step down. LeaderLost must follow: it ends the pause, and bounds the wait.
func (c *Conn) PauseWrites() { c.paused = true }

// LeaderLost makes the client's requests wait for the next leader, for a limited time, since another server may have
// one. A client with an unanswered write is disconnected, because the write's outcome is unknown. Syncs and dry runs
// change nothing, and are sent again.
func (c *Conn) LeaderLost(do []Effect) []Effect {
	c.paused = false
	if c.reads && c.state < Ending {
		return c.stop(because(NotServing), do)
	}
	switch c.state {
	case Connecting, Ended:
		return do
	case VerifyingSession, ReverifyingAfterSync, OpeningSession, RecheckingExpiry, RetryingOpenSession, ReclaimingLocalSession:
		return c.stop(because(LostLeader), do)
	case ClientClosed:
		return c.stop(nil, do)
	case Ending:
		return c.finish(because(LostLeader), do)
	}
	c.state = LeaderLost
	c.losses++
	return append(do, CountAnswered{}, WaitForLeader{TimerID: c.losses, Timeout: c.leaderWait()})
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

// OnAnsweredCount is called after a leader loss, with the number of forwarded requests that were answered. If a write
// is still unanswered, its outcome is unknown and the connection is closed.
func (c *Conn) OnAnsweredCount(answered uint64, do []Effect) []Effect {
	switch {
	case c.state != LeaderLost && c.state != Resuming:
		return do
	case c.forwarded-answered > uint64(len(c.pending)): // a write is unanswered
		return c.stop(because(OutcomeUnknown), do)
	case c.state == Resuming:
		return c.resume(do)
	}
	c.state = AwaitingLeader
	return do
}

// LeaderFound resumes the connection under a new leader.
func (c *Conn) LeaderFound(do []Effect) []Effect {
	if c.reads && c.state < Ending {
		return c.finish(because(ReadOnlyModeEnded), do)
	}
	switch c.state {
	case LeaderLost:
		c.state = Resuming
	case AwaitingLeader:
		return c.resume(do)
	}
	return do
}

// resume sends the pending syncs or dry run to the new leader, and continues serving.
func (c *Conn) resume(do []Effect) []Effect {
	c.state = Serving
	for _, p := range c.pending {
		do = append(do, p)
	}
	return c.routeQueued(do)
}

// LeaderWaitElapsed handles the end of a WaitForLeader. If a new leader is already known, the client stays connected.
func (c *Conn) LeaderWaitElapsed(number int, do []Effect) []Effect {
	if (c.state == LeaderLost || c.state == AwaitingLeader) && number == c.losses {
		return c.stop(because(NoLeader), do)
	}
	return do
}

// OnSyncsAnswered records answered syncs and dry runs, and routes the requests that waited for them.
func (c *Conn) OnSyncsAnswered(syncs int, do []Effect) []Effect {
	if syncs == 0 {
		return do
	}
	if c.pending = c.pending[syncs:]; len(c.pending) == 0 {
		c.pending = nil
	}
	return c.routeQueued(do)
}

// DryRunPassed proposes a large write whose dry run has shown that it changes the tree.
func (c *Conn) DryRunPassed(do []Effect) []Effect {
	switch {
	case c.state == Serving && !c.paused, c.state == ClientClosed:
		var b batch
		c.propose(c.pending[0].(*responder.DryRun).Record, &b)
		c.pending = nil
		return c.routeQueued(b.send(c, do))
	case c.state.attached(): // writes are paused, or there is no leader
		c.forwarded++ // the dry run will be repeated with the next leader, so count it as outstanding again
	}
	return do
}
