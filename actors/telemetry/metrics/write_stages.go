package metrics

import (
	"sync"
	"time"

	"troupe/wire"
)

// WriteStage is a step of a write on its way through this server.
type WriteStage int

// The stages, in their order.
const (
	StageOrdered WriteStage = iota // assigned a zxid; on the leader only
	StageLogged                    // the write is durable in this server's WAL
	StageApplied                   // the write is committed, and applied to this server's tree
	numStages
)

// String returns the stage's name.
func (s WriteStage) String() string { return [...]string{"ordered", "logged", "applied"}[s] }

// ringSize is the number of recent batches whose timestamps are kept for each write stage. It must be large enough
// that a slow write's batch is still there when the write is answered.
const ringSize = 1 << 10

// WriteStages records when recent batches of writes were proposed, logged and applied. The latency of a slow write can
// then be broken down by its zxid, and requests need not carry timestamps.
type WriteStages struct {
	mu    sync.Mutex
	rings [numStages]struct {
		notes [ringSize]stageTimestamp // ring buffer of the most recent batches
		next  int
	}
}

type stageTimestamp struct {
	zxid wire.Zxid // the last zxid of the batch
	at   int64     // nanoseconds since 1970
}

// Record records that all writes up to a zxid have reached a stage.
func (s *WriteStages) Record(what WriteStage, z wire.Zxid, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := &s.rings[what]
	k.notes[k.next%ringSize] = stageTimestamp{z, at.UnixNano()}
	k.next++
}

// ReachedAt returns when a write passed a stage, if that is still known.
func (s *WriteStages) ReachedAt(what WriteStage, z wire.Zxid) (time.Time, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := &s.rings[what]
	var found stageTimestamp
	for i := k.next - 1; i >= max(k.next-ringSize, 0); i-- {
		n := k.notes[i%ringSize]
		if n.zxid < z {
			return time.Unix(0, found.at), found.zxid != 0
		}
		found = n
	}
	if k.next > ringSize {
		return time.Time{}, false // the write may be older than every entry in the ring buffer
	}
	return time.Unix(0, found.at), found.zxid != 0
}
