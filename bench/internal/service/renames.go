package service

import (
	"path"
	"slices"
	"strings"

	"troupe/bench/internal/application"
)

// cancelRenamed pairs missing paths with added ones that are the same under a new name, and returns the rest. The closest
// names are paired first, so that the right path is left over. The last pairs are those that loosest maps to one name.
func cancelRenamed(missing, added []string, loosest func(path string) string) (_, _ []string) {
	withoutSequence := func(path string) string { return sequenceNumber.ReplaceAllString(path, "") }
	for _, normalize := range []func(string) string{withoutSequence, application.Pattern, loosest} {
		available := make(map[string]int)
		paired := make(map[string]int)
		for _, a := range added {
			available[normalize(a)]++
		}
		missing = slices.DeleteFunc(missing, func(m string) bool {
			name := normalize(m)
			if paired[name] == available[name] {
				return false
			}
			paired[name]++
			return true
		})
		added = slices.DeleteFunc(added, func(a string) bool {
			name := normalize(a)
			paired[name]--
			return paired[name] >= 0
		})
	}
	return missing, added
}

// Family returns what an ephemeral znode shares with those that can replace it: its parent, since a member may have any
// name. The root is the parent of unrelated znodes, so there only the numbers may differ.
func Family(znode string) string {
	if parent := path.Dir(znode); parent != "/" {
		return application.Pattern(parent) + "/"
	}
	return application.Pattern(znode)
}

// nameSet holds path elements that name a member or a task, and so may change.
type nameSet map[string]bool

// blank returns a path's pattern without the names.
func (n nameSet) blank(znode string) string {
	elements := strings.Split(znode, "/")
	for i, element := range elements {
		if n[element] {
			elements[i] = "*"
		}
	}
	return application.Pattern(strings.Join(elements, "/"))
}

// addDifferences adds the elements in which two paths of the same depth differ.
func (n nameSet) addDifferences(a, b string) {
	ofA, ofB := strings.Split(a, "/"), strings.Split(b, "/")
	for i := range min(len(ofA), len(ofB)) {
		if ofA[i] != ofB[i] {
			n[ofA[i]] = true
			n[ofB[i]] = true
		}
	}
}

// memberNames returns the names of the service's ephemeral znodes. A member that was /workers/ann and is now
// /workers/bernard watches /tasks/bernard instead of /tasks/ann.
func (t *Tracker) memberNames() nameSet {
	members := make(nameSet)
	for znode := range t.znodes {
		members[path.Base(znode)] = true
	}
	for znode := range t.baseline.znodes {
		members[path.Base(znode)] = true
	}
	return members
}

// takeFirst removes and returns the first path that matches, or "".
func takeFirst(paths *[]string, matches func(string) bool) string {
	i := slices.IndexFunc(*paths, matches)
	if i < 0 {
		return ""
	}
	taken := (*paths)[i]
	*paths = slices.Delete(*paths, i, i+1)
	return taken
}

// takeNextClaim removes and returns a path that may claim another task as the missing one did, or "". It has the same name
// and depth, below the same top-level znode. Nothing in the traffic tells /tasks/orders/owner and /tasks/payments/owner
// from /app/members/a and /app/queue/a.
func takeNextClaim(added *[]string, missing string) string {
	lost := strings.Split(application.Pattern(missing), "/")
	last := len(lost) - 1
	return takeFirst(added, func(other string) bool {
		claim := strings.Split(application.Pattern(other), "/")
		return len(claim) == len(lost) && claim[1] == lost[1] && claim[last] == lost[last]
	})
}

// takeLookalike removes and returns an added path that may be the missing one with other random letters, or "". Nothing in
// the traffic tells /inbox/qwrt and /inbox/zxpl from /app/jobs and /app/logs.
func takeLookalike(added *[]string, missing string) string {
	const commonPrefix = len("/a/") // so that /jobs and /logs are unrelated
	return takeFirst(added, func(other string) bool {
		if len(other) != len(missing) {
			return false
		}
		from, to := 0, len(other)
		for from < to && other[from] == missing[from] {
			from++
		}
		for from < to && other[to-1] == missing[to-1] {
			to--
		}
		return from >= commonPrefix && !strings.Contains(other[from:to]+missing[from:to], "/")
	})
}
