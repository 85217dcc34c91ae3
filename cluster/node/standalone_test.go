package node

import (
	"testing"

	"troupe/wire"
)

func TestMayRunStandalone_OnlyWithoutOtherMembers(t *testing.T) {
	const sole, pair = "server.1=participant\n", "server.1=participant\nserver.2=participant\n"
	for name, c := range map[string]struct {
		stored StoredIdentity
		want   bool
	}{
		"always standalone":         {StoredIdentity{}, true},
		"sole static voter":         {StoredIdentity{ClusterID: "e", QuorumRules: []string{sole}}, true},
		"static ensemble":           {StoredIdentity{ClusterID: "e", QuorumRules: []string{pair}}, false},
		"file has just shrunk":      {StoredIdentity{ClusterID: "e", QuorumRules: []string{pair, sole}}, false},
		"members unknown":           {StoredIdentity{ClusterID: "e"}, false},
		"reconfigured to itself":    {StoredIdentity{ClusterID: "e", Members: []wire.ServerID{1}, QuorumRules: []string{pair}}, true},
		"reconfigured to have more": {StoredIdentity{ClusterID: "e", Members: []wire.ServerID{1, 2}, QuorumRules: []string{sole}}, false},
	} {
		if got, _, err := c.stored.MayRunStandalone(1); got != c.want || err != nil {
			t.Errorf("%s: MayRunStandalone = %t, %v; want %t", name, got, err, c.want)
		}
	}
}
