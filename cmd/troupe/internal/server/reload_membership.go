package server

import (
	"maps"
	"strings"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
)

// ignoresEditedLines reports whether a restart would make no use of the next file's server.N lines. Once the log has the
// membership, only the addresses in a server's own line count, because it listens there. view may be nil.
func ignoresEditedLines(view *membership.View, running, next config.Config) bool {
	if view == nil || view.Source != membership.FromLog {
		return false
	}
	if next.ClientPort != running.ClientPort || next.Secure.Port != running.Secure.Port { // that line may have set them
		return false
	}
	stored, _ := view.Server(view.Self)
	isRenamed := next.Self().SharesAddress(stored) && stored.QuorumPort == running.Self().QuorumPort
	return isRenamed || next.Self().QuorumAddress() == running.Self().QuorumAddress()
}

// withoutMembership returns a file's values without the server.N, group.N and weight.N lines.
func withoutMembership(values map[string]string) map[string]string {
	values = maps.Clone(values)
	maps.DeleteFunc(values, func(key, _ string) bool { return strings.HasPrefix(key, "server.") || quorum.IsGroupKey(key) })
	return values
}
