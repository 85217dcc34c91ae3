package wal

import (
	"io"
	"math/rand"
	"path/filepath"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/held"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// segmentedLog returns a committed log with the zxids 1 to 100, and the number of the segment to which each record was
// appended, by its zxid. The base database has the number 0.
func segmentedLog(t *testing.T) (l *Log, segmentOf []int) {
	t.Helper()
	disk := faultfs.New(1, nil)
	l, _ = mustOpenLog(t, "log", ldb.Options{Open: disk.Open, Files: disk, SegmentBytes: 4 << 10, WriteBuffer: 16 << 10})
	segmentOf = []int{0}
	for _, e := range disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 100, 250) {
		disktest.MustAppend(t, l, []schema.Entry{e}, e.Zxid)
		segmentOf = append(segmentOf, int(l.segments.newest().number))
	}
	if segmentOf[100] < 4 {
		t.Fatalf("%d segments, want at least 4", segmentOf[100])
	}
	return l, segmentOf
}

func TestLog_CountsTheSegmentsBetweenTwoRecords(t *testing.T) {
	l, segmentOf := segmentedLog(t)
	for to := range wire.Zxid(len(segmentOf)) {
		for from := range to + 1 {
			if got, want := l.SegmentsBetween(from, to), segmentOf[to]-segmentOf[from]; got != want {
				t.Fatalf("SegmentsBetween(%v, %v) = %d, want %d", from, to, got, want)
			}
		}
	}
}

func TestLog_KnowsTheOldestSegmentAfterEachTrim(t *testing.T) {
	l, segmentOf := segmentedLog(t)
	last := l.LastZxid()
	for below := wire.Zxid(1); below <= last; below++ {
		if err := l.Trim(below); err != nil {
			t.Fatal(err)
		}
		first := firstOf(l)
		for z := first; z <= last; z++ {
			isOldest := segmentOf[z] == segmentOf[first]
			followsRemovedSegment := segmentOf[z] > 0
			isFull := segmentOf[z] < segmentOf[last]
			if got, want := l.IsInOldestSegmentAfterTrim(z), isOldest && followsRemovedSegment && isFull; got != want {
				t.Fatalf("in a log that begins at %v, IsInOldestSegmentAfterTrim(%v) = %t, want %t", first, z, got, want)
			}
		}
	}
}

// A paused reader must not be able to fill the disk with the segments that it holds.
func TestLog_CanRevokeATrimmedJournalThatAReaderHolds(t *testing.T) {
	dir, o, all := inSegments(t)
	o.Deleted = new(held.Deleted)
	defer o.Deleted.Close()
	l, _ := mustOpenLog(t, dir, o)
	journals, err := filepath.Glob(filepath.Join(l.segments.list[1].dir, "*.log"))
	if err != nil || len(journals) != 1 {
		t.Fatalf("journals = %v, %v; want one", journals, err)
	}
	reader, err := held.Open(journals[0])
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := l.Trim(all[len(all)-2].Zxid); err != nil {
		t.Fatal(err)
	}
	if _, err := reader.ReadAt(make([]byte, 1), 0); err != nil {
		t.Errorf("reading the trimmed journal: %v", err)
	}
	o.Deleted.Revoke()
	if _, err := reader.ReadAt(make([]byte, 1), 0); err != io.EOF {
		t.Errorf("reading the revoked journal: %v, want EOF", err)
	}
}
