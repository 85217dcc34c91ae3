package wal

import (
	"errors"
	"math/rand"
	"os"
	"testing"

	"github.com/syndtr/goleveldb/leveldb"

	"troupe/bench/tests/servertest"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// The log keeps appending to the same journal file across many restarts, after a Close or a kill. LevelDB must be able
// to open the segment afterwards.
func TestJournalWriter_ResumesAfterRestart(t *testing.T) {
	t.Parallel()
	rnd := rand.New(rand.NewSource(5))
	disk := faultfs.New(1, nil)
	o := ldb.Options{Open: disk.Open, Files: disk, SegmentBytes: 1 << 20}
	l, _ := mustOpenLog(t, "log", o)
	all := disktest.RandomEntries(rnd, 1, 1200, 1000) // enough records to fill the log's first database, so that later ones go to a segment
	disktest.MustAppend(t, l, all, 0)
	starts := servertest.Rounds(18, 60)
	for i := range starts {
		more := disktest.RandomEntries(rnd, wire.MakeZxid(wire.Epoch(i*6/starts), uint32(len(all)+1)), 1+rnd.Intn(40), rnd.Intn(900))
		disktest.MustAppend(t, l, more, all[len(all)-1].Zxid)
		all = append(all, more...)
		if i%3 == 0 {
			l.Close()
		} else {
			killed, err := disk.KillProcess()
			if err != nil {
				t.Fatal(err)
			}
			disk, o.Open, o.Files = killed, killed.Open, killed
		}
		var r Recovery
		l, r = mustOpenLog(t, "log", o)
		if r.Tail != ldb.TailClean || r.LastZxid != all[len(all)-1].Zxid || l.segments.newest().journal == nil {
			t.Fatalf("start %d: recovery = %+v, want a clean tail, all records and a resumed journal", i, r)
		}
		if l.CommittedZxid() != all[len(all)-len(more)-1].Zxid {
			t.Errorf("committed zxid = %s, want %s", l.CommittedZxid(), all[len(all)-len(more)-1].Zxid)
		}
		from := rnd.Intn(len(all))
		if got := disktest.Scan(t, l, all[from].Zxid); !disktest.SameEntries(got, all[from:]) {
			t.Fatalf("start %d: got %d records, want the %d appended ones", i, len(got), len(all)-from)
		}
	}
	if ends, err := l.LastZxidPerEpoch(0); err != nil || len(ends) != 6 {
		t.Errorf("epoch ends = %v, %v; want 6", ends, err)
	}
	newest := l.segments.newest()
	l.Close()
	s, err := disk.Open(newest.dir)
	if err != nil {
		t.Fatal(err)
	}
	got, _ := byLevelDB(t, s, newest.predecessor)
	if len(got) == 0 || !disktest.SameEntries(got, all[len(all)-len(got):]) {
		t.Errorf("LevelDB reads %d records, want a non-empty suffix of the appended ones", len(got))
	}
}

// withFaultyDisk writes a log of 110 records to a fault-injecting disk. The last ten are in a segment that a
// journalWriter writes.
func withFaultyDisk(t *testing.T) (*faultfs.Disk, ldb.Options, *Log, *rand.Rand) {
	t.Helper()
	disk, rnd := faultfs.New(1, nil), rand.New(rand.NewSource(6))
	o := ldb.Options{Open: disk.Open, Files: disk, SegmentBytes: 64 << 10}
	l, _ := mustOpenLog(t, "log", o)
	disktest.MustAppend(t, l, disktest.RandomEntries(rnd, 1, 100, 1000), 0)
	disktest.MustAppend(t, l, disktest.RandomEntries(rnd, 101, 10, 1000), 0)
	if l.segments.newest().journal == nil {
		t.Fatal("no journalWriter writes the newest segment")
	}
	return disk, o, l, rnd
}

// TestJournalWriter_RewritesLastBatchOnResume restarts after a failed sync. The page cache still shows the last batch,
// but the disk has lost it, so the restart must write it again.
func TestJournalWriter_RewritesLastBatchOnResume(t *testing.T) {
	disk, o, l, rnd := withFaultyDisk(t)
	disk.FailNth(faultfs.Sync, 1, os.ErrDeadlineExceeded)
	if err := l.Append(disktest.RandomEntries(rnd, 111, 5, 1000), 0); !errors.Is(err, diskerr.ErrWriteFailed) {
		t.Fatal(err)
	}
	killed, err := disk.KillProcess()
	if err != nil {
		t.Fatal(err)
	}
	o.Open, o.Files = killed.Open, killed
	l, _ = mustOpenLog(t, "log", o)
	last := l.LastZxid()
	if last < 111 || l.segments.newest().journal == nil {
		t.Fatalf("last %s: the batch whose sync failed cannot be read", last)
	}
	disktest.MustAppend(t, l, disktest.RandomEntries(rnd, last+1, 1, 10), 0)
	left, err := killed.AfterPowerLoss()
	if err != nil {
		t.Fatal(err)
	}
	o.Open, o.Files = left.Open, left
	l, _ = mustOpenLog(t, "log", o)
	if l.LastZxid() != last+1 || l.RecordCount() != uint64(last)+1 {
		t.Errorf("last zxid = %s with %d records, want %d for both", l.LastZxid(), l.RecordCount(), last+1)
	}
}

// TestJournalWriter_ResumesAfterFailedSync closes and reopens the log after a failed sync. Records that are appended
// afterwards must survive a power loss.
func TestJournalWriter_ResumesAfterFailedSync(t *testing.T) {
	disk, o, l, rnd := withFaultyDisk(t)
	if want, last, err := afterFailedSync(t, disk, o, l, rnd); err != nil || last != want {
		t.Errorf("last zxid = %s, want %s; error: %v", last, want, err)
	}
}

// TestKnown_ZOOKEEPER4882 injects the bug ZOOKEEPER-4882: after a failed sync, the server trusts the page cache and
// does not rewrite the batch. The test checks that a power loss then loses later acknowledged records, which proves
// that the fault simulation exposes this bug.
func TestKnown_ZOOKEEPER4882(t *testing.T) {
	disk, o, l, rnd := withFaultyDisk(t)
	disk.DropIdenticalWrites()
	want, last, err := afterFailedSync(t, disk, o, l, rnd)
	if err == nil && last == want {
		t.Error("the injected bug lost no record, want a loss")
	}
	t.Logf("%s was acknowledged; after the loss of power the log ends at %s: %v", want, last, err)
}

// afterFailedSync appends records after a batch whose sync has failed, and cuts the power. It returns the zxids of the
// last acknowledged record and of the last surviving one.
func afterFailedSync(t *testing.T, disk *faultfs.Disk, o ldb.Options, l *Log, rnd *rand.Rand) (want, last wire.Zxid, err error) {
	t.Helper()
	l.Close()
	l, _ = mustOpenLog(t, "log", o)
	disk.FailNth(faultfs.Sync, 1, os.ErrDeadlineExceeded)
	if err := l.Append(disktest.RandomEntries(rnd, 111, 1, 100), 0); !errors.Is(err, diskerr.ErrWriteFailed) {
		t.Fatal(err)
	}
	l.Close()
	l, _ = mustOpenLog(t, "log", o)
	want = l.LastZxid() + 2
	disktest.MustAppend(t, l, disktest.RandomEntries(rnd, want-1, 1, 10), 0)
	disktest.MustAppend(t, l, disktest.RandomEntries(rnd, want, 1, 10), 0)
	left, err := disk.AfterPowerLoss()
	if err != nil {
		t.Fatal(err)
	}
	o.Open, o.Files = left.Open, left
	l, _, err = Open("log", o)
	if err != nil {
		return want, 0, err
	}
	t.Cleanup(func() { l.Close() })
	return want, l.LastZxid(), nil
}

func TestJournalWriter_RefusesNewerFormat(t *testing.T) {
	l, o, _ := withJournalWriter(t)
	b := new(leveldb.Batch)
	b.Put(ldb.KeyFormat, ldb.EncodeFormat(ldb.KindLog, ldb.LatestFormat+1))
	if err := l.segments.newest().journal.writeBatch(b); err != nil {
		t.Fatal(err)
	}
	l.Close()
	if _, _, err := Open(l.db.Dir, o); !errors.Is(err, diskerr.ErrNewerFormat) {
		t.Error(err)
	}
}

// TestJournalWriter_RemembersDroppedCorruptTailAfterCrash simulates a start that dropped a corrupt tail, and crashed before
// it recorded that in the log's metadata. The next start finds only ldb.DataLossMarker, and must mark the log as not
// intact.
func TestJournalWriter_RemembersDroppedCorruptTailAfterCrash(t *testing.T) {
	l, o, _ := withJournalWriter(t)
	if err := l.EnterEpoch(9, "x"); err != nil {
		t.Fatal(err)
	}
	w, err := l.segments.newest().journal.disk.Create(ldb.DataLossMarker)
	if err = errors.Join(err, w.Close(), l.Close()); err != nil {
		t.Fatal(err)
	}
	l, _ = mustOpenLog(t, l.db.Dir, o)
	if l.IsIntact() {
		t.Error("the log is intact, want it not to be")
	}
}
