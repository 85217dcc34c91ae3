package checkpoint

import (
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/wire/schema"
)

// Replay measures the records since the last checkpoint began, which a start would replay. The zero value has none.
type Replay struct {
	Records int
	Bytes   int64 // their approximate size in the log
}

// recordOverhead is the approximate size of a record in the log, without its request and identities.
const recordOverhead = 80

// Add counts a record.
func (r *Replay) Add(record *schema.Record) {
	r.Records++
	r.Bytes += int64(recordOverhead + len(record.Body))
	for _, id := range record.Auth {
		r.Bytes += int64(len(id.Scheme) + len(id.ID))
	}
}

// The bounds hold whatever a checkpoint costs.
const (
	// maxLogBytes bounds the log that cannot be trimmed yet.
	maxLogBytes = 96 << 20
	// maxCapturedBytes bounds the memory of a checkpoint, in which a znode takes capturedOverhead besides its path and data.
	maxCapturedBytes = 32 << 20
	capturedOverhead = 160
	// memoryPerDirtyNode lowers that bound under a small memory limit, where a checkpoint of 100,000 small znodes would make
	// the server full. A limit of 128 MiB allows 32,768 changed znodes.
	memoryPerDirtyNode = 4 << 10
	// maxCreatedOrDeleted keeps a checkpoint small if waiting saves nothing: such changes do not overwrite each other.
	maxCreatedOrDeleted = 40_000
	// maxSessions bounds the pause in which the tree captures the changed sessions.
	maxSessions = 25_000
	// maxReplayTime keeps a start twice as fast as ZooKeeper's. It allows about 150,000 small writes, and fewer of larger records.
	maxReplayTime = 400 * time.Millisecond
)

// These estimate the time of a replay and of a checkpoint, including its share of the compactions. They are constants, so that
// the rule does not depend on the load of the machine.
const (
	replayRecordTime = time.Microsecond
	replayChangeTime = 1500 * time.Nanosecond
	replayKiBTime    = 500 * time.Nanosecond // to read a record, or to hash and store a znode's data

	writeFixedTime = 10 * time.Millisecond
	writeNodeTime  = 3 * time.Microsecond
	writeByteTime  = 3 * time.Nanosecond
)

// payoff is how many times its own cost a checkpoint must save a start.
const payoff = 10

// Policy decides when a checkpoint is due.
type Policy struct {
	SnapCount   int
	MemoryLimit int64 // of the process, in bytes; 0 if there is none
}

// IsDue reports whether a checkpoint is due. That is so once it reaches a bound, or else after SnapCount records. If SnapCount
// is 0, a checkpoint is due once it saves a start much more time than it takes. So writes to a few znodes are checkpointed often,
// and writes to many znodes as late as the bounds allow.
func (p Policy) IsDue(r Replay, dirty znode.DirtyStats) bool {
	switch {
	case r.Bytes >= maxLogBytes:
		return true
	case dirty.Bytes+capturedOverhead*int64(dirty.Nodes) >= maxCapturedBytes:
		return true
	case p.MemoryLimit > 0 && memoryPerDirtyNode*int64(dirty.Nodes) >= p.MemoryLimit:
		return true
	case dirty.CreatedOrDeleted >= maxCreatedOrDeleted, dirty.Sessions >= maxSessions:
		return true
	}
	saved := replayTime(r, dirty)
	if p.SnapCount > 0 {
		hasLargeRecords := dirty.Changes > 2*p.SnapCount // a create changes two znodes
		return r.Records >= p.SnapCount || hasLargeRecords && saved >= maxReplayTime
	}
	return saved >= min(payoff*writeTime(dirty), maxReplayTime)
}

func replayTime(r Replay, dirty znode.DirtyStats) time.Duration {
	return time.Duration(r.Records)*replayRecordTime + time.Duration(dirty.Changes)*replayChangeTime +
		time.Duration((r.Bytes+dirty.ChangedBytes)>>10)*replayKiBTime
}

func writeTime(dirty znode.DirtyStats) time.Duration {
	return writeFixedTime + time.Duration(dirty.Nodes+dirty.Sessions)*writeNodeTime + time.Duration(dirty.Bytes)*writeByteTime
}
