package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"troupe/actors/config"
)

// A restore never chooses among timelines, because a drill and a failover look the same in a backup. It takes the only one,
// or asks. A subtree restore repairs a running ensemble, and so takes the timeline that this ensemble writes.

// TimelineFlag is the value of --timeline: a timeline's number, LatestTimeline, or 0 if none is named.
type TimelineFlag int

// LatestTimeline names the timeline with the highest number, which has begun last.
const LatestTimeline TimelineFlag = -1

// Set implements flag.Value.
func (f *TimelineFlag) Set(text string) error {
	if text == LatestTimeline.String() {
		*f = LatestTimeline
		return nil
	}
	number, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return errors.New("want the number of a timeline, or latest")
	}
	*f = TimelineFlag(number)
	return nil
}

func (f TimelineFlag) String() string {
	if f == LatestTimeline {
		return "latest"
	}
	return strconv.Itoa(int(f))
}

// Type implements pflag.Value.
func (TimelineFlag) Type() string { return "number" }

// ErrAmbiguousTimeline is wrapped by the error for a backup in which the user has to choose a timeline.
var ErrAmbiguousTimeline = errors.New("has no timeline that is certain to be meant")

// The reasons for which a restore asks.
const (
	whySeveral     = "it has several, of which 'latest' is the last"
	whyBeginsLater = "this ensemble's own timeline begins after the restore point"
	whyNotOwn      = "this one was restored from this ensemble's backup, so it may be a drill's"
	whyOtherWrites = "this one ends with transactions that this server does not have, so either its data were rolled back, " +
		"or a copy of its disks has written to the backup"
)

func errAmbiguousTimeline(s *Store, why string, lines []timeline) error {
	return fmt.Errorf("backup %s %w: %s. Choose one with --timeline:%s", s, ErrAmbiguousTimeline, why, describeTimelines(lines))
}

// SelectedTimeline returns the number of the timeline that this Store stands for, or 0.
func (s *Store) SelectedTimeline() int { return s.selected }

// SelectOwnTimeline returns the Store of the timeline for a subtree restore into the running ensemble of cfg, which may be nil.
func (s *Store) SelectOwnTimeline(ctx context.Context, at RecoveryTarget, cfg *config.Config, o Options) (line *Store, err error) {
	if !o.canReachServers(cfg) {
		return s.selectTimeline(nil)
	}
	withRunningIdentity(ctx, cfg, o, func(target *targetIdentity) { line, err = s.selectOwn(target, at) })
	return line, err
}

// selectTimeline returns the Store of the timeline that Store.Timeline names, or else of the only one. The target is nil
// if nothing is known about its data.
func (s *Store) selectTimeline(target *targetIdentity) (*Store, error) {
	named, all, err := s.restorableTimelines()
	if err != nil {
		return nil, err
	}
	if len(named) > 1 {
		return nil, errAmbiguousTimeline(s, whySeveral, all)
	}
	return s.useTimeline(named[0], all, target)
}

// selectOwn implements SelectOwnTimeline.
func (s *Store) selectOwn(target *targetIdentity, at RecoveryTarget) (*Store, error) {
	if target == nil || s.Timeline != 0 {
		return s.selectTimeline(target)
	}
	_, all, err := s.restorableTimelines()
	if err != nil {
		return nil, err
	}
	own := target.ownTimelines(all)
	switch {
	case len(all) == 1 && slices.Contains(all[0].m.Ancestors, target.clusterID):
		return nil, errAmbiguousTimeline(s, whyNotOwn, all)
	case len(all) == 1:
		return s.useTimeline(all[0], all, target)
	case len(own) != 1:
		return nil, errAmbiguousTimeline(s, whySeveral, all)
	case own[0].number > all[0].number && own[0].m.beginsAfter(at):
		return nil, errAmbiguousTimeline(s, whyBeginsLater, all)
	}
	return s.useTimeline(own[0], all, target)
}

// ownTimelines returns the timelines that the target may be writing.
func (t *targetIdentity) ownTimelines(all []timeline) []timeline {
	if proven := keep(all, func(l timeline) bool { return t.kinship(l.m) == kinProven }); len(proven) > 0 { // they lie on one history
		return []timeline{slices.MaxFunc(proven, func(a, b timeline) int { return cmp.Compare(a.m.Zxid, b.m.Zxid) })}
	}
	return keep(all, func(l timeline) bool { return t.kinship(l.m) == kinSame })
}

func (m *Manifest) beginsAfter(at RecoveryTarget) bool {
	if at.Zxid != 0 {
		return Zxid(at.Zxid) < m.Snapshots[0].Zxid
	}
	return !at.Time.IsZero() && at.Time.Before(m.firstTime())
}

// useTimeline returns the Store of a timeline, which notes how that relates to the target's data. Data that have diverged from
// the timeline are a second history, so the user has to name the timeline even if it is the only one.
func (s *Store) useTimeline(l timeline, all []timeline, target *targetIdentity) (*Store, error) {
	for _, other := range all {
		l.dir.newestZxid = max(l.dir.newestZxid, other.m.Zxid)
	}
	if target == nil {
		return l.dir, nil
	}
	switch target.kinship(l.m) {
	case kinNone:
		l.dir.leftTargetAt = target.lastInheritedBy(l, all)
	case kinForked, kinRolledBack:
		if s.Timeline == 0 {
			return nil, errAmbiguousTimeline(s, whyOtherWrites, all)
		}
	case kinSame, kinProven:
		l.dir.isTargetsOwn = true
	}
	return l.dir, nil
}
