package gateway

import (
	"net/netip"
	"sync"
	"time"
)

// silenceGrace is how long a connection may send nothing before it can be evicted at a connection limit. Real clients send
// their connect request at once.
const silenceGrace = 300 * time.Millisecond

// silentConns tracks the connections that have sent nothing yet, by address, oldest first. It is shared by the accept
// goroutine and the actor.
type silentConns struct {
	mu   sync.Mutex
	byIP map[netip.Addr][]*client
}

// add adds a new connection.
func (s *silentConns) add(c *client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byIP[c.remote] = append(s.fromAddress(c.remote), c)
}

// prune prunes an address's connections that have closed or have sent something.
func (s *silentConns) prune(ip netip.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fromAddress(ip)
}

// fromAddress returns the tracked connections of an IP address, starting with the oldest that has sent nothing yet. It stops
// tracking the older ones.
func (s *silentConns) fromAddress(ip netip.Addr) []*client {
	list := s.byIP[ip]
	for len(list) > 0 && !list[0].isSilent() {
		list[0] = nil
		list = list[1:]
	}
	s.byIP[ip] = list
	if len(list) == 0 {
		delete(s.byIP, ip)
	}
	return list
}

// oldest returns the longest-silent connection of an address, or of all addresses. It returns nil if none has been
// silent for long enough.
func (s *silentConns) oldest(ip netip.Addr, ofAll bool, now time.Time) (oldest *client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := range s.byIP {
		if !ofAll && at != ip {
			continue
		}
		if list := s.fromAddress(at); len(list) > 0 && (oldest == nil || list[0].acceptedAt.Before(oldest.acceptedAt)) {
			oldest = list[0]
		}
	}
	if oldest == nil || now.Sub(oldest.acceptedAt) < silenceGrace {
		return nil
	}
	return oldest
}
