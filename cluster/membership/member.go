package membership

import (
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// MaxVoters is the maximum number of voters in a self-managed ensemble. It is limited because every write waits for a
// majority of them.
const MaxVoters = 7

// TargetVoterCount returns how many of n servers should vote. The count is odd, because one more voter would enlarge the
// quorum without tolerating more failures.
func TargetVoterCount(n int) int {
	n = min(n, MaxVoters)
	return n - 1 + n%2
}

// Member is a server of the membership, as the leader sees it.
type Member struct {
	Server
	Serving  bool // the member is serving clients
	Impaired bool // the member is serving, but could not take part in an election
	CaughtUp bool // the member is serving, and lags by less than maxLag
}

// maxLag is the replication lag below which a server counts as up to date.
const maxLag = time.Second

// WithProgress returns m with Serving and CaughtUp set from the leader's progress report.
func (m Member) WithProgress(leader wire.ServerID, progress []peermsg.LearnerProgress) Member {
	m.Serving = m.ID == leader
	m.CaughtUp = m.ID == leader
	if i := slices.IndexFunc(progress, func(s peermsg.LearnerProgress) bool { return s.Server == m.ID }); i >= 0 && progress[i].Serving {
		m.Serving = true
		m.CaughtUp = time.Duration(progress[i].LagNanos) < maxLag
	}
	return m
}

// RequestTTL is how long a Request stays valid. The server repeats it until it is fulfilled or no longer wanted.
const RequestTTL = 3 * time.Second

// Request is a server's request to join or leave the ensemble.
type Request struct {
	Kind   peermsg.MembershipRequest // peermsg.RequestJoin or peermsg.RequestLeave
	DiskID string                    // disk id of a new server
	Line   Server                    // the addresses of a server that joins
	ID     wire.ServerID             // id of a server that leaves or rejoins
	Forced bool                      // a leave on behalf of a member that is down; void if that member is serving
	// HasLeft means that the server that joins has its id from an ensemble that it has left, which need not be this one.
	HasLeft bool
}

// RequestIn returns the request in a discovery message.
func RequestIn(info peermsg.NodeInfo) (q Request, err error) {
	q = Request{Kind: info.Request, DiskID: info.DiskID, ID: info.ID}
	if q.Kind == peermsg.RequestJoin {
		q.HasLeft = info.ID != 0 && !info.IsMember
		q.Line, err = ParseServer(info.ServerLine)
	}
	return q, err
}

// Repeats reports whether two requests are the same.
func (q Request) Repeats(o Request) bool {
	return q.Kind == o.Kind && q.DiskID == o.DiskID && q.ID == o.ID && q.Forced == o.Forced && q.Line.Equal(o.Line)
}

// AddressChange says that a member has been found at another address than its listed one.
type AddressChange struct {
	ID         wire.ServerID
	OldAddress string // the listed address; the change is dropped if the membership no longer has it
	Line       Server // the member's new addresses
}

// ReconfigIsComplete reports whether the servers that a reconfiguration removed are no longer needed. version is the zxid of
// the reconfiguration, which is final once a later record is committed. Until then, the remaining members may not know
// that the new configuration is active, and would still need a quorum of the previous one.
func ReconfigIsComplete(version, committed wire.Zxid) bool {
	return version == 0 || committed > version
}

// Health summarizes the membership for operators.
type Health struct {
	Unreachable int // voters that are unreachable
	Standbys    int // observers that are up to date
	Paused      bool
}
