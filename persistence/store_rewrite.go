package persistence

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
)

// rewriteHeadroom is the free disk space that a Rewrite leaves, so that it does not make the server's own writes fail.
const rewriteHeadroom = 16 << 20

// ErrNoDirectory says that a Rewrite cannot begin, because a data directory is missing or has other data. The server
// does not create the directory itself: its volume may be unmounted.
var ErrNoDirectory = errors.New("no data directory")

// Rewrite replaces a running server's files by a new generation that is written from its memory. The caller commits
// the tree to Snapshot, calls PinLog before it captures the last checkpoint, and then calls Switch. The old files stay
// active until then, so a crash loses nothing. End must always be called.
type Rewrite struct {
	Snapshot *snapshot.Snapshot

	store       *Store
	log         *wal.Log
	generation  generation
	replaced    *openPair // the previous files, once the new ones are active
	mayBeActive bool      // the new files may be active, so End must not remove them
	ended       chan struct{}
}

// BeginRewrite creates an empty snapshot and log beside the active ones. treeBytes estimates the snapshot's size.
func (s *Store) BeginRewrite(treeBytes int64) (*Rewrite, error) {
	s.mu.Lock()
	if s.isInterrupted() {
		s.mu.Unlock()
		return nil, diskerr.ErrClosed
	}
	s.rewrites.Add(1)
	s.mu.Unlock()
	r := &Rewrite{store: s, ended: make(chan struct{})}
	if err := r.create(treeBytes); err != nil {
		_, endErr := r.End()
		return nil, errors.Join(err, endErr)
	}
	go func() {
		select {
		case <-s.interrupted:
			r.Snapshot.CancelCompactionWaits()
		case <-r.ended:
		}
	}()
	return r, nil
}

func (r *Rewrite) create(treeBytes int64) error {
	s := r.store
	h := r.store.home
	if err := s.CheckRewritable(); err != nil {
		return err
	}
	free, err := FreeBytes(h.data)
	if err == nil && free < treeBytes+rewriteHeadroom {
		s.giveUpKept(s.active.Load())
		free, err = FreeBytes(h.data)
	}
	if err != nil {
		return err
	}
	if IsOutOfInodes(h.data) {
		return fmt.Errorf("%w: %s has no free inodes", diskerr.ErrDiskFull, filepath.Dir(h.data))
	}
	if need := treeBytes + rewriteHeadroom; free < need {
		return fmt.Errorf("%w: %s has %d MiB free, and a new snapshot needs %d MiB", diskerr.ErrDiskFull, filepath.Dir(h.data), free>>20, need>>20)
	}
	r.generation, err = h.generationAfter(s.generation())
	if err != nil {
		return err
	}
	d := h.directories(r.generation)
	r.Snapshot, err = snapshot.Open(d.Snapshot, s.o.storage())
	if err != nil {
		return err
	}
	r.log, _, err = wal.Open(d.Log, s.o.storage())
	if err != nil {
		return err
	}
	return r.Snapshot.SetPairID(s.Log().PairID())
}

func (s *Store) generation() generation {
	p, _ := parseGeneration(logName, filepath.Base(s.Log().Dir()))
	return p
}

// CheckRewritable returns an ErrNoDirectory, with the remedy, if a data directory is missing or has other data.
func (s *Store) CheckRewritable() error {
	for _, dir := range s.replacedRoots() {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return diskerr.New(fmt.Sprintf("mount its volume again, or create the directory %s", dir), ErrNoDirectory)
		}
		if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.IsDir() }) {
			return diskerr.New(fmt.Sprintf("%s now has other data: restart the server to use them, or empty that directory", dir), ErrNoDirectory)
		}
	}
	return nil
}

// PinLog makes the Store keep in memory the records that the tree applies from now on.
func (r *Rewrite) PinLog() { r.setPinned(true) }

func (r *Rewrite) setPinned(pinned bool) {
	r.store.writing.Lock()
	defer r.store.writing.Unlock()
	r.store.pinned = pinned
}

// Switch atomically activates the new snapshot, with a log that has the records after it. Writes to the log wait
// meanwhile, for a few fsyncs.
func (r *Rewrite) Switch() error {
	s := r.store
	h := r.store.home
	if err := r.restoreSideFiles(); err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	s.logWrite.Start()
	defer s.logWrite.Stop()
	old := s.active.Load()
	at, _ := r.Snapshot.ZxidAndDigest()
	if s.isInterrupted() {
		return diskerr.ErrClosed
	}
	if err := r.log.Succeed(old.log, at, entriesAfter(s.unapplied, at)); err != nil {
		return err
	}
	r.mayBeActive = true
	if err := r.activate(); err != nil {
		// Only the next Open shows which files are active, so nothing more may be acknowledged from the old log.
		s.Interrupt()
		s.setLost(diskerr.WriteFailed(h.data, err))
		s.watched.Store(false)
		return err
	}
	r.Snapshot.OnCheckpoint = s.o.OnCheckpoint
	r.Snapshot.OnExportError = s.ReportDamage
	r.log.OnAppend = s.o.OnAppend
	r.replaced = old
	s.journal = fileIdentity{}
	s.update(func(c *Condition) {
		s.active.Store(&openPair{snapshot: r.Snapshot, log: r.log, initialZxid: at})
		*c = Condition{rewriteExpected: c.rewriteExpected}
	})
	if s.o.OnOpen != nil {
		s.o.OnOpen(r.Snapshot, r.log)
	}
	return nil
}

func (r *Rewrite) restoreSideFiles() error {
	s := r.store
	h := r.store.home
	if _, err := h.importedZxid(); s.imported != nil && err != nil {
		if err := h.files.WriteFile(filepath.Join(h.data, importedFile), s.imported); err != nil {
			return err
		}
	}
	return s.sideFiles.Restore()
}

func (r *Rewrite) activate() error {
	s := r.store
	h := r.store.home
	for _, dir := range s.replacedRoots() { // whoever created the directory may not have synced its name
		if err := h.files.SyncDir(filepath.Dir(dir)); err != nil {
			return err
		}
	}
	if err := errors.Join(h.activate(r.generation), s.openRoots()); err != nil {
		return err
	}
	mark, err := h.watermarkerFor(r.generation, s.o)
	if err != nil {
		return err
	}
	// The new log gets a new watermark file. SMB cannot create it while the removed one is still open.
	s.Log().DetachWatermark()
	if err := h.files.RemoveAll(h.watermarkPath()); err != nil {
		return err
	}
	return r.log.AttachWatermark(mark)
}

// End finishes the Rewrite. After a Switch it quarantines the previous files, and returns their directory, or "" if they
// were gone. Otherwise it removes the new files.
func (r *Rewrite) End() (quarantine string, err error) {
	s := r.store
	h := r.store.home
	defer s.rewrites.Done()
	close(r.ended)
	r.setPinned(false)
	if r.replaced == nil {
		return "", r.discard()
	}
	old, _ := parseGeneration(logName, filepath.Base(r.replaced.log.Dir()))
	r.replaced.snapshot.CancelCompactionWaits()
	_, _ = r.replaced.log.Close(), r.replaced.snapshot.Close() // errors are expected of damaged files, which nothing needs now
	now := time.Now()
	if err := errors.Join(h.countRepair(now), h.pruneQuarantine(func(string) bool { return true })); err != nil {
		return "", err
	}
	suffix := h.unusedSuffix(quarantinePrefix, now)
	if err := h.move(old, suffix); err != nil {
		return "", err
	}
	if there, err := h.files.Exists(h.data + suffix); !there {
		return "", err
	}
	return h.data + suffix, nil
}

func (r *Rewrite) discard() (err error) {
	remove := func(dir string, closeErr error) {
		if err = errors.Join(err, closeErr); !r.mayBeActive {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}
	if r.log != nil {
		remove(r.log.Dir(), r.log.Close())
	}
	if r.Snapshot != nil {
		remove(r.Snapshot.Dir(), r.Snapshot.Close())
	}
	return err
}
