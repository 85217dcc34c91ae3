package backup

import (
	"errors"
	"fmt"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// RecoveryTarget selects the state to restore: after a zxid, at a time, or the newest if both are zero.
type RecoveryTarget struct {
	Zxid wire.Zxid
	Time time.Time
}

// newest returns the time of a snapshot's last transaction or, if that is not known, of the snapshot.
func (s *SnapshotFile) newest() time.Time {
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

// base returns the latest snapshot from which the backup's logs reach the given zxid without a gap.
func (m *Manifest) base(z Zxid) (*SnapshotFile, error) {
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
		all = append(all, restorableRange{s, end, until})
	}
	return all
}

// resolvedTarget is the zxid that a RecoveryTarget selects.
type resolvedTarget struct {
	zxid Zxid
	late bool       // the target time is after the end of the backup
	jump *ClockJump // a clock jump that affected the choice; may be nil
}

// resolve finds the zxid for a RecoveryTarget.
func (m *Manifest) resolve(dir storage, at RecoveryTarget) (resolvedTarget, error) {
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
	for i, s := range all {
		begin, c := s.newest(), timeSearch{until: t.UnixMilli()}
		c.begin(point{s.Zxid, begin.UnixMilli()}, begin.Sub(s.Time).Milliseconds())
		later := true
		if c.kept.zxid != 0 || c.forwardJump > 0 {
			if later, err = m.search(dir, s, &c); err != nil {
				return f, err
			}
		}
		switch {
		case c.kept.zxid == 0 && i == 0:
			return f, fmt.Errorf("the backup begins at %s, after the requested restore time %s", form(begin), form(t))
		case c.kept.zxid == 0:
			return f, fmt.Errorf("cannot restore to a time between %s and %s: the backup has a gap there, because the server purged that part of its transaction log before it was backed up", form(all[i-1].until), form(begin))
		}
		if f.zxid = c.kept.zxid; c.jump.jumpMillis > 0 {
			f.jump = &c.jump
		}
		if later || !t.After(s.until) {
			return f, nil
		}
	}
	f.late = true
	return f, nil
}

// search passes the transactions of a range to the time search c, and reports whether any follow the one found. It
// skips logs that end before the target time, and logs that begin long after it.
func (m *Manifest) search(dir storage, s restorableRange, c *timeSearch) (later bool, err error) {
	since := s.Time // all transactions that the search has not seen yet were committed after this time
	for i := range m.Logs {
		l := &m.Logs[i]
		if l.LastZxid <= s.Zxid || l.AfterZxid >= s.end {
			continue // this log file is outside the restorable range
		}
		if since.UnixMilli() > c.until+maxClockSkew.Milliseconds() {
			break
		}
		if l.MaxTxnMillis <= c.until && c.end.zxid == 0 {
			c.kept, since = point{l.LastZxid, l.MaxTxnMillis}, l.Time
			continue
		}
		err := l.each(dir, wire.Zxid(s.Zxid), func(r *schema.Record) error {
			if r.Time > 0 {
				c.add(point{Zxid(r.Zxid), r.Time})
			}
			return nil
		})
		if errors.Is(err, errDamaged) && since.UnixMilli() >= c.until {
			break // the file begins after the target time, and is read only to detect clock jumps
		}
		if err != nil {
			return false, err
		}
		since = l.Time
	}
	return c.finish(since.UnixMilli()), nil
}

func form(t time.Time) string { return t.Local().Format("2006-01-02T15:04:05.000Z07:00") }
