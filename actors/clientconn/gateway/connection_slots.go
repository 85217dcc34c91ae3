package gateway

import (
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/clientconn/session"
	"troupe/actors/data/tree/watch"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/grants"
	"troupe/actors/security/tlsserver"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
)

// The states of a connection's slot in the connection limits.
const (
	slotHeld     int32 = iota
	slotPending        // the connection is in the overflow
	slotReleased       // the connection is closing
)

// client is a connection and its actor.
type client struct {
	pid        *actor.PID
	actor      *session.Session
	id         watch.ConnID
	conn       net.Conn
	remote     netip.Addr
	acceptedAt time.Time
	stats      *metrics.Connection
	gateway    *Gateway
	slot       atomic.Int32
	grants     atomic.Pointer[grants.Table] // as of the accept, or of the last reload that has taken nothing from the client
}

// isSilent reports whether the client has sent nothing yet.
func (s *client) isSilent() bool { return s.slot.Load() == slotHeld && s.stats.Received.Load() == 0 }

// releaseSlot frees the connection's slot in the connection limits. It is idempotent, and any goroutine may call it.
func (s *client) releaseSlot() {
	g := s.gateway
	switch s.slot.Swap(slotReleased) {
	case slotReleased:
		return
	case slotPending:
		g.overflow.remove(s.conn)
	case slotHeld:
		g.limits.release(s.remote)
		g.silent.prune(s.remote)
	}
	g.o.Metrics.RemoveConnection(uint64(s.id))
}

// admitOrOverflow gives a new connection a free slot, or adds it to the overflow if it may evict another connection. Otherwise it
// closes the connection, and returns nil.
func (g *Gateway) admitOrOverflow(conn net.Conn) *connAccepted {
	ip := tlsserver.RemoteAddr(conn).Addr()
	refusal := g.limits.takeFreeSlot(ip)
	if refusal == nil {
		return &connAccepted{conn: conn}
	}
	if refusal.Reason != reasonNoDescriptors && g.evictableSilent(ip, refusal) == nil {
		g.refuse(conn, refusal)
		return nil
	}
	if dropped := g.overflow.add(&overflowConn{conn, ip, refusal}); dropped != nil {
		g.refuse(dropped.conn, dropped.refusal)
	}
	return &connAccepted{conn: conn, inOverflow: true}
}

func (g *Gateway) refuse(conn net.Conn, why *disconnects.Error) {
	g.o.Metrics.RejectedConnections.Add(1)
	g.settings.DisconnectLog.Refuse(tlsserver.RemoteAddr(conn), why)
	_ = conn.Close() // the connection has no session
}

// evictableSilent returns a connection that has sent nothing, and whose slot would lift the refusal; nil if there is none.
func (g *Gateway) evictableSilent(ip netip.Addr, refusal *disconnects.Error) *client {
	return g.silent.oldest(ip, refusal.Reason == reasonMaxCnxns, time.Now())
}

// claimSlot moves a connection that asks for a session out of the overflow. It returns the address that has to give up a
// connection, if any. The connection's reader calls it.
func (g *Gateway) claimSlot(s *client) (evict netip.Addr, err error) {
	evict, refusal := g.limits.admit(s.remote)
	for refusal != nil { // silent connections must not lock clients out
		silent := g.evictableSilent(s.remote, refusal)
		if silent == nil {
			g.o.Metrics.RejectedConnections.Add(1)
			return netip.Addr{}, refusal
		}
		g.settings.DisconnectLog.Refuse(tlsserver.RemoteAddr(silent.conn), disconnects.NewError(reasonSilentEvicted))
		silent.releaseSlot()
		_ = silent.conn.Close() // the evicted connection has sent nothing
		evict, refusal = g.limits.admit(s.remote)
	}
	if !g.overflow.remove(s.conn) || !s.slot.CompareAndSwap(slotPending, slotHeld) { // it has been closed meanwhile
		g.limits.release(s.remote)
		return netip.Addr{}, net.ErrClosed
	}
	return evict, nil
}

// evictNewest closes the newest connection of an address. Its older ones are more likely to be in use.
func (g *Gateway) evictNewest(c actor.Context, address netip.Addr) {
	var newest *client
	count := 0
	for _, s := range g.sessions {
		if s.remote != address || s.slot.Load() != slotHeld {
			continue
		}
		count++
		if newest == nil || s.id > newest.id {
			newest = s
		}
	}
	if newest != nil {
		newest.releaseSlot()
		why := disconnects.NewError(reasonDescriptorEvicted, "code", event.DescriptorsEvicted, "connections", count)
		c.Send(newest.pid, &session.Close{Reason: why})
	}
}
