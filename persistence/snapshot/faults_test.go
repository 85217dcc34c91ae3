package snapshot

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// TestFault_CheckpointIsAtomicUnderIOErrors checks that a failed checkpoint is applied completely or not at all.
// LevelDB removes files after the failure, and must not remove any that the next start needs.
func TestFault_CheckpointIsAtomicUnderIOErrors(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	for _, op := range []faultfs.Op{faultfs.Create, faultfs.Write, faultfs.Sync, faultfs.SyncDir, faultfs.SetMeta} {
		for n := 1; n < 16; n++ {
			disk := faultfs.New(int64(n), nil)
			o := ldb.Options{Open: disk.Open, WriteBuffer: disktest.SmallWriteBuffer}
			s := mustOpenState(t, "state", o)
			disk.FailNth(op, n, syscall.EIO)
			at := wire.Zxid(1)
			for ; at < 12; at++ {
				if err := s.Commit(&Checkpoint{Zxid: at, Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: make([]byte, 5000)})}); err != nil {
					break
				}
			}
			time.Sleep(10 * time.Millisecond) // give LevelDB time to remove files; there is no event to wait for
			s.Close()
			disk.ClearFaults()
			s, err := Open("state", o)
			if err != nil {
				t.Fatalf("%s %d, checkpoint %s: %v", op, n, at, err)
			}
			if z, _ := s.ZxidAndDigest(); z != at && z != at-1 {
				t.Errorf("%s %d: the snapshot is at %s, want %s", op, n, z, at)
			}
			s.Close()
		}
	}
}

func TestFault_FullDiskKeepsPreviousCheckpoint(t *testing.T) {
	disk := faultfs.New(1, nil)
	s := mustOpenState(t, "state", ldb.Options{Open: disk.Open, WriteBuffer: disktest.SmallWriteBuffer})
	mustCommit(t, s, &Checkpoint{Zxid: 5, Digest: 1, Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: []byte("old")})})
	disk.SetQuota(disk.UsedBytes() + 100)
	err := s.Commit(&Checkpoint{Zxid: 6, Digest: 2, Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: make([]byte, 3*ldb.PreallocateBytes)})})
	if !errors.Is(err, diskerr.ErrDiskFull) || !errors.Is(s.Err(), diskerr.ErrDiskFull) {
		t.Fatalf("Commit = %v, then Err = %v; want ErrDiskFull from both", err, s.Err())
	}
	disk.SetQuota(-1)
	if err := s.Commit(&Checkpoint{Zxid: 7}); !errors.Is(err, diskerr.ErrWriteFailed) {
		t.Fatalf("Commit after a failed one = %v, want ErrWriteFailed", err)
	}
	if z, d := s.ZxidAndDigest(); z != 5 || d != 1 {
		t.Errorf("applied zxid = %s, digest = %d; want 0x5, 1", z, d)
	}
	s.Close()
	s = mustOpenState(t, "state", ldb.Options{Open: disk.Open, WriteBuffer: disktest.SmallWriteBuffer})
	if nodes, _, _ := disktest.Load(t, s); nodes["/"] != "old" {
		t.Errorf("nodes = %q, want those of the previous checkpoint", nodes)
	}
}
