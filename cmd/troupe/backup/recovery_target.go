package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// RecoveryTarget selects the state to restore: after a zxid, at a time, or the newest if both are zero.
type RecoveryTarget struct {
	Zxid wire.Zxid
	Time time.Time
}

// lastWriteTime returns the time of a snapshot's last transaction or, if that is not known, of the snapshot.
func (s *SnapshotFile) lastWriteTime() time.Time {
	if s.LastTxnMillis > 0 {
		return time.UnixMilli(s.LastTxnMillis)
	}
	return s.Time
}

// contiguousEnd returns the last zxid that the logs reach from snapshot s without a gap, and the time up to which no
// later transaction was committed.
func (m *Manifest) contiguousEnd(s *SnapshotFile) (end Zxid, until time.Time) {
	end, until = s.Zxid, s.Time
	for _, l := range m.Logs {
		if l.AfterZxid <= end && l.LastZxid >= end {
			end, until = l.LastZxid, l.Time
		}
	}
	return end, until
}

// baseSnapshot returns the latest snapshot from which the backup's logs reach the given zxid without a gap.
func (m *Manifest) baseSnapshot(z Zxid) (*SnapshotFile, error) {
	for i := len(m.Snapshots) - 1; i >= 0; i-- {
		s := &m.Snapshots[i]
		if s.Zxid > z {
			continue
		}
		end, _ := m.contiguousEnd(s)
		if z <= end {
			return s, nil
		}
		if i == len(m.Snapshots)-1 {
			return nil, fmt.Errorf("zxid %v is not in the backup, which ends at %v", z, end)
		}
		return nil, fmt.Errorf("zxid %v is not in the backup: the server purged its transaction log between %v and %v before those transactions could be backed up", z, end, m.Snapshots[i+1].Zxid)
	}
	return nil, fmt.Errorf("zxid %v is not in the backup, which begins at %v", z, m.Snapshots[0].Zxid)
}

// restorableRange is a snapshot and the logs that continue it without a gap. Every state in the range can be restored.
// The range also records until when its last state was still current.
type restorableRange struct {
	*SnapshotFile
	end   Zxid
	until time.Time
}

// restorableRanges returns the gapless ranges of the backup. A snapshot at 10 with logs up to 20, and one at 50 with
// logs up to 60, are two ranges. A further snapshot at 15 starts none.
func (m *Manifest) restorableRanges() (all []restorableRange) {
	for i := range m.Snapshots {
		s := &m.Snapshots[i]
		if n := len(all); n > 0 && s.Zxid <= all[n-1].end {
			continue
		}
		end, until := m.contiguousEnd(s)
		if end == m.Zxid && m.Time.After(until) {
			until = m.Time
		}
		all = append(all, restorableRange{s, end, until})
	}
	return all
}

// resolvedTarget is the zxid that a RecoveryTarget selects.
type resolvedTarget struct {
	zxid     Zxid
	afterEnd bool       // the target time is after the end of the backup
	jump     *ClockJump // a clock jump that affected the choice; may be nil
}

// resolveTarget finds the zxid for a RecoveryTarget.
func (m *Manifest) resolveTarget(dir storage, at RecoveryTarget) (resolvedTarget, error) {
	switch {
	case at.Zxid != 0:
		return resolvedTarget{zxid: Zxid(at.Zxid)}, nil
	case at.Time.IsZero():
		return resolvedTarget{zxid: m.Zxid}, nil
	}
	return m.findTime(dir, at.Time)
}

// findTime finds the last transaction up to a time.
func (m *Manifest) findTime(dir storage, t time.Time) (f resolvedTarget, err error) {
	all := m.restorableRanges()
	var before *restorableRange // the last range that ends before t
	found := false
	for i := range all {
		r := &all[i]
		// next is a second opinion on when the range has ended, which helps to tell which way the leader's clock has jumped.
		next := r.until.UnixMilli() - m.LeaderAheadMillis
		if i+1 < len(all) {
			next = min(r.until.UnixMilli(), all[i+1].lastWriteTime().UnixMilli())
		}
		c := &timeSearch{until: t.UnixMilli()}
		c.begin(logPoint{r.Zxid, r.lastWriteTime().UnixMilli()})
		if err := m.search(dir, r, c); err != nil {
			return f, err
		}
		later, uncertain := c.finish(next)
		switch {
		case c.lastBeforeTarget.zxid == 0:
			continue
		case !later && t.After(r.until) && found:
			continue
		case !later && t.After(r.until):
			before = r
		case found || uncertain:
			return f, fmt.Errorf("cannot tell which transactions precede %s, because the leader's clock has jumped after zxid %v: "+
				"find the restore point with 'troupe log', and pass --zxid", formatTime(t), cmp.Or(f.zxid, c.lastBeforeTarget.zxid))
		default:
			found = true
		}
		f.zxid, f.jump = c.lastBeforeTarget.zxid, nil
		if c.jump.jumpMillis > 0 {
			f.jump = &c.jump
		}
	}
	switch {
	case found:
		return f, nil
	case before == nil:
		return f, fmt.Errorf("the backup begins at %s, after the requested restore time %s", formatTime(all[0].lastWriteTime()), formatTime(t))
	case before == &all[len(all)-1]:
		f.afterEnd = true
		return f, nil
	}
	after := all[slices.IndexFunc(all, func(r restorableRange) bool { return r.Zxid > before.end })]
	return f, fmt.Errorf("cannot restore to a time between %s and %s: the backup has a gap there, because the server purged that part "+
		"of its transaction log before it was backed up", formatTime(before.until), formatTime(after.lastWriteTime()))
}

// search passes the transactions of a range to the time search c. It reads only the logs that have transactions on both
// sides of the target time, or that follow a clock jump.
func (m *Manifest) search(dir storage, r *restorableRange, c *timeSearch) error {
	since := r.Time // the end of the previous file
	for i := range m.Logs {
		l := &m.Logs[i]
		if l.LastZxid <= r.Zxid || l.AfterZxid >= r.end {
			continue // this log file is outside the restorable range
		}
		oldest := l.MinTxnMillis
		if oldest == 0 { // an earlier release has not recorded it
			oldest = min(since.Add(-maxClockSkew).UnixMilli(), l.MaxTxnMillis)
		}
		switch {
		case l.MaxTxnMillis <= c.until && c.end.zxid == 0:
			c.lastBeforeTarget = logPoint{l.LastZxid, cmp.Or(l.MaxTxnMillis, c.lastBeforeTarget.time)}
		case oldest > c.until:
			c.add(logPoint{max(l.AfterZxid, r.Zxid) + 1, oldest})
			c.add(logPoint{l.LastZxid, l.MaxTxnMillis})
		default:
			err := l.forEachRecord(dir, wire.Zxid(r.Zxid), func(r *schema.Record) error {
				if r.Time > 0 {
					c.add(logPoint{Zxid(r.Zxid), r.Time})
				}
				return nil
			})
			if errors.Is(err, errDamaged) && since.UnixMilli() >= c.until {
				return nil // the file begins after the target time, and is read only to detect clock jumps
			}
			if err != nil {
				return err
			}
		}
		since = l.Time
	}
	return nil
}

// errBeyondEnd returns the error for a restore to a time that the backup does not cover yet.
func (m *Manifest) errBeyondEnd(t time.Time) error {
	all := m.restorableRanges()
	return fmt.Errorf("cannot restore to %s: the backup has the writes only until %s. To restore that state, pass --zxid %v instead of --time",
		formatTime(t), formatTime(all[len(all)-1].until), m.Zxid)
}

func formatTime(t time.Time) string { return t.Local().Format("2006-01-02T15:04:05.000Z07:00") }
