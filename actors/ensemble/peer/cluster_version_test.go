package peer

import (
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestPeer_DisconnectsServersThatLackTheClusterVersion(t *testing.T) {
	p := New(Options{Self: 1, RecoveredLog: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1, 2}, Observers: []wire.ServerID{3}}}})
	for id, latest := range map[wire.ServerID]uint8{2: 5, 3: 5, 4: 5, 5: 4, 6: 0} {
		p.links[id], p.clusterVersions[id] = &actor.PID{}, latest
	}
	for clusterVersion, want := range map[uint8][]wire.ServerID{schema.ClusterVersionFirst: nil, 4: {6}, 5: {5, 6}, 6: {2, 3, 4, 5, 6}} {
		got := p.outdatedServers(clusterVersion)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("outdatedServers(%d) = %v, want %v", clusterVersion, got, want)
		}
	}
}
