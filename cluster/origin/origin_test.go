package origin

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

var importHistory = peermsg.EpochHistory{{First: 0, Number: 7}, {First: 2, Number: 7}}

func TestOf_TellsEachKindFromTheStoredFields(t *testing.T) {
	type position = peermsg.LogPosition
	byFile := Stored{CountsByFile: true}
	plain := position{LastZxid: 5, LogIntact: true}
	later := position{CurrentEpoch: 2, LastZxid: wire.MakeZxid(2, 5), LogIntact: true}
	for name, c := range map[string]struct {
		position position
		stored   Stored
		want     Kind
	}{
		"a new disk":                            {position{LostLog: true}, byFile, Empty},
		"a trusted new disk":                    {position{}, byFile, Empty},
		"an emptied disk that kept its epoch":   {position{CurrentEpoch: 1, LostLog: true}, byFile, Empty},
		"an empty log in an epoch":              {position{CurrentEpoch: 1}, byFile, Member},
		"an empty, intact log":                  {position{LogIntact: true}, byFile, Member},
		"an interrupted copy":                   {position{LastZxid: 5, LostLog: true}, byFile, Partial},
		"an import":                             {position{LastZxid: 5}, byFile, Imported},
		"a recovered disk":                      {position{LastZxid: 5}, Stored{RecoveryIsPending: true}, Recovered},
		"a recovered disk that has served":      {later, Stored{RecoveryIsPending: true}, Member},
		"plain standalone data":                 {plain, byFile, Standalone},
		"standalone data after an import":       {later, Stored{CountsByFile: true, History: importHistory}, Standalone},
		"a snapshot from an earlier release":    {later, byFile, Member},
		"standalone data under a leader's rule": {plain, Stored{}, Member},
		"a member that has run standalone":      {plain, Stored{AcceptedNoEpoch: true}, Standalone},
		"standalone data with a cluster id":     {plain, Stored{CountsByFile: true, ClusterID: "e"}, Member},
		"standalone data in a leader's epoch":   {position{CurrentEpoch: 1, LastZxid: 5, LogIntact: true}, Stored{CountsByFile: true, History: importHistory}, Member},
	} {
		if got := Of(c.position, c.stored).Kind; got != c.want {
			t.Errorf("%s: kind %d, want %d", name, got, c.want)
		}
	}
}

func TestFromHello_SeesStandaloneDataOnlyUntilALeaderChangesThem(t *testing.T) {
	last := wire.MakeZxid(2, 5)
	hello := func(change func(*peermsg.Hello)) Announced {
		h := peermsg.Hello{StaticMembership: true, StoredData: peermsg.DataSummary{LastZxid: last},
			SplitBrainInfo: &peermsg.SplitBrainInfo{EpochHistory: importHistory}}
		change(&h)
		return FromHello(h)
	}
	for name, c := range map[string]struct {
		change func(*peermsg.Hello)
		want   bool
	}{
		"standalone":         {func(*peermsg.Hello) {}, true},
		"an earlier release": {func(h *peermsg.Hello) { *h = peermsg.Hello{StoredData: peermsg.DataSummary{LastZxid: 5}} }, true},
		"empty":              {func(h *peermsg.Hello) { h.StoredData.LastZxid = 0 }, false},
		"an import":          {func(h *peermsg.Hello) { h.ClusterID = "zookeeper" }, false},
		"a provisional id":   {func(h *peermsg.Hello) { h.StoredData.ClusterID = "e" }, false},
		"stored rules":       {func(h *peermsg.Hello) { h.File.HasStoredRules = true }, false},
		"reconfigured":       {func(h *peermsg.Hello) { h.ConfigVersion = 1 }, false},
		"self-managed":       {func(h *peermsg.Hello) { h.StaticMembership = false }, false},
	} {
		if got := hello(c.change).IsStandalone(); got != c.want {
			t.Errorf("%s: standalone = %t, want %t", name, got, c.want)
		}
	}
	if got := hello(func(*peermsg.Hello) {}).At(peermsg.LogPosition{CurrentEpoch: 2, LastZxid: last + 1, LogIntact: true}); got.Kind != Member {
		t.Errorf("after a leader's record, the kind is %d, want Member", got.Kind)
	}
}

func TestFromHello_SeesAnImportOnlyUntilARecordFollowsIt(t *testing.T) {
	for name, c := range map[string]struct {
		announced, stored string
		last              wire.Zxid
		want              bool
	}{
		"an import":               {announced: "zookeeper", last: 5, want: true},
		"its first leader failed": {announced: "zookeeper", stored: "zookeeper-e", last: 5, want: true},
		"a record has followed":   {announced: "zookeeper", last: 6},
		"a member":                {announced: "e", stored: "e", last: 5},
		"a provisional id":        {stored: "e", last: 5},
	} {
		h := peermsg.Hello{ClusterID: c.announced, StoredData: peermsg.DataSummary{ClusterID: c.stored, LastZxid: 5}}
		if got := FromHello(h).IsImportAt(c.last); got != c.want {
			t.Errorf("%s: IsImportAt = %t, want %t", name, got, c.want)
		}
	}
}
