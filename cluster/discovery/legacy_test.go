package discovery

import (
	"testing"

	"troupe/wire/peermsg"
)

func TestLegacyLeader_IsOnlyTheOwnEnsemblesLeaderOfAnEarlierRelease(t *testing.T) {
	const address = "10.0.0.1:2888"
	for name, c := range map[string]struct {
		info *peermsg.NodeInfo
		want bool
	}{
		"earlier release":  {&peermsg.NodeInfo{Member: true, Ensemble: "a", Leader: address}, true},
		"this release":     {&peermsg.NodeInfo{Member: true, Ensemble: "a", Leader: address, Server: address + ":3888"}, false},
		"follower":         {&peermsg.NodeInfo{Member: true, Ensemble: "a", Leader: "10.0.0.2:2888"}, false},
		"another ensemble": {&peermsg.NodeInfo{Member: true, Ensemble: "b", Leader: address}, false},
		"no response":      {nil, false},
	} {
		if _, got := LegacyLeader(peermsg.NodeInfo{Ensemble: "a"}, []Probe{{Address: address, Info: c.info}}); got != c.want {
			t.Errorf("%s: found = %t, want %t", name, got, c.want)
		}
	}
}
