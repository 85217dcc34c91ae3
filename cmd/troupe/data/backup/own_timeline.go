package backup

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"troupe/actors/config"
)

// SelectOwnTimeline is like SelectTimeline for a subtree restore, which repairs the running ensemble of cfg, and so uses
// that ensemble's own history. cfg may be nil.
func (s *Store) SelectOwnTimeline(ctx context.Context, at RecoveryTarget, cfg *config.Config, o Options) (line *Store, err error) {
	if cfg == nil || s.selected != 0 || s.Timeline != 0 {
		return s.selectOwn(nil, at)
	}
	withRunningIdentity(ctx, cfg, o, func(target *targetIdentity) { line, err = s.selectOwn(target, at) })
	return line, err
}

// The reasons for which a subtree restore asks.
const (
	whyNotOwn = "nothing shows which of these is the history of this ensemble"
	whyForked = "this ensemble's backup ends with a leader that this server never had, so either its data were rolled back, " +
		"or a copy of its disks has written to the backup"
)

// selectOwn implements SelectOwnTimeline. The target is nil if nothing is known about it.
func (s *Store) selectOwn(target *targetIdentity, at RecoveryTarget) (*Store, error) {
	return s.selectWith(target, func(all []timeline) choice {
		own := target.ownTimelines(all)
		switch {
		case own.question != "":
			return own
		case len(own.timelines) == 1:
			if l, found := own.timelines[0].inPast(at, all); found {
				return only(l)
			}
		}
		c := chooseComplete(all, nil, at)
		isRestoredFromTarget := target != nil && c.timelines[0].number > 1 && slices.Contains(c.timelines[0].m.Ancestors, target.clusterID)
		if isRestoredFromTarget {
			return choice{timelines: withoutSucceeded(all), question: whyNotOwn}
		}
		return c
	})
}

// ownTimelines returns the timeline that the target writes or, if it has none yet, the one that it was restored from.
// The result is empty if the target is unknown to the location.
func (t *targetIdentity) ownTimelines(all []timeline) choice {
	if t == nil {
		return choice{}
	}
	kin, closest := make(map[int]kinship), kinNone
	for _, l := range all {
		kin[l.number] = t.kinship(l.m)
		closest = max(closest, kin[l.number])
	}
	own := keep(all, func(l timeline) bool { return closest != kinNone && kin[l.number] == closest })
	for _, id := range slices.Backward(t.ancestors) {
		if len(own) == 0 {
			own = withClusterID(all, id)
		}
	}
	own = withoutSucceeded(own)
	if closest < kinSame && len(own) > 0 { // the target's present timeline may be one that cannot be read
		own = append(own, keep(unreadable(all), func(l timeline) bool { return l.number > own[0].number })...)
	}
	switch {
	case closest == kinProven: // these lie on one history
		return only(slices.MaxFunc(own, func(a, b timeline) int { return cmp.Compare(a.m.Zxid, b.m.Zxid) }))
	case closest == kinForked:
		return choice{timelines: own, question: whyForked}
	case len(own) > 1:
		return choice{timelines: own, question: whyNotOwn}
	}
	return choice{timelines: own}
}

// inPast returns l or, for a recovery target before its first snapshot, the timeline that it has come from and that has
// the target.
func (l timeline) inPast(at RecoveryTarget, all []timeline) (found timeline, ok bool) {
	isEarlierZxid := at.Zxid != 0 && Zxid(at.Zxid) < l.m.Snapshots[0].Zxid
	isEarlierTime := !at.Time.IsZero() && at.Time.Before(l.m.firstTime())
	if !isEarlierZxid && !isEarlierTime {
		return l, true
	}
	parent := l.m.Parent
	for _, ancestor := range slices.Backward(all) {
		if ancestor.number != parent {
			continue
		}
		if ancestor.m.spans(at) {
			return ancestor, true
		}
		parent = ancestor.m.Parent
	}
	return timeline{}, false
}

// descendsFrom reports whether the target writes a timeline, or was restored from it. The target may be nil.
func (t *targetIdentity) descendsFrom(l timeline, all []timeline) (descends bool) {
	if own := t.ownTimelines(all); own.question == "" && len(own.timelines) == 1 {
		_, descends = historyOf(own.timelines[0], all).find(l.number)
	}
	return descends
}

// review turns a choice into a question if the target's data speak against it. The target may be nil.
//
// A restore or a recovery on a copy of the disks records the same succession as one on the originals. It shows by a target
// that still has the replaced data, or by the servers' addresses.
func (t *targetIdentity) review(c choice, all []timeline) choice {
	if c.question != "" || c.timelines[0].m.readErr != nil {
		return c
	}
	l := c.timelines[0]
	if t != nil {
		kin := t.kinship(l.m)
		isSucceeded := slices.ContainsFunc(all, func(later timeline) bool { return later.succeeds(l) })
		switch {
		case kin != kinNone && kin < kinSame && !isSucceeded: // the target has gone on without writes that no operator has discarded
			return choice{timelines: c.timelines, question: whyOtherWrites}
		case kin != kinNone, slices.Contains(t.replaced, l.m.ClusterID), t.descendsFrom(l, all):
			return c
		}
	}
	for _, earlier := range l.withAncestors(all) {
		isTargets := t != nil && t.kinship(earlier.m) >= kinSame
		if isTargets || l.succeeds(earlier) && areOnOtherMachines(l.m, earlier.m) {
			return choice{timelines: []timeline{earlier, l}, question: whyMayBeOnCopy}
		}
	}
	return c
}

// areOnOtherMachines reports whether two timelines have no voter's address in common. A standalone server records none.
func areOnOtherMachines(a, b *Manifest) bool {
	isShared := func(address string) bool { return slices.Contains(slices.Collect(maps.Values(b.Voters)), address) }
	return len(a.Voters)+len(b.Voters) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(a.Voters)), isShared)
}

// compareWith notes in the Store of the chosen timeline how it relates to the target's data.
func (t *targetIdentity) compareWith(chosen timeline, all []timeline) {
	kin := t.kinship(chosen.m)
	chosen.dir.isTargetsOwn = kin >= kinSame
	for _, inherited := range historyOf(chosen, all)[1:] {
		if kin == kinNone && t.kinship(inherited.m) >= kinSame {
			chosen.dir.leftTargetAt = inherited.upto
			return
		}
	}
}
