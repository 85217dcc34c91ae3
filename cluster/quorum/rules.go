package quorum

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"troupe/wire"
)

// LastMultiServerVoters returns the voters of the most recent quorum rule in used that has a voter other than self, or nil if
// there is none. If there is one, the server must not run standalone, because the other voters may still be running
// (split brain).
func LastMultiServerVoters(self wire.ServerID, used []string) ([]wire.ServerID, error) {
	for _, rule := range slices.Backward(used) {
		c, err := ParseRule(rule)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(c.Voters, func(id wire.ServerID) bool { return id != self }) {
			return c.Voters, nil
		}
	}
	return nil, nil
}

// WithoutFormerConfigs returns c without Former.
func (c Config) WithoutFormerConfigs() Config {
	c.Former = nil
	return c
}

// maxEnumeratedVoters is the largest number of voters for which QuorumsIntersect enumerates all subsets.
const maxEnumeratedVoters = 12

// QuorumsIntersect reports whether every quorum of a intersects every quorum of b. With groups and more than
// maxEnumeratedVoters voters, it conservatively reports true only for identical rules.
func QuorumsIntersect(a, b Config) bool {
	if !a.Groups.IsHierarchical() && !b.Groups.IsHierarchical() {
		return intersectByCount(a.Voters, b.Voters)
	}
	all := union(a.Voters, b.Voters)
	if a.QuorumRuleText() == b.QuorumRuleText() || len(all) > maxEnumeratedVoters {
		return a.QuorumRuleText() == b.QuorumRuleText()
	}
	one := a.Quorum()
	other := b.Quorum()
	for set := range 1 << len(all) {
		in := make(map[wire.ServerID]bool)
		out := make(map[wire.ServerID]bool)
		for i, id := range all {
			in[id] = set>>i&1 == 1
			out[id] = set>>i&1 == 0
		}
		if one.IsQuorum(in) && other.IsQuorum(out) {
			return false
		}
	}
	return true
}

// intersectByCount is QuorumsIntersect for majorities. Each majority needs a minimum number of the voters common to
// both sets. If the two minimums add up to more than there are common voters, the majorities must overlap.
func intersectByCount(a, b []wire.ServerID) bool {
	common := 0
	for _, id := range a {
		if slices.Contains(b, id) {
			common++
		}
	}
	missing := func(voters []wire.ServerID) int { return max(0, len(voters)/2+1-(len(voters)-common)) }
	return missing(a)+missing(b) > common
}

// QuorumRuleText serializes everything that determines a quorum: the voters, groups and weights, one per line.
// ParseRule reads the result.
func (c Config) QuorumRuleText() string {
	var b strings.Builder
	for _, id := range c.Voters {
		fmt.Fprintf(&b, "server.%d=participant\n", id)
	}
	return b.String() + c.Groups.String(c.Voters)
}

// Describe returns the voters, groups and weights in one line, for operators.
func (c Config) Describe() string {
	words := append([]string{"voters", JoinIDs(c.Voters, " ")}, strings.Fields(c.Groups.String(c.Voters))...)
	return strings.Join(words, " ")
}

// ParseRule is the inverse of QuorumRuleText. A rule has neither addresses nor observers: package membership parses
// server.N lines.
func ParseRule(text string) (c Config, err error) {
	for line := range strings.FieldsSeq(text) {
		if key, value, _ := strings.Cut(line, "="); IsGroupKey(key) {
			err = c.Groups.Set(key, value)
		} else {
			var id int64
			id, err = strconv.ParseInt(strings.TrimSuffix(strings.TrimPrefix(line, "server."), "=participant"), 10, 64)
			c.Voters = append(c.Voters, wire.ServerID(id))
		}
		if err != nil {
			return Config{}, fmt.Errorf("invalid line %q in the quorum rule: %w", line, err)
		}
	}
	slices.Sort(c.Voters)
	return c, nil
}
