package handshake

import (
	"fmt"
	"slices"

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
	// Without a line of its own, the server would not start, or would run standalone.
	own := ""
	if !slices.Contains(stored.Voters, b.Server) {
		own = " and its own line with ':observer'"
	}
	return fmt.Errorf("%s. Give server %d the lines of those voters%s, and restart it. Once it serves, restore its lines, and restart it again",
		cause, b.Server, own)
}
