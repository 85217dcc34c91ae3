package state

import (
	"time"

	"troupe/cluster/health"
	"troupe/wire"
)

// Role is what a server does for its clients. Its text is ZooKeeper's "Mode".
type Role string

// The roles.
const (
	RoleNone       Role = ""          // the server is unavailable
	RoleReadOnly   Role = "read-only" // the server has no leader, and serves only reads
	RoleStandalone Role = "standalone"
	RoleLeader     Role = "leader"
	RoleFollower   Role = "follower"
	RoleObserver   Role = "observer"
)

// HasQuorum reports whether a server in this role accepts writes.
func (r Role) HasQuorum() bool { return r != RoleNone && r != RoleReadOnly }

// Leads reports whether a server in this role orders the writes.
func (r Role) Leads() bool { return r == RoleLeader || r == RoleStandalone }

// roleState is the server's current role.
type roleState struct {
	role   Role
	since  time.Time
	reason health.Reason // why the server is unavailable or read-only
}

// SetRole sets the server's role.
func (s *Server) SetRole(role Role) {
	now := time.Now()
	s.roleState.Store(&roleState{role: role, since: now})
	if s.Listener != nil {
		s.Listener.RoleChanged(role, now)
	}
}

// SetLeader sets the current leader, which may be this server; wire.Nobody during an election.
func (s *Server) SetLeader(leader wire.ServerID) {
	s.Leader.Store(int64(leader))
	if leader == wire.Nobody {
		s.LookedForLeader.Store(true)
	} else {
		s.LastLeader.Store(int64(leader))
	}
	if s.Listener != nil {
		s.Listener.LeaderChanged(leader, time.Now())
	}
}

// SetUnavailableReason sets why the server is unavailable or read-only. It is ignored in any other role.
func (s *Server) SetUnavailableReason(why health.Reason) {
	if p := s.roleState.Load(); p == nil || !p.role.HasQuorum() {
		// compare-and-swap, because the role may have changed meanwhile
		s.roleState.CompareAndSwap(p, &roleState{role: p.roleOrNone(), since: s.RoleSince(), reason: why})
	}
}

// UnavailableReason returns why the server is unavailable or read-only; zero if it is neither, or the reason is not known
// yet.
func (s *Server) UnavailableReason() health.Reason {
	if why := s.cutOff.Load(); why != nil {
		return *why
	}
	if p := s.roleState.Load(); p != nil {
		return p.reason
	}
	return health.Reason{}
}

// SetCutOff sets why the server accepts no writes although it has kept its role. The zero Reason ends that.
func (s *Server) SetCutOff(why health.Reason) {
	if why.Text == "" {
		s.cutOff.Store(nil)
		return
	}
	s.cutOff.Store(&why)
}

// HasQuorum reports whether the server accepts writes.
func (s *Server) HasQuorum() bool { return s.Role().HasQuorum() && s.cutOff.Load() == nil }

// Role returns the server's role.
func (s *Server) Role() Role {
	if s.stuck.Load() != nil || s.RootACLPending() {
		return RoleNone
	}
	return s.roleState.Load().roleOrNone()
}

func (s *roleState) roleOrNone() Role {
	if s == nil {
		return RoleNone
	}
	return s.role
}

// RoleSince returns when the present role began. It is the zero time before the first role.
func (s *Server) RoleSince() time.Time {
	if p := s.roleState.Load(); p != nil {
		return p.since
	}
	return time.Time{}
}

// SetReadOnly sets the role RoleReadOnly until the next SetRole. The election goes on, so the Listener is not told.
func (s *Server) SetReadOnly() {
	s.roleState.Store(&roleState{role: RoleReadOnly, since: time.Now(), reason: s.UnavailableReason()})
}
