package persistence

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/snapshot"
	"troupe/wire"
)

// The log has requests, not their results, so it can be replayed only from a state at its beginning. A running server
// therefore keeps some checkpoints before it overwrites them (snapshot.Snapshot.Keep), and trims the log only up to one of
// those. For example, with checkpoints kept in segments 3, 6 and 9, and a log that needs segments 8 to 12, the log is trimmed
// up to segment 6, and the checkpoint in segment 3 is removed.
//
// The server needs none of them, so no error here fails a write. The directories are the only record of what is kept.

const (
	// maxSegmentsBetweenKept trades the length of the log against the number of kept checkpoints.
	maxSegmentsBetweenKept = 3
	// spareBytes must be free for the log to grow until the next check: a segment, a preallocated one, and a checkpoint.
	spareBytes = 192 << 20
	// budgetBytes, plus three times the data, is what the snapshot, the kept checkpoints and the log may take. That leaves
	// a compaction and spareBytes within the manual's bound of 1 GB plus four times the data.
	budgetBytes = 1e9 - spareBytes
)

var errShortOfSpace = errors.New("the disk is short of space")

// keptCheckpoints is the part of a Store that maintains the kept checkpoints.
type keptCheckpoints struct {
	// OnReplayLimited, if not nil, is told why a part of the log can no longer be replayed. It is not called again before
	// another checkpoint has been kept. Set it before Watch.
	OnReplayLimited func(cause error)

	keeping    sync.Mutex // held while checkpoints are kept or removed
	isReported bool
}

func (k *keptCheckpoints) reportLimited(cause error) {
	if !k.isReported && k.OnReplayLimited != nil {
		k.OnReplayLimited(cause)
	}
	k.isReported = true
}

// keepCheckpoint keeps the latest checkpoint, which is about to be overwritten by one at next, unless the previous kept one is
// close enough to next.
func (s *Store) keepCheckpoint(p *openPair, next wire.Zxid) {
	if !s.watched.Load() {
		return
	}
	s.keeping.Lock()
	defer s.keeping.Unlock()
	latest := p.snapshot.DurableZxid()
	if starts := s.replayStarts(p); len(starts) > 0 {
		previous := slices.Max(starts)
		if previous == latest || p.log.SegmentsBetween(previous, next) <= maxSegmentsBetweenKept {
			return
		}
	}
	err := errShortOfSpace
	if !s.isShortOfSpace(p) {
		err = p.snapshot.Keep()
	}
	if err != nil {
		s.reportLimited(err)
		return
	}
	s.isReported = false
}

// replayStarts returns the zxids from which the log can be replayed without the latest checkpoint, oldest first. It removes
// the kept checkpoints that are useless, which includes those that a release without them has left behind. The caller holds
// s.keeping.
func (s *Store) replayStarts(p *openPair) (starts []wire.Zxid) {
	trimmed := p.log.TrimmedZxid()
	if trimmed == 0 {
		starts = append(starts, 0) // the empty tree
	}
	kept, _ := snapshot.ListKept(p.snapshot.Dir()) // what cannot be listed cannot be read either
	for _, z := range kept {
		isContinued := trimmed <= z && z <= p.snapshot.DurableZxid()
		if isContinued && snapshot.IsKeptComplete(p.snapshot.Dir(), z) {
			starts = append(starts, z)
		} else {
			_ = snapshot.RemoveKept(p.snapshot.Dir(), z, s.o.deleted) // the next call tries again
		}
	}
	return starts
}

// TrimToKept is like Trim, but stops at a kept checkpoint, so that all remaining records can be replayed. It ignores those that
// would keep more than maxLogBytes of log, and all of them if the disk is short of space.
func (s *Store) TrimToKept(below wire.Zxid, maxLogBytes int64) error {
	if !s.watched.Load() {
		return s.Trim(below)
	}
	p := s.active.Load()
	p.trimWanted.Store(uint64(below))
	err := s.Trim(s.limitToKept(p, below, maxLogBytes))
	s.keeping.Lock()
	s.enforceBudget(p)
	s.keeping.Unlock()
	s.ReclaimSpace()
	return err
}

func (s *Store) limitToKept(p *openPair, below wire.Zxid, maxLogBytes int64) wire.Zxid {
	s.keeping.Lock()
	defer s.keeping.Unlock()
	for _, z := range slices.Backward(s.replayStarts(p)) {
		switch {
		case z >= below:
		case z+1 >= p.log.TrimLimit(maxLogBytes):
			return z + 1
		default:
			s.reportLimited(fmt.Errorf("the log since the kept checkpoint has grown beyond %d MiB", maxLogBytes>>20))
			return below
		}
	}
	return below
}

// enforceBudget removes the oldest kept checkpoints while the files take more than their budget. The data count with their
// largest size, or else a large deletion would end its own undo. The caller holds s.keeping.
func (s *Store) enforceBudget(p *openPair) {
	dir := p.snapshot.Dir()
	kept := slices.DeleteFunc(s.replayStarts(p), func(z wire.Zxid) bool { return z == 0 })
	data := p.snapshot.LiveBytes()
	for _, z := range kept {
		data = max(data, DiskBytes(snapshot.KeptDir(dir, z))*2/3) // a third of a snapshot may be garbage
	}
	for _, z := range kept {
		total := DiskBytes(dir)
		isFree := total <= p.snapshot.Size()+1<<20 // the tables are still those of the snapshot
		if isFree || total+p.log.Size() <= s.o.budget()+3*data {
			return
		}
		s.reportLimited(errors.New("the kept checkpoints exceed the bound on disk space"))
		_ = snapshot.RemoveKept(dir, z, s.o.deleted) // the next call tries again
	}
}

// IsShortOfSpace reports whether the log or a compaction of a watched Store may soon find the disk full.
func (s *Store) IsShortOfSpace() bool { return s.watched.Load() && s.isShortOfSpace(s.active.Load()) }

func (s *Store) isShortOfSpace(p *openPair) bool {
	isShort := func(dir string, need int64) bool {
		free, err := s.o.free(dir)
		return err == nil && free < need
	}
	return isShort(s.home.data, spareBytes+p.snapshot.Size()) || s.home.log != s.home.data && isShort(s.home.log, spareBytes)
}

// ReclaimSpace frees the deleted files that their readers have released. If the disk is short of space, it also takes back
// those that are still held, and then gives up the kept checkpoints and the log that was kept for them. Call it periodically.
func (s *Store) ReclaimSpace() {
	p := s.active.Load()
	s.o.deleted.FreeReleased()
	if !s.IsShortOfSpace() {
		return
	}
	if s.o.deleted.Revoke() > 0 && !s.isShortOfSpace(p) {
		return
	}
	s.giveUpKept(p)
	if below := p.trimWanted.Swap(0); below != 0 {
		s.ReportDamage(p.log.Trim(wire.Zxid(below))) // the next write reports any other failure
		s.o.deleted.Revoke()
	}
}

// giveUpKept frees the space of all kept checkpoints, and of all deleted files.
func (s *Store) giveUpKept(p *openPair) {
	s.keeping.Lock()
	defer s.keeping.Unlock()
	if removeAllKept(p.snapshot.Dir(), s.o) {
		s.reportLimited(errShortOfSpace)
	}
}

// giveUpKeptIfFull makes room for the restart that follows a write to a full disk. Unlike free space, that also reveals a quota.
func (s *Store) giveUpKeptIfFull(p *openPair, err error) {
	if errors.Is(err, diskerr.ErrDiskFull) {
		s.giveUpKept(p)
	}
}

// removeAllKept reports whether the snapshot in dir had kept checkpoints.
func removeAllKept(dir string, o Options) bool {
	if !o.hasOSStorage() || o.Files != nil {
		return false
	}
	kept, _ := snapshot.ListKept(dir)
	for _, z := range kept {
		_ = snapshot.RemoveKept(dir, z, o.deleted) // the write that needs the space reports that it lacks it
	}
	o.deleted.Revoke()
	return len(kept) > 0
}

// KeptCheckpointBytes returns the space that only the kept checkpoints take. A start on a full disk can free it.
func KeptCheckpointBytes(dataDir, dataLogDir string) int64 {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	return DiskBytes(h.directories(h.likelyGeneration()).Snapshot) - SnapshotBytes(dataDir, dataLogDir)
}
