package backup

import (
	"errors"
	"fmt"
	"time"
)

// ListRanges reports the restorable ranges of a backup. It checks that all files exist and have the right size, without
// reading them.
func (s *Store) ListRanges() (*Report, error) { return s.reportTimelines((*Store).listTimeline) }

// Verify rebuilds every state of a backup from its files, and compares the tree with the digests that the servers reported.
// Damage is part of the report; an error means that the backup could not be examined.
func (s *Store) Verify() (*Report, error) { return s.reportTimelines((*Store).verifyTimeline) }

// reportTimelines combines the reports on all timelines, or returns that on the one that Store.Timeline names.
func (s *Store) reportTimelines(examine func(*Store) (*Report, error)) (*Report, error) {
	lines, _, err := s.restorableTimelines()
	if err != nil {
		return nil, err
	}
	sum := &Report{Location: s.String(), RestorableRanges: []ZxidRange{}, Gaps: []ZxidRange{}, DamagedFiles: []string{}}
	for _, l := range lines {
		var r *Report
		err := l.m.readErr
		if err == nil {
			r, err = examine(l.dir)
			looksDamaged := err != nil || len(r.DamagedFiles) > 0
			if looksDamaged && l.wasRemoved() {
				continue
			}
			if err != nil && (len(lines) == 1 || isStoreUnreachable(s, err)) {
				return nil, err
			}
		}
		if err != nil {
			sum.DamagedFiles = append(sum.DamagedFiles, fmt.Sprintf("timeline %d cannot be read: %v", l.number, err))
			continue
		}
		sum.add(r, l.summary())
	}
	if len(sum.Timelines) == 0 && len(sum.DamagedFiles) == 0 {
		return nil, errMissingBackup(lines[0].dir)
	}
	return sum, nil
}

// wasRemoved reports whether a running backup's retention has removed the timeline since it was listed.
func (l timeline) wasRemoved() bool {
	now, err := load(l.dir)
	if err != nil {
		return errors.Is(err, errNoBackup)
	}
	return now.State == stateExpired
}

// add adds the report on one timeline.
func (sum *Report) add(r *Report, line TimelineSummary) {
	for _, ranges := range [][]ZxidRange{r.RestorableRanges, r.Gaps} {
		for i := range ranges {
			ranges[i].Timeline = line.Number
		}
	}
	sum.Timelines, sum.Format = append(sum.Timelines, line), max(sum.Format, r.Format)
	sum.Snapshots, sum.Logs, sum.Bytes = sum.Snapshots+r.Snapshots, sum.Logs+r.Logs, sum.Bytes+r.Bytes
	sum.RestorableRanges, sum.Gaps = append(sum.RestorableRanges, r.RestorableRanges...), append(sum.Gaps, r.Gaps...)
	for _, p := range r.DoubtfulPeriods {
		p.Timeline = line.Number
		sum.DoubtfulPeriods = append(sum.DoubtfulPeriods, p)
	}
	for _, why := range r.DamagedFiles {
		if line.Number > 1 {
			why = timelineDir(line.Number) + "/" + why
		}
		sum.DamagedFiles = append(sum.DamagedFiles, why)
	}
	if p, before := r.Replay, sum.Replay; p != nil && before != nil {
		p.Transactions += before.Transactions
		p.MatchedDigests += before.MatchedDigests
		p.FilesWithoutDigest += before.FilesWithoutDigest
	}
	sum.Replay = r.Replay
}

// knownCoverage returns the time up to which the ensemble's writes are known to be in the backup, before this process
// has added to it; the zero time if that is unknown.
func (s *Store) knownCoverage() time.Time {
	if all, err := s.timelines(); err == nil && len(withData(all)) == 1 && len(unreadable(all)) == 0 {
		return withData(all)[0].m.Time
	}
	return time.Time{}
}
