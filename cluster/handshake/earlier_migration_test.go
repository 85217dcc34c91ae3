package handshake

import (
	"testing"

	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCheckData_KeepsAnEarlierMigrationAwayFromALaterOne(t *testing.T) {
	imported := func(epoch wire.Epoch) peermsg.Hello {
		last := wire.MakeZxid(epoch, 9)
		return peermsg.Hello{ClusterID: node.ImportedClusterID, Leaderless: true, StoredData: peermsg.DataSummary{LastZxid: last},
			SplitBrainInfo: &peermsg.SplitBrainInfo{LastZxid: last, ImportedEpoch: epoch}}
	}
	member := func(cluster string, imported wire.Epoch, serves bool) peermsg.Hello {
		last := wire.MakeZxid(imported+1, 5)
		history := peermsg.EpochHistory{}.AppendAfter(wire.MakeZxid(imported, 9), peermsg.LeaderTenure{First: imported + 1, Number: 7})
		return peermsg.Hello{ClusterID: cluster, Leaderless: !serves, StoredData: peermsg.DataSummary{ClusterID: cluster, LastZxid: last},
			SplitBrainInfo: &peermsg.SplitBrainInfo{LastZxid: last, EpochHistory: history}}
	}
	stale := member("zookeeper-a", 1, false)
	for name, c := range map[string]struct {
		a, b peermsg.Hello
		want Verdict
	}{
		"a late import of the same migration": {a: stale, b: imported(1), want: Accepted},
		"imports of different epochs":         {a: imported(1), b: imported(3), want: Accepted},
		"two members":                         {a: stale, b: stale, want: Accepted},
		"an ensemble that serves":             {a: member("zookeeper-a", 1, true), b: imported(2), want: Accepted},
		"an old import and the new ensemble":  {a: imported(1), b: member("zookeeper-b", 2, true), want: Accepted},
		"a later import":                      {a: stale, b: imported(2), want: EarlierMigration},
		"the later ensemble":                  {a: stale, b: member("zookeeper-b", 2, true), want: EarlierMigration},
		"a first attempt without a write":     {a: member(node.ImportedClusterID, 1, false), b: imported(2), want: EarlierMigration},
	} {
		for _, pair := range [][2]peermsg.Hello{{c.a, c.b}, {c.b, c.a}} {
			own := LocalState{Hello: pair[0], MayIncludeStandaloneLog: func(wire.Zxid) bool { return false }}
			if got, err := CheckData(own, pair[1]); got != c.want {
				t.Errorf("%s: CheckData = %d, %v; want %d", name, got, err, c.want)
			}
		}
	}
}
