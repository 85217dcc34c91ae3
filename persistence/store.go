package persistence

import (
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/held"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// Store is the open snapshot and log of a server. If they are damaged while the server runs, a Rewrite replaces both,
// so callers must not retain the results of Log and Snapshot.
//
// Invariant: once the store is watched, a write to the log returns nil only if it is in a file that the next Open
// would find. While the files are gone, writes wait as they do for a hung disk.
type Store struct {
	home   dataDirs
	o      Options
	active atomic.Pointer[openPair]

	writing   sync.Mutex     // held during a write to the log, and while a Rewrite switches the files
	unapplied []schema.Entry // the end of the log, from which a Rewrite fills the new log; guarded by writing
	applied   atomic.Uint64  // the last zxid that the tree has applied
	pinned    bool           // a Rewrite needs the unapplied records to be kept; guarded by writing
	journal   fileIdentity   // the file that received the last write; guarded by writing

	watched   atomic.Bool
	sideFiles *metadata.MemoryCopy // nil unless watched
	imported  []byte               // the content of importedFile; nil if there is none
	rewrites  sync.WaitGroup
	conditionTracker
	keptCheckpoints
}

// openPair is one generation's open snapshot and log.
type openPair struct {
	snapshot    *snapshot.Snapshot
	log         *wal.Log
	initialZxid wire.Zxid     // zxid of the snapshot when a Rewrite created it; otherwise 0
	trimWanted  atomic.Uint64 // the argument of the last TrimToKept
}

// OpenStore is like Open, but returns the snapshot and the log as a Store.
func OpenStore(dataDir, dataLogDir string, o Options) (*Store, wal.Recovery, error) {
	o.deleted = new(held.Deleted)
	state, log, found, err := Open(dataDir, dataLogDir, o)
	if err != nil {
		o.deleted.Close()
		return nil, found, err
	}
	s := StoreOf(state, log)
	s.home = dataDirsOf(dataDir, dataLogDir, o.Files)
	s.o = o
	state.OnExportError = s.ReportDamage
	return s, found, nil
}

// StoreOf returns a Store for databases that are open already. It cannot be watched or rewritten.
func StoreOf(state *snapshot.Snapshot, log *wal.Log) *Store {
	s := new(Store)
	s.changed = make(chan struct{})
	s.interrupted = make(chan struct{})
	s.active.Store(&openPair{snapshot: state, log: log})
	return s
}

// Log returns the active log. While the server runs, write to it only through the Store.
func (s *Store) Log() *wal.Log { return s.active.Load().log }

// Snapshot returns the active snapshot. While the server runs, write to it only through the Store.
func (s *Store) Snapshot() *snapshot.Snapshot { return s.active.Load().snapshot }

// SetUnapplied gives the Store the records at the end of the log that recovery has not applied.
func (s *Store) SetUnapplied(entries []schema.Entry) {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.unapplied = entries
}

// SetApplied tells the Store the last zxid that the tree has applied. Records up to it need not be kept in memory.
func (s *Store) SetApplied(z wire.Zxid) { s.applied.Store(uint64(z)) }

// Append is wal.Log.Append on the active log.
func (s *Store) Append(entries []schema.Entry, committed wire.Zxid) error {
	attempts := 0
	return s.writeLog(func(p *openPair) error {
		// The tree can be ahead of the log, so the snapshot of a Rewrite may cover some of the records.
		rest := entriesAfter(entries, p.initialZxid)
		attempts++
		if attempts > 1 {
			rest = entriesAfter(rest, p.log.LastZxid())
		}
		if err := p.log.Append(rest, committed); err != nil {
			return err
		}
		if !s.pinned {
			kept := entriesAfter(s.unapplied, wire.Zxid(s.applied.Load()))
			s.unapplied = slices.Delete(s.unapplied, 0, len(s.unapplied)-len(kept))
		}
		s.unapplied = append(s.unapplied, rest...)
		return nil
	})
}

// entriesAfter returns the entries with a zxid above z.
func entriesAfter(entries []schema.Entry, z wire.Zxid) []schema.Entry {
	for len(entries) > 0 && entries[0].Zxid <= z {
		entries = entries[1:]
	}
	return entries
}

// TruncateAfter is wal.Log.TruncateAfter on the active log.
func (s *Store) TruncateAfter(z wire.Zxid) error {
	return s.writeLog(func(p *openPair) error {
		err := p.log.TruncateAfter(z)
		if err == nil {
			s.unapplied = slices.DeleteFunc(s.unapplied, func(e schema.Entry) bool { return e.Zxid > z })
		}
		return err
	})
}

// UpdateLog writes metadata of the active log. The callback is called again if the log has to be replaced.
func (s *Store) UpdateLog(write func(*wal.Log) error) error {
	return s.writeLog(func(p *openPair) error { return write(p.log) })
}

// SetQuorumRules stores the quorum rules of a static membership. Like a write to the log, it waits for a repair.
func (s *Store) SetQuorumRules(rules []string) error {
	return s.writeLog(func(*openPair) error { return metadata.SetQuorumRules(filepath.Dir(s.home.data), s.home.files, rules) })
}

// SaveTruncated keeps a copy of records that are about to be dropped as uncommitted: see metadata.TruncatedFile.
func (s *Store) SaveTruncated(tail []schema.Record) error {
	return metadata.SaveTruncated(filepath.Dir(s.home.data), s.home.files, tail)
}

func (s *Store) writeLog(write func(*openPair) error) error {
	return s.untilRepaired(func() (*openPair, error) {
		s.writing.Lock()
		defer s.writing.Unlock()
		s.logWrite.Start()
		defer s.logWrite.Stop()
		p := s.active.Load()
		if err := s.Condition().Lost; err != nil {
			return p, err
		}
		err := write(p)
		if s.watched.Load() {
			if lost := s.checkJournal(p.log); lost != nil {
				s.setLost(lost)
				return p, lost
			}
		}
		return p, err
	})
}

// Trim is wal.Log.Trim on the active log.
func (s *Store) Trim(below wire.Zxid) error {
	return s.untilRepaired(func() (*openPair, error) {
		p := s.active.Load()
		return p, p.log.Trim(below)
	})
}

// Commit is snapshot.Snapshot.Commit on the active snapshot. It skips a checkpoint that a Rewrite has overtaken.
func (s *Store) Commit(c *snapshot.Checkpoint) error {
	return s.untilRepaired(func() (*openPair, error) {
		p := s.active.Load()
		if p.initialZxid != 0 && c.Zxid <= p.initialZxid {
			return p, nil
		}
		s.keepCheckpoint(p, c.Zxid)
		return p, p.snapshot.Commit(c)
	})
}

// untilRepaired runs a write, which returns the files that it has used. If those are damaged or gone, it waits until
// they are replaced or back, and repeats the write. Failing instead would make the server drop its intact tree.
func (s *Store) untilRepaired(write func() (*openPair, error)) error {
	for {
		used, err := write()
		if err == nil || !s.watched.Load() {
			return err
		}
		if s.active.Load() != used {
			continue
		}
		s.giveUpKeptIfFull(used, err)
		lost := errors.Is(err, errLost)
		if !lost {
			s.CheckPresence()
			if !errors.Is(err, diskerr.ErrDamaged) && s.Condition().Lost == nil {
				return err
			}
			s.reportWriteDamage(err)
		}
		if !s.awaitRepair(used, lost) {
			return err
		}
	}
}

// awaitRepair waits until the files are replaced or, if they were only lost, back. It returns false if that will not
// happen.
func (s *Store) awaitRepair(used *openPair, onlyLost bool) bool {
	for {
		changed := s.Changed()
		c := s.Condition()
		switch {
		case s.active.Load() != used, onlyLost && c.Lost == nil:
			return true
		case c.Lost == nil && !c.rewriteExpected:
			return false
		}
		select {
		case <-changed:
		case <-s.interrupted:
			return false
		}
	}
}

// Interrupt prepares Close: it ends a Rewrite and the writes that wait for one, and unblocks a checkpoint that waits
// for a compaction. No Rewrite switches the files once Interrupt and AwaitRewrite have returned.
func (s *Store) Interrupt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isInterrupted() {
		return
	}
	close(s.interrupted)
	if state := s.Snapshot(); state != nil {
		state.CancelCompactionWaits()
	}
}

// Interrupted returns a channel that Interrupt closes.
func (s *Store) Interrupted() <-chan struct{} { return s.interrupted }

// AwaitRewrite waits until no Rewrite is running. Call Interrupt first.
func (s *Store) AwaitRewrite() { s.rewrites.Wait() }

// Close closes the files.
func (s *Store) Close() error {
	s.Interrupt()
	s.AwaitRewrite()
	if s.sideFiles != nil {
		s.sideFiles.Close()
	}
	defer s.o.deleted.Close()
	return errors.Join(s.Log().Close(), s.Snapshot().Close(), s.closeRoots())
}
