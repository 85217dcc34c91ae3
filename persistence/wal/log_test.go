package wal

import (
	"errors"
	"fmt"
	"math/rand"
	"slices"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

func mustOpenLog(t *testing.T, dir string, o ldb.Options) (*Log, Recovery) {
	t.Helper()
	l, r, err := Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l, r
}

// firstOf returns the zxid of the first record, 0 if there is none.
func firstOf(l *Log) wire.Zxid {
	if es, err := l.Read(l.TrimmedZxid()+1, 0); err == nil && len(es) > 0 {
		return es[0].Zxid
	}
	return 0
}

func TestLog_KeepsWhatWasAppended(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		rnd := rand.New(rand.NewSource(1))
		l, r := mustOpenLog(t, dir, o)
		if !r.Created || r.Records != 0 || firstOf(l) != 0 || l.LastZxid() != 0 || l.CommittedZxid() != 0 {
			t.Fatalf("recovery = %+v, want a newly created, empty log", r)
		}
		all := disktest.RandomEntries(rnd, wire.MakeZxid(1, 1), 100, 300)
		all = append(all, schema.Entry{Zxid: wire.MakeZxid(2, 1), Data: []byte{}})
		all = append(all, disktest.RandomEntries(rnd, wire.MakeZxid(7, 3), 50, 10)...)
		disktest.MustAppend(t, l, all[:1], 0)
		disktest.MustAppend(t, l, all[1:90], all[0].Zxid)
		disktest.MustAppend(t, l, all[90:], all[89].Zxid)
		disktest.MustAppend(t, l, nil, all[100].Zxid)
		check := func() {
			t.Helper()
			if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all) {
				t.Fatalf("scanned %d records, want the %d appended ones", len(got), len(all))
			}
			if got := disktest.Scan(t, l, all[100].Zxid); !disktest.SameEntries(got, all[100:]) {
				t.Fatalf("Scan from the middle returned %d records, want the last %d", len(got), len(all)-100)
			}
			if got := disktest.Scan(t, l, wire.MakeZxid(5, 0)); !disktest.SameEntries(got, all[101:]) {
				t.Fatalf("Scan from between two records returned %d records, want the last %d", len(got), len(all)-101)
			}
			if got := disktest.Scan(t, l, l.LastZxid()+1); len(got) != 0 {
				t.Fatalf("Scan after the end returned %d records, want 0", len(got))
			}
			if firstOf(l) != all[0].Zxid || l.LastZxid() != all[150].Zxid || l.CommittedZxid() != all[89].Zxid || l.RecordCount() != 151 {
				t.Fatalf("first = %s, last = %s, committed = %s, records = %d; want %s, %s, %s, 151",
					firstOf(l), l.LastZxid(), l.CommittedZxid(), l.RecordCount(), all[0].Zxid, all[150].Zxid, all[89].Zxid)
			}
		}
		check()
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		l, r = mustOpenLog(t, dir, o)
		check()
		if r.Created || r.Records != 151 || r.Tail != ldb.TailClean || r.LastZxid != l.LastZxid() || r.Bytes != l.Size() || r.Bytes < 30000 {
			t.Fatalf("got recovery %+v, want an existing log of 151 records with a clean tail", r)
		}
	})
}

func TestLog_RefusesEntriesOutOfOrder(t *testing.T) {
	l, _ := mustOpenLog(t, t.TempDir(), ldb.Options{})
	disktest.MustAppend(t, l, []schema.Entry{{Zxid: 5}}, 0)
	for _, es := range [][]schema.Entry{{{Zxid: 5}}, {{Zxid: 4}}, {{Zxid: 0}}, {{Zxid: 7}, {Zxid: 6}}, {{Zxid: 7}, {Zxid: 7}}} {
		if err := l.Append(es, 0); err == nil {
			t.Errorf("appended %v after zxid 5; want an error", es)
		}
	}
	if err := l.Err(); err != nil {
		t.Fatalf("append after a refused entry: %v", err)
	}
	disktest.MustAppend(t, l, []schema.Entry{{Zxid: 6}}, 0)
	if l.LastZxid() != 6 || l.RecordCount() != 2 {
		t.Fatalf("last zxid = %s with %d records, want 0x6 with 2", l.LastZxid(), l.RecordCount())
	}
}

func TestLog_TrimRemovesOldRecords(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		all := disktest.RandomEntries(rand.New(rand.NewSource(1)), 101, 2000, 50)
		l, _ := mustOpenLog(t, dir, o)
		disktest.MustAppend(t, l, all, 0)
		for _, below := range []wire.Zxid{0, 101, 102, 110, 110, 1400, 1399, 2100} {
			if err := l.Trim(below); err != nil {
				t.Fatal(err)
			}
			first := max(below, firstOf(l))
			if firstOf(l) != first || l.RecordCount() != uint64(2101-first) || l.LastZxid() != 2100 {
				t.Fatalf("after trim below %s: first = %s with %d records, want records %d to 2100", below, firstOf(l), l.RecordCount(), first)
			}
			if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all[first-101:]) {
				t.Fatalf("after trim below %s: scanned %d records, want %d", below, len(got), len(all[first-101:]))
			}
		}
		if err := l.Scan(2099, func(schema.Entry) error { return nil }); !errors.Is(err, diskerr.ErrLogTrimmed) {
			t.Fatalf("scanning trimmed records: %v, want ErrLogTrimmed", err)
		}
		if err := l.Trim(5000); err != nil {
			t.Fatal(err)
		}
		empty := func() {
			t.Helper()
			if firstOf(l) != 0 || l.LastZxid() != 0 || l.RecordCount() != 0 || len(disktest.Scan(t, l, 0)) != 0 || l.CommittedZxid() != 2100 {
				t.Fatalf("first = %s, last = %s, records = %d; want an empty log that keeps its committed zxid", firstOf(l), l.LastZxid(), l.RecordCount())
			}
		}
		empty()
		l.Close()
		l, _ = mustOpenLog(t, dir, o)
		empty()
		if err := l.Append([]schema.Entry{{Zxid: 2100}}, 0); err == nil {
			t.Fatal("appending a zxid that was already trimmed succeeded, want an error")
		}
		disktest.MustAppend(t, l, []schema.Entry{{Zxid: 2101, Data: []byte("x")}}, 0)
		l.Close()
		l, _ = mustOpenLog(t, dir, o)
		if got := disktest.Scan(t, l, 2101); len(got) != 1 || firstOf(l) != 2101 || l.RecordCount() != 1 {
			t.Fatalf("after an append to an emptied log: got %v, want only the record 2101", got)
		}
	})
}

func TestLog_TruncateRemovesOnlyUncommittedRecords(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		all := disktest.RandomEntries(rand.New(rand.NewSource(1)), wire.MakeZxid(1, 1), 100, 50)
		l, _ := mustOpenLog(t, dir, o)
		disktest.MustAppend(t, l, all[:50], 0)
		disktest.MustAppend(t, l, all[50:], all[19].Zxid)
		if err := l.TruncateAfter(all[18].Zxid); err == nil {
			t.Fatal("truncating a committed record succeeded, want an error")
		}
		if err := l.TruncateAfter(all[99].Zxid); err != nil || l.RecordCount() != 100 {
			t.Fatalf("TruncateAfter the last record = %v with %d records left, want nil and 100", err, l.RecordCount())
		}
		if err := l.TruncateAfter(all[39].Zxid); err != nil {
			t.Fatal(err)
		}
		more := disktest.RandomEntries(rand.New(rand.NewSource(2)), wire.MakeZxid(2, 1), 10, 20)
		disktest.MustAppend(t, l, more, 0)
		want := slices.Concat(all[:40], more)
		l.Close()
		l, _ = mustOpenLog(t, dir, o)
		if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, want) || l.RecordCount() != 50 || l.CommittedZxid() != all[19].Zxid {
			t.Fatalf("got %d records, committed zxid %s; want 50, %s", len(got), l.CommittedZxid(), all[19].Zxid)
		}
		if err := l.Trim(all[30].Zxid); err != nil {
			t.Fatal(err)
		}
		// Truncating at the last trimmed zxid removes all remaining records.
		if err := l.TruncateAfter(all[29].Zxid); err != nil || firstOf(l) != 0 || l.LastZxid() != 0 || l.RecordCount() != 0 {
			t.Fatalf("after truncating all records: %v, first = %s, last = %s; want an empty log", err, firstOf(l), l.LastZxid())
		}
		disktest.MustAppend(t, l, all[30:32], 0)
		if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all[30:32]) {
			t.Fatalf("got %d records, want the 2 appended after the truncation", len(got))
		}
	})
}

func TestLog_MetadataSurviveReopening(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		l, _ := mustOpenLog(t, dir, o)
		if err := errors.Join(l.SetAcceptedEpoch(3), l.SetCurrentEpoch(2), l.SetClusterID("c0ffee"), l.SetCommitted(17),
			l.SetCommitted(16)); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if a, c := l.Epochs(); a != 3 || c != 2 || l.ClusterID() != "c0ffee" || l.CommittedZxid() != 17 {
				t.Fatalf("epochs = %d, %d, cluster id = %q, committed = %s; want 3, 2, \"c0ffee\", 0x11", a, c, l.ClusterID(), l.CommittedZxid())
			}
			l.Close()
			l, _ = mustOpenLog(t, dir, o)
		}
	})
}

func TestLog_RefusesSnapshotOutsideItsRange(t *testing.T) {
	l, _ := mustOpenLog(t, t.TempDir(), ldb.Options{})
	disktest.MustAppend(t, l, disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 100, 1), 0)
	if err := l.Trim(50); err != nil {
		t.Fatal(err)
	}
	for applied, want := range map[wire.Zxid]error{48: diskerr.ErrDamaged, 49: nil, 50: nil, 100: nil, 101: diskerr.ErrDamaged} {
		if err := l.CheckSnapshotZxid(applied); !errors.Is(err, want) {
			t.Errorf("CheckSnapshotZxid(%s) = %v, want ErrDamaged only outside the log's range", applied, err)
		}
	}
}

func TestLog_OperationsFailAfterClose(t *testing.T) {
	l, _ := mustOpenLog(t, t.TempDir(), ldb.Options{})
	disktest.MustAppend(t, l, disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 10, 1), 0)
	scanning, closed := make(chan bool), make(chan error)
	go func() {
		<-scanning
		closed <- l.Close()
	}()
	err := l.Scan(0, func(e schema.Entry) error {
		if e.Zxid == 1 {
			scanning <- true
		}
		for l.Append([]schema.Entry{{Zxid: l.LastZxid() + 1}}, 0) == nil { // until Close has begun
		}
		return nil
	})
	if !errors.Is(err, diskerr.ErrClosed) {
		t.Errorf("scan during Close: %v; want ErrClosed", err)
	}
	if err := <-closed; err != nil {
		t.Errorf("close: %v", err)
	}
	for name, f := range map[string]func() error{
		"append":    func() error { return l.Append([]schema.Entry{{Zxid: 1 << 40}}, 0) },
		"scan":      func() error { return l.Scan(0, nil) },
		"trim":      func() error { return l.Trim(5) },
		"truncate":  func() error { return l.TruncateAfter(5) },
		"epoch":     func() error { return l.SetAcceptedEpoch(5) },
		"committed": func() error { return l.SetCommitted(1 << 50) },
		"close":     func() error { return l.Close() },
	} {
		if err := f(); !errors.Is(err, diskerr.ErrClosed) {
			t.Errorf("%s after close: %v; want ErrClosed", name, err)
		}
	}
}

// TestLog_TrimAndScanRunDuringAppend runs Trim and Scan during Append. Segments are smaller than the write buffer, so
// that none is closed while LevelDB flushes it. LevelDB would then close a channel during a send, which the race
// detector reports.
func TestLog_TrimAndScanRunDuringAppend(t *testing.T) {
	t.Parallel()
	disk := faultfs.New(1, nil)
	l, _ := mustOpenLog(t, "log", ldb.Options{Open: disk.Open, Files: disk, WriteBuffer: 64 << 10, SegmentBytes: 32 << 10})
	rnd := rand.New(rand.NewSource(1))
	const last = 20000
	done := make(chan error, 2)
	go func() {
		for l.LastZxid() < last {
			if err := l.Trim(l.LastZxid() - min(l.LastZxid(), 1000)); err != nil {
				done <- err
				return
			}
		}
		done <- nil
	}()
	go func() {
		for l.LastZxid() < last {
			if err := l.Scan(0, func(schema.Entry) error { return nil }); err != nil {
				done <- err
				return
			}
		}
		done <- nil
	}()
	for z := wire.Zxid(1); z <= last; {
		es := disktest.RandomEntries(rnd, z, 1+rnd.Intn(20), 100)
		disktest.MustAppend(t, l, es, z-1)
		z += wire.Zxid(len(es))
	}
	for range 2 {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	if err := l.Scan(0, func(schema.Entry) error { return nil }); err != nil {
		t.Error(err)
	}
}

func ExampleLog() {
	l, _, err := Open("log", ldb.Options{Open: faultfs.New(1, nil).Open})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer l.Close()
	err = l.Append([]schema.Entry{{Zxid: wire.MakeZxid(1, 1), Data: []byte("one")}, {Zxid: wire.MakeZxid(1, 2), Data: []byte("two")}}, 0)
	if err != nil {
		fmt.Println(err)
		return
	}
	err = l.Scan(0, func(e schema.Entry) error {
		fmt.Printf("%s %s\n", e.Zxid, e.Data)
		return nil
	})
	if err != nil {
		fmt.Println(err)
	}
	// Output:
	// 0x100000001 one
	// 0x100000002 two
}

func TestLog_StoresAnEntryWithASharedBodyLikeAWholeOne(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		l, _ := mustOpenLog(t, dir, o)
		var whole []schema.Entry
		for i, e := range disktest.RandomEntries(rand.New(rand.NewSource(1)), wire.MakeZxid(1, 1), 20, 300_000) {
			cut := min(7*i, len(e.Data))
			disktest.MustAppend(t, l, []schema.Entry{{Zxid: e.Zxid, Data: e.Data[:cut], SharedBody: e.Data[cut:]}}, 0)
			whole = append(whole, e)
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		l, _ = mustOpenLog(t, dir, o)
		if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, whole) {
			t.Errorf("the %d records of the log differ from the %d appended ones", len(got), len(whole))
		}
	})
}
