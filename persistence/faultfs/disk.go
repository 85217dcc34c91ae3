package faultfs

import (
	"errors"
	"fmt"
	"math/rand"
	"sync"
	"syscall"
	"time"

	"github.com/syndtr/goleveldb/leveldb/storage"
)

// Op is a kind of operation that changes what is on the disk.
type Op int

// These are the disk operations that are counted, and into which faults can be injected.
const (
	Create Op = iota
	Write
	Sync
	SyncDir
	SetMeta
	Remove
	Rename
)

func (o Op) String() string {
	return [...]string{"create", "write", "sync", "sync directory", "set meta", "remove", "rename"}[o]
}

// ErrCrashed is what every operation returns once the disk has crashed.
var ErrCrashed = errors.New("faulty: the disk has crashed")

// Disk is a set of directories on one failing device. It is safe for
// concurrent use.
type Disk struct {
	open func(dir string) (storage.Storage, error)

	mu              sync.Mutex
	rnd             *rand.Rand
	dirs            map[string]*directory
	names           plainFiles
	opCount         int
	crashAt         int // number of the operation at which the disk crashes; 0 for never
	crashed         bool
	faults          []scheduledFault
	permanentErrors [Rename + 1]error // the error that FailAlways has set for each kind of operation, or nil
	capacity        int64             // the disk's capacity in bytes; negative for no limit
	used            int64
	syncDelay       time.Duration // delay added to each Sync

	ignoreSync, ignoreSyncDir, ignoreRewrites bool // if set, the operation reports success but has no effect
}

// scheduledFault is a scheduled failure of a future disk operation.
type scheduledFault struct {
	op        Op
	countdown int
	err       error
}

// New returns a simulated disk whose random choices depend only on the seed. The callback opens the underlying
// storages; if it is nil, everything stays in memory.
func New(seed int64, open func(dir string) (storage.Storage, error)) *Disk {
	if open == nil {
		open = func(string) (storage.Storage, error) { return newMemory(), nil }
	}
	return &Disk{open: open, rnd: rand.New(rand.NewSource(seed)), dirs: make(map[string]*directory), names: newNames(), capacity: -1}
}

// Open opens a directory as a LevelDB storage. Like a file lock, it refuses a directory that is already open.
func (d *Disk) Open(dir string) (storage.Storage, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.crashed {
		return nil, ErrCrashed
	}
	at, ok := d.dirs[dir]
	if !ok {
		at = &directory{disk: d, files: make(map[storage.FileDesc]*file)}
	}
	if at.inUse {
		return nil, fmt.Errorf("open %s: %w", dir, syscall.EAGAIN)
	}
	if at.base == nil || at.closed {
		base, err := d.open(dir)
		if err != nil {
			return nil, err
		}
		if err := at.attachStorage(base); err != nil {
			return nil, errors.Join(err, base.Close())
		}
	}
	at.inUse = true
	d.dirs[dir] = at
	return &handle{dir: at}, nil
}

// FailNth makes the nth operation of a kind from now (1: the next) return err.
func (d *Disk) FailNth(op Op, n int, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.faults = append(d.faults, scheduledFault{op, n, err})
}

// ClearFaults cancels the failures that FailNth has scheduled and that have not happened yet.
func (d *Disk) ClearFaults() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.faults = nil
}

// FailAlways makes all operations of a kind return err from now on. A nil err ends that.
func (d *Disk) FailAlways(op Op, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.permanentErrors[op] = err
}

// CrashAtNthOp makes the disk crash at the nth operation from now, of any kind. That operation may take effect completely,
// partly or not at all. It and all later operations return ErrCrashed.
func (d *Disk) CrashAtNthOp(n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.crashAt = d.opCount + n
}

// SetQuota sets the disk's capacity in bytes; a negative value means no limit. A write beyond the capacity is partial,
// and fails with ENOSPC.
func (d *Disk) SetQuota(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.capacity = bytes
}

// SlowSync adds a delay to every Sync.
func (d *Disk) SlowSync(delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.syncDelay = delay
}

// IgnoreSync makes Sync report success without making anything durable, like a disk with a volatile write cache.
func (d *Disk) IgnoreSync() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ignoreSync = true
}

// IgnoreSyncDir makes SyncDir report success and do nothing. Syncing a LevelDB manifest still makes directory entries
// durable.
func (d *Disk) IgnoreSyncDir() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ignoreSyncDir = true
}

// DropIdenticalWrites drops writes whose bytes equal the file's cached content. It simulates a server that does not rewrite
// the data that a failed sync has lost.
func (d *Disk) DropIdenticalWrites() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ignoreRewrites = true
}

// OpCount returns the number of disk operations so far.
func (d *Disk) OpCount() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.opCount
}

// UsedBytes is the number of bytes in all files.
func (d *Disk) UsedBytes() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.used
}

// Crashed reports whether the disk has crashed.
func (d *Disk) Crashed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.crashed
}

// countOp counts an operation and returns its injected error. crashes is true if the disk crashes at this operation, which
// may then still take effect. The caller holds d.mu.
func (d *Disk) countOp(op Op) (crashes bool, err error) {
	if d.crashed {
		return false, ErrCrashed
	}
	d.opCount++
	if d.opCount == d.crashAt {
		d.crashed = true
		return true, ErrCrashed
	}
	err = d.permanentErrors[op]
	for i := range d.faults {
		if f := &d.faults[i]; f.op == op && f.countdown > 0 {
			f.countdown--
			if f.countdown == 0 && err == nil {
				err = f.err
			}
		}
	}
	return false, err
}

// performOp counts an operation and, unless a fault is injected, performs it by calling the callback. The caller holds d.mu.
func (d *Disk) performOp(op Op, act func() error) error {
	half, err := d.countOp(op)
	if half && d.randomBool() {
		if err := act(); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	return act()
}

// randomBool returns a seeded random bool. The caller holds d.mu.
func (d *Disk) randomBool() bool { return d.rnd.Intn(2) == 0 }
