package actors

import (
	"errors"
	"fmt"
	"time"

	"troupe/actors/data/tree"
	"troupe/actors/ensemble/takeover"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
)

// ErrNotServing is returned while the server is not serving clients.
var ErrNotServing = errors.New("this server is not serving clients")

// Snapshot returns a consistent snapshot of everything that this server has applied. The server keeps running while it
// is read. The caller must close it.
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
	e, err := s.Snapshot(within) // a checkpoint's zxid is a safe end for the log, because the WAL is never behind it
	if err != nil {
		return nil, err
	}
	defer e.Close()
	log := s.current().wal.Load().CommittedLog(e.Zxid())
	log.Digest, err = takeover.DataDigest(e)
	return log, err
}
