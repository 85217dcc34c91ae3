package service

import (
	"path"
	"slices"
	"strings"

	"troupe/bench/chaos/application"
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

// withoutMemberNames returns a function that blanks the names of the service's ephemeral znodes in a path. A member that
// was /workers/ann and is now /workers/bernard watches /tasks/bernard instead of /tasks/ann.
func (t *Tracker) withoutMemberNames() func(string) string {
	isMember := make(map[string]bool)
	for znode := range t.znodes {
		isMember[path.Base(znode)] = true
	}
	for znode := range t.baseline.znodes {
		isMember[path.Base(znode)] = true
	}
	return func(znode string) string {
		elements := strings.Split(znode, "/")
		for i, element := range elements {
			if isMember[element] {
				elements[i] = "*"
			}
		}
		return application.Pattern(strings.Join(elements, "/"))
	}
}

// takeLookalike removes and returns an added path that may be the missing one with other random letters, or "". Nothing in
// the traffic tells /inbox/qwrt and /inbox/zxpl from /app/jobs and /app/logs.
func takeLookalike(added *[]string, missing string) string {
	const commonPrefix = len("/a/") // so that /jobs and /logs are unrelated
	for i, other := range *added {
		if len(other) != len(missing) {
			continue
		}
		from, to := 0, len(other)
		for from < to && other[from] == missing[from] {
			from++
		}
		for from < to && other[to-1] == missing[to-1] {
			to--
		}
		if from >= commonPrefix && !strings.Contains(other[from:to]+missing[from:to], "/") {
			*added = slices.Delete(*added, i, i+1)
			return other
		}
	}
	return ""
}
