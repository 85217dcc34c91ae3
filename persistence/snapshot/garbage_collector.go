package snapshot

import (
	"math"
	"sync"

	"troupe/persistence/internal/ldb"
)

// garbageCollector bounds a snapshot's space amplification. Overwritten and deleted values keep their space until
// LevelDB merges their tables, which may never happen. So once they take half as much space as the live values, it
// compacts everything in the background.
//
// The tree counts the live bytes (Checkpoint.LiveBytes). Each compaction measures how much table space a live byte
// takes.
type garbageCollector struct {
	db               *ldb.DB
	toleratedGarbage int64                           // garbage of up to this many bytes never triggers a compaction
	freeBytesIn      func(dir string) (int64, error) // see ldb.Options.FreeBytes

	mu                    sync.Mutex
	liveBytes             int64               // live bytes, as counted at the last checkpoint
	largeValueBytes       int64               // bytes of the large values that were written since the last compaction
	freeBytes             int64               // free disk space after the last checkpoint
	tableBytesPerLiveByte float64             // table bytes per live byte, as measured by the last compaction
	afterLastCompaction   sizeAfterCompaction // live bytes and table bytes after the last compaction
	running               chan struct{}       // closed when the compaction in progress ends; nil: there is none
	canceled              chan struct{}       // closed by CancelCompactionWaits
	cancel                sync.Once
}

type sizeAfterCompaction struct{ live, tables int64 }

// maxTableBytesPerLiveByte caps the measured ratio of table bytes to live bytes, so that an undercount of the live bytes cannot let the
// garbage grow without limit.
const maxTableBytesPerLiveByte = 4

// If a few large values are overwritten all the time, each checkpoint would be followed by a compaction that writes them
// once more. Their garbage is quick to skip at a start, so more of it is tolerated: largeGarbageFactor times the live
// bytes, up to maxLargeGarbage.
//
// That garbage must not take space that the server may soon need: the live bytes once more for a compaction's output, and
// reservedBytes for the log, which cannot be trimmed while a checkpoint waits for the compaction. A disk of the size that
// the manual recommends has more than that, and a disk of 512 MiB never has.
const (
	minLargeValue      = 32 << 10
	largeGarbageFactor = 3
	maxLargeGarbage    = 64 << 20
	reservedBytes      = 512 << 20
)

func newGarbageCollector(db *ldb.DB, writeBuffer int, freeBytesIn func(dir string) (int64, error)) *garbageCollector {
	return &garbageCollector{db: db, toleratedGarbage: int64(writeBuffer), liveBytes: db.TableBytes(), tableBytesPerLiveByte: 1,
		afterLastCompaction: sizeAfterCompaction{0, -int64(writeBuffer)},
		freeBytesIn:         freeBytesIn,
		canceled:            make(chan struct{})}
}

// setLiveBytes sets the number of live bytes to what Load has counted. The first checkpoint replaces that number.
func (c *garbageCollector) setLiveBytes(bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.liveBytes = bytes
}

func (c *garbageCollector) live() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.liveBytes
}

// onValueWritten counts a value of a checkpoint.
func (c *garbageCollector) onValueWritten(size int) {
	if size < minLargeValue {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.largeValueBytes += int64(size)
}

// measureFreeBytes may block on the disk, so the caller must not hold mu.
func (c *garbageCollector) measureFreeBytes() int64 {
	if c.freeBytesIn == nil {
		return math.MaxInt64
	}
	free, err := c.freeBytesIn(c.db.Dir)
	if err != nil {
		return 0 // assuming a full disk only costs compactions
	}
	return free
}

// onCheckpoint records the live bytes after a checkpoint, and starts a compaction if there is too much garbage. If compactions
// cannot keep up, it waits for the running one: this backpressure bounds the disk use.
func (c *garbageCollector) onCheckpoint(live int64) {
	free := c.measureFreeBytes()
	c.mu.Lock()
	c.liveBytes = live
	c.freeBytes = free
	excess := c.excessGarbage()
	running := c.running
	if excess > 0 && running == nil {
		c.running = make(chan struct{})
		go c.compact(c.running)
	}
	c.mu.Unlock()
	if running != nil && excess > c.toleratedGarbage {
		defer c.db.Disk.SuspendThrottling()()
		select {
		case <-running:
		case <-c.canceled:
		}
	}
}

// idle reports whether no compaction is in progress.
func (c *garbageCollector) idle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running == nil
}

// excessGarbage estimates the bytes of garbage above the tolerated amount. The caller holds mu.
func (c *garbageCollector) excessGarbage() int64 {
	tables := c.db.TableBytes()
	if tables-c.afterLastCompaction.tables < c.toleratedGarbage && c.afterLastCompaction.live-c.liveBytes < c.toleratedGarbage {
		return 0 // little has changed since the last compaction, so another would not free space
	}
	room := max(0, c.freeBytes-c.liveBytes-reservedBytes)
	largeGarbage := min(c.largeValueBytes, largeGarbageFactor*c.liveBytes, maxLargeGarbage, room)
	return tables - int64(1.5*c.tableBytesPerLiveByte*float64(c.liveBytes)) - c.toleratedGarbage - largeGarbage
}

// compact repeats the compaction until the garbage is within its limit. An error stops all writes to the database, so
// the next checkpoint reports it.
func (c *garbageCollector) compact(done chan struct{}) {
	defer close(done)
	for again := true; again; {
		err := c.db.CompactRange(ldb.AllKeys)
		c.mu.Lock()
		c.largeValueBytes = 0
		c.afterLastCompaction = sizeAfterCompaction{c.liveBytes, c.db.TableBytes()}
		c.tableBytesPerLiveByte = min(float64(c.afterLastCompaction.tables)/float64(max(c.liveBytes, c.toleratedGarbage)), maxTableBytesPerLiveByte)
		again = err == nil && !c.db.IsClosed() && c.excessGarbage() > 0
		if !again {
			c.running = nil
		}
		c.mu.Unlock()
	}
}
