package swarm

import (
	"net"
	"strconv"
	"time"
)

// Plan describes a large number of client sessions, and their watches. Session i first connects to server i modulo the
// number of servers.
type Plan struct {
	Servers      []string      `json:"servers"`
	FirstSession int           `json:"first"` // number of the first session
	Sessions     int           `json:"sessions"`
	Timeout      time.Duration `json:"timeout"`

	// The watched znodes form groups, each below its own parent. Sessions are assigned to the groups round robin.
	WatchGroups       int  `json:"groups"`
	WatchesPerSession int  `json:"watches"` // number of znodes that each session watches
	ExistsWatches     bool `json:"exist"`   // the paths do not exist, and get exist watches instead of data watches
}

// WatchedRoot is the root of all watched znodes.
const WatchedRoot = "/watched"

// WatchedPathLength is the length of every watched path.
const WatchedPathLength = len(WatchedRoot) + 2*(1+digits)

const digits = 7

// WatchGroupPath returns the parent path of one group of watched znodes.
func WatchGroupPath(group int) string { return string(appendNumber([]byte(WatchedRoot), group)) }

// WatchedPath returns the path of the ith watched znode in a group.
func WatchedPath(group, i int) string { return string(appendNumber([]byte(WatchGroupPath(group)), i)) }

func appendNumber(b []byte, n int) []byte {
	slash := len(b)
	b = strconv.AppendInt(b, int64(1e7+n), 10)
	b[slash] = '/' // n was zero-padded by adding a power of ten; overwrite that leading 1 with the slash
	return b
}

// sessionsPerHost is how many sessions share a source address. The server's fair queuing treats them as one client.
const sessionsPerHost = 250

// sourceAddress returns the loopback address that a session connects from.
func sourceAddress(session int) *net.TCPAddr {
	host := session / sessionsPerHost
	return &net.TCPAddr{IP: net.IPv4(127, 1, byte(host/250), byte(1+host%250))}
}

// Status counts what has happened to the sessions so far.
type Status struct {
	ReadyByServer      []int     `json:"ready"`      // by server: sessions that are connected, with all of their watches registered
	LastReady          time.Time `json:"lastReady"`  // when a session last became ready
	Reconnects         int       `json:"reconnects"` // sessions that were resumed
	ConnectionFailures int       `json:"failures"`   // connections that could not be opened, or were lost
	LastError          string    `json:"lastError"`  // the error of the latest such failure
	ExpiredSessions    int       `json:"expired"`
	RegisteredWatches  int       `json:"registered"` // watches that a server has confirmed, including those registered again
	FiredWatches       int       `json:"events"`     // watches that have fired as expected
	UnexpectedEvents   int       `json:"unexpected"` // events of the wrong type, or for a path that the session did not watch
}

// ReadySessions returns the number of ready sessions on all servers.
func (s *Status) ReadySessions() (n int) {
	for _, on := range s.ReadyByServer {
		n += on
	}
	return n
}

func (s *Status) add(o *Status) {
	for server, n := range o.ReadyByServer {
		s.ReadyByServer[server] += n
	}
	if o.LastReady.After(s.LastReady) {
		s.LastReady = o.LastReady
	}
	if o.LastError != "" {
		s.LastError = o.LastError
	}
	s.Reconnects, s.ConnectionFailures, s.ExpiredSessions = s.Reconnects+o.Reconnects, s.ConnectionFailures+o.ConnectionFailures,
		s.ExpiredSessions+o.ExpiredSessions
	s.RegisteredWatches, s.FiredWatches, s.UnexpectedEvents = s.RegisteredWatches+o.RegisteredWatches, s.FiredWatches+o.FiredWatches,
		s.UnexpectedEvents+o.UnexpectedEvents
}
