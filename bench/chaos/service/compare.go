package service

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/bench/chaos/application"
)

// Kind is the kind of a Finding.
type Kind string

// The kinds of findings. All but Doubt fail a service if they outlast its time to recover.
const (
	LostRegistration Kind = "registration"
	LostWatch        Kind = "watch"
	Orphan           Kind = "orphan"
	Doubt            Kind = "doubt"
)

// Finding is a difference from the baseline.
type Finding struct {
	Kind Kind   `json:"kind"`
	Path string `json:"path,omitempty"`
	Text string `json:"text"` // is printable

	IsGivenUp bool `json:"-"` // the service has deleted the znode itself
}

// IsFailure reports whether the finding is more than a doubt.
func (f Finding) IsFailure() bool { return f.Kind != Doubt }

// finding returns a finding whose text has the path in place of the format's first verb.
func finding(kind Kind, path, format string, args ...any) Finding {
	return Finding{Kind: kind, Path: path, Text: application.Printable(fmt.Sprintf(format, append([]any{path}, args...)...))}
}

// compare returns how the service now differs from its baseline. Orphans come first, since they can cause the rest.
func (t *Tracker) compare() []Finding {
	held := t.heldZnodes()
	found := t.findOrphans(held)
	held = slices.DeleteFunc(held, func(z *znode) bool {
		return slices.ContainsFunc(found, func(orphan Finding) bool { return orphan.Path == z.path })
	})
	found = slices.Concat(found, t.compareZnodes(held), t.compareWatches())
	if connected := len(t.connectedSessions()); connected < t.baseline.sessions {
		found = append(found, Finding{Kind: Doubt, Text: fmt.Sprintf("only %d of %d sessions have come back", connected, t.baseline.sessions)})
	}
	return found
}

func (t *Tracker) compareZnodes(held []*znode) (found []Finding) {
	b := &t.baseline
	absent := maps.Clone(b.znodes)
	var added []string
	for _, z := range held {
		delete(absent, z.path)
		isLasting := t.now()-z.createdAt >= renewalTime && t.releases[z.pattern].last == 0
		if b.znodes[z.path] == nil && (isLasting || b.counts[z.pattern] > 0) {
			added = append(added, z.path)
		}
	}
	missing, added := cancelRenamed(slices.Sorted(maps.Keys(absent)), added, func(path string) string { return path })
	added = slices.DeleteFunc(added, func(path string) bool { return b.unsteady[application.Pattern(path)] })
	for _, path := range missing {
		switch steady := b.znodes[path]; {
		case t.releases[steady.pattern].unreplaced > 0:
			f := finding(Doubt, path, "the service has itself deleted the ephemeral znode %.300s")
			f.IsGivenUp = true
			found = append(found, f)
		case steady.closedAt > 0:
			found = append(found, finding(Doubt, path, "the service has itself closed the session that owned %.300s"))
		case len(added) > 0:
			found = append(found, finding(Doubt, path, "the ephemeral znode %.300s is gone, but %.300s may replace it", added[0]))
		default:
			found = append(found, finding(LostRegistration, path, "the ephemeral znode %.300s has not come back"))
		}
	}
	for _, path := range added {
		found = append(found, finding(Doubt, path, "the ephemeral znode %.300s is new since the first fault"))
	}
	return found
}

func (t *Tracker) compareWatches() (found []Finding) {
	b := &t.baseline
	held := t.heldWatches()
	// The watches on ephemeral znodes change with every election, and must not stand in for the others.
	for _, onEphemerals := range []bool{false, true} {
		missing := slices.DeleteFunc(sortedKeys(b.watches), func(key watchKey) bool {
			return b.watches[key].isOnEphemeral != onEphemerals || len(held[key]) > 0
		})
		added := slices.DeleteFunc(sortedKeys(held), func(key watchKey) bool {
			isLasting := slices.ContainsFunc(held[key], func(w *watch) bool { return w.firedAt == 0 && t.now()-w.setAt >= renewalTime })
			return b.watches[key] != nil || !isLasting || t.looksEphemeral(key.path) != onEphemerals || t.isLockQueue(key, nil)
		})
		missing, added = cancelRenamed(missing, added, func(key watchKey) string { return key.path })
		for _, key := range missing {
			if isZnodeGone := onEphemerals && t.znodes[key.path] == nil; !isZnodeGone {
				found = append(found, watchFinding(key, "has not come back", b.watches[key].explanation(added)))
			}
		}
	}
	hasSameRoles := slices.Equal(t.znodesPerSession(), b.znodesPerSession)
	for _, key := range sortedKeys(b.watches) {
		steady := b.watches[key]
		if n := len(held[key]); n > 0 && n < steady.sessions && !steady.isOnEphemeral {
			explanation := steady.explanation(nil)
			if steady.sessions < b.sessions || !hasSameRoles {
				explanation = "their roles may have changed"
			}
			found = append(found, watchFinding(key, fmt.Sprintf("has come back in only %d of %d sessions", n, steady.sessions), explanation))
		}
	}
	return found
}

func watchFinding(key watchKey, loss, explanation string) Finding {
	subject := "the " + string(key.kind) + " on %.300s "
	if explanation != "" {
		return finding(Doubt, key.path, subject+"%s, but %s", loss, explanation)
	}
	return finding(LostWatch, key.path, subject+"%s", loss)
}

// explanation returns why a correct service may no longer have a watch, or "".
func (w *steadyWatch) explanation(added []watchKey) string {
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
	case len(added) > 0:
		return fmt.Sprintf("the %s on %.300s may replace it", added[0].kind, added[0].path)
	}
	return ""
}

// cancelRenamed pairs missing things with added ones that seem to be the same under a new name, and returns the rest.
// The closest names are paired first, so that the right path is left over.
func cancelRenamed[T any](missing, added []T, pathOf func(T) string) (_, _ []T) {
	withoutSequence := func(path string) string { return sequenceNumber.ReplaceAllString(path, "") }
	normalizers := []func(string) string{withoutSequence, application.Pattern, withoutElement(1), withoutElement(2), withoutElement(3)}
	for _, normalize := range normalizers {
		available := make(map[string]int)
		paired := make(map[string]int)
		for _, a := range added {
			available[normalize(pathOf(a))]++
		}
		missing = slices.DeleteFunc(missing, func(m T) bool {
			name := normalize(pathOf(m))
			if paired[name] == available[name] {
				return false
			}
			paired[name]++
			return true
		})
		added = slices.DeleteFunc(added, func(a T) bool {
			name := normalize(pathOf(a))
			paired[name]--
			return paired[name] >= 0
		})
	}
	return missing, added
}

// withoutElement returns a function that blanks the n-th element from the end of a path's pattern, for random names of any alphabet.
func withoutElement(n int) func(string) string {
	return func(path string) string {
		elements := strings.Split(application.Pattern(path), "/")
		elements[max(0, len(elements)-n)] = ""
		return strings.Join(elements, "/")
	}
}
