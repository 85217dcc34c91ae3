package service

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"troupe/bench/internal/application"
)

// Kind is the kind of a Finding.
type Kind string

// The kinds of findings. All but Doubt fail a service if they outlast its time to recover.
const (
	LostRegistration Kind = "registration"
	LostWatch        Kind = "watch"
	Orphan           Kind = "orphan"
	LostSession      Kind = "session" // is only ever in doubt
	Doubt            Kind = "doubt"
)

// Finding is a difference from the baseline.
type Finding struct {
	Kind  Kind          `json:"kind"`
	About Kind          `json:"about"` // Kind, or the kind that a Doubt may be
	Path  string        `json:"path,omitempty"`
	Text  string        `json:"text"`         // is printable
	At    time.Duration `json:"at,omitempty"` // when the wait for it has ended
}

// IsFailure reports whether the finding is more than a doubt.
func (f Finding) IsFailure() bool { return f.Kind != Doubt }

// finding returns a finding whose text has the path in place of the format's first verb.
func finding(kind Kind, path, format string, args ...any) Finding {
	return Finding{Kind: kind, About: kind, Path: path, Text: application.Printable(fmt.Sprintf(format, append([]any{path}, args...)...))}
}

func doubt(about Kind, path, format string, args ...any) Finding {
	f := finding(about, path, format, args...)
	f.Kind = Doubt
	return f
}

// compare returns how the service now differs from its baseline. Orphans come first, since they can cause the rest.
func (t *Tracker) compare() []Finding {
	held := t.heldZnodes()
	found := t.findOrphans(held)
	held = slices.DeleteFunc(held, func(z *znode) bool {
		return slices.ContainsFunc(found, func(orphan Finding) bool { return orphan.Path == z.path })
	})
	ofZnodes, tasks := t.compareZnodes(held)
	found = slices.Concat(found, ofZnodes, t.compareWatches(tasks), t.findHiddenLosses())
	if connected := len(t.connectedSessions()); connected < t.baseline.sessions {
		found = append(found, Finding{Kind: Doubt, About: LostSession, Text: fmt.Sprintf("only %d of %d sessions have come back", connected, t.baseline.sessions)})
	}
	return found
}

// compareZnodes also returns the names of the tasks between which the service may have moved.
func (t *Tracker) compareZnodes(held []*znode) (found []Finding, tasks nameSet) {
	b := &t.baseline
	tasks = make(nameSet)
	absent := maps.Clone(b.znodes)
	var added, passing []string
	for _, z := range held {
		delete(absent, z.path)
		isLasting := t.now()-z.createdAt >= renewalTime && t.releases[z.pattern].last == 0
		switch {
		case b.znodes[z.path] != nil:
		case isLasting || b.counts[z.pattern] > 0:
			added = append(added, z.path)
		case !b.unsteady[z.pattern]:
			passing = append(passing, z.path)
		}
	}
	missing, added := cancelRenamed(slices.Sorted(maps.Keys(absent)), added, Family)
	added = slices.DeleteFunc(added, func(path string) bool { return b.unsteady[application.Pattern(path)] })
	for _, path := range missing {
		steady := b.znodes[path]
		successor := takeLookalike(&added, path)
		if successor == "" {
			successor = takeNextClaim(&added, path)
		}
		if successor == "" { // a worker that finishes its tasks never holds a claim for long
			successor = takeNextClaim(&passing, path)
		}
		tasks.addDifferences(path, successor)
		switch {
		case t.releases[steady.pattern].unreplaced > 0:
			found = append(found, doubt(LostRegistration, path, "the service has itself deleted the ephemeral znode %.300s, and has not created it again in time"))
		case steady.closedAt > 0:
			found = append(found, doubt(LostRegistration, path, "the service has itself closed the session that owned %.300s"))
		case successor != "":
			found = append(found, doubt(LostRegistration, path, "the ephemeral znode %.300s is gone, but %.300s may have taken its place", successor))
		default:
			found = append(found, finding(LostRegistration, path, "the ephemeral znode %.300s has not come back"))
		}
	}
	for _, path := range added {
		if b.families[Family(path)] {
			found = append(found, doubt(Orphan, path, "the ephemeral znode %.300s is one more of its kind than before the first fault"))
		}
	}
	return found, tasks
}

func (t *Tracker) compareWatches(tasks nameSet) (found []Finding) {
	held := t.heldWatches()
	members := t.memberNames()
	haveRolesMerged := t.haveRolesMerged()
	for _, kind := range allWatchKinds {
		// The watches on ephemeral znodes change with every election, and must not stand in for the others.
		for _, onEphemerals := range []bool{false, true} {
			missing, added := t.diffWatches(held, kind, onEphemerals)
			missing, added = cancelRenamed(missing, added, members.blank)
			for _, path := range slices.Compact(missing) {
				if isZnodeGone := onEphemerals && t.znodes[path] == nil; isZnodeGone {
					continue
				}
				key := watchKey{kind: kind, path: path}
				steady := t.baseline.watches[key]
				loss := "has not come back"
				successor := takeLookalike(&added, path)
				if successor == "" {
					successor = takeFirst(&added, func(other string) bool { return tasks.blank(other) == tasks.blank(path) })
				}
				explanation := steady.explanation(successor)
				if n := len(held[key]); n > 0 {
					loss = fmt.Sprintf("has come back in only %d of %d sessions", n, steady.sessions)
					if haveRolesMerged {
						explanation = "one session has taken over the ephemeral znodes of another"
					}
				}
				found = append(found, watchFinding(key, loss, explanation))
			}
		}
	}
	return found
}

// findHiddenLosses doubts a watch that is in as many sessions as in the baseline, but in fewer than at its first fault. If
// a worker watches /tasks at the baseline, and a controller from a moment later, then either may have lost the watch. The
// controller may have needed it only briefly.
func (t *Tracker) findHiddenLosses() (found []Finding) {
	held := t.heldWatches()
	for _, key := range sortedKeys(t.baseline.watches) {
		steady := t.baseline.watches[key]
		if n := len(held[key]); !steady.isOnEphemeral && n >= steady.sessions && n < len(steady.holdersAtFault) {
			loss := fmt.Sprintf("has come back in only %d of %d sessions", n, len(steady.holdersAtFault))
			found = append(found, watchFinding(key, loss, fmt.Sprintf("it was steady in only %d", steady.sessions)))
		}
	}
	return found
}

// diffWatches returns a path once for each session fewer, or more, that watches it than in the baseline. Both lists are sorted.
func (t *Tracker) diffWatches(held map[watchKey][]*watch, kind watchKind, onEphemerals bool) (missing, added []string) {
	for key, steady := range t.baseline.watches {
		if key.kind == kind && steady.isOnEphemeral == onEphemerals {
			for range steady.sessions - len(held[key]) {
				missing = append(missing, key.path)
			}
		}
	}
	for key, watches := range held {
		surplus := 0
		for _, w := range watches {
			if w.firedAt == 0 && t.now()-w.setAt >= renewalTime {
				surplus++
			}
		}
		if steady := t.baseline.watches[key]; steady != nil {
			surplus -= steady.sessions
		}
		if key.kind == kind && surplus > 0 && t.looksEphemeral(key.path) == onEphemerals && !t.isLockQueue(key, nil) {
			added = append(added, slices.Repeat([]string{key.path}, surplus)...)
		}
	}
	slices.Sort(missing)
	slices.Sort(added)
	return missing, added
}

// haveRolesMerged reports whether more of the steady znodes share a session than in the baseline. If the owners of two
// shards both watch /config, and one takes over the other's shard, then one watch serves both.
func (t *Tracker) haveRolesMerged() bool { return t.countSharingPairs() > t.baseline.sharingPairs }

func watchFinding(key watchKey, loss, explanation string) Finding {
	subject := "the " + string(key.kind) + " on %.300s "
	if explanation != "" {
		return doubt(LostWatch, key.path, subject+"%s, but %s", loss, explanation)
	}
	return finding(LostWatch, key.path, subject+"%s", loss)
}

// explanation returns why a correct service may no longer have a watch, or "".
func (w *steadyWatch) explanation(successor string) string {
	// An event that a fault has caused, or one in a series, is not the end of a wait.
	awaitsOneEvent := !w.isRenewed && !w.isOnMembers && !w.isOnEphemeral
	switch {
	case w.isRemoved:
		return "the service has itself removed it"
	case w.closedAt > 0:
		return "the service has itself closed its session"
	case w.existed && !w.exists:
		return "its znode is deleted"
	case awaitsOneEvent && (w.hasFired || w.exists != w.existed):
		return "the service may have waited for only one change"
	case successor != "":
		return fmt.Sprintf("the watch on %.300s may have taken its place", successor)
	}
	return ""
}
