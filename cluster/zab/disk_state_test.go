package zab

import (
	"reflect"
	"testing"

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
		if got := c.before.AfterSnapshot(c.want.LastZxid); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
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
		&peermsg.FollowerInfo{AcceptedEpoch: 4, ClusterID: "e", LogPosition: peermsg.LogPosition{CurrentEpoch: 3, LogIntact: true}})

	d.ResetEpochs() // keeps only the promise to follow no earlier leader
	wantEqual(t, "after a reset", joinWith(d), &peermsg.FollowerInfo{AcceptedEpoch: 4, LogPosition: peermsg.LogPosition{LostLog: true}})
	wantEqual(t, "history after a reset", d.History, nil)
}
