package handshake

import (
	"errors"
	"testing"

	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCheckData_RefusesStandaloneWritesThatTheOtherLogLacks(t *testing.T) {
	z := func(counter uint32) wire.Zxid { return wire.MakeZxid(2, counter) }
	imported := peermsg.EpochHistory{{First: 0, Number: 7}, {First: 2, Number: 7}}
	hello := func(cluster string, last wire.Zxid, history peermsg.EpochHistory) peermsg.Hello {
		return peermsg.Hello{ClusterID: cluster, StaticMembership: true, Leaderless: true, StoredData: peermsg.DataSummary{LastZxid: last},
			SplitBrainInfo: &peermsg.SplitBrainInfo{LastZxid: last, EpochHistory: history}}
	}
	standalone := func(last wire.Zxid, hash uint64) peermsg.Hello {
		h := hello("", last, imported)
		h.SplitBrainInfo.StandaloneLog = peermsg.LogFingerprint{Zxid: last, LastRecordHash: hash}
		return h
	}
	backup := hello(node.ImportedClusterID, z(5), peermsg.EpochHistory{{First: 2, Number: 1}})
	backup.Restore.ID = "backup"
	grown := hello("zookeeper-e", wire.MakeZxid(3, 1), imported.AppendAfter(z(9), peermsg.LeaderTenure{First: 3, Number: 8}))
	fromZooKeeper := hello("zookeeper-e", wire.MakeZxid(1, 1), peermsg.EpochHistory{}.AppendAfter(9, peermsg.LeaderTenure{First: 1, Number: 8}))
	fromEnsemble := hello("zookeeper-e", wire.MakeZxid(3, 1), peermsg.EpochHistory{}.AppendAfter(z(9), peermsg.LeaderTenure{First: 3, Number: 8}))
	writtenBy := func(run uint64, h peermsg.Hello) peermsg.Hello {
		h.SplitBrainInfo = new(*h.SplitBrainInfo)
		h.SplitBrainInfo.Runs = peermsg.StandaloneRuns{}.Begin(z(0), run)
		return h
	}
	files := func(first, last wire.Zxid, hash uint64) peermsg.Hello {
		h := hello(node.ImportedClusterID, last, nil)
		h.SplitBrainInfo.ImportedLog = peermsg.ImportedLog{FirstZxid: first, LastZxid: last, LastTxnHash: hash}
		return h
	}
	copyOfFiles := hello(node.ImportedClusterID, 9, fromZooKeeper.SplitBrainInfo.EpochHistory)
	const same, other, trimmed, unreadable = 1, 2, 0, 3
	for name, c := range map[string]struct {
		own, peer peermsg.Hello
		hash      uint64 // of the own record at the end of the peer's log
		want      Verdict
	}{
		"an older clone":                     {standalone(z(9), 9), standalone(z(5), same), same, Accepted},
		"a fork":                             {standalone(z(9), 9), standalone(z(5), same), other, Forked},
		"the record is trimmed":              {standalone(z(9), 9), standalone(z(5), same), trimmed, Forked},
		"the peer's record is trimmed":       {standalone(z(9), 9), standalone(z(5), trimmed), other, Forked},
		"a trimmed log of the same run":      {writtenBy(4, standalone(z(9), 9)), writtenBy(4, standalone(z(5), same)), trimmed, Accepted},
		"a trimmed log of another run":       {writtenBy(4, standalone(z(9), 9)), writtenBy(5, standalone(z(5), same)), trimmed, Forked},
		"a late clone of an earlier release": {grown, standalone(z(5), same), trimmed, Accepted},
		"a late fork of a trimmed log":       {writtenBy(4, grown), writtenBy(5, standalone(z(5), same)), trimmed, UnrelatedData},
		"a late original from ZooKeeper":     {fromZooKeeper, hello(node.ImportedClusterID, 10, nil), trimmed, UnrelatedData},
		"that one knows it too":              {hello(node.ImportedClusterID, 10, nil), fromZooKeeper, trimmed, UnrelatedData},
		"a late clone from ZooKeeper":        {fromZooKeeper, hello(node.ImportedClusterID, 9, nil), trimmed, Accepted},
		"older files of ZooKeeper":           {files(1, 9, 9), files(1, 5, same), same, Accepted},
		"later files that can compare":       {files(1, 5, same), files(5, 9, 9), trimmed, Accepted},
		"later files that cannot":            {files(1, 5, same), files(6, 9, 9), trimmed, Forked},
		"other files":                        {files(1, 9, 9), files(1, 5, same), other, Forked},
		"other files of the same length":     {files(1, 9, 9), files(1, 9, same), other, Forked},
		"a gap in the own logs":              {files(1, 9, 9), files(1, 5, same), trimmed, Forked},
		"an export of the same length":       {files(0, 9, trimmed), files(1, 9, same), trimmed, Accepted},
		"an export of another length":        {files(0, 9, trimmed), files(1, 5, same), trimmed, Forked},
		"a leader's copy, and older files":   {copyOfFiles, files(1, 5, same), trimmed, Accepted},
		"which accept that copy too":         {files(1, 5, same), copyOfFiles, trimmed, Accepted},
		"other files that come late":         {fromZooKeeper, files(1, 5, same), other, UnrelatedData},
		"older files that come late":         {fromZooKeeper, files(1, 5, same), same, Accepted},
		"a former leader's uncommitted tail": {fromEnsemble, hello(node.ImportedClusterID, z(10), nil), trimmed, Accepted},
		"the log is unreadable":              {standalone(z(9), 9), standalone(z(5), same), unreadable, Unreadable},
		"a late clone":                       {grown, standalone(z(9), same), same, Accepted},
		"a late fork":                        {grown, standalone(z(5), same), other, UnrelatedData},
		"a late original":                    {grown, standalone(z(10), same), trimmed, UnrelatedData},
		"which knows that too":               {standalone(z(10), same), grown, trimmed, UnrelatedData},
		"a backup and live data":             {backup, standalone(z(5), same), trimmed, UnrelatedData},
		"a copy of that backup":              {peermsg.Hello{SplitBrainInfo: backup.SplitBrainInfo}, standalone(z(5), same), trimmed, UnrelatedData},
		"a copy of another backup":           {hello("e", z(9), nil), peermsg.Hello{SplitBrainInfo: hello("", 5, imported).SplitBrainInfo}, trimmed, UnrelatedData},
		"a copy of the ensemble's own":       {grown, peermsg.Hello{SplitBrainInfo: hello("", z(5), imported).SplitBrainInfo}, trimmed, Accepted},
		"a backup of the original":           {grown, backup, trimmed, UnrelatedData},
		"the files that it once imported":    {grown, hello(node.ImportedClusterID, wire.MakeZxid(1, 4), nil), trimmed, Accepted},
		"grown, without a record yet":        {hello(node.ImportedClusterID, z(0), imported), standalone(z(0), trimmed), trimmed, Accepted},
	} {
		own := LocalState{Hello: c.own, MayIncludeStandaloneLog: func(wire.Zxid) bool { return true }, RecordHash: func(wire.Zxid) (uint64, error) {
			if c.hash == unreadable {
				return 0, errors.New("damaged")
			}
			return c.hash, nil
		}}
		own.ImportedTxnHash = func(wire.Zxid) uint64 { return c.hash }
		if got, err := CheckData(own, c.peer); got != c.want || (err == nil) != (got == Accepted) {
			t.Errorf("%s: CheckData = %d, %v; want %d", name, got, err, c.want)
		}
	}
}
