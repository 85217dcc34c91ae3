package wal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"troupe/persistence/durable"
)

func (l *Log) removeSegment(dir string) error {
	if l.o.Files == nil {
		l.removeJournals(dir)
	}
	err := l.files().RemoveAll(dir)
	if err == nil {
		err = l.files().SyncDir(l.db.Dir)
	}
	if err != nil {
		return fmt.Errorf("cannot remove the log segment %s: %w", dir, err)
	}
	return nil
}

// removeJournals deletes the journals in a directory, and frees their space gradually. What it cannot delete is left to
// RemoveAll, which reports the error.
func (l *Log) removeJournals(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".log" {
			_ = l.o.Deleted.RemoveGradually(filepath.Join(dir, e.Name()))
		}
	}
}

// removeSegments removes segments that are not part of the log any more, once their readers are done.
func (l *Log) removeSegments(list []segment) (err error) {
	for _, s := range list {
		err = errors.Join(err, s.closePermanently(), l.removeDropped(s.dir))
	}
	return err
}

// removeDropped removes a segment that is not part of the log any more. A network volume keeps its directory while the
// scrub or another process reads a file in it. That must not stop the log, so a later Trim tries again.
func (l *Log) removeDropped(dir string) error {
	err := l.removeSegment(dir)
	if !durable.IsStillOpen(dir, err) {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stillOpen = append(l.stillOpen, dir)
	return nil
}

// retryRemovals removes the segments that removeDropped has had to leave.
func (l *Log) retryRemovals() (err error) {
	l.mu.Lock()
	dirs := l.stillOpen
	l.stillOpen = nil
	l.mu.Unlock()
	for _, dir := range dirs {
		err = errors.Join(err, l.removeDropped(dir))
	}
	return err
}
