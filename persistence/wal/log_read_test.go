package wal

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestLog_ReadReturnsRecordsUpToSizeLimit(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		rnd := rand.New(rand.NewSource(1))
		l, _ := mustOpenLog(t, dir, o)
		if es, err := l.Read(1, 100); err != nil || len(es) != 0 {
			t.Fatalf("Read of an empty log = %d records, %v; want none", len(es), err)
		}
		all := slices.Concat(disktest.RandomEntries(rnd, wire.MakeZxid(1, 1), 500, 100), disktest.RandomEntries(rnd, wire.MakeZxid(3, 1), 10, 5000))
		disktest.MustAppend(t, l, all, 0)
		for _, maxBytes := range []int{-1, 0, 1, 300, 10000, math.MaxInt} {
			next := 0
			for from := wire.Zxid(0); next < len(all); from = all[next-1].Zxid + 1 {
				es, err := l.Read(from, maxBytes)
				if err != nil || len(es) == 0 || next+len(es) > len(all) || !disktest.SameEntries(es, all[next:next+len(es)]) {
					t.Fatalf("Read(%s, %d) = %d records, %v; want the next appended records", from, maxBytes, len(es), err)
				}
				if size := len(es) * (len(es[0].Data) + recordHeader + recordKeyLen); len(es) > 1 && size-10000 > maxBytes {
					t.Fatalf("read %d bytes, want %d", size, maxBytes)
				}
				next += len(es)
			}
		}
		for _, from := range []wire.Zxid{l.LastZxid() + 1, math.MaxUint64} {
			if es, err := l.Read(from, 100); err != nil || len(es) != 0 {
				t.Errorf("Read after the last record = %d records, %v; want none", len(es), err)
			}
		}
		if es, err := l.Read(wire.MakeZxid(2, 0), 1); err != nil || es[0].Zxid != wire.MakeZxid(3, 1) {
			t.Errorf("Read from a zxid between two records did not start at the next record: error %v", err)
		}
		if err := l.Trim(all[100].Zxid); err != nil {
			t.Fatal(err)
		}
		if l.TrimmedZxid() != all[99].Zxid {
			t.Errorf("trimmed zxid = %s, want %s", l.TrimmedZxid(), all[99].Zxid)
		}
		for _, from := range []wire.Zxid{0, all[99].Zxid} {
			if _, err := l.Read(from, 100); !errors.Is(err, diskerr.ErrLogTrimmed) {
				t.Errorf("reading trimmed records: %v, want ErrLogTrimmed", err)
			}
		}
		if es, err := l.Read(all[100].Zxid, 1); err != nil || es[0].Zxid != all[100].Zxid {
			t.Errorf("reading the first untrimmed record: %v, want zxid %s", err, all[100].Zxid)
		}
		l.Close()
		if _, err := l.Read(all[100].Zxid, 1); !errors.Is(err, diskerr.ErrClosed) {
			t.Errorf("read after close: %v; want ErrClosed", err)
		}
	})
}

// TestLog_ReadDetectsMissingRecords checks that Read notices a missing record: before the first that it
// returns, between two, and at the end.
func TestLog_ReadDetectsMissingRecords(t *testing.T) {
	for _, lost := range []wire.Zxid{10, 15, 20} {
		l, _ := mustOpenLog(t, t.TempDir(), disktest.NoSyncOptions())
		disktest.MustAppend(t, l, disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 20, 10), 0)
		if err := l.db.LevelDB.Delete(recordKey(lost), nil); err != nil {
			t.Fatal(err)
		}
		if _, err := l.Read(10, 1<<20); !errors.Is(err, diskerr.ErrDamaged) {
			t.Errorf("without %s: %v; want ErrDamaged", lost, err)
		}
		if es, err := l.Read(1, 9*(10+recordHeader+recordKeyLen)); err != nil || len(es) != 9 {
			t.Errorf("read before the missing record %s = %d records, %v; want 9", lost, len(es), err)
		}
	}
}

func TestLog_EpochEndsListsLastZxidPerEpoch(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		rnd := rand.New(rand.NewSource(1))
		l, _ := mustOpenLog(t, dir, o)
		if ends, err := l.LastZxidPerEpoch(0); err != nil || len(ends) != 0 {
			t.Fatalf("EpochEnds of an empty log = %v, %v; want none", ends, err)
		}
		var all []schema.Entry
		for e := wire.Epoch(1); e < 200; e += wire.Epoch(1 + rnd.Intn(3)) {
			es := disktest.RandomEntries(rnd, wire.MakeZxid(e, uint32(rnd.Intn(3))), 1+rnd.Intn(60), 20)
			disktest.MustAppend(t, l, es, 0)
			all = append(all, es...)
		}
		check := func(above wire.Zxid, left []schema.Entry) {
			t.Helper()
			i, _ := slices.BinarySearchFunc(left, above+1, func(e schema.Entry, z wire.Zxid) int {
				if e.Zxid < z {
					return -1
				}
				return int(min(e.Zxid-z, 1))
			})
			want := disktest.EpochEnds(left[i:])
			want = want[:min(len(want), MaxListedEpochs)]
			if got, err := l.LastZxidPerEpoch(above); err != nil || !slices.Equal(got, want) {
				t.Fatalf("epoch ends above %s = %v, want %v; error: %v", above, got, want, err)
			}
		}
		check(0, all)
		for range servertest.Rounds(10, 50) {
			check(all[rnd.Intn(len(all))].Zxid-wire.Zxid(rnd.Intn(2)), all)
		}
		check(l.LastZxid(), all)
		if ends, err := l.LastZxidPerEpoch(math.MaxUint64); err != nil || len(ends) != 0 {
			t.Errorf("epoch ends above the last zxid = %v, %v; want none", ends, err)
		}
		if err := l.Trim(all[len(all)-30].Zxid); err != nil {
			t.Fatal(err)
		}
		for all[0].Zxid <= l.TrimmedZxid() {
			all = all[1:]
		}
		if len(all) > 30+60 { // Trim removes whole segments, so up to one segment's worth of older records may remain
			t.Errorf("%d records remain after the trim, want at most 90", len(all))
		}
		check(0, all)
	})
}

func TestLog_PinPreventsTrim(t *testing.T) {
	l, _ := mustOpenLog(t, t.TempDir(), disktest.NoSyncOptions())
	disktest.MustAppend(t, l, disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 100, 10), 100)
	one, two := l.PinAgainstTrim(30), l.PinAgainstTrim(20)
	for _, c := range []struct {
		release func()
		low     wire.Zxid
	}{{nil, 20}, {two, 30}, {two, 30}, {one, 79}} {
		if c.release != nil {
			c.release()
		}
		if err := l.Trim(80); err != nil || l.TrimmedZxid() != c.low {
			t.Errorf("trimmed to %s, want %s: %v", l.TrimmedZxid(), c.low, err)
		}
	}
	l.PinAgainstTrim(math.MaxUint64)
	if err := l.Trim(90); err != nil || l.TrimmedZxid() != 89 {
		t.Errorf("trimmed zxid = %s, %v; want 0x59", l.TrimmedZxid(), err)
	}
}

// TestLog_ReadIsConsistentDuringAppendTruncateAndTrim runs Read during appends, truncations and trims of a log in
// segments. It has to return the records as they were at some moment, and must not report damage.
func TestLog_ReadIsConsistentDuringAppendTruncateAndTrim(t *testing.T) {
	t.Parallel()
	disk := faultfs.New(1, nil)
	o := ldb.Options{Open: disk.Open, Files: disk, WriteBuffer: 16 << 10, SegmentBytes: 8 << 10}
	l, _ := mustOpenLog(t, "log", o)
	const last = 6000
	done := make(chan error, 3)
	readers := func(f func() error) {
		go func() {
			for l.CommittedZxid() < last-50 {
				if err := f(); err != nil && !errors.Is(err, diskerr.ErrLogTrimmed) {
					done <- err
					return
				}
			}
			done <- nil
		}()
	}
	at := wire.Zxid(1)
	readers(func() error {
		es, err := l.Read(at, 2000)
		for i, e := range es {
			if !bytes.HasPrefix(e.Data, encodeZxid(e.Zxid)) || i > 0 && e.Zxid != es[i-1].Zxid+1 {
				return fmt.Errorf("record %s differs from what was appended", e.Zxid)
			}
		}
		at = l.CommittedZxid() + 1
		if len(es) > 0 {
			at = es[len(es)-1].Zxid + 1
		}
		if errors.Is(err, diskerr.ErrLogTrimmed) {
			at = l.TrimmedZxid() + 1
		}
		return err
	})
	readers(func() error { _, err := l.LastZxidPerEpoch(l.TrimmedZxid()); return err })
	readers(func() error { return l.Trim(max(l.CommittedZxid(), 300) - 300) })
	rnd := rand.New(rand.NewSource(1))
	for z := wire.Zxid(1); z <= last; {
		es := disktest.RandomEntries(rnd, z, 1+rnd.Intn(20), 50)
		for i := range es {
			copy(es[i].Data, encodeZxid(es[i].Zxid))
		}
		disktest.MustAppend(t, l, es, z-min(z, 40))
		z += wire.Zxid(len(es))
		if rnd.Intn(5) == 0 {
			z = l.CommittedZxid() + (z-l.CommittedZxid())/2
			if err := l.TruncateAfter(z - 1); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range 3 {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	if l.segments.next < 10 {
		t.Errorf("the log has used %d segments, want at least 10", l.segments.next)
	}
	l.Close()
	l, _ = mustOpenLog(t, "log", o)
	if es := disktest.Scan(t, l, 0); len(es) == 0 || es[0].Zxid != firstOf(l) || es[len(es)-1].Zxid != l.LastZxid() {
		t.Errorf("scanned %d records, want all from the log's first zxid to its last", len(es))
	}
	counts(t, disk, l)
}

// TestLog_AppendsAfterTruncation appends other records after truncations, also after the log was
// opened again.
func TestLog_AppendsAfterTruncation(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		l, _ := mustOpenLog(t, dir, o)
		old := disktest.RandomEntries(rand.New(rand.NewSource(1)), wire.MakeZxid(1, 1), 50, 30)
		disktest.MustAppend(t, l, old, old[9].Zxid)
		if err := l.SetCommitted(old[19].Zxid); err != nil {
			t.Fatal(err)
		}
		reopen := func() {
			t.Helper()
			l.Close()
			l, _ = mustOpenLog(t, dir, o)
			if l.CommittedZxid() != old[19].Zxid {
				t.Fatalf("committed %s, want %s", l.CommittedZxid(), old[19].Zxid)
			}
		}
		reopen()
		err := l.TruncateAfter(old[18].Zxid)
		if err == nil || !strings.Contains(err.Error(), old[18].Zxid.String()) || !strings.Contains(err.Error(), old[19].Zxid.String()) {
			t.Fatalf("truncating committed records = %v, want an error that names both zxids", err)
		}
		for i, after := range []int{39, 29, 19} {
			if err := l.TruncateAfter(old[after].Zxid); err != nil {
				t.Fatal(err)
			}
			if i == 1 {
				reopen()
			}
			other := disktest.RandomEntries(rand.New(rand.NewSource(int64(after))), old[after].Zxid+1, 5, 30)
			disktest.MustAppend(t, l, other, 0)
			if i == 2 {
				reopen()
			}
			if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, slices.Concat(old[:after+1], other)) || l.LastZxid() != other[4].Zxid {
				t.Fatalf("got %d records up to %s, want the records before the truncation followed by the new ones", len(got), l.LastZxid())
			}
			if err := l.TruncateAfter(old[after].Zxid); err != nil || l.LastZxid() != old[after].Zxid {
				t.Fatalf("last zxid after the truncation = %s, %v; want %s", l.LastZxid(), err, old[after].Zxid)
			}
		}
	})
}
