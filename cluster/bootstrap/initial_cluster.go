package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/membership"
	"troupe/wire"
)

// InitialCluster is the initial membership on which empty servers agree. Each line has a server's disk id, a space, and
// its server.N line without the id. Server ids follow the order of the lines, starting at 1. It stays text, because
// servers compare their promises byte for byte.
type InitialCluster string

type initialMember struct{ diskID, server string }

// newInitialCluster orders the initial members by their names.
func newInitialCluster(members []initialMember) InitialCluster {
	slices.SortFunc(members, func(a, b initialMember) int { return compareNames(a.server, b.server) })
	return initialClusterOf(members)
}

// withLatestAsVoter makes the member with the latest imported data a voter, because an observer cannot lead. ends has the last zxid
// by disk id. If any is unknown, the order stays as earlier releases expect it.
func (c InitialCluster) withLatestAsVoter(ends map[string]wire.Zxid) InitialCluster {
	members := c.members()
	latest := 0
	for i, m := range members {
		if ends[m.diskID] == 0 {
			return c
		}
		if ends[m.diskID] > ends[members[latest].diskID] {
			latest = i
		}
	}
	if lastVoter := membership.TargetVoterCount(len(members)) - 1; latest > lastVoter {
		members[latest], members[lastVoter] = members[lastVoter], members[latest]
	}
	return initialClusterOf(members)
}

func initialClusterOf(members []initialMember) InitialCluster {
	var b strings.Builder
	for _, s := range members {
		fmt.Fprintf(&b, "%s %s\n", s.diskID, s.server)
	}
	return InitialCluster(b.String())
}

func (c InitialCluster) members() (all []initialMember) {
	for line := range strings.Lines(string(c)) {
		disk, server, _ := strings.Cut(strings.TrimSpace(line), " ")
		all = append(all, initialMember{disk, server})
	}
	return all
}

// IDOf returns the id of the initial member with a disk id, or false if there is none.
func (c InitialCluster) IDOf(diskID string) (wire.ServerID, bool) {
	i := slices.IndexFunc(c.members(), func(s initialMember) bool { return s.diskID == diskID })
	return wire.ServerID(i + 1), i >= 0 && diskID != ""
}

// Membership returns the membership, as in /zookeeper/config.
func (c InitialCluster) Membership() string {
	var b strings.Builder
	members := c.members()
	for i, s := range members {
		role := membership.Observer
		if i < membership.TargetVoterCount(len(members)) {
			role = membership.Participant
		}
		address, clients, _ := strings.Cut(s.server, ";")
		fmt.Fprintf(&b, "server.%d=%s:%v;%s\n", i+1, address, role, clients)
	}
	return b.String()
}

// mayBeReplacedBy reports whether a server that has promised the initial cluster c may promise other instead. It may not if
// other lacks a majority of c's voters: those servers may have completed the bootstrap of c and acknowledged writes.
func (c InitialCluster) mayBeReplacedBy(other InitialCluster) bool {
	members := c.members()
	voters := membership.TargetVoterCount(len(members))
	missing := 0
	for _, s := range members[:voters] {
		if _, there := other.IDOf(s.diskID); !there {
			missing++
		}
	}
	return missing <= voters/2
}

// compareNames compares names so that zk-10 follows zk-9.
func compareNames(a, b string) int {
	for a != "" && b != "" {
		one, restA := splitRun(a)
		other, restB := splitRun(b)
		if isDigit(one[0]) && isDigit(other[0]) {
			one, other = strings.TrimLeft(one, "0"), strings.TrimLeft(other, "0")
			if c := cmp.Compare(len(one), len(other)); c != 0 {
				return c
			}
		}
		if c := cmp.Compare(one, other); c != 0 {
			return c
		}
		a = restA
		b = restB
	}
	return cmp.Compare(len(a), len(b))
}

// splitRun splits off a name's leading run of digits, or of non-digits.
func splitRun(name string) (first, rest string) {
	digits := isDigit(name[0])
	for i := range len(name) {
		if isDigit(name[i]) != digits {
			return name[:i], name[i:]
		}
	}
	return name, ""
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
