package ceiling

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

const journalName = "journal"

// JournalSize is the size of the journal file in benchmarks, in bytes.
const JournalSize = 64 << 20

// journal appends to a file with group commit: commits that arrive during an fsync wait for it, and one of them then
// syncs for all. The file is preallocated with zeros and reused circularly, so that an fsync never writes metadata.
type journal struct {
	file       *os.File
	size       int64  // file size in bytes
	nextOffset int64  // offset of the next write; only the goroutine that syncs uses it
	peers      *peers // replicas of the journal; nil for a standalone server

	mu          sync.Mutex
	nextBatch   *batch // the batch of the next sync
	spareBuffer []byte // the previous batch's buffer, for reuse
	syncing     bool
}

// batch holds the writes that one fsync makes durable (group commit).
type batch struct {
	buf          []byte
	becomeSyncer chan struct{} // receives a value to make one of the waiting goroutines do the sync
	done         chan struct{} // closed when the batch is durable or has failed with err
	err          error
}

func newBatch(buf []byte) *batch {
	return &batch{buf: buf[:0], becomeSyncer: make(chan struct{}, 1), done: make(chan struct{})}
}

func openJournal(dir string, size int64) (*journal, error) {
	f, err := os.Create(filepath.Join(dir, journalName))
	if err != nil {
		return nil, err
	}
	if _, err = f.Write(make([]byte, size)); err == nil {
		err = f.Sync()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("fill journal: %w", err), f.Close())
	}
	return &journal{file: f, size: size, nextBatch: newBatch(nil)}, nil
}

// commit returns when p is durable.
func (j *journal) commit(p []byte) error {
	j.mu.Lock()
	b := j.nextBatch
	b.buf = append(b.buf, p...)
	leads := !j.syncing
	j.syncing = true
	j.mu.Unlock()
	if !leads {
		select {
		case <-b.done:
			return b.err
		case <-b.becomeSyncer:
		}
	}
	j.sync(b)
	return b.err
}

// sync makes a batch durable. If more writes have arrived meanwhile, it wakes one of their goroutines to sync the next
// batch.
func (j *journal) sync(b *batch) {
	j.mu.Lock()
	j.nextBatch, j.spareBuffer = newBatch(j.spareBuffer), nil
	j.mu.Unlock()
	b.err = j.replicate(b.buf)
	close(b.done)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.spareBuffer = b.buf
	if len(j.nextBatch.buf) > 0 {
		j.nextBatch.becomeSyncer <- struct{}{}
	} else {
		j.syncing = false
	}
}

// replicate writes to this server's journal and, at the same time, to the peers'.
func (j *journal) replicate(p []byte) error {
	if j.peers == nil {
		return j.write(p)
	}
	if err := j.peers.send(p); err != nil {
		return err
	}
	if err := j.write(p); err != nil {
		return err
	}
	return j.peers.awaitQuorum()
}

func (j *journal) write(p []byte) error {
	if j.nextOffset+int64(len(p)) > j.size {
		j.nextOffset = 0
	}
	n, err := j.file.WriteAt(p, j.nextOffset)
	j.nextOffset += int64(n)
	if err == nil {
		err = datasync(j.file)
	}
	if err != nil {
		return fmt.Errorf("append to journal: %w", err)
	}
	return nil
}
