package swarm

import (
	"net"
	"strconv"
	"time"
)

// Plan describes the sessions of a swarm. Session i first connects to server i modulo the number of servers.
type Plan struct {
	Servers         []string
	First, Sessions int // the sessions are numbered from First
	Timeout         time.Duration

	// Each session watches Watches paths of one group. Session i uses group i modulo Groups; see Path.
	Watches, Groups int
	Exist           bool // the paths do not exist, and get exist watches instead of data watches
}

// WatchedRoot is the parent of all groups.
const WatchedRoot = "/watched"

// PathBytes is the length of every watched path.
const PathBytes = len(WatchedRoot) + 2*(1+digits)

const digits = 7

// GroupPath returns the parent of a group's paths.
func GroupPath(group int) string { return string(appendNumber([]byte(WatchedRoot), group)) }

// Path returns path i of a group.
func Path(group, i int) string { return string(appendNumber([]byte(GroupPath(group)), i)) }

func appendNumber(b []byte, n int) []byte {
	slash := len(b)
	b = strconv.AppendInt(b, int64(1e7+n), 10)
	b[slash] = '/' // replaces the leading 1, which has padded n to digits
	return b
}

// sessionsPerHost is how many sessions share a source address, and so are one client to the server's fair queuing.
const sessionsPerHost = 250

// source returns the loopback address that a session connects from.
func source(session int) *net.TCPAddr {
	host := session / sessionsPerHost
	return &net.TCPAddr{IP: net.IPv4(127, 1, byte(host/250), byte(1+host%250))}
}

// Status counts what has happened to the sessions so far.
type Status struct {
	Ready      []int     // by server: sessions that are connected, with all of their watches registered
	LastReady  time.Time // when a session last became ready
	Reconnects int       // sessions that were resumed
	Failures   int       // connections that could not be opened, or were lost
	LastError  string    // the error of the latest such failure
	Expired    int
	Registered int // watches that a server has confirmed, including those registered again
	Events     int // watches that have fired as expected
	Unexpected int // events of the wrong type, or for a path that the session did not watch
}

// TotalReady returns the number of ready sessions on all servers.
func (s *Status) TotalReady() (n int) {
	for _, on := range s.Ready {
		n += on
	}
	return n
}

func (s *Status) add(o *Status) {
	for server, n := range o.Ready {
		s.Ready[server] += n
	}
	if o.LastReady.After(s.LastReady) {
		s.LastReady = o.LastReady
	}
	if o.LastError != "" {
		s.LastError = o.LastError
	}
	s.Reconnects, s.Failures, s.Expired = s.Reconnects+o.Reconnects, s.Failures+o.Failures, s.Expired+o.Expired
	s.Registered, s.Events, s.Unexpected = s.Registered+o.Registered, s.Events+o.Events, s.Unexpected+o.Unexpected
}
