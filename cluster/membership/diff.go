package membership

import (
	"fmt"
	"strings"
)

// Diff describes a membership change with server.N lines: + for a new line, and - for a removed server.
func Diff(before, after Membership) string {
	var changes []string
	for _, s := range before.SortedByID() {
		if !after.Lists(s.ID) {
			changes = append(changes, fmt.Sprintf("-server.%d", s.ID))
		}
	}
	after.Servers = after.SortedByID()
	for _, s := range after.ServersNotIn(before) {
		changes = append(changes, fmt.Sprintf("+server.%d=%s:%v", s.ID, s.QuorumAddress(), s.Role))
	}
	if after.ChangeReason != "" && after.ChangeReason != before.ChangeReason {
		changes = append(changes, after.ChangeReason)
	}
	return strings.Join(changes, "; ")
}
