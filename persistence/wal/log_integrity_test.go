package wal

import (
	"errors"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire/schema"
)

func TestLog_StandaloneLogWithRecordsIsIntact(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		l, _ := mustOpenLog(t, dir, o)
		intact := func(want bool) {
			t.Helper()
			for range 2 {
				if l.IsIntact() != want {
					t.Errorf("IsIntact = %v, want %v", !want, want)
				}
				l.Close()
				l, _ = mustOpenLog(t, dir, o)
			}
		}
		intact(false)
		disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1}}, 1)
		intact(true) // a standalone server's log is intact once it has records
		if err := errors.Join(l.SetAcceptedEpoch(1), l.Trim(2)); err != nil {
			t.Fatal(err)
		}
		intact(true) // still intact after the standalone server became a member and trimmed all its records
	})
}

// TestLog_EmptyMemberIsCompleteOnlyAfterSyncWithLeader checks that the log of a member that starts empty is not intact while it
// receives the leader's records, but only once the member has entered the epoch.
func TestLog_EmptyMemberIsCompleteOnlyAfterSyncWithLeader(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		l, _ := mustOpenLog(t, dir, o)
		if err := l.SetAcceptedEpoch(1); err != nil {
			t.Fatal(err)
		}
		disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1}}, 1)
		for i := range 4 {
			a, c := l.Epochs()
			if l.IsIntact() != (i > 1) || a != 1 || i > 1 && (c != 1 || l.ClusterID() != "x") {
				t.Errorf("intact = %v, epochs = %d, %d, cluster id = %q; want an intact log only once epoch 1 of cluster x is entered",
					l.IsIntact(), a, c, l.ClusterID())
			}
			if i == 1 {
				if err := l.EnterEpoch(1, "x"); err != nil {
					t.Fatal(err)
				}
				continue
			}
			l.Close()
			l, _ = mustOpenLog(t, dir, o)
		}
	})
}

func TestLog_ResetEpochsKeepsAcceptedEpoch(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		l, _ := mustOpenLog(t, dir, o)
		if err := errors.Join(l.SetAcceptedEpoch(3), l.EnterEpoch(3, "x"), l.ResetEpochs(), l.Close()); err != nil {
			t.Fatal(err)
		}
		l, _ = mustOpenLog(t, dir, o)
		if a, c := l.Epochs(); a != 3 || c != 0 || l.IsIntact() || l.ClusterID() != "" {
			t.Errorf("epochs = %d, %d, intact = %v, cluster id = %q; want 3, 0, false and no id", a, c, l.IsIntact(), l.ClusterID())
		}
		disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1}}, 1)
		if l.ResetEpochs() == nil {
			t.Error("ResetEpochs succeeded on a log with records, want an error")
		}
	})
}

// suspect returns a disk in memory, with a log whose last write is complete but does not
// match its checksum.
func suspect(t *testing.T, seed int64) *faultfs.Disk {
	t.Helper()
	disk := faultfs.New(seed, nil)
	o := ldb.Options{Open: disk.Open, WriteBuffer: disktest.SmallWriteBuffer}
	l, _ := mustOpenLog(t, "log", o)
	if err := l.EnterEpoch(1, "x"); err != nil {
		t.Fatal(err)
	}
	disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1, Data: make([]byte, 100)}}, 0)
	disktest.MustAppend(t, l, []schema.Entry{{Zxid: 2, Data: make([]byte, 100)}}, 0)
	l.Close()
	if err := disk.Corrupt("log", -50); err != nil {
		t.Fatal(err)
	}
	return disk
}

// TestLog_CorruptTailMarksLogNotIntact checks that a log with a corrupt tail is not intact until an epoch is entered,
// even if a crash interrupts the opening.
func TestLog_CorruptTailMarksLogNotIntact(t *testing.T) {
	t.Parallel()
	step := 1
	for crashed := true; crashed; step++ {
		for _, after := range []func(*faultfs.Disk) (*faultfs.Disk, error){(*faultfs.Disk).AfterPowerLoss, (*faultfs.Disk).KillProcess} {
			disk := suspect(t, int64(step))
			disk.CrashAtNthOp(step)
			l, r, err := Open("log", ldb.Options{Open: disk.Open, WriteBuffer: disktest.SmallWriteBuffer})
			if err == nil {
				if r.Tail != ldb.TailCorrupt && !l.db.MayHaveLostRecords || l.IsIntact() {
					t.Fatalf("step %d: recovery = %+v, want a corrupt tail and a log that is not intact", step, r)
				}
				l.Close()
			}
			crashed = disk.Crashed()
			left, err := after(disk)
			if err != nil {
				t.Fatal(err)
			}
			o := ldb.Options{Open: left.Open, WriteBuffer: disktest.SmallWriteBuffer}
			l, _ = mustOpenLog(t, "log", o)
			if l.IsIntact() || l.LastZxid() != 1 {
				t.Fatalf("step %d: last zxid = %s, intact = %v; want 0x1, false", step, l.LastZxid(), l.IsIntact())
			}
			if err := l.EnterEpoch(2, "x"); err != nil {
				t.Fatal(err)
			}
			l.Close()
			left, err = left.AfterPowerLoss()
			if err != nil {
				t.Fatal(err)
			}
			l, _ = mustOpenLog(t, "log", ldb.Options{Open: left.Open, WriteBuffer: disktest.SmallWriteBuffer})
			if !l.IsIntact() {
				t.Fatalf("step %d: the log is not intact, although it has entered an epoch", step)
			}
			l.Close()
		}
	}
	if step < 10 {
		t.Errorf("completed in %d steps, want at least 10 crash points", step)
	}
}

func TestDecodeIntegrity_RefusesMalformedValues(t *testing.T) {
	for _, value := range [][]byte{{}, {3}, {2, 0}} {
		if got, err := decodeIntegrity(value); err == nil {
			t.Errorf("%x is decoded as %v, want an error", value, got)
		}
	}
}
