package backup

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// minReplayBytes is the minimum size of the logs since the last snapshot at which a continuous backup copies a new
// snapshot.
const minReplayBytes = 512 << 20

// retentionTime returns the current time for retention. It is the earlier of two clocks, so that one wrong clock
// cannot make retention remove too much.
func (t *run) retentionTime() time.Time {
	return slices.MinFunc([]time.Time{t.firstBarrier.leaderNow(), t.localTime()}, time.Time.Compare)
}

// snapshotDue reports whether the backup needs a new snapshot, either so that retention can remove old files or to keep
// restores fast.
func (t *run) snapshotDue(now time.Time) bool {
	newest := len(t.manifest.Snapshots) - 1
	if s := &t.manifest.Snapshots[newest]; t.Interval > 0 {
		if logged := t.manifest.bytes(s.Zxid, t.manifest.Zxid) - s.Bytes; logged == 0 || logged > max(minReplayBytes, 2*s.Bytes) {
			return logged > 0
		}
	}
	return t.Retention > 0 && t.manifest.snapshotAges(now, t.Retention)[newest] >= t.Retention/2
}

// prune removes files from the manifest that are only needed for states older than Options.Retention.
func (t *run) prune(now time.Time) {
	if t.Retention <= 0 {
		return
	}
	m, first := t.manifest, 0
	for i, age := range m.snapshotAges(now, t.Retention) {
		if age >= t.Retention && m.Snapshots[i].checkSize(t.dir) == nil { // a lost snapshot cannot replace the files before it
			first = i
		}
	}
	before := len(m.Snapshots) + len(m.Logs)
	m.Snapshots = m.Snapshots[first:]
	m.Logs = slices.DeleteFunc(m.Logs, func(l LogFile) bool { return l.LastZxid <= m.Snapshots[0].Zxid })
	t.done.PrunedFiles = before - len(m.Snapshots) - len(m.Logs)
}

const (
	// tidyInterval is how often a continuous backup looks after the other timelines.
	tidyInterval = time.Hour
	// abandonedAfter is how long after its last backup a timeline is taken to have no writer.
	abandonedAfter = 24 * time.Hour
	// unknownRetention is the retention of a timeline that was written by a release that did not record its own.
	unknownRetention = 30 * 24 * time.Hour
)

// tidyOtherTimelines does for the timelines that have ended what their own writers no longer can: it applies retention,
// and removes the files of killed backups.
func (t *run) tidyOtherTimelines(all []timeline) (err error) {
	every := tidyInterval
	if t.Retention > 0 {
		every = min(every, t.Retention/4)
	}
	w := &t.Store.writer
	if time.Since(w.lastMaintenanceAt) < every {
		return nil
	}
	var skipped error
	for i, l := range all {
		switch {
		case l.m.readErr != nil:
			skipped = errors.Join(skipped, fmt.Errorf("timeline %d cannot be read: %w", l.number, l.m.readErr))
		case l.number != t.timelineNumber:
			err = errors.Join(err, t.maintainOtherTimeline(l, i == len(all)-1 && l.number > t.timelineNumber))
		}
	}
	if err == nil {
		w.lastMaintenanceAt = time.Now()
	}
	return errors.Join(err, skipped)
}

// maintainOtherTimeline looks after one other timeline. The manifests of the first and of the newest timeline outlive their files, so that
// the location stays a backup and no number is used twice.
func (t *run) maintainOtherTimeline(l timeline, isNewest bool) error {
	now := t.retentionTime()
	abandoned := now.Sub(l.m.Time) > abandonedAfter
	expired := l.m.State == stateExpired || l.m.State == statePending && abandoned || t.hasExpired(l.m, now)
	if !expired && !abandoned && l.m.rebuiltBecause == "" {
		return nil
	}
	unlock, err := l.lock()
	if errors.Is(err, errConflict) || errors.Is(err, errLocked) {
		return nil // it has a writer
	}
	if err != nil {
		return err
	}
	defer unlock()
	m := l.m
	changed := m.rebuiltBecause != "" || len(m.Reservations) > 0 || expired && m.State != stateExpired
	if expired {
		t.done.PrunedFiles += len(m.Snapshots) + len(m.Logs)
		m.State, m.Snapshots, m.Logs, m.LastTxn = stateExpired, nil, nil, nil
	}
	m.Reservations = nil
	if changed {
		if err = m.store(l.dir); err == nil {
			err = m.storeCopy(l.dir)
		}
	}
	if err == nil {
		err = m.removeLeftovers(l.dir, 1)
	}
	if err == nil {
		err = l.dir.abortUploads(m.isGarbage(l.dir))
	}
	if err == nil && expired && l.number > 1 && !isNewest {
		err = l.dir.removeManifest()
		if l.dir.exclusive() {
			err = finishRemoval(l.dir.String(), err, unlock)
		}
	}
	if errors.Is(err, errConflict) {
		return nil
	}
	return err
}

// hasExpired reports whether another timeline has ended before the retention period. That period is the longer one of
// the two timelines, and must have passed in this timeline too: a drill must never remove production's backup.
func (t *run) hasExpired(other *Manifest, now time.Time) bool {
	theirs, interval := time.Duration(other.RetentionMillis)*time.Millisecond, time.Duration(other.IntervalMillis)*time.Millisecond
	if theirs == 0 && other.ClusterID == "" {
		theirs = unknownRetention
	}
	if interval == 0 {
		interval = maxBackupInterval
	}
	keep := max(t.Retention, theirs, 3*interval)
	return other.State == stateActive && t.Retention > 0 && theirs > 0 && now.Sub(other.Time) > keep && now.Sub(t.manifest.earliestAliveAt()) > keep
}
