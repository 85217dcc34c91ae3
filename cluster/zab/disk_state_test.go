package zab

import (
	"reflect"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestDiskState_LogCountsAsLostUnlessKnownToBeComplete(t *testing.T) {
	for name, c := range map[string]struct {
		disk         DiskState
		intact, lost bool
	}{
		"wiped":                   {lost: true},
		"damaged":                 {disk: DiskState{CurrentEpoch: 1, LastZxid: 5}, lost: true},
		"intact":                  {disk: DiskState{LastZxid: 5, LogIntact: true}, intact: true},
		"imported":                {disk: DiskState{LastZxid: 5, LogIntact: true, Imported: true}},
		"empty, in an epoch":      {disk: DiskState{CurrentEpoch: 1}},
		"trusted by the operator": {disk: DiskState{TrustEmptyServers: true}},
	} {
		var p Position
		if p.Load(c.disk); p.LogIntact != c.intact || p.LostLog != c.lost {
			t.Errorf("%s: LogIntact = %v, LostLog = %v; want %v, %v", name, p.LogIntact, p.LostLog, c.intact, c.lost)
		}
	}
}

func TestDiskState_StaysIntactOnlyIfTheSnapshotCoversTheLog(t *testing.T) {
	intact := DiskState{CurrentEpoch: 2, LastZxid: 5, ClusterID: "e", LogIntact: true}
	for name, c := range map[string]struct{ before, want DiskState }{
		"at the end of the log": {intact, intact},
		"below the end":         {intact, DiskState{CurrentEpoch: 2, LastZxid: 4, ClusterID: "e"}},
		"empty snapshot":        {intact, DiskState{AcceptedEpoch: 2, ClusterID: "e"}},
		"wiped":                 {DiskState{}, DiskState{LastZxid: 5}},
		"empty, in an epoch":    {DiskState{CurrentEpoch: 2, ClusterID: "e"}, DiskState{CurrentEpoch: 2, LogIntact: true}},
	} {
		if got := c.before.AfterSnapshot(c.want.LastZxid, nil); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// A leader of release 0.10.0 cannot compare a clone's log, so the clone takes its snapshot, which may be much older.
func TestDiskState_LateCloneStaysIntactOnceAQuorumHasTheStandaloneRecords(t *testing.T) {
	importedAs := func(number uint64) peermsg.EpochHistory {
		return peermsg.EpochHistory{{Number: number}, {First: 2, Number: number}}
	}
	// ledFrom returns the history after one tenure for each zxid, which continues from that zxid.
	ledFrom := func(h peermsg.EpochHistory, lasts ...wire.Zxid) peermsg.EpochHistory {
		for i, last := range lasts {
			h = h.AppendAfter(last, peermsg.LeaderTenure{First: wire.Epoch(3 + i), Number: uint64(100 + i)})
		}
		return h
	}
	imported, z := importedAs(7), wire.MakeZxid
	established := ledFrom(imported, z(2, 9), z(3, 1))
	for name, c := range map[string]struct {
		change   func(*DiskState)
		leaders  peermsg.EpochHistory
		isIntact bool
	}{
		"the ensemble has written":       {leaders: established, isIntact: true},
		"the clone is identical":         {leaders: ledFrom(imported, z(2, 5), z(3, 1)), isIntact: true},
		"a later election has failed":    {leaders: ledFrom(imported, z(2, 9), z(3, 1), z(3, 1)), isIntact: true},
		"the first leader":               {leaders: ledFrom(imported, z(2, 9))},
		"the first leader has failed":    {leaders: ledFrom(imported, z(2, 9), z(2, 9))},
		"the leader sends no history":    {},
		"the ensemble lacks its records": {leaders: ledFrom(imported, z(2, 4), z(3, 1))},
		"another import":                 {leaders: ledFrom(importedAs(8), z(2, 9), z(3, 1))},
		"it has a cluster id":            {leaders: established, change: func(d *DiskState) { d.ClusterID = "e" }},
		"it has entered an epoch":        {leaders: established, change: func(d *DiskState) { d.CurrentEpoch = 3 }},
		"it has a leader's record":       {leaders: established, change: func(d *DiskState) { d.LastZxid = z(3, 1) }},
		"neither has an import":          {leaders: ledFrom(nil, z(2, 9), z(3, 1)), change: func(d *DiskState) { d.History = nil }},
		"it has lost records":            {leaders: established, change: func(d *DiskState) { d.LogIntact = false }},
		"it has been restored":           {leaders: established, change: func(d *DiskState) { d.Imported = true }},
	} {
		clone := DiskState{CurrentEpoch: 2, LastZxid: z(2, 5), History: imported, LogIntact: true}
		if c.change != nil {
			c.change(&clone)
		}
		if got := clone.AfterSnapshot(z(2, 0), c.leaders).LogIntact; got != c.isIntact {
			t.Errorf("%s: LogIntact = %t, want %t", name, got, c.isIntact)
		}
	}
}

func TestDiskState_OnlyAnEmptyServerOfAnotherClusterIsNewerThanData(t *testing.T) {
	for _, c := range []struct {
		disk  DiskState
		other string
		want  bool
	}{
		{DiskState{}, "", true},
		{DiskState{ClusterID: "a"}, "b", true},
		{DiskState{ClusterID: "a"}, "a", false},
		{DiskState{ClusterID: "a", LastZxid: 1}, "b", false},
	} {
		if got := c.disk.IsNewerThanDataOf(c.other); got != c.want {
			t.Errorf("%+v: IsNewerThanDataOf(%q) = %v, want %v", c.disk, c.other, got, c.want)
		}
	}
}

func TestDiskState_DecidesWhatALearnerTellsItsLeader(t *testing.T) {
	joinWith := func(d DiskState) *peermsg.FollowerInfo {
		var p Position
		p.Load(d)
		return wantSent[*peermsg.FollowerInfo](t, NewFollower(FollowerOptions{Leader: 1}, p, nil).Step(Start{}, nil), 1, true)
	}
	d := DiskState{AcceptedEpoch: 4, CurrentEpoch: 3, ClusterID: "e", LogIntact: true, History: peermsg.EpochHistory{{First: 3, Number: 7}}}
	wantEqual(t, "as stored", joinWith(d),
		&peermsg.FollowerInfo{AcceptedEpoch: 4, ClusterID: "e", CurrentEpoch: 3, LogIntact: true})

	d.ResetEpochs() // keeps only the promise to follow no earlier leader
	wantEqual(t, "after a reset", joinWith(d), &peermsg.FollowerInfo{AcceptedEpoch: 4, LostLog: true})
	wantEqual(t, "history after a reset", d.History, nil)
}
