package backup

import (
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
	zxid        Zxid
	afterEnd    bool          // the target time is after the end of the backup
	uncertainty time.Duration // see TimeSearch.Result
}

// resolveTarget finds the zxid for a RecoveryTarget.
func (m *Manifest) resolveTarget(dir storage, at RecoveryTarget) (resolvedTarget, error) {
	switch {
	case at.Zxid != 0:
		return resolvedTarget{zxid: Zxid(at.Zxid)}, nil
	case at.Time.IsZero():
		return resolvedTarget{zxid: m.Zxid}, nil
	}
	return m.findTime(dir, at.Time, nil)
}

// findTime finds the last transaction up to a time. The tail, which may be nil, has the ensemble's transactions from the
// end of the backup until now.
func (m *Manifest) findTime(dir storage, t time.Time, tail []logPoint) (resolvedTarget, error) {
	s, err := m.searchTime(dir, t, tail)
	if err != nil {
		return resolvedTarget{}, err
	}
	found, uncertainty, err := s.find()
	all := m.restorableRanges()
	switch {
	case err != nil:
		return resolvedTarget{}, err
	case found < 0:
		return resolvedTarget{}, fmt.Errorf("the backup begins at %s, after the requested restore time %s", formatTime(all[0].lastWriteTime()), formatTime(t))
	}
	zxid := s.points[found].zxid
	i := slices.IndexFunc(all, func(r restorableRange) bool { return r.end == zxid })
	switch {
	case i < 0 || s.target <= all[i].until.UnixMilli():
		return resolvedTarget{zxid: zxid, uncertainty: uncertainty}, nil
	case i == len(all)-1:
		return resolvedTarget{zxid: zxid, afterEnd: true, uncertainty: uncertainty}, nil
	}
	return resolvedTarget{}, fmt.Errorf("cannot restore to a time between %s and %s: the backup has a gap there, because the server purged that part "+
		"of its transaction log before it was backed up", formatTime(all[i].until), formatTime(all[i+1].lastWriteTime()))
}

// searchTime returns a search that has been given the whole backup, and the tail. Unless the clock has stepped, it reads
// only the logs that span the target time.
func (m *Manifest) searchTime(dir storage, t time.Time, tail []logPoint) (s *TimeSearch, err error) {
	for _, readAll := range []bool{false, true} {
		s = NewTimeSearch(t)
		s.recorded = m.ClockSteps
		all := m.restorableRanges()
		for i := range all {
			r := &all[i]
			if err := m.addRange(dir, r, s, readAll); err != nil {
				return nil, err
			}
			if i < len(all)-1 || len(tail) == 0 {
				s.addIdleEnd(r)
			}
		}
		for _, p := range tail {
			s.Add(wire.Zxid(p.zxid), p.time)
		}
		if len(tail) > 0 {
			s.EndsAt(time.Now())
		} else if m.LeaderAheadMillis != 0 {
			s.EndsAt(m.Time.Add(-time.Duration(m.LeaderAheadMillis) * time.Millisecond))
		}
		if len(s.doubts()) == 0 { // a log that was not read looks like a pause, which can only add doubts
			break
		}
	}
	return s, nil
}

// addIdleEnd adds the time until which the last state of a range was current.
func (s *TimeSearch) addIdleEnd(r *restorableRange) {
	if n := len(s.points); n > 0 {
		s.Add(wire.Zxid(r.end), max(r.until.UnixMilli(), s.points[n-1].time))
	}
}

// addRange passes the transactions of a range to a search.
func (m *Manifest) addRange(dir storage, r *restorableRange, s *TimeSearch, readAll bool) error {
	s.Add(wire.Zxid(r.Zxid), max(r.lastWriteTime().UnixMilli(), 1))
	since := r.Time.UnixMilli() // the end of the previous file
	for i := range m.Logs {
		l := &m.Logs[i]
		if !l.overlaps(r.Zxid, r.end) {
			continue // this log file is outside the restorable range
		}
		oldest := l.MinTxnMillis
		if oldest == 0 || l.AfterZxid < r.Zxid { // an earlier release has not recorded it, or it precedes the range
			oldest = min(since, l.MaxTxnMillis)
		}
		spansTarget := oldest <= s.target && s.target < l.MaxTxnMillis
		summarize := l.Steady && !spansTarget && !readAll
		var atTarget *SnapshotFile // stands in for a damaged file, unless that may hide a clock step
		if spansTarget && l.Steady {
			atTarget = m.snapshotWithin(l, s.target)
		}
		if !summarize {
			kept, last := len(s.points)-1, s.points[len(s.points)-1]
			err := l.forEachRecord(dir, wire.Zxid(r.Zxid), func(r *schema.Record) error {
				s.Add(r.Zxid, r.Time)
				return nil
			})
			isNeeded := spansTarget && since != s.target && atTarget == nil // otherwise the file is read only to find steps
			summarize = errors.Is(err, errDamaged) && !isNeeded
			if err != nil && !summarize {
				return err
			}
			if summarize {
				s.points = append(s.points[:kept], last)
			}
		}
		if summarize {
			after := max(l.AfterZxid, r.Zxid)
			if atTarget != nil && atTarget.Zxid > after {
				s.Add(wire.Zxid(after+1), oldest)
				s.Add(wire.Zxid(atTarget.Zxid), atTarget.lastWriteTime().UnixMilli())
				after = atTarget.Zxid
			}
			if spansTarget { // the file is damaged, and the rest of it follows the target
				oldest = s.target + 1
			}
			s.Add(wire.Zxid(after+1), oldest)
			s.Add(wire.Zxid(l.LastZxid), l.MaxTxnMillis)
		}
		since = l.Time.UnixMilli()
	}
	return nil
}

// snapshotWithin returns a snapshot whose state was current at a time, and that a log file continues, or nil.
func (m *Manifest) snapshotWithin(l *LogFile, millis int64) *SnapshotFile {
	for i, s := range slices.Backward(m.Snapshots) {
		isContinued := l.AfterZxid <= s.Zxid && s.Zxid < l.LastZxid
		wasCurrent := s.lastWriteTime().UnixMilli() <= millis && millis <= s.Time.UnixMilli()
		if isContinued && wasCurrent {
			return &m.Snapshots[i]
		}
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
