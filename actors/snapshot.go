package actors

import (
	"fmt"
	"time"

	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/data/tree"
	"troupe/actors/state"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// ErrNotServing is returned while the server is not serving clients.
var ErrNotServing = state.ErrNotServing

// Snapshot writes a checkpoint of everything that this server has applied, and returns it. The server keeps running
// while it is read. The caller must close it.
func (s *Server) Snapshot(within time.Duration) (*snapshot.Export, error) {
	answer, err := s.request(&tree.SaveCheckpoint{}, within).Result()
	if err != nil {
		return nil, fmt.Errorf("cannot take a snapshot: the server did not finish writing its data to disk within %v: %w", within, err)
	}
	if _, saved := answer.(*tree.CheckpointSaved); !saved {
		return nil, ErrNotServing
	}
	return s.current().snapshot.Load().Export()
}

// ReadSnapshot is like Snapshot, but writes no checkpoint.
func (s *Server) ReadSnapshot(within time.Duration) (snapshot.Reader, error) {
	in := s.current()
	answer, err := in.system.Root.RequestFuture(in.root, &tree.GetUnsavedChanges{}, within).Result()
	if err != nil {
		return nil, fmt.Errorf("cannot take a snapshot: the server did not finish writing its data to disk within %v: %w", within, err)
	}
	changes, serving := answer.(*znode.Snapshot)
	if !serving {
		return nil, ErrNotServing
	}
	base, err := in.snapshot.Load().Export()
	if err != nil {
		return nil, err
	}
	if base.Zxid() >= changes.Zxid { // nothing is unsaved, or the server has written a checkpoint since
		return base, nil
	}
	return snapshot.NewOverlay(base, checkpoint.Encode(schema.NewPacker(), changes)), nil
}

// Save requests a checkpoint of everything that this server has applied, and does not wait for it.
func (s *Server) Save() { s.request(&tree.SaveCheckpoint{}, time.Minute) }

// Log returns the first and last zxid in this server's WAL. Both are 0 if it is empty.
func (s *Server) Log() (first, last wire.Zxid) {
	if l := s.current().wal.Load(); l != nil && l.LastZxid() != 0 {
		return l.TrimmedZxid() + 1, l.LastZxid()
	}
	return 0, 0
}

// Recent returns the WAL up to the last applied transaction, for reading while the server runs. All its entries are
// committed and durable on this server.
func (s *Server) Recent(within time.Duration) (*wal.CommittedLog, error) {
	in := s.current()
	answer, err := in.system.Root.RequestFuture(in.root, &tree.GetLogEnd{}, within).Result()
	if err != nil {
		return nil, fmt.Errorf("the server did not finish writing its transaction log within %v: %w", within, err)
	}
	end, serving := answer.(*tree.LogEnd)
	if !serving {
		return nil, ErrNotServing
	}
	log := in.wal.Load().CommittedLog(end.Zxid)
	log.Digest = end.DataDigest
	return log, nil
}
