package discovery

import (
	"testing"

	"troupe/wire/peermsg"
)

func TestLegacyLeader_IsFoundOnlyIfThisEnsemblesLeaderRunsAnOlderRelease(t *testing.T) {
	const address = "10.0.0.1:2888"
	for name, c := range map[string]struct {
		info *peermsg.NodeInfo
		want bool
	}{
		"earlier release":  {&peermsg.NodeInfo{IsMember: true, ClusterID: "a", Leader: address}, true},
		"this release":     {&peermsg.NodeInfo{IsMember: true, ClusterID: "a", Leader: address, ServerLine: address + ":3888"}, false},
		"follower":         {&peermsg.NodeInfo{IsMember: true, ClusterID: "a", Leader: "10.0.0.2:2888"}, false},
		"another ensemble": {&peermsg.NodeInfo{IsMember: true, ClusterID: "b", Leader: address}, false},
		"no response":      {nil, false},
	} {
		if _, got := FindOldReleaseLeader(peermsg.NodeInfo{ClusterID: "a"}, []ProbeResult{{Address: address, Info: c.info}}); got != c.want {
			t.Errorf("%s: found = %t, want %t", name, got, c.want)
		}
	}
}
