package restore

import (
	"strings"
	"testing"

	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

var (
	monday  = peermsg.RestorePoint{ID: "monday", Time: 1767571200000}
	tuesday = peermsg.RestorePoint{ID: "tuesday", Time: 1767657600000}
)

func TestRestoredServer_RefusesPeersWithOtherData(t *testing.T) {
	hello := func(id wire.ServerID, cluster string, p peermsg.RestorePoint, serving bool) peermsg.Hello {
		return peermsg.Hello{Server: id, ClusterID: cluster, Restore: p, Leaderless: !serving}
	}
	var none peermsg.RestorePoint
	for name, c := range map[string]struct {
		own, other peermsg.Hello
		replaced   []string
		want       string // the expected error; "" if the two servers may connect
	}{
		"same backup":           {own: hello(1, node.ImportedClusterID, monday, false), other: hello(2, node.ImportedClusterID, monday, false)},
		"late with same backup": {own: hello(1, node.ImportedClusterID, monday, false), other: hello(2, "zookeeper-b", monday, true), replaced: []string{"a"}},
		"empty server":          {own: hello(1, node.ImportedClusterID, monday, false), other: hello(2, "", none, false)},
		"data from the leader":  {own: hello(1, "zookeeper-b", monday, true), other: hello(2, "zookeeper-b", none, false)},
		"split brain":           {own: hello(1, "zookeeper-b", monday, true), other: hello(2, "a", none, true)},
		"no restore":            {own: hello(1, "a", none, false), other: hello(2, "b", none, false)},
		"different backups": {own: hello(2, node.ImportedClusterID, tuesday, false), other: hello(1, node.ImportedClusterID, monday, false),
			want: "server 1 was restored from a backup of 2026-01-05T00:00:00.000Z; server 2 was restored from a backup of 2026-01-06"},
		"other backup is served": {own: hello(1, "zookeeper-b", monday, true), other: hello(2, node.ImportedClusterID, tuesday, false),
			want: "To keep the data of server 1, restore its backup on server 2"},
		"seen by live server": {own: hello(1, "a", none, true), other: hello(2, node.ImportedClusterID, monday, false),
			want: "server 1 has live data and is serving with a quorum. No data has been overwritten. " +
				"To keep the data of server 1, undo the restore on server 2"},
		"other backup is served by the peer": {own: hello(1, node.ImportedClusterID, monday, false), other: hello(2, "zookeeper-b", tuesday, true),
			want: "To keep the data of server 2"},
		"other backup is served by the higher id": {own: hello(2, "zookeeper-b", tuesday, true), other: hello(1, node.ImportedClusterID, monday, false),
			want: "To keep the data of server 2"},
		"members with different past restores": {own: hello(1, "zookeeper-b", monday, false), other: hello(2, "zookeeper-b", tuesday, false)},
		"two ensembles from one backup":        {own: hello(1, "zookeeper-b", monday, false), other: hello(2, "zookeeper-c", monday, false)},
		"unrecorded restore, serving ensemble": {own: hello(1, node.ImportedClusterID, none, false), other: hello(2, "zookeeper-b", none, true),
			replaced: []string{"zookeeper-b"}},
		"unrecorded restore, missed server": {own: hello(1, node.ImportedClusterID, none, false), other: hello(2, "zookeeper-b", none, false),
			replaced: []string{"zookeeper-b"}, want: "server 1 was restored from a backup; server 2 still has the data from before"},
		"has rejoined the replaced ensemble": {own: peermsg.Hello{Leaderless: true, StoredData: peermsg.DataSummary{ClusterID: "a"}},
			other: hello(2, "a", none, false), replaced: []string{"a"}},
		"restored a second time": {own: hello(1, node.ImportedClusterID, monday, false), other: hello(2, "zookeeper-b", monday, true),
			replaced: []string{"zookeeper-b"}, want: "server 2 still has the data from before that restore and is serving with a quorum"},
	} {
		err := CheckCompatible(c.own, c.other, c.replaced)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: CheckCompatible = %v, want %q", name, err, c.want)
		}
	}
}

func TestDecideJoin_RestoredServerKeepsItsIDOnlyIfTheEnsembleHasTheSameBackup(t *testing.T) {
	const list = "server.1=a:2888:3888:participant;2181\nserver.2=b:2888:3888:participant;2181\n"
	own := peermsg.NodeInfo{ServerLine: "b:2888:3888;2181", DataImported: true, Restore: monday}
	for name, c := range map[string]struct {
		member   peermsg.NodeInfo
		memberID wire.ServerID
		conflict string
	}{
		"same backup":   {member: peermsg.NodeInfo{DataImported: true, Restore: monday}, memberID: 2},
		"empty":         {},
		"synchronized":  {member: peermsg.NodeInfo{ClusterID: "zookeeper-b"}},
		"written since": {member: peermsg.NodeInfo{Restore: monday, ClusterID: "zookeeper-b"}},
		"has a leader":  {member: peermsg.NodeInfo{DataImported: true, Restore: monday, Leader: "a:2888"}},
		"other backup":  {member: peermsg.NodeInfo{DataImported: true, Restore: tuesday}, conflict: "server 1 was restored from a backup of 2026-01-06"},
		"live":          {member: peermsg.NodeInfo{ClusterID: "a", Leader: "a:2888"}, conflict: "server 1 has live data and is serving with a quorum"},
	} {
		c.member.IsMember, c.member.ID, c.member.Membership = true, 1, list
		memberID, conflict := DecideJoin(own, c.member, membership.AnnouncedBy(c.member))
		if memberID != c.memberID || (conflict == "") != (c.conflict == "") || !strings.Contains(conflict, c.conflict) {
			t.Errorf("%s: DecideJoin = %d, %q, want %d, %q", name, memberID, conflict, c.memberID, c.conflict)
		}
	}
}

func TestDecideJoin_GivesNoIDThatMayBeInUse(t *testing.T) {
	member := peermsg.NodeInfo{IsMember: true, ID: 1, DataImported: true, Restore: monday,
		Membership: "server.1=a:2888:3888:participant;2181\nserver.2=b:2888:3888:participant;2181\n"}
	for name, own := range map[string]peermsg.NodeInfo{
		"was not restored":             {ServerLine: "b:2888:3888;2181"},
		"has an id":                    {ServerLine: "b:2888:3888;2181", Restore: monday, ID: 3},
		"is not listed":                {ServerLine: "c:2888:3888;2181", Restore: monday},
		"has the member's old address": {ServerLine: "a:2888:3888;2181", Restore: monday},
	} {
		if id, conflict := DecideJoin(own, member, membership.AnnouncedBy(member)); id != 0 || conflict != "" {
			t.Errorf("a server that %s: DecideJoin = %d, %q, want an ordinary join", name, id, conflict)
		}
	}
}
