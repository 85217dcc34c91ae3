package gateway

import (
	"net"
	"net/netip"
	"slices"
	"sync"

	"troupe/actors/internal/telemetry/disconnects"
)

// maxOverflow is the number of connections that may be open over a limit. Their descriptors come out of the reserve.
const maxOverflow = 16

// overflowQueue holds the connections that could only get a slot by evicting another. The eviction waits until such a
// connection asks for a session, so that probes and four-letter words evict nobody. It is safe for concurrent use.
type overflowQueue struct {
	mu    sync.Mutex
	conns []*overflowConn // oldest first
}

type overflowConn struct {
	conn    net.Conn
	ip      netip.Addr
	refusal *disconnects.Error // names the limit that the connection exceeds
}

// add adds a connection. If there are too many, it removes and returns the oldest one of the address that has the most,
// which the caller must close.
func (o *overflowQueue) add(c *overflowConn) (dropped *overflowConn) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.conns = append(o.conns, c)
	if len(o.conns) <= maxOverflow {
		return nil
	}
	byIP := make(map[netip.Addr]int)
	for _, c := range o.conns {
		byIP[c.ip]++
	}
	oldest := 0
	for i, c := range o.conns {
		if byIP[c.ip] > byIP[o.conns[oldest].ip] {
			oldest = i
		}
	}
	dropped = o.conns[oldest]
	o.conns = slices.Delete(o.conns, oldest, oldest+1)
	return dropped
}

// remove removes a connection, and reports whether it was there.
func (o *overflowQueue) remove(conn net.Conn) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	before := len(o.conns)
	o.conns = slices.DeleteFunc(o.conns, func(c *overflowConn) bool { return c.conn == conn })
	return len(o.conns) < before
}
