package wal

import (
	"errors"
	"math/rand"
	"slices"
	"testing"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// withJournalWriter opens a log whose newest segment is written by a journalWriter. The segment has many blocks,
// records that span blocks, and two epoch ends.
func withJournalWriter(t *testing.T) (l *Log, o ldb.Options, all []schema.Entry) {
	t.Helper()
	o = disktest.NoSyncOptions()
	o.WriteBuffer = 0
	o.SegmentBytes = 1 << 20
	l, _ = mustOpenLog(t, t.TempDir(), o)
	rnd := rand.New(rand.NewSource(1))
	add := func(from wire.Zxid, n, size int) {
		es := disktest.RandomEntries(rnd, from, n, size)
		disktest.MustAppend(t, l, es, 0)
		all = append(all, es...)
	}
	add(1, 1200, 1000) // enough records to fill the log's first database, so that later ones go to a segment
	for _, e := range []wire.Epoch{0, 2, 3} {
		from := wire.MakeZxid(e, 1201)
		for range 20 {
			n := 1 + rnd.Intn(50)
			add(from, n, rnd.Intn(700))
			from += wire.Zxid(n)
		}
		add(from, 1, 3*ldb.BlockSize)
		add(from+1, 1, ldb.BlockSize-recordHeader-40) // a record of about one block
	}
	if n := l.segments.newest(); n.journal == nil || len(n.journal.sparseIndex) < 3 {
		t.Fatalf("got %d index marks, want at least 3", len(n.journal.sparseIndex))
	}
	return l, o, all
}

// TestJournalWriter_OpenSegmentCanBeReadFromAnyZxid reads the newest segment from random records on.
func TestJournalWriter_OpenSegmentCanBeReadFromAnyZxid(t *testing.T) {
	l, _, all := withJournalWriter(t)
	rnd := rand.New(rand.NewSource(2))
	for range 300 {
		i := rnd.Intn(len(all))
		got, err := l.Read(all[i].Zxid, rnd.Intn(200<<10))
		if err != nil || len(got) == 0 || !disktest.SameEntries(got, all[i:i+len(got)]) {
			t.Fatalf("read %d records from %s, %v; want the appended records from there on", len(got), all[i].Zxid, err)
		}
	}
	if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all) {
		t.Errorf("got %d records, want the %d appended ones", len(got), len(all))
	}
	want := []wire.Zxid{all[len(all)-1].Zxid}
	for i := len(all) - 1; i > 0; i-- {
		if all[i].Zxid.Epoch() != all[i-1].Zxid.Epoch() {
			want = append(want, all[i-1].Zxid)
		}
	}
	if ends, err := l.LastZxidPerEpoch(0); err != nil || !slices.Equal(ends, want) {
		t.Errorf("epoch ends = %v, want %v; error: %v", ends, want, err)
	}
}

// The test starts a batch so close to the end of a journal block that only the fragment header fits there, and no
// payload.
func TestJournalWriter_HandlesBatchStartingAtBlockBoundary(t *testing.T) {
	l, _, all := withJournalWriter(t)
	z := all[len(all)-1].Zxid
	add := func(size int) {
		z++
		all = append(all, schema.Entry{Zxid: z, Data: make([]byte, size)})
		disktest.MustAppend(t, l, all[len(all)-1:], 0)
	}
	writer := l.segments.newest().journal
	left := func() int { return ldb.BlockSize - int(writer.length()%ldb.BlockSize) }
	for left() < 1000 {
		add(500)
	}
	before := left()
	add(100)
	beside := before - left() - 100 // the overhead of one record in the journal
	add(left() - beside - ldb.FragmentHeaderSize)
	if left() != ldb.FragmentHeaderSize {
		t.Fatalf("%d bytes are left in the block, want exactly a fragment header", left())
	}
	add(300)
	add(300)
	if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all) {
		t.Errorf("got %d records, want the %d appended ones", len(got), len(all))
	}
}

// TestJournalWriter_ContinuesAfterTruncation removes random records and writes others in their place. The same
// journalWriter continues after each truncation.
func TestJournalWriter_ContinuesAfterTruncation(t *testing.T) {
	l, o, all := withJournalWriter(t)
	l.o.SegmentBytes *= 2 // leave room for more records in this segment
	rnd, writer := rand.New(rand.NewSource(4)), l.segments.newest().journal
	low := slices.IndexFunc(all, func(e schema.Entry) bool { return e.Zxid > l.segments.newest().predecessor.zxid })
	for i := range 12 {
		keep := low + rnd.Intn(len(all)-low+1)
		beside, err := l.newView(1)
		if err != nil {
			t.Fatal(err)
		}
		if err := l.TruncateAfter(all[keep-1].Zxid); err != nil {
			t.Fatal(err)
		}
		seen := 0
		for _, ok, err := beside.next(); ok || err != nil; _, ok, err = beside.next() {
			seen++
			if err != nil {
				t.Fatal(err)
			}
		}
		beside.release()
		if seen != len(all) {
			t.Errorf("a reader that started before the truncation saw %d records, want %d", seen, len(all))
		}
		more := disktest.RandomEntries(rnd, all[keep-1].Zxid+1, 1+rnd.Intn(60), rnd.Intn(300))
		if i%3 == 0 {
			more = disktest.RandomEntries(rnd, wire.MakeZxid(wire.Epoch(10+i), 1), 30, 300)
		}
		all = append(all[:keep:keep], more...)
		disktest.MustAppend(t, l, more[:len(more)/2], 0)
		if len(more) > 1 {
			disktest.MustAppend(t, l, more[len(more)/2:], 0)
		}
		from := low + rnd.Intn(len(all)-low)
		if got := disktest.Scan(t, l, all[from].Zxid); !disktest.SameEntries(got, all[from:]) {
			t.Fatalf("got %d records, want the %d appended ones", len(got), len(all)-from)
		}
		var want []wire.Zxid
		for _, a := range slices.Backward(all) {
			want = appendEpochEnd(want, a.Zxid)
		}
		if ends, err := l.LastZxidPerEpoch(0); err != nil || !slices.Equal(ends, want) {
			t.Errorf("epoch ends = %v, want %v; error: %v", ends, want, err)
		}
	}
	if l.segments.newest().journal != writer {
		t.Error("the truncation replaced the journalWriter, want the same one")
	}
	l.Close()
	l, r := mustOpenLog(t, l.db.Dir, o)
	if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all) || r.Tail != ldb.TailClean {
		t.Errorf("after reopening: got %d records, want %d and a clean tail; recovery = %+v", len(got), len(all), r)
	}
}

// TestJournalWriter_SegmentIsReadableByLevelDB checks that LevelDB can open a segment of a journalWriter, also after a
// truncation.
func TestJournalWriter_SegmentIsReadableByLevelDB(t *testing.T) {
	l, o, all := withJournalWriter(t)
	cut := len(all) - 30
	if err := l.TruncateAfter(all[cut-1].Zxid); err != nil {
		t.Fatal(err)
	}
	more := disktest.RandomEntries(rand.New(rand.NewSource(3)), wire.MakeZxid(5, 1), 40, 300)
	disktest.MustAppend(t, l, more, 0)
	all = append(all[:cut:cut], more...)
	if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all) {
		t.Errorf("got %d records, want the %d appended ones", len(got), len(all))
	}
	l.Close()
	l, r := mustOpenLog(t, l.db.Dir, o)
	if got := disktest.Scan(t, l, 0); !disktest.SameEntries(got, all) || r.Tail != ldb.TailClean {
		t.Errorf("after reopening: got %d records, want %d and a clean tail; recovery = %+v", len(got), len(all), r)
	}

	l, _, _ = withJournalWriter(t)
	newest := l.segments.newest()
	l.Close()
	files, err := ldb.OpenFiles(newest.dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, last := byLevelDB(t, files, newest.predecessor); last != l.last {
		t.Errorf("LevelDB reads the segment up to %v, want %v", last, l.last)
	}
}

// byLevelDB opens a log segment with LevelDB, and returns its records after the given position, and the position of the
// last one.
func byLevelDB(t *testing.T, s storage.Storage, low position) (all []schema.Entry, last position) {
	t.Helper()
	defer s.Close()
	db, err := leveldb.Open(s, &opt.Options{ErrorIfMissing: true, Strict: opt.StrictAll})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	it := db.NewIterator(recordsAfter(0), nil)
	defer it.Release()
	last = low
	for it.Next() {
		r, err := decodeRecord(it.Key(), it.Value())
		if err == nil {
			err = r.follows(last)
		}
		if err != nil {
			t.Fatal(err)
		}
		all, last = append(all, schema.Entry{Zxid: r.zxid, Data: slices.Clone(r.data)}), r.position
	}
	if err := it.Error(); err != nil {
		t.Error(err)
	}
	return all, last
}

// TestJournalWriter_SkipsPreallocationOnFullDisk checks that a journal is only preallocated if the disk has room for
// all of it.
func TestJournalWriter_SkipsPreallocationOnFullDisk(t *testing.T) {
	const size = 4 << 20
	disk := faultfs.New(1, nil)
	disk.SetQuota(size / 2)
	o := ldb.Options{Open: disk.Open, SegmentBytes: size}
	tp, err := newJournalWriter("segment.1", o, nil)
	if err != nil {
		t.Fatal(err)
	}
	if used := disk.UsedBytes(); used > 3*ldb.PreallocateBytes || tp.disk.Size() != used { // allow for the small preallocation that every journal gets
		t.Errorf("%d bytes are used and %d counted, want equal numbers and only a small preallocation", used, tp.disk.Size())
	}
	disk.SetQuota(2 * size)
	tp, err = newJournalWriter("segment.2", o, nil)
	if err != nil {
		t.Fatal(err)
	}
	if n := tp.disk.Size(); n < size || n > size+1<<10 {
		t.Errorf("disk usage = %d bytes, want at most 1 KiB above %d", n, size)
	}
}

// TestJournalWriter_StopsPreallocatingForWaitingWriter checks that preallocation stops when an append waits for the
// segment.
func TestJournalWriter_StopsPreallocatingForWaitingWriter(t *testing.T) {
	disk, wanted := faultfs.New(1, nil), make(chan struct{})
	close(wanted)
	tp, err := newJournalWriter("segment.1", ldb.Options{Open: disk.Open}, wanted)
	if err != nil {
		t.Fatal(err)
	}
	if used := disk.UsedBytes(); used > 3*ldb.PreallocateBytes {
		t.Errorf("disk usage = %d bytes, want no full preallocation", used)
	}
	large := record{position: position{1, 1}, data: make([]byte, 10*ldb.PreallocateBytes)}
	if err := errors.Join(tp.commit([]record{large}, 0), tp.close()); err != nil {
		t.Error(err)
	}
}

// TestJournalWriter_ReadFailsOnCrashedDisk checks that readers get an error when the disk has crashed.
func TestJournalWriter_ReadFailsOnCrashedDisk(t *testing.T) {
	disk := faultfs.New(1, nil)
	l, _ := mustOpenLog(t, "log", ldb.Options{Open: disk.Open, Files: disk, SegmentBytes: 8 << 10})
	for z := wire.Zxid(1); l.segments.newest().journal == nil; z++ {
		disktest.MustAppend(t, l, []schema.Entry{{Zxid: z, Data: make([]byte, 1000)}}, 0)
	}
	disk.CrashAtNthOp(1)
	if err := l.Append([]schema.Entry{{Zxid: 1000}}, 0); err == nil {
		t.Fatal("Append after the crash succeeded, want an error")
	}
	if es, err := l.Read(l.LastZxid(), 100); err == nil {
		t.Errorf("read %d records from a crashed disk, want an error", len(es))
	}
	if err := l.Scan(0, func(schema.Entry) error { return nil }); err == nil {
		t.Error("read all records from a crashed disk, want an error")
	}
}
