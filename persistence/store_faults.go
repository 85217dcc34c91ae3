package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/metadata"
	"troupe/persistence/wal"
)

// Condition is what a running server knows about its files. The zero value means that all is well.
type Condition struct {
	Damage error // a file is corrupt, so the next Open may fail
	Lost   error // the data directory or the log is gone, so no write is acknowledged

	writeFailed     bool // the damage has stopped a database, so only a Rewrite can end it
	rewriteExpected bool // a write that finds damage waits for a Rewrite
}

// conditionTracker tracks the Condition of a Store.
type conditionTracker struct {
	mu          sync.Mutex
	condition   Condition
	changed     chan struct{} // closed and replaced whenever the condition changes
	interrupted chan struct{}
	// roots are the directories "troupe" that the store writes to. While they are open, their inodes are not reused.
	roots []*os.File

	logWrite Stopwatch
}

var errLost = errors.New("lost")

func lostError(path string) error {
	return diskerr.New(path+" was deleted, replaced or unmounted while the server was running", errLost)
}

// Watch makes the Store check that its files exist, and returns false if they are not the operating system's. The
// caller must then call CheckPresence periodically and, if rewrites is set, answer damage with a Rewrite or with
// ExpectRewrite(false).
func (s *Store) Watch(rewrites bool) (bool, error) {
	if s.home.files == nil || !s.o.hasOSStorage() || s.o.Files != nil {
		return false, nil
	}
	imported, err := os.ReadFile(filepath.Join(s.home.data, importedFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if err := s.openRoots(); err != nil {
		return false, err
	}
	s.imported = imported
	s.sideFiles = metadata.NewMemoryCopy(s.home.meta())
	s.ExpectRewrite(rewrites)
	s.watched.Store(true)
	s.keeping.Lock()
	defer s.keeping.Unlock()
	s.replayStarts(s.active.Load()) // removes what the log no longer continues
	return true, nil
}

// Watched reports whether Watch has succeeded.
func (s *Store) Watched() bool { return s.watched.Load() }

// Condition returns the state of the files.
func (t *conditionTracker) Condition() Condition {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.condition
}

// Changed returns a channel that is closed when the Condition changes next.
func (t *conditionTracker) Changed() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changed
}

func (t *conditionTracker) update(change func(*Condition)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(&t.condition)
	close(t.changed)
	t.changed = make(chan struct{})
}

func (t *conditionTracker) isInterrupted() bool {
	select {
	case <-t.interrupted:
		return true
	default:
		return false
	}
}

// ExpectRewrite sets whether writes that find damage wait for a Rewrite, or fail.
func (t *conditionTracker) ExpectRewrite(expected bool) {
	t.update(func(c *Condition) { c.rewriteExpected = expected })
}

// ReportDamage records that reading a file has failed. It ignores any error but an ErrDamaged.
func (t *conditionTracker) ReportDamage(err error) {
	if errors.Is(err, diskerr.ErrDamaged) && t.Condition().Damage == nil {
		t.update(func(c *Condition) { c.Damage = err })
	}
}

func (t *conditionTracker) reportWriteDamage(err error) {
	t.update(func(c *Condition) {
		c.Damage = err
		c.writeFailed = true
	})
}

func (t *conditionTracker) setLost(err error) {
	if (t.Condition().Lost == nil) != (err == nil) {
		t.update(func(c *Condition) { c.Lost = err })
	}
}

// Scrub verifies the checksums of all files, as the function Scrub does, and updates the Condition. It returns
// ErrClosed if the files are closed or replaced meanwhile.
func (s *Store) Scrub(pace func(bytes int) error) error {
	p := s.active.Load()
	known := s.Condition().Damage
	err := Scrub(filepath.Dir(s.home.data), p.snapshot, p.log, pace)
	if err == nil {
		err = s.sideFiles.Verify()
	}
	s.writing.Lock() // keeps a Rewrite from switching between the check and the report
	defer s.writing.Unlock()
	switch {
	case s.active.Load() != p:
		return diskerr.ErrClosed
	case err != nil:
		s.ReportDamage(err)
	case known != nil && !s.Condition().writeFailed: // the fault was transient
		s.update(func(c *Condition) { c.Damage = nil })
	}
	return err
}

// CheckPresence checks that the data directories and the end of the log still exist, and updates the Condition.
func (s *Store) CheckPresence() {
	p := s.active.Load()
	lost := s.checkRoots()
	var damage error
	for _, dir := range []string{p.snapshot.Dir(), p.log.Dir()} {
		if _, err := os.Stat(filepath.Join(dir, "CURRENT")); errors.Is(err, fs.ErrNotExist) {
			damage = diskerr.NewDamageError(dir, diskerr.Corruptf("file CURRENT is missing"))
		}
	}
	s.writing.Lock() // taken only now, so that a hung dataDir does not hold up a log on another disk
	defer s.writing.Unlock()
	if !s.watched.Load() || s.isInterrupted() || s.active.Load() != p {
		return
	}
	if lost == nil {
		lost = s.checkJournal(p.log)
	}
	s.setLost(lost)
	if lost == nil {
		s.ReportDamage(damage)
	}
}

// SuspectFile returns the path of a file that is missing or too short, or "". It reads no file. A compaction can cause
// the same result, so only a scrub can tell whether the file is damaged.
func (s *Store) SuspectFile() string {
	p := s.active.Load()
	for _, t := range append(p.log.ScrubTargets(), p.snapshot.ScrubTarget()) {
		if path := t.SuspectFile(); path != "" {
			return path
		}
	}
	return ""
}

// fileIdentity tells a file from another one that takes its name.
type fileIdentity struct {
	file  ldb.JournalFile
	path  string
	inode uint64
}

// checkJournal returns an error if the file that the log writes to no longer has its name. Writes to such a file
// succeed, and are gone after a restart. The caller holds s.writing.
func (s *Store) checkJournal(log *wal.Log) error {
	file := log.JournalFile()
	path := s.journal.path
	if file == (ldb.JournalFile{}) {
		return nil
	}
	if file != s.journal.file { // otherwise the path is known, which saves allocations on every write
		path = file.Path()
	}
	inode, err := inodeOf(path)
	switch {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR), errors.Is(err, unix.ESTALE):
		if log.JournalFile() != file { // LevelDB has begun a new journal meanwhile
			return nil
		}
		return lostError(path)
	case err != nil: // says nothing about the file; a failing disk fails the write itself
	case s.journal.file != file:
		s.journal = fileIdentity{file, path, inode}
	case s.journal.inode != inode:
		return lostError(path)
	}
	return nil
}

func (s *Store) openRoots() error {
	var roots []*os.File
	for _, dir := range s.home.roots() {
		f, err := os.Open(dir)
		if err != nil {
			for _, opened := range roots {
				err = errors.Join(err, opened.Close())
			}
			return err
		}
		roots = append(roots, f)
	}
	err := s.closeRoots()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.roots = roots
	return err
}

func (t *conditionTracker) closeRoots() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, root := range t.roots {
		err = errors.Join(err, root.Close())
	}
	t.roots = nil
	return err
}

// replacedRoots returns the data directories that are missing, or are no longer the ones that the store has opened.
func (t *conditionTracker) replacedRoots() (dirs []string) {
	t.mu.Lock()
	roots := t.roots
	t.mu.Unlock()
	for _, root := range roots {
		opened, openErr := root.Stat()
		named, err := os.Stat(root.Name())
		replaced := openErr == nil && err == nil && !os.SameFile(opened, named)
		if errors.Is(err, fs.ErrNotExist) || replaced {
			dirs = append(dirs, root.Name())
		}
	}
	return dirs
}

func (t *conditionTracker) checkRoots() error {
	if dirs := t.replacedRoots(); len(dirs) > 0 {
		return lostError(dirs[0])
	}
	return nil
}

// ProbeDisks writes and syncs one byte in dataDir and in dataLogDir, so that a hung or failing disk is noticed on an
// idle server. It overwrites the start of LevelDB's info log, which nothing reads. The lock file would not do: on SMB,
// a lock also refuses the writes of its own process.
func (s *Store) ProbeDisks() error {
	p := s.active.Load()
	dirs := []string{p.log.Dir(), p.snapshot.Dir()}
	for _, dir := range dirs[:len(s.home.roots())] {
		f, err := os.OpenFile(filepath.Join(dir, "LOG"), os.O_WRONLY, 0)
		if errors.Is(err, fs.ErrNotExist) { // CheckPresence reports what matters of that
			continue
		}
		if err == nil {
			_, err = f.WriteAt([]byte{'\n'}, 0)
			if err == nil && !s.o.NoSync {
				err = f.Sync()
			}
			err = errors.Join(err, f.Close())
		}
		if err != nil {
			return fmt.Errorf("cannot write to %s: %w", filepath.Dir(dir), err)
		}
	}
	return nil
}

// Stall returns for how long the write in progress to the log has been waiting for the disk.
func (s *Store) Stall() time.Duration { return s.logWrite.Elapsed() }

// Stopwatch times one operation at a time. Any goroutine may read it.
type Stopwatch struct {
	startedAt atomic.Int64 // time since processStart; 0 while there is no operation
}

var processStart = time.Now()

// Start begins an operation, and ends the previous one.
func (s *Stopwatch) Start() { s.startedAt.Store(int64(max(time.Since(processStart), 1))) }

// Stop ends the operation.
func (s *Stopwatch) Stop() { s.startedAt.Store(0) }

// Elapsed returns how long the operation in progress has taken, or 0.
func (s *Stopwatch) Elapsed() time.Duration {
	if began := s.startedAt.Load(); began != 0 {
		return time.Since(processStart) - time.Duration(began)
	}
	return 0
}
