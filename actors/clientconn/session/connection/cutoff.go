package connection

import "time"

// SetCutOff handles the news that the server has kept its role although it hears no quorum, or that it hears one again.
// Requests still go to the leader, and wait on the silent links. But the client's wait for a leader begins now, and goes on
// if the role ends, because the other servers may have a leader already.
func (c *Conn) SetCutOff(isCutOff bool, now time.Time, do []Effect) []Effect {
	c.isCutOff = isCutOff && c.state >= Serving && c.state != Ended && !c.readOnly
	if !c.isCutOff {
		return do
	}
	c.cutOffAt = now
	c.cutOffTimerID--
	return append(do, WaitForLeader{TimerID: c.cutOffTimerID, Timeout: c.leaderWait(now)})
}

// IsCutOff reports whether the wait that SetCutOff has begun is running.
func (c *Conn) IsCutOff() bool { return c.isCutOff }

// CutOffSince returns when the server was cut off, or now if it is not. An interruption is that old when the leader is lost.
func (c *Conn) CutOffSince(now time.Time) time.Time {
	if c.isCutOff {
		return c.cutOffAt
	}
	return now
}

// isCutOffWait reports whether a timer ends the wait that SetCutOff has begun, and no leader has answered since.
func (c *Conn) isCutOffWait(timerID int) bool {
	return c.isCutOff && timerID == c.cutOffTimerID && c.state != Ended
}
