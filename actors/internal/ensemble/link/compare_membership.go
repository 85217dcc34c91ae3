package link

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// CompareMemberships compares two memberships. It returns the number of servers that vote in only one of them, and a description
// of all differences, "" if there are none. If the voter sets differ by at most one server, any two of their quorums
// intersect.
func CompareMemberships(mine, theirs []peermsg.Member) (differingVoters int, differences string) {
	a := memberRoles(mine)
	b := memberRoles(theirs)
	all := maps.Clone(a)
	maps.Copy(all, b)
	var found []string
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if a[id] == b[id] {
			continue
		}
		if a[id] == roleVoter || b[id] == roleVoter {
			differingVoters++
		}
		found = append(found, fmt.Sprintf("server %d is %s here and %s there", id, a[id], b[id]))
	}
	return differingVoters, strings.Join(found, ", ")
}

// memberRole is a server's role in a membership.
type memberRole uint8

const (
	roleAbsent memberRole = iota
	roleObserver
	roleVoter
)

func (r memberRole) String() string { return [...]string{"not listed", "an observer", "a voter"}[r] }

func memberRoles(members []peermsg.Member) map[wire.ServerID]memberRole {
	r := make(map[wire.ServerID]memberRole)
	for _, m := range members {
		r[m.ID] = roleObserver
		if m.Voter {
			r[m.ID] = roleVoter
		}
	}
	return r
}

// voterIDs formats the sorted ids of the voters among members, for error messages.
func voterIDs(members []peermsg.Member) string {
	var ids []wire.ServerID
	for _, m := range members {
		if m.Voter {
			ids = append(ids, m.ID)
		}
	}
	slices.Sort(ids)
	return fmt.Sprint(ids)
}
