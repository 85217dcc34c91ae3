package persistence

import (
	"cmp"
	"time"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/durable"
	"troupe/persistence/internal/held"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
)

// Options configure how a log or a snapshot is opened. The zero value uses the operating system's files.
type Options struct {
	// Open opens the LevelDB storage of a directory; nil means OpenFiles. If the storage has a method SyncDir() error,
	// that method is called after each file creation.
	Open func(dir string) (storage.Storage, error)
	// WrapsOSFiles means that the storages of Open write through to OpenFiles. The high watermark, the scrub and rewrites
	// then work as they do without Open.
	WrapsOSFiles bool
	// Files accesses the metadata files and directory listings; nil means the operating system's file system. It must
	// show the directories that Open creates.
	Files durable.FileSystem
	// NoSync disables fsync (forceSync=no). Writes survive kill -9, but a power loss may lose acknowledged writes, or
	// leave a log that is refused as damaged.
	NoSync bool
	// IgnoreZooKeeperFiles lets Open create empty data beside Apache ZooKeeper's.
	IgnoreZooKeeperFiles bool

	// OnAppend is called after each write to the log with its last zxid, and OnCheckpoint after each checkpoint. Both
	// run on the write path, so they must return quickly. Both may be nil.
	OnAppend     func(last wire.Zxid, records int, took time.Duration)
	OnCheckpoint func(at wire.Zxid, took time.Duration)
	// OnOpen is called with each snapshot and log that Open opens, so that backups can read them while they are in use.
	// It may be nil.
	OnOpen func(*snapshot.Snapshot, *wal.Log)

	// writeBuffer and SegmentBytes let tests override the sizes at which LevelDB starts a new journal and the log starts a
	// new segment.
	writeBuffer  int
	SegmentBytes int64
	// freeBytes and budgetBytes let tests override FreeBytes and the constant budgetBytes.
	freeBytes   func(dir string) (int64, error)
	budgetBytes int64

	deleted *held.Deleted // set by OpenStore
}

func (o Options) free(dir string) (int64, error) {
	if o.freeBytes != nil {
		return o.freeBytes(dir)
	}
	return FreeBytes(dir)
}

func (o Options) budget() int64 { return cmp.Or(o.budgetBytes, budgetBytes) }

// hasOSStorage reports whether the databases are in the operating system's file system.
func (o Options) hasOSStorage() bool { return o.Open == nil || o.WrapsOSFiles }

func (o Options) storage() ldb.Options {
	options := ldb.Options{Open: o.Open, Files: o.Files, NoSync: o.NoSync, WriteBuffer: o.writeBuffer, SegmentBytes: o.SegmentBytes}
	options.Deleted = o.deleted
	if o.hasOSStorage() {
		options.FreeBytes = o.free
	}
	return options
}

// OpenFiles opens or creates a database directory in the operating system's file system, and locks it. It is the
// default of Options.Open.
func OpenFiles(dir string) (storage.Storage, error) { return ldb.OpenFiles(dir) }
