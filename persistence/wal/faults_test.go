package wal

import (
	"errors"
	"math/rand"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/bench/tests/servertest"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// reopened reopens the log after a disk fault. It checks that the log has all acknowledged records, and no record that
// was never appended.
func reopened(t *testing.T, disk *faultfs.Disk, appended []schema.Entry, acked int) *Log {
	t.Helper()
	l, _ := mustOpenLog(t, "log", ldb.Options{Open: disk.Open, Files: disk, WriteBuffer: 16 << 10})
	got := disktest.Scan(t, l, 0)
	if len(got) < acked || len(got) > len(appended) || !disktest.SameEntries(got, appended[:len(got)]) {
		t.Fatalf("recovered %d records, want the %d acknowledged ones and at most the %d appended ones, unchanged", len(got), acked, len(appended))
	}
	return l
}

// TestFault_FailedWriteStopsAllWrites checks that after a failed write all others fail, until the log is
// reopened. Acknowledged records survive that, and a power loss.
func TestFault_FailedWriteStopsAllWrites(t *testing.T) {
	for _, op := range []faultfs.Op{faultfs.Write, faultfs.Sync} {
		t.Run(op.String(), func(t *testing.T) {
			disk := faultfs.New(1, nil)
			l, _ := mustOpenLog(t, "log", ldb.Options{Open: disk.Open, WriteBuffer: disktest.SmallWriteBuffer})
			all := disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 30, 100)
			disktest.MustAppend(t, l, all[:10], 0)
			disk.FailNth(op, 1, syscall.EIO)
			err := l.Append(all[10:20], 0)
			if !errors.Is(err, diskerr.ErrWriteFailed) || !errors.Is(err, syscall.EIO) || errors.Is(err, diskerr.ErrDiskFull) {
				t.Fatalf("Append error = %v, want ErrWriteFailed wrapping EIO, and not ErrDiskFull", err)
			}
			for name, f := range map[string]func() error{
				"append":    func() error { return l.Append(all[20:], 0) },
				"epoch":     func() error { return l.SetAcceptedEpoch(5) },
				"committed": func() error { return l.SetCommitted(5) },
				"ensemble":  func() error { return l.SetClusterID("x") },
				"truncate":  func() error { return l.TruncateAfter(3) },
				"trim":      func() error { return l.Trim(5) },
				"err":       l.Err,
			} {
				if err := f(); !errors.Is(err, diskerr.ErrWriteFailed) || !errors.Is(err, syscall.EIO) {
					t.Errorf("%s after a failed write = %v, want ErrWriteFailed and EIO", name, err)
				}
			}
			if a, _ := l.Epochs(); l.LastZxid() != 10 || a != 0 || l.CommittedZxid() != 0 || firstOf(l) != 1 {
				t.Errorf("last = %s, epoch = %d, committed = %s; want the values from before the failed write", l.LastZxid(), a, l.CommittedZxid())
			}
			if got := disktest.Scan(t, l, 0); len(got) < 10 || !disktest.SameEntries(got[:10], all[:10]) {
				t.Errorf("Scan after a failed write returned %d records, want the 10 acknowledged ones first", len(got))
			}
			l.Close()
			l = reopened(t, disk, all[:20], 10)
			kept := int(l.RecordCount())
			l.Close()
			left, err := disk.AfterPowerLoss()
			if err != nil {
				t.Fatal(err)
			}
			reopened(t, left, all[:20], kept)
		})
	}
}

// TestFault_FailedWriteStopsConcurrentWriters checks that the first failure stops all writers. LevelDB by itself would
// accept a write after another writer's failed one, acknowledge it, and lose it.
func TestFault_FailedWriteStopsConcurrentWriters(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	for seed := range int64(50) {
		disk := faultfs.New(seed, nil)
		l, _ := mustOpenLog(t, "log", ldb.Options{Open: disk.Open, WriteBuffer: 4 << 10})
		all := disktest.RandomEntries(rand.New(rand.NewSource(seed)), 1, 400, 100)
		disktest.MustAppend(t, l, all[:100], 100)
		disk.FailNth(faultfs.Sync, 10+int(seed), syscall.EIO)
		var wg sync.WaitGroup
		epoch, acked := wire.Epoch(0), 100
		wg.Add(3)
		go func() {
			defer wg.Done()
			for e := wire.Epoch(1); e < 500 && l.SetAcceptedEpoch(e) == nil; e++ {
				epoch = e
			}
		}()
		go func() {
			defer wg.Done()
			for z := wire.Zxid(2); z < 100 && l.Trim(z) == nil; z++ {
			}
		}()
		go func() {
			defer wg.Done()
			for acked < len(all) && l.Append(all[acked:acked+1], 0) == nil {
				acked++
			}
		}()
		wg.Wait()
		if err := l.Err(); !errors.Is(err, diskerr.ErrWriteFailed) {
			t.Fatalf("seed %d: the failure was not reported: %v", seed, err)
		}
		l.Close()
		left, err := disk.AfterPowerLoss()
		if err != nil {
			t.Fatal(err)
		}
		l, _ = mustOpenLog(t, "log", ldb.Options{Open: left.Open, WriteBuffer: disktest.SmallWriteBuffer})
		if a, _ := l.Epochs(); a < epoch || a > epoch+1 {
			t.Errorf("seed %d: accepted epoch = %d, want the acknowledged %d or the next", seed, a, epoch)
		}
		if last := int(l.LastZxid()); last < acked || last > acked+1 {
			t.Errorf("seed %d: last zxid = %d, want the acknowledged %d or the next", seed, last, acked)
		}
		if err := l.Scan(0, func(schema.Entry) error { return nil }); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestFault_NoIOErrorLosesAcknowledgedRecords fails each disk operation in turn, including background ones, and then
// cuts the power. No acknowledged record may be lost.
func TestFault_NoIOErrorLosesAcknowledgedRecords(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	all := disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 200, 200)
	anyOperation(t, ldb.Options{WriteBuffer: 4 << 10}, all, func(disk *faultfs.Disk, acked int) {
		left, err := disk.AfterPowerLoss()
		if err != nil {
			t.Fatal(err)
		}
		reopened(t, left, all[:min(acked+5, len(all))], acked).Close()
	})
}

// TestFault_LogReopensAfterAnyIOError checks that the log can be reopened and written after any disk operation has
// failed.
func TestFault_LogReopensAfterAnyIOError(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	all := disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 100, 200)
	anyOperation(t, ldb.Options{WriteBuffer: disktest.SmallWriteBuffer, SegmentBytes: 2 << 10}, all, func(disk *faultfs.Disk, acked int) {
		disk.ClearFaults()
		l := reopened(t, disk, all[:min(acked+5, len(all))], acked)
		rest := all[l.RecordCount():]
		disktest.MustAppend(t, l, rest, 0)
		l.Close()
		left, err := disk.AfterPowerLoss()
		if err != nil {
			t.Fatal(err)
		}
		reopened(t, left, all, len(all)).Close()
	})
}

// anyOperation makes each disk operation fail in turn. Each time, it appends five records per batch until the failure,
// and then passes the disk to the callback.
func anyOperation(t *testing.T, o ldb.Options, all []schema.Entry, then func(disk *faultfs.Disk, acked int)) {
	for _, op := range []faultfs.Op{faultfs.Create, faultfs.Write, faultfs.Sync, faultfs.SyncDir, faultfs.SetMeta, faultfs.Remove} {
		stopped := 0
		for n := 1; n < 40; n += servertest.Rounds(3, 1) {
			disk := faultfs.New(int64(n), nil)
			disk.FailNth(op, n, syscall.EIO)
			o.Open, o.Files = disk.Open, disk
			l, _, err := Open("log", o)
			acked := 0
			for err == nil && acked < len(all) {
				if err = l.Append(all[acked:acked+5], 0); err == nil {
					acked += 5
				}
			}
			if err != nil {
				stopped++
				if !errors.Is(err, syscall.EIO) {
					t.Errorf("%s %d: %v; want syscall.EIO", op, n, err)
				}
			}
			if l != nil {
				l.Close()
			}
			t.Logf("%s %d fails", op, n)
			then(disk, acked)
		}
		if stopped == 0 && op != faultfs.SetMeta && op != faultfs.Remove {
			t.Errorf("%s: no injected failure was reported, want at least one", op)
		}
	}
}

func TestFault_FullDiskLosesNoAcknowledgedRecord(t *testing.T) {
	disktest.SkipUnderRace(t)
	disk := faultfs.New(1, nil)
	o := ldb.Options{Open: disk.Open, WriteBuffer: 16 << 10}
	l, _ := mustOpenLog(t, "log", o)
	all := disktest.RandomEntries(rand.New(rand.NewSource(1)), 1, 2000, 100)
	disk.SetQuota(100 << 10)
	acked := 0
	var err error
	for ; err == nil && acked < len(all); acked++ {
		err = l.Append(all[acked:acked+1], 0)
	}
	acked--
	if !errors.Is(err, diskerr.ErrDiskFull) || !errors.Is(err, diskerr.ErrWriteFailed) || !strings.Contains(err.Error(), "free some") {
		t.Fatalf("Append on a full disk = %v, want ErrDiskFull and ErrWriteFailed with the advice to free space", err)
	}
	l.Close()
	// Opening also writes to the disk. On a full disk it must fail without losing records.
	disk.SetQuota(disk.UsedBytes())
	if _, _, err := Open("log", o); !errors.Is(err, diskerr.ErrDiskFull) || !strings.Contains(err.Error(), "free some") {
		t.Fatalf("Open on a full disk = %v, want ErrDiskFull with the advice to free space", err)
	}
	disk.SetQuota(-1)
	l = reopened(t, disk, all[:acked+1], acked)
	disktest.MustAppend(t, l, disktest.RandomEntries(rand.New(rand.NewSource(2)), 5000, 100, 100), 0)
	if disk.UsedBytes() != l.Size() {
		t.Errorf("Size = %d, want the %d bytes on disk", l.Size(), disk.UsedBytes())
	}
}

// gated is a storage whose syncs block: each signals on one channel, and waits on the other for the test to release it.
type gated struct {
	storage.Storage
	syncing, proceed chan bool // nil: syncs do not wait
}

type gatedWriter struct {
	storage.Writer
	g *gated
}

func (g *gated) Create(fd storage.FileDesc) (storage.Writer, error) {
	w, err := g.Storage.Create(fd)
	return gatedWriter{w, g}, err
}

func (w gatedWriter) Sync() error {
	if w.g.syncing != nil {
		w.g.syncing <- true
		<-w.g.proceed
	}
	return w.Writer.Sync()
}

// TestFault_GettersDoNotWaitForSync checks that reading the log's fields does not wait for a sync, and shows
// only durable values.
func TestFault_GettersDoNotWaitForSync(t *testing.T) {
	g := new(gated)
	l, _ := mustOpenLog(t, "log", ldb.Options{Open: func(dir string) (s storage.Storage, err error) {
		g.Storage, err = faultfs.New(1, nil).Open(dir)
		return g, err
	}})
	disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1}}, 0)
	g.syncing, g.proceed = make(chan bool), make(chan bool)
	done := make(chan error, 1)
	go func() { done <- l.Append([]schema.Entry{{Zxid: 2}}, 1) }()
	<-g.syncing
	a, c := l.Epochs()
	if a != 0 || c != 0 || l.LastZxid() != 1 || l.CommittedZxid() != 0 || l.RecordCount() != 1 || l.ClusterID() != "" {
		t.Errorf("last = %s and committed = %s are visible before they are durable", l.LastZxid(), l.CommittedZxid())
	}
	g.proceed <- true
	if err := <-done; err != nil || l.LastZxid() != 2 || l.CommittedZxid() != 1 {
		t.Errorf("Append = %v, last zxid = %s; want last 0x2 and committed 0x1", err, l.LastZxid())
	}
	g.syncing = nil
}

// TestLog_TrimFreesDiskSpace appends and trims many times. The files must not be much larger than
// the records that remain.
func TestLog_TrimFreesDiskSpace(t *testing.T) {
	t.Parallel()
	disk := faultfs.New(1, nil)
	o := ldb.Options{Open: disk.Open, WriteBuffer: 256 << 10, SegmentBytes: 1 << 30}
	l, _ := mustOpenLog(t, "log", o)
	rnd := rand.New(rand.NewSource(1))
	const keep, step, size = 2000, 2000, 1024
	const retained = (keep + step) * size
	peak := int64(0)
	last := wire.Zxid(servertest.Rounds(15000, 60000))
	for z := wire.Zxid(1); z < last; {
		for range step / 50 {
			es := disktest.RandomEntries(rnd, z, 50, size)
			disktest.MustAppend(t, l, es, z-1)
			z += 50
		}
		peak = max(peak, l.Size())
		if err := l.Trim(z - min(z, keep)); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("appended %d, retained at most %d, on disk at most %d, at last %d for %d records",
		int(last)*size, retained, peak, l.Size(), l.RecordCount())
	if peak > 3*retained {
		t.Errorf("%d bytes on disk for %d bytes of retained records, want at most 3 times as many", peak, retained)
	}
	disktest.AwaitSize(t, "trimmed", l.Size, 2*keep*size)
	if err := l.Trim(1 << 40); err != nil {
		t.Fatal(err)
	}
	disktest.AwaitSize(t, "emptied", l.Size, 300<<10)
}
