package metrics

import (
	"sync"
	"sync/atomic"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Ensemble holds this server's metrics about elections, replication and membership.
type Ensemble struct {
	Elections        atomic.Int64 // number of times that this server looked for a leader
	Leader           atomic.Int64 // id of the leader that this server follows, -1 without one
	LastLeader       atomic.Int64 // id of the last leader that this server has followed or been, -1 before the first
	AdminURLs        sync.Map     // maps the id of each peer to its admin URL (config.PeerAdminURL)
	PeerReleases     sync.Map     // maps the id of each peer to the health.Release of its last handshake
	Election         Election
	Membership       atomic.Pointer[Membership]
	Addresses        atomic.Pointer[MemberAddresses] // nil until a member has loaded its membership
	SnapshotsSent    atomic.Int64                    // snapshots sent to learners
	DigestMismatches atomic.Int64                    // digest mismatches detected
	LocalSessions    atomic.Int64                    // number of local sessions on this server

	lostWrites atomic.Pointer[[]peermsg.LostWrites]

	// Automatic membership; updated only by the leader.
	MembershipChanges atomic.Int64 // membership changes that autopilot has made
	Autopilot         atomic.Pointer[membership.Health]

	// Only a leader updates these. They are shown only while it leads.
	SyncedFollowers atomic.Int64 // learners with a vote that are up to date
	SyncedObservers atomic.Int64 // learners without a vote that are up to date
	Learners        atomic.Int64 // learners that are connected
	PendingSyncs    atomic.Int64 // syncs that wait until a quorum has confirmed the leader
	ProposalSize    SizeStats
}

// LostWrites returns the reports of committed writes that the ensemble has lost, acknowledged or not. The caller must not
// change them.
func (e *Ensemble) LostWrites() []peermsg.LostWrites {
	if reports := e.lostWrites.Load(); reports != nil {
		return *reports
	}
	return nil
}

// SetLostWrites sets the result of LostWrites.
func (e *Ensemble) SetLostWrites(reports []peermsg.LostWrites) { e.lostWrites.Store(&reports) }

// Membership is the active membership after a reconfiguration.
type Membership struct {
	Servers string // in the format of /zookeeper/config
	Version wire.Zxid
}

// MemberAddresses is what a member has learned about addresses from its peers. Any goroutine may call its methods.
type MemberAddresses interface {
	// OwnHost returns the host at which the others reach this server.
	OwnHost() string
	// ClientPorts returns the client part of a server's own server.N line, or "" if that is not known.
	ClientPorts(wire.ServerID) string
	// AddressFaults returns the members that the stored membership lists where the others do not reach them.
	AddressFaults() []health.AddressFault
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

// roleState is the server's current role.
type roleState struct {
	role   string
	since  time.Time
	reason health.Reason // why the server is unavailable or read-only
}

// SetRole sets the server's role: standalone, leader, follower, observer, or "" while it is unavailable.
func (r *Registry) SetRole(role string) {
	now := time.Now()
	r.roleState.Store(&roleState{role: role, since: now})
	if role == "" {
		r.Ensemble.Election.Started(now)
	} else {
		r.Ensemble.Election.ServingResumed(now, role == "leader")
	}
}

// SetLeader sets the current leader, which may be this server; wire.Nobody during an election.
func (r *Registry) SetLeader(leader wire.ServerID) {
	e := &r.Ensemble
	e.Leader.Store(int64(leader))
	if leader == wire.Nobody {
		e.Elections.Add(1)
		e.Election.Started(time.Now())
	} else {
		e.LastLeader.Store(int64(leader))
		e.Election.LeaderElected(time.Now())
	}
}

// SetUnavailableReason sets why the server is unavailable or read-only. It is ignored in any other role.
func (r *Registry) SetUnavailableReason(why health.Reason) {
	if p := r.roleState.Load(); p == nil || p.role == "" || p.role == RoleReadOnly {
		// compare-and-swap, because the role may have changed meanwhile
		r.roleState.CompareAndSwap(p, &roleState{role: p.roleOrNone(), since: r.RoleSince(), reason: why})
	}
}

// UnavailableReason returns why the server is unavailable or read-only; zero if it is neither, or the reason is not known
// yet.
func (r *Registry) UnavailableReason() health.Reason {
	if p := r.roleState.Load(); p != nil {
		return p.reason
	}
	return health.Reason{}
}

// Role returns the server's role, "" while it is unavailable.
func (r *Registry) Role() string {
	if r.stuck.Load() != nil || r.RootACLPending() {
		return ""
	}
	return r.roleState.Load().roleOrNone()
}

func (s *roleState) roleOrNone() string {
	if s == nil {
		return ""
	}
	return s.role
}

// RoleSince returns when the present role began. It is the zero time before the first role.
func (r *Registry) RoleSince() time.Time {
	if p := r.roleState.Load(); p != nil {
		return p.since
	}
	return time.Time{}
}
