package persistence

import (
	"errors"
	"fmt"
	"path/filepath"

	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// IncomingSnapshot is a snapshot that is being received from another member, while the server's own stays active. It is not
// safe for concurrent use, and relies on the lock that Open holds to exclude other processes. End it with Finish or
// Abort; otherwise the next Open deletes it.
type IncomingSnapshot struct {
	dirs             dataDirs
	generation       generation
	o                Options
	state            *snapshot.Snapshot // the database being filled; nil once it is closed after the last chunk
	zxid             wire.Zxid
	chunks           *snapshot.Receiver
	complete         bool // all chunks have been received
	received         int64
	history          peermsg.EpochHistory
	runs             peermsg.StandaloneRuns
	quarantineSuffix string            // suffix of the directory that keeps the replaced data; "" deletes them
	copyNote         metadata.CopyNote // for that directory
	mayBeActive      bool              // Finish may have activated the received snapshot, so Abort must not remove it
}

// ReceiveSnapshot begins to receive the snapshot at zxid. digest is the tree's digest, which is stored unchecked.
func ReceiveSnapshot(dataDir, dataLogDir string, o Options, zxid wire.Zxid, digest uint64) (*IncomingSnapshot, error) {
	h := dataDirsOf(dataDir, dataLogDir, o.Files)
	p, err := h.nextGeneration()
	if err != nil {
		return nil, err
	}
	o.NoSync = false // always sync: the received snapshot must be durable before it is activated, even with forceSync=no
	s, err := snapshot.Create(h.directories(p).Snapshot, o.storage())
	if err != nil {
		return nil, err
	}
	return &IncomingSnapshot{dirs: h, generation: p, o: o, state: s, zxid: zxid, chunks: s.Receive(zxid, digest)}, nil
}

// nextGeneration returns the next unused number for a pair of snapshot and log directories. It fails if the server has no active
// pair.
func (dd dataDirs) nextGeneration() (p generation, err error) {
	used, _, err := dd.activeGeneration()
	if err != nil {
		return 0, err
	}
	err = dd.forSnapshotsAndLogs(func(kind, dir string, found map[generation]bool) error {
		if !found[used] {
			return fmt.Errorf("cannot receive a snapshot: the directory %s, which the snapshot would replace, is missing", filepath.Join(dir, used.name(kind)))
		}
		for q := range found {
			p = max(p, q+1)
		}
		return nil
	})
	return p, err
}

// PutChunk accepts the next chunk of an Export. The last chunk makes the snapshot durable, and closes its database.
func (in *IncomingSnapshot) PutChunk(chunk []byte) error {
	complete, err := in.chunks.PutChunk(chunk)
	if errors.Is(err, ErrDiskFull) { // make room for the next attempt
		removeAllKept(in.dirs.directories(in.dirs.likelyGeneration()).Snapshot, in.o)
	}
	if err != nil {
		return fmt.Errorf("cannot receive a snapshot: %w", err)
	}
	in.received += int64(len(chunk))
	if !complete {
		return nil
	}
	if err := in.closeState(); err != nil {
		return fmt.Errorf("cannot receive a snapshot: %w", err)
	}
	in.complete = true
	return nil
}

// StoreCheckpoint stores a complete snapshot that this process has built, instead of received chunks.
func (in *IncomingSnapshot) StoreCheckpoint(c *snapshot.Checkpoint) error {
	err := in.state.Fill(c)
	if err = errors.Join(err, in.closeState()); err != nil {
		return fmt.Errorf("cannot store a snapshot: %w", err)
	}
	in.complete = true
	return nil
}

// ReceivedBytes returns the number of bytes in the chunks received so far.
func (in *IncomingSnapshot) ReceivedBytes() int64 { return in.received }

// SetHistory sets the tenure history of the log that Finish creates.
func (in *IncomingSnapshot) SetHistory(h peermsg.EpochHistory) { in.history = h }

// SetRuns sets the standalone runs of the log that Finish creates.
func (in *IncomingSnapshot) SetRuns(runs peermsg.StandaloneRuns) { in.runs = runs }

// History returns the history of SetHistory.
func (in *IncomingSnapshot) History() peermsg.EpochHistory { return in.history }

// Finish atomically activates the received snapshot together with a new, empty log; the next Open uses them. The log
// begins after the snapshot's zxid, which counts as committed. It stores the given epochs and cluster id, and whether
// the log is intact.
//
// Whatever Finish returns, nothing more may be acknowledged from the old log: after an error, only the next Open shows
// which log is active.
func (in *IncomingSnapshot) Finish(accepted, current wire.Epoch, ensemble string, intact bool) error {
	if !in.complete {
		return errors.New("cannot switch to a received snapshot: its last chunk is missing")
	}
	begin := wal.InitialState{SnapshotZxid: in.zxid, Committed: in.zxid, AcceptedEpoch: accepted, CurrentEpoch: current,
		ClusterID: ensemble, Integrity: wal.LogIncomplete, History: in.history, Runs: in.runs}
	if intact {
		begin.Integrity = wal.LogIntact
	}
	if err := wal.Create(in.dirs.directories(in.generation).Log, in.o.storage(), begin); err != nil {
		return err
	}
	if err := in.recordQuarantine(); err != nil {
		return fmt.Errorf("cannot switch to a received snapshot: %w", err)
	}
	in.mayBeActive = true
	if err := in.dirs.activate(in.generation); err != nil {
		return fmt.Errorf("cannot switch to a received snapshot: %w", err)
	}
	return nil
}

// activate atomically activates the snapshot and log of generation p, by replacing the file "current" that names them.
func (dd dataDirs) activate(p generation) error {
	if err := dd.removeWatermark(p); err != nil {
		return err
	}
	for _, dir := range []string{dd.data, dd.log} {
		if err := dd.files.SyncDir(dir); err != nil {
			return err
		}
	}
	temp := filepath.Join(dd.data, currentTemp)
	if err := dd.files.WriteFile(temp, encodeCurrent(p)); err != nil {
		return err
	}
	if err := dd.files.RenameFile(temp, dd.currentFilePath()); err != nil {
		return err
	}
	return dd.files.SyncDir(dd.data)
}

func (in *IncomingSnapshot) closeState() error {
	if in.state == nil {
		return nil
	}
	err := in.state.Close()
	in.state = nil
	return err
}

// Abort removes the received snapshot. If Finish may already have switched to it, Abort does nothing: the next Open
// determines the active generation, and removes the other.
func (in *IncomingSnapshot) Abort() error {
	if in.mayBeActive {
		return nil
	}
	in.complete = false
	err := in.closeState()
	d := in.dirs.directories(in.generation)
	return errors.Join(err, in.dirs.files.RemoveAll(d.Snapshot), in.dirs.files.RemoveAll(d.Log),
		in.dirs.files.SyncDir(in.dirs.data), in.dirs.files.SyncDir(in.dirs.log))
}
