package wal

import (
	"errors"
	"math/rand"
	"reflect"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/persistence/internal/disktest"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// writeLog returns the directory of a closed log. Its records say that nothing is committed beyond begin.Committed.
func writeLog(t *testing.T, begin InitialState, entries []schema.Entry) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, Create(dir, disktest.NoSyncOptions(), begin))
	l, _ := mustOpenLog(t, dir, disktest.NoSyncOptions())
	require.NoError(t, errors.Join(l.SetPairID("ours"), l.Append(entries, begin.Committed), l.Close()))
	return dir
}

func rebuildMember(t *testing.T, plan *SalvagePlan) *Log {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, plan.Rebuild(dir, true))
	l, _ := mustOpenLog(t, dir, disktest.NoSyncOptions())
	return l
}

func entriesFrom(first wire.Zxid, n int) []schema.Entry {
	return disktest.RandomEntries(rand.New(rand.NewSource(1)), first, n, 20)
}

// An incomplete log that became intact could elect a leader that lacks acknowledged writes.
func TestSalvage_WithoutLossKeepsRecordsAndMetadata(t *testing.T) {
	t.Parallel()
	describe := func(l *Log) map[string]any {
		accepted, current := l.Epochs()
		imported, unverified := l.ImportStatus()
		return map[string]any{"accepted": accepted, "current": current, "imported": imported, "unverified": unverified,
			"intact": l.IsIntact(), "cluster": l.ClusterID(), "history": l.EpochHistory(), "emptied": l.WasEmptied(),
			"trimmed": l.TrimmedZxid(), "committed": l.CommittedZxid(), "records": disktest.Scan(t, l, l.TrimmedZxid()+1)}
	}
	for name, begin := range map[string]InitialState{
		"a standalone server": {Committed: 5},
		"a member": {Committed: 5, AcceptedEpoch: 3, CurrentEpoch: 2, ClusterID: "x", Integrity: LogIntact,
			History: peermsg.EpochHistory{{First: 2}}},
		"a member that has lost its log": {Committed: 5, AcceptedEpoch: 2, CurrentEpoch: 2, ClusterID: "x", Integrity: LogIncomplete, Emptied: true},
		"an import":                      {AcceptedEpoch: 1, Integrity: LogIntact, ImportState: ImportUnverified},
	} {
		begin.SnapshotZxid = 5
		dir := writeLog(t, begin, entriesFrom(6, 3))
		rebuilt := rebuildMember(t, PlanSalvage(dir, SalvagedSnapshot{Usable: true, Zxid: 5}, &Watermark{LastZxid: 8}))
		original, _ := mustOpenLog(t, dir, disktest.NoSyncOptions())
		if got, want := describe(rebuilt), describe(original); !reflect.DeepEqual(got, want) {
			t.Errorf("%s is rebuilt as %v, want %v", name, got, want)
		}
	}
}

func TestSalvage_ClaimsOnlyWhatTheFilesProve(t *testing.T) {
	t.Parallel()
	type verdict struct {
		from, recovered, logged, committed wire.Zxid
		nothingLost, wasEmpty              bool
	}
	missing := t.TempDir()
	whole := writeLog(t, InitialState{}, entriesFrom(1, 8))
	laterEpoch := writeLog(t, InitialState{}, entriesFrom(1<<32+1, 1))
	trimmed := writeLog(t, InitialState{SnapshotZxid: 5, Committed: 5}, entriesFrom(6, 3))
	ours := func(at wire.Zxid) SalvagedSnapshot { return SalvagedSnapshot{Usable: true, Zxid: at, PairID: "ours"} }
	damaged := SalvagedSnapshot{Zxid: 5}
	foreign := SalvagedSnapshot{Usable: true, Zxid: 5, PairID: "theirs"}
	for _, c := range []struct {
		name, dir string
		snapshot  SalvagedSnapshot
		watermark *Watermark
		want      verdict
	}{
		{"no log and no watermark", missing, damaged, nil, verdict{}},
		{"no log, and none was written", missing, damaged, &Watermark{}, verdict{nothingLost: true, wasEmpty: true}},
		{"no log, but one was written", missing, damaged, &Watermark{LastZxid: 8}, verdict{logged: 8}},
		{"only a snapshot", missing, ours(5), &Watermark{LastZxid: 8, Committed: 7}, verdict{from: 5, recovered: 5, logged: 8, committed: 7}},
		{"a log that replaces a damaged snapshot", whole, damaged, &Watermark{LastZxid: 8}, verdict{recovered: 8, logged: 8, nothingLost: true}},
		{"a log without a watermark", whole, ours(5), nil, verdict{from: 5, recovered: 8, logged: 8}},
		{"a stale watermark", whole, damaged, &Watermark{LastZxid: 7}, verdict{recovered: 8, logged: 8}},
		{"a lost tail", whole, damaged, &Watermark{LastZxid: 9}, verdict{recovered: 8, logged: 9}},
		{"a snapshot that the log does not continue", laterEpoch, ours(5), nil, verdict{recovered: 1<<32 + 1, logged: 1<<32 + 1}},
		{"a gap after the snapshot", trimmed, ours(3), &Watermark{LastZxid: 3}, verdict{from: 3, recovered: 3, logged: 8, committed: 5}},
		{"the snapshot of another log", trimmed, foreign, nil, verdict{logged: 8, committed: 5}},
	} {
		p := PlanSalvage(c.dir, c.snapshot, c.watermark)
		if got := (verdict{p.CheckpointZxid, p.LastRecoveredZxid, p.LastLoggedZxid, p.CommittedZxid, p.NothingLost, p.WasEmpty}); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestSalvage_MemberWithLostRecordsDoesNotOutvoteThoseThatHaveThem(t *testing.T) {
	t.Parallel()
	dir := writeLog(t, InitialState{AcceptedEpoch: 2, CurrentEpoch: 2, Integrity: LogIncomplete}, entriesFrom(wire.MakeZxid(1, 1), 3))
	l := rebuildMember(t, PlanSalvage(dir, SalvagedSnapshot{}, &Watermark{LastZxid: wire.MakeZxid(2, 9), AcceptedEpoch: 4, CurrentEpoch: 3}))
	if accepted, current := l.Epochs(); accepted != 4 || current != 1 || !l.IsIntact() {
		t.Errorf("epochs = %d, %d, intact = %t; want the accepted epoch 4, and a vote with the last record's epoch 1", accepted, current, l.IsIntact())
	}
}

func TestSalvage_ReadsTablesAndLeavesOutReplacedRecords(t *testing.T) {
	t.Parallel()
	dir, all := makeLog(t)
	l, _ := mustOpenLog(t, dir, disktest.NoSyncOptions())
	last := len(all) - 1
	all[last].Zxid = wire.MakeZxid(1, 1)
	require.NoError(t, errors.Join(l.TruncateAfter(all[last-1].Zxid), l.Append(all[last:], 0), l.Close()))
	rebuilt := rebuildMember(t, PlanSalvage(dir, SalvagedSnapshot{}, nil))
	if got := disktest.Scan(t, rebuilt, 0); !disktest.SameEntries(got, all) {
		t.Errorf("salvaged %d records up to %v, want %d up to %v", len(got), rebuilt.LastZxid(), len(all), all[last].Zxid)
	}
}

func TestSalvage_ReadsAllSegments(t *testing.T) {
	t.Parallel()
	dir, _, all := inSegments(t)
	plan := PlanSalvage(dir, SalvagedSnapshot{}, nil)
	if got := disktest.Scan(t, rebuildMember(t, plan), 0); !disktest.SameEntries(got, all) || plan.CommittedZxid != 199 {
		t.Errorf("salvaged %d records, committed up to %d; want 200 and 199", len(got), plan.CommittedZxid)
	}
}

func TestSalvage_KeepsTheLatestEpochs(t *testing.T) {
	t.Parallel()
	dir := writeLog(t, InitialState{}, entriesFrom(1, 3))
	l, _ := mustOpenLog(t, dir, disktest.NoSyncOptions())
	require.NoError(t, errors.Join(l.SetAcceptedEpoch(4), l.SetAcceptedEpoch(5), l.Close()))
	for _, place := range []string{"journal", "table"} {
		l = rebuildMember(t, PlanSalvage(dir, SalvagedSnapshot{}, &Watermark{LastZxid: 3, CurrentEpoch: 2}))
		if accepted, current := l.Epochs(); accepted != 5 || current != 2 {
			t.Errorf("epochs = %d, %d; want 5 from the %s, and 2 from the watermark", accepted, current, place)
		}
		l, _ = mustOpenLog(t, dir, disktest.NoSyncOptions()) // reopening makes LevelDB flush its journal to a table
		require.NoError(t, l.Close())
	}
}

func TestSalvage_InterruptedFirstSyncStaysIncompleteWithoutItsMetadata(t *testing.T) {
	t.Parallel()
	dir := writeLog(t, InitialState{}, entriesFrom(1, 3))
	if rebuildMember(t, PlanSalvage(dir, SalvagedSnapshot{}, &Watermark{LastZxid: 3, AcceptedEpoch: 1})).IsIntact() {
		t.Error("the log counts as intact, although it may have only a part of the leader's records")
	}
}
