package metrics

import (
	"sync/atomic"
	"time"

	"troupe/actors/state"
	"troupe/cluster/membership"
	"troupe/wire"
)

// Ensemble holds this server's metrics about elections, replication and membership.
type Ensemble struct {
	Elections        atomic.Int64 // number of times that this server looked for a leader
	Election         Election
	SnapshotsSent    atomic.Int64 // snapshots sent to learners
	DigestMismatches atomic.Int64 // digest mismatches detected
	LocalSessions    atomic.Int64 // number of local sessions on this server

	// Automatic membership; updated only by the leader.
	MembershipChanges atomic.Int64 // membership changes that autopilot has made
	Autopilot         atomic.Pointer[membership.Health]

	// Only a leader updates these. They are shown only while it leads.
	SyncedObservers atomic.Int64 // learners without a vote that are up to date
	Learners        atomic.Int64 // learners that are connected
	PendingSyncs    atomic.Int64 // syncs that wait until a quorum has confirmed the leader
	ProposalSize    SizeStats
}

// RoleChanged implements state.Listener.
func (e *Ensemble) RoleChanged(role state.Role, at time.Time) {
	if role == state.RoleNone {
		e.Election.Started(at)
	} else {
		e.Election.ServingResumed(at, role == state.RoleLeader)
	}
}

// LeaderChanged implements state.Listener.
func (e *Ensemble) LeaderChanged(leader wire.ServerID, at time.Time) {
	if leader == wire.Nobody {
		e.Elections.Add(1)
		e.Election.Started(at)
	} else {
		e.Election.LeaderElected(at)
	}
}

// SizeStats tracks the last, minimum and maximum of a size. Concurrent updates may lose a value.
type SizeStats struct{ last, minimum, maximum atomic.Int64 } // each value is stored plus 1, so that 0 means none

// Observe adds a size in bytes.
func (s *SizeStats) Observe(bytes int) {
	v := int64(bytes) + 1
	s.last.Store(v)
	if minimum := s.minimum.Load(); minimum == 0 || v < minimum {
		s.minimum.Store(v)
	}
	if v > s.maximum.Load() {
		s.maximum.Store(v)
	}
}

// Stats returns the last, minimum and maximum size in bytes, or -1 before the first.
func (s *SizeStats) Stats() (last, minimum, maximum int64) {
	return s.last.Load() - 1, s.minimum.Load() - 1, s.maximum.Load() - 1
}

// Reset forgets all sizes.
func (s *SizeStats) Reset() {
	for _, v := range []*atomic.Int64{&s.last, &s.minimum, &s.maximum} {
		v.Store(0)
	}
}

// Checkpoint tracks the zxid and time of the last checkpoint (incremental snapshot), and counts failed checkpoints.
type Checkpoint struct {
	Failed atomic.Int64 // checkpoints that could not be written
	last   atomic.Pointer[checkpointInfo]
}

type checkpointInfo struct {
	zxid wire.Zxid
	at   time.Time
}

// RecordWritten records the zxid and the time of a checkpoint that has just been written.
func (c *Checkpoint) RecordWritten(z wire.Zxid, at time.Time) { c.last.Store(&checkpointInfo{z, at}) }

// Last returns the zxid of the last checkpoint, and when it was written. ok is false if there is none.
func (c *Checkpoint) Last() (z wire.Zxid, at time.Time, ok bool) {
	if w := c.last.Load(); w != nil {
		return w.zxid, w.at, true
	}
	return 0, time.Time{}, false
}
