package persistence

import (
	"errors"
	"fmt"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
)

// Open opens or creates the server's snapshot and log, and reports what the log's recovery found. It refuses a
// directory with only Apache ZooKeeper's data. It deletes the inactive snapshot and log directories that a snapshot
// transfer leaves.
func Open(dataDir, dataLogDir string, o Options) (s *snapshot.Snapshot, l *wal.Log, r wal.Recovery, err error) {
	h := dataDirsOf(dataDir, dataLogDir, o.Files)
	if !o.IgnoreZooKeeperFiles {
		if err := h.checkNoZooKeeperData(); err != nil {
			return nil, nil, wal.Recovery{}, err
		}
	}
	p, named, err := h.activeGeneration()
	if err != nil {
		return nil, nil, wal.Recovery{}, err
	}
	if named {
		// Sync the directory: a killed process may have activated a new snapshot and log by a rename that is not
		// durable yet. A power loss could then undo the rename, and lose every write that is acknowledged from now on.
		if err := h.files.SyncDir(h.data); err != nil {
			return nil, nil, wal.Recovery{}, fmt.Errorf("cannot sync data directory %s: %w", h.data, err)
		}
	}
	s, l, r, err = h.open(p, o)
	if errors.Is(err, diskerr.ErrDiskFull) && h.freeDiskSpace(p, o) == nil {
		return h.open(p, o)
	}
	return s, l, r, err
}

// freeDiskSpace frees space on a full disk by deleting kept checkpoints, quarantined data and inactive snapshots and logs,
// because even opening the active ones needs to write files.
func (dd dataDirs) freeDiskSpace(p generation, o Options) error {
	if err := dd.checkNamed(p); err != nil {
		return err // at a first start there is nothing to remove
	}
	lock, err := ldb.OpenStorage(dd.directories(p).Snapshot, o.storage())
	if err != nil {
		return err
	}
	removeAllKept(dd.directories(p).Snapshot, o)
	return errors.Join(dd.pruneQuarantine(func(string) bool { return true }), dd.removeUnused(p), lock.Close())
}

func (dd dataDirs) open(p generation, o Options) (s *snapshot.Snapshot, l *wal.Log, r wal.Recovery, err error) {
	if err := metadata.Verify(dd.meta(), metadata.RequiredFiles); err != nil {
		return nil, nil, wal.Recovery{}, err
	}
	l, r, err = dd.openLog(p, o)
	if err != nil {
		return nil, nil, wal.Recovery{}, err
	}
	s, err = OpenSnapshot(dd.directories(p).Snapshot, o)
	if err != nil {
		return nil, nil, wal.Recovery{}, errors.Join(err, l.Close())
	}
	if err := dd.removeUnused(p); err != nil {
		return nil, nil, wal.Recovery{}, errors.Join(err, l.Close(), s.Close())
	}
	if o.OnOpen != nil {
		o.OnOpen(s, l)
	}
	return s, l, r, nil
}

// OpenActiveLog opens only the server's active log, with the checks of Open. Unlike OpenLog, it maintains the
// high-watermark file, which records how far the log has been synced.
func OpenActiveLog(dataDir, dataLogDir string, o Options) (*wal.Log, error) {
	h := dataDirsOf(dataDir, dataLogDir, o.Files)
	p, _, err := h.activeGeneration()
	if err != nil {
		return nil, err
	}
	l, _, err := h.openLog(p, o)
	return l, err
}

func (dd dataDirs) openLog(p generation, o Options) (l *wal.Log, r wal.Recovery, err error) {
	mark, err := dd.watermarkerFor(p, o)
	if err != nil {
		return nil, r, err
	}
	return openLog(dd.directories(p).Log, o, mark)
}

// OpenLog opens or creates the log in dir, without a high watermark. A damaged log is an ErrDamaged, and its files stay
// as they are.
func OpenLog(dir string, o Options) (*wal.Log, wal.Recovery, error) { return openLog(dir, o, nil) }

func openLog(dir string, o Options, mark *wal.WatermarkTracker) (*wal.Log, wal.Recovery, error) {
	l, r, err := wal.OpenWithWatermark(dir, o.storage(), mark)
	if err == nil {
		l.OnAppend = o.OnAppend
	}
	return l, r, err
}

// OpenSnapshot opens or creates the snapshot in dir. A damaged snapshot is an ErrDamaged, and its files stay as they are.
func OpenSnapshot(dir string, o Options) (*snapshot.Snapshot, error) {
	s, err := snapshot.Open(dir, o.storage())
	if err == nil {
		s.OnCheckpoint = o.OnCheckpoint
	}
	return s, err
}

// OpenKeptCheckpoint is snapshot.OpenKept.
func OpenKeptCheckpoint(snapshotDir string, z wire.Zxid, o Options) (*snapshot.Kept, error) {
	return snapshot.OpenKept(snapshotDir, z, o.storage())
}

// SnapshotBytes returns the size of the snapshot's files, without its kept checkpoints. It opens nothing.
func SnapshotBytes(dataDir, dataLogDir string) int64 {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	return diskBytesExcept(h.directories(h.likelyGeneration()).Snapshot, snapshot.IsKeptDir)
}

// removeUnused removes the snapshot and log directories of all generations except p, which this process has locked. It
// returns an ErrInUse if another process activated a new generation before the lock was taken.
func (dd dataDirs) removeUnused(p generation) error {
	now, _, err := dd.activeGeneration()
	if err != nil {
		return err
	}
	if now != p {
		return diskerr.InUse(dd.data, fmt.Errorf("another process changed file %s while the data directory was being opened", dd.currentFilePath()))
	}
	if err := dd.finishQuarantine(p); err != nil {
		return err
	}
	return dd.removeOtherGenerations(p)
}
