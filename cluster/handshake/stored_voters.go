package handshake

import (
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/quorum"
	"troupe/wire/peermsg"
)

// ExplainStoredVoters returns the error for two servers that refuse each other's voters although their files agree, because
// one of them counts by stored rules. It returns nil if the files are the cause.
func ExplainStoredVoters(a, b peermsg.Hello) error {
	if b.File.HasStoredRules {
		a, b = b, a
	}
	file := ListedRule(a)
	if !a.File.HasStoredRules || !file.SharesRules || file != ListedRule(b) {
		return nil
	}
	stored, err := quorumRule(a)
	if err != nil {
		return err
	}
	cause := fmt.Sprintf("server %d has the same server.N lines as server %d, but still counts by the %s, which a former leader has given it",
		a.Server, b.Server, stored.Describe())
	if a.SplitBrainInfo != nil && a.SplitBrainInfo.LastZxid == 0 {
		return fmt.Errorf("%s. It is empty: stop server %d, run 'troupe ensemble recover' on it, and start it", cause, a.Server)
	}
	return fmt.Errorf("%s. %s, and restart it. Once it serves, restore its lines, and restart it again", cause, editToMatch(stored, b))
}

// editToMatch says how a server's file must change for it to count by the stored voters.
func editToMatch(stored quorum.Config, server peermsg.Hello) string {
	edit := fmt.Sprintf("Give server %d the lines of those voters", server.Server)
	// Without a line of its own, the server would not start, or would run standalone.
	if !slices.Contains(stored.Voters, server.Server) {
		edit += " and its own line with ':observer'"
	}
	file, _ := FileOf(server) // an unknown file has no groups
	switch {
	case stored.Groups.IsHierarchical():
		edit += ", replace its group.N and weight.N lines by " + strings.Join(strings.Fields(stored.Groups.String(stored.Voters)), " ")
	case file.Config.Groups.IsHierarchical():
		edit += ", remove its group.N and weight.N lines"
	}
	return edit
}
