package node

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestClusterID_IsProvisionalUntilTheLogHasARecordOfAnEnteredEpoch(t *testing.T) {
	syncedAfter := func(id string, last wire.Zxid) LocalState {
		history := peermsg.EpochHistory{}.AppendAfter(last, peermsg.LeaderTenure{First: 3, Number: 9})
		return LocalState{StoredClusterID: id, CurrentEpoch: 2, LastZxid: z(3, 1), History: history}
	}
	for name, c := range map[string]struct {
		state LocalState
		want  string
	}{
		"a member":             {LocalState{StoredClusterID: "e", CurrentEpoch: 1, LastZxid: z(1, 1)}, "e"},
		"an empty log":         {LocalState{StoredClusterID: "e", CurrentEpoch: 1}, ""},
		"an epoch not entered": {LocalState{StoredClusterID: "e", CurrentEpoch: 1, LastZxid: z(2, 1)}, ""},
		"an interrupted sync":  {syncedAfter("e", z(1, 7)), "e"},
		"an abandoned id":      {syncedAfter("e", 0), ""},
		"no epoch entered yet": {LocalState{StoredClusterID: "e", LastZxid: z(3, 1), History: syncedAfter("e", 5).History}, ""},
		"only imported before": {syncedAfter("zookeeper-e", z(1, 7)), ""},
		"written since import": {syncedAfter("zookeeper-e", z(2, 7)), "zookeeper-e"},
		"imported data":        {LocalState{StoredClusterID: "e", CurrentEpoch: 1, LastZxid: z(1, 1), Imported: true}, ImportedClusterID},
	} {
		if got := c.state.ClusterID(); got != c.want {
			t.Errorf("%s: cluster id = %q, want %q", name, got, c.want)
		}
	}
}

func TestSameCluster_SeparatesEnsemblesAndAdmitsImportedData(t *testing.T) {
	const begunByImport = ImportedClusterID + "-1"
	for ids, want := range map[[2]string]bool{
		{"a", "a"}: true, {"a", ""}: true, {"a", "b"}: false,
		{ImportedClusterID, begunByImport}: true, {ImportedClusterID, "a"}: false,
		{begunByImport, ImportedClusterID + "-2"}: false, {begunByImport, "a"}: false,
	} {
		if a, b := SameCluster(ids[0], ids[1]), SameCluster(ids[1], ids[0]); a != want || b != want {
			t.Errorf("%q: %t and, reversed, %t; want %t", ids, a, b, want)
		}
	}
}

func TestHaveUnrelatedData_ProtectsAServerThatTheEnsembleHasBootstrappedWithout(t *testing.T) {
	stored := func(last wire.Zxid, cluster string) (h peermsg.Hello) {
		h.StoredData.LastZxid = last
		h.StoredData.ClusterID = cluster
		return h
	}
	includesUpTo5 := func(last wire.Zxid) bool { return last != 0 && last <= 5 }
	for name, c := range map[string]struct {
		own   string
		hello peermsg.Hello
		want  bool
	}{
		"another member":                 {"a", peermsg.Hello{ClusterID: "a"}, false},
		"another ensemble":               {"a", peermsg.Hello{ClusterID: "b"}, true},
		"this server is empty":           {"", peermsg.Hello{ClusterID: "b"}, false},
		"the other is empty":             {"a", stored(0, ""), false},
		"both have imported data":        {ImportedClusterID + "-1", peermsg.Hello{ClusterID: ImportedClusterID}, false},
		"only this one has":              {ImportedClusterID, peermsg.Hello{ClusterID: "b"}, true},
		"only the other has":             {"a", peermsg.Hello{ClusterID: ImportedClusterID}, true},
		"the log that this one began as": {"a", stored(5, ""), false},
		"a longer standalone log":        {"a", stored(6, ""), true},
		"a provisional id":               {"a", stored(6, "b"), false},
	} {
		if got := HaveUnrelatedData(c.own, c.hello, includesUpTo5); got != c.want {
			t.Errorf("%s: unrelated = %t, want %t", name, got, c.want)
		}
	}
}

func TestMayIncludeStandaloneLog_NeedsItsLastRecordOrATrimmedLog(t *testing.T) {
	for name, c := range map[string]struct {
		trimmed wire.Zxid
		ends    []wire.Zxid
		want    bool
	}{
		"the log has the record":     {0, []wire.Zxid{z(1, 9), 5}, true},
		"it ends earlier":            {0, []wire.Zxid{z(1, 9), 4}, false},
		"it has only later epochs":   {0, []wire.Zxid{z(1, 9)}, false},
		"the record has been purged": {5, []wire.Zxid{z(1, 9)}, true},
		"its epoch has been purged":  {z(1, 2), []wire.Zxid{z(1, 9)}, true},
	} {
		if got := MayIncludeStandaloneLog(c.trimmed, c.ends, 5); got != c.want {
			t.Errorf("%s: may include = %t, want %t", name, got, c.want)
		}
	}
}

func TestSetImported_LastsUntilTheFirstRecordAfterTheImport(t *testing.T) {
	for name, c := range map[string]struct {
		clusterID         string
		last              wire.Zxid
		logImported, want bool
	}{
		"before the first leader": {"", 5, true, true},
		"before the first record": {"zookeeper-a", 5, false, true},
		"after it":                {"zookeeper-a", z(1, 1), false, false},
		"another ensemble's data": {"a", 5, false, false},
	} {
		s := LocalState{StoredClusterID: c.clusterID, CurrentEpoch: 1, LastZxid: c.last, Imported: true}
		if s.SetImported(c.logImported, 5); s.Imported != c.want {
			t.Errorf("%s: imported = %t, want %t", name, s.Imported, c.want)
		}
	}
}
