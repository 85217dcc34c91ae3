package backup

import (
	"fmt"
	"time"

	"troupe/wire"
)

const (
	// maxClockSkew is how far the time of a log that an earlier release has written may be off, for skipping the next log.
	maxClockSkew = time.Hour
	// toleratedJump is the largest backward step between two leaders' clocks that is not reported, in milliseconds.
	toleratedJump = 1000
)

// logPoint is the zxid of a transaction and its timestamp in Unix milliseconds.
type logPoint struct {
	zxid Zxid
	time int64
}

// timeSearch finds the last transaction up to a target time, given the transactions in zxid order. Their timestamps
// come from the leader's clock. If that clock has jumped, the timestamps may form these groups:
//
//	1: up to the target | 2: later | 3: up to the target again | 4: later
//
// Either the clock was ahead during group 2, or behind during group 3. A clock that was wrong for a while jumps twice,
// away and back. So group 3 is excluded only if the clock jumped forward after group 3, and not before group 2.
type timeSearch struct {
	until            int64
	lastBeforeTarget logPoint // the last transaction up to the target time; zxid 0 if there is none

	begun, end  logPoint // first and last transaction of the run that is later than the target time; zxid 0 if there is none
	forwardJump int64    // how far the clock advanced just before the first transaction that is later than the target time
	back, last  logPoint // first and last transaction of the run whose timestamps fall back before the target time

	jump ClockJump // the largest jump seen
}

// ClockJump is a run of transactions whose timestamps are wrong because the leader's clock jumped.
type ClockJump struct {
	FirstZxid, LastZxid wire.Zxid
	LastTxnTime         time.Time // timestamp of the last transaction
	ClockWasAhead       bool      // the clock was ahead; otherwise it was behind
	jumpMillis          int64     // size of the jump, in milliseconds
}

// String describes the jump, and what it means for the restored state.
func (j *ClockJump) String() string {
	than, are := "earlier than those before them", "not in the restored state"
	if j.ClockWasAhead {
		than, are = "later than those after them", "in the restored state"
	}
	return fmt.Sprintf("the leader's clock had jumped: the transactions from %v to %v have timestamps such as %s, which are %s. "+
		"These transactions are %s; use --zxid to choose another restore point",
		j.FirstZxid, j.LastZxid, formatTime(j.LastTxnTime), than, are)
}

// begin starts the search at a snapshot whose last transaction is p.
func (c *timeSearch) begin(p logPoint) {
	if p.time <= c.until {
		c.lastBeforeTarget = p
		return
	}
	c.begun, c.end = p, p
}

// add passes the next transaction in zxid order to the search.
func (c *timeSearch) add(p logPoint) {
	switch later := p.time > c.until; {
	case !later && c.end.zxid == 0:
		c.lastBeforeTarget = p
	case !later && c.back.zxid == 0:
		c.back, c.last = p, p
	case !later:
		c.last = p
	case c.end.zxid == 0:
		c.begun, c.end, c.forwardJump = p, p, p.time-c.lastBeforeTarget.time
	default:
		c.resolveClockJump(p.time)
		if c.end.zxid == 0 {
			c.begun, c.forwardJump = p, p.time-c.lastBeforeTarget.time
		}
		c.end = p
	}
}

// resolveClockJump resolves a backward clock jump: it decides whether the clock was ahead before the jump or behind after it. The
// next argument is the timestamp of the first transaction after the affected ones.
func (c *timeSearch) resolveClockJump(next int64) {
	if c.back.zxid == 0 {
		return
	}
	down := c.end.time - c.back.time
	if next-c.last.time >= down/2 && c.forwardJump < down/2 {
		c.note(c.back, c.last, false, down)
	} else {
		c.note(c.begun, c.end, true, down)
		c.lastBeforeTarget, c.begun, c.end = c.last, logPoint{}, logPoint{}
	}
	c.back, c.last = logPoint{}, logPoint{}
}

func (c *timeSearch) note(first, last logPoint, ahead bool, by int64) {
	if by > max(c.jump.jumpMillis, toleratedJump) {
		c.jump = ClockJump{wire.Zxid(first.zxid), wire.Zxid(last.zxid), time.UnixMilli(last.time), ahead, by}
	}
}

// finish ends the search, and reports whether any transactions follow the one found. The argument is the time at which
// the transactions have ended according to another clock. The result is uncertain if the leader's clock has jumped
// forward right after the transaction found, and was still that far ahead of the other clock at the end.
func (c *timeSearch) finish(next int64) (later, uncertain bool) {
	c.resolveClockJump(next)
	ahead := c.end.time - next
	return c.end.zxid != 0, c.end.zxid != 0 && ahead > clockTolerance.Milliseconds() && c.forwardJump >= ahead/2
}

// maxBackupInterval is the longest gap between two backups that counts toward a snapshot's age, unless Options.Retention is
// longer. A longer gap may be a clock jump.
const maxBackupInterval = 7 * 24 * time.Hour

// snapshotAges returns the age of each snapshot. Retention deletes by age, so a clock jump must never increase it: timestamps
// out of order, and very long gaps, do not count.
func (m *Manifest) snapshotAges(now time.Time, keep time.Duration) []time.Duration {
	ages := make([]time.Duration, len(m.Snapshots))
	age, log := time.Duration(0), len(m.Logs)-1
	back := func(to time.Time) {
		gap := now.Sub(to)
		if gap <= 0 {
			return
		}
		now = to
		if gap <= max(keep, maxBackupInterval) {
			age += gap
		}
	}
	for i := len(m.Snapshots) - 1; i >= 0; i-- {
		for ; log >= 0 && m.Logs[log].LastZxid >= m.Snapshots[i].Zxid; log-- {
			back(m.Logs[log].Time)
		}
		back(m.Snapshots[i].Time)
		ages[i] = age
	}
	return ages
}
