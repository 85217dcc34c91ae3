package health

import (
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// MembershipSource says what an operator changes the membership with.
type MembershipSource string

// The sources of the membership.
const (
	SourceFiles     MembershipSource = "files"
	SourceReconfig  MembershipSource = "reconfig"
	SourceAutopilot MembershipSource = "autopilot"
)

// Describe completes the words "the membership is".
func (s MembershipSource) Describe() string {
	switch s {
	case SourceFiles:
		return "defined by the server.N lines"
	case SourceReconfig:
		return "stored in the replicated data by a command or a reconfig, so editing the server.N lines does not change it"
	case SourceAutopilot:
		return "self-managed"
	}
	return string(s)
}

// ServerLines is a version of the server.N lines, and the running servers that were started with it.
type ServerLines struct {
	Servers   []wire.ServerID `json:"servers"`
	Voters    []wire.ServerID `json:"voters"`
	Observers []wire.ServerID `json:"observers,omitempty"`
	Groups    []string        `json:"groups,omitempty"` // the group.N and weight.N lines
}

func (l ServerLines) content() string {
	words := []string{"voters", quorum.JoinIDs(l.Voters, " ")}
	if len(l.Observers) > 0 {
		words = append(words, "and observers", quorum.JoinIDs(l.Observers, " "))
	}
	return strings.Join(append(words, l.Groups...), " ")
}

// groupByLines groups the servers whose files have the same members. Addresses may differ for good reasons, such as NAT.
func groupByLines(files []membership.ConfigFile) (all []ServerLines) {
	for _, f := range files {
		c := f.Config
		lines := ServerLines{Voters: c.Voters, Observers: c.Observers, Groups: strings.Fields(c.Groups.String(c.Voters))}
		i := slices.IndexFunc(all, func(l ServerLines) bool { return l.content() == lines.content() })
		if i < 0 {
			i = len(all)
			all = append(all, lines)
		}
		all[i].Servers = append(all[i].Servers, f.Server)
	}
	return all
}

func describeFiles(files []membership.ConfigFile) string {
	var parts []string
	for _, l := range groupByLines(files) {
		parts = append(parts, fmt.Sprintf("%s started with %s", quorum.NameServers(l.Servers), l.content()))
	}
	return strings.Join(parts, "; ")
}

// addMembershipSource reports the source of the membership, the servers' lines, and the edits that have no effect.
func (r *Report) addMembershipSource(v *membership.View) {
	if v == nil {
		return
	}
	if v.SelfManaged {
		r.MembershipSource = SourceAutopilot
		return
	}
	r.ServerLines = groupByLines(v.Files)
	if v.FollowsFiles() {
		r.MembershipSource = SourceFiles
		return
	}
	r.MembershipSource = SourceReconfig
	// A server that waits to be added has to list itself.
	edited := slices.DeleteFunc(slices.Clone(v.Files), func(f membership.ConfigFile) bool { return !v.IsEdit(f) || !v.Lists(f.Server) })
	if len(edited) == 0 {
		if warning := v.DescribeIgnoredGrowth(); warning != "" {
			r.Warnings = append(r.Warnings, warning)
		}
		return
	}
	lines := describeFiles(edited)
	if len(groupByLines(append(edited, membership.ConfigFile{Config: v.Quorum}))) == 1 {
		lines += " at other addresses"
	}
	warning := fmt.Sprintf("an edit of the server.N lines has no effect, because a command or a reconfig has stored the membership: "+
		"the ensemble has %s; %s. Make the change with 'troupe ensemble add', 'remove' or 'replace', or undo the edit and restart. "+
		"'troupe check' names the lines", v.Quorum.Describe(), lines)
	if r.LeaderID == wire.Nobody {
		warning += ". A change needs a quorum: if that is permanently lost or has moved, see 'troupe ensemble recover --help'"
	}
	r.Warnings = append(r.Warnings, warning)
}
