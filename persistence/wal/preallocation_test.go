package wal

import (
	"math/rand"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// smallSegments are the smallest segments for which records count as large from the same size on as in production.
const smallSegments = 16 * largeRecordBytes

// zerosAhead returns the number of preallocated bytes after the newest segment's last record.
func zerosAhead(l *Log) int64 {
	j := l.segments.newest().journal
	return j.disk.Size() - j.disk.ManifestSize() - j.length()
}

func TestPreallocation_FollowsTheSizeOfRecords(t *testing.T) {
	const limit = 4 << 20
	disk := faultfs.New(1, nil)
	l, _ := mustOpenLog(t, "log", ldb.Options{Open: disk.Open, Files: disk, SegmentBytes: limit})
	rnd := rand.New(rand.NewSource(1))
	add := func(size int) {
		disktest.MustAppend(t, l, disktest.RandomEntries(rnd, l.LastZxid()+1, 1, size), 0)
		if l.next != nil {
			<-l.next.done // an append that finds the next segment unfinished would cut its preallocation short
		}
	}
	for l.segments.newest().number < 3 {
		add(100)
		add(100_000)
		if l.segments.newest().journal != nil && zerosAhead(l) != 0 {
			t.Fatalf("%d zeros follow a large record, want none", zerosAhead(l))
		}
	}
	add(100)
	if n := zerosAhead(l); n > 1000 {
		t.Errorf("%d zeros follow one small record between large ones, want at most 1,000", n)
	}

	appends, extensions := 0, 0
	for ; l.segments.newest().number == 3; appends++ {
		before := l.segments.newest().bytes()
		add(10_000)
		if l.segments.newest().bytes() != before {
			extensions++
		}
	}
	if extensions > appends/40 {
		t.Errorf("%d of %d small appends after large ones have extended the file, want at most one in 40", extensions, appends)
	}
	if n := zerosAhead(l); n < limit-20_000 {
		t.Errorf("the segment after small records begins with %d zeros, want it filled", n)
	}
}

// TestPreallocation_SegmentWithoutZerosSurvivesPowerLoss cuts the power at each disk operation while large records
// fill a segment without zeros and begin the next, and while small ones then extend that.
func TestPreallocation_SegmentWithoutZerosSurvivesPowerLoss(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	const large, small = 200_000, 700
	sizes := []int{large, large, large, large, large, large, large, small, small, small, small, small, small, large, small, 3 * writePartBytes}
	torn := 0
	for op := 1; ; op++ {
		rnd := rand.New(rand.NewSource(int64(op)))
		disk := faultfs.New(int64(op), nil)
		l, _, err := Open("log", ldb.Options{Open: disk.Open, Files: disk, SegmentBytes: smallSegments})
		if err != nil {
			t.Fatal(err)
		}
		var sent []schema.Entry
		acked := 0
		for _, size := range sizes {
			sent = append(sent, disktest.RandomEntries(rnd, wire.Zxid(acked+1), 1, size)...)
			if l.Append(sent[acked:], 0) != nil {
				break
			}
			acked++
			if acked == 4 {
				if n := zerosAhead(l); n != 0 {
					t.Fatalf("the first segment has %d zeros, want none", n)
				}
				disk.CrashAtNthOp(op)
			}
		}
		crashed := disk.Crashed()
		_ = l.Close() // fails if the disk has crashed
		if !crashed {
			break
		}
		if disk, err = disk.AfterPowerLoss(); err != nil {
			t.Fatal(err)
		}
		l, found := mustOpenLog(t, "log", ldb.Options{Open: disk.Open, Files: disk, SegmentBytes: smallSegments})
		got := disktest.Scan(t, l, 0)
		if len(got) < acked || len(got) > len(sent) || !disktest.SameEntries(got, sent[:len(got)]) || found.Tail == ldb.TailCorrupt {
			t.Fatalf("after a power loss at operation %d: %d records and a %v tail, want the %d acknowledged ones", op, len(got), found.Tail, acked)
		}
		if found.Tail == ldb.TailTorn {
			torn++
		}
		disktest.MustAppend(t, l, disktest.RandomEntries(rnd, l.LastZxid()+1, 1, large), 0)
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if torn == 0 {
		t.Error("no power loss has torn a write")
	}
}

func TestAppend_BatchesThatAreWrittenInPartsReadBack(t *testing.T) {
	t.Parallel()
	rnd := rand.New(rand.NewSource(1))
	dir := t.TempDir()
	var sent []schema.Entry
	for range 2 {
		l, _ := mustOpenLog(t, dir, ldb.Options{SegmentBytes: smallSegments})
		for _, size := range []int{smallSegments, 100, writePartBytes / 3, 100, writePartBytes, 100} {
			batch := disktest.RandomEntries(rnd, l.LastZxid()+1, 4, size)
			disktest.MustAppend(t, l, batch, 0)
			sent = append(sent, batch...)
			if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, sent) {
				t.Fatalf("after records of %d bytes, the log's %d records are not the %d appended ones", size, len(got), len(sent))
			}
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
