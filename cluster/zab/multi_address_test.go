package zab

import (
	"strings"
	"testing"

	"troupe/wire/schema"
)

// TestReconfig_MultiAddressNeedsItsClusterVersion: older releases cannot parse such a membership, so it is refused
// until all members can.
func TestReconfig_MultiAddressNeedsItsClusterVersion(t *testing.T) {
	two := strings.Replace(newList, "a:1:2", "a:1:2|b:1:2", 1)
	for _, lists := range []schema.MembershipChange{{OldMembership: oldList, NewMembership: two}, {OldMembership: two, NewMembership: newList}} {
		for _, clusterVersion := range []uint8{schema.ClusterVersionMultiAddress - 1, schema.ClusterVersionMultiAddress} {
			r := leaderInReconfig(t)
			r.l.reconfig.change.clusterVersion = clusterVersion
			r.step(ReconfigValidated{MembershipChange: lists})
			if refused := r.l.reconfig.change == nil; refused != (clusterVersion < schema.ClusterVersionMultiAddress) {
				t.Errorf("from %q to %q with version %d: refused = %v, want %v", lists.OldMembership, lists.NewMembership, clusterVersion, refused, !refused)
			}
		}
	}
}
