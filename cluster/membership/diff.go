package membership

import (
	"fmt"
	"slices"
	"strings"
)

// Diff describes a membership change with server.N lines: + for a new line, and - for a removed server.
func Diff(before, after Membership) string {
	var changes []string
	for _, s := range before.SortedByID() {
		if !slices.ContainsFunc(after.Servers, func(o Server) bool { return o.ID == s.ID }) {
			changes = append(changes, fmt.Sprintf("-server.%d", s.ID))
		}
	}
	for _, s := range after.SortedByID() {
		same := func(o Server) bool {
			return o.ID == s.ID && o.Role == s.Role && o.QuorumAddress() == s.QuorumAddress()
		}
		if !slices.ContainsFunc(before.Servers, same) {
			changes = append(changes, fmt.Sprintf("+server.%d=%s:%v", s.ID, s.QuorumAddress(), s.Role))
		}
	}
	if after.ChangeReason != "" && after.ChangeReason != before.ChangeReason {
		changes = append(changes, after.ChangeReason)
	}
	return strings.Join(changes, "; ")
}
