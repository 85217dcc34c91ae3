package session

import (
	"net/netip"
	"sync/atomic"

	"troupe/actors/admission"
	"troupe/wire"
)

// SharedLimits has the limits for all connections together.
type SharedLimits struct {
	*admission.Controller
	arrivals *arrivals
	lists    listCache
}

// NewSharedLimits returns the limits that a Controller enforces.
func NewSharedLimits(c *admission.Controller) *SharedLimits {
	return &SharedLimits{Controller: c, arrivals: newArrivals()}
}

// FlowWindow limits what one connection has outstanding. It has credits of its own, which come back when the socket has
// accepted the replies, so that a client that does not read delays only itself. Its share of the server is in the
// admission.Conn. The reader and the actor both use it.
type FlowWindow struct {
	*admission.Conn
	own *Credits
	all *SharedLimits

	replyBytes     atomic.Int64 // recent average size of a reply; written by the actor
	ephemeralBytes atomic.Int64 // recent average size of a request that creates an ephemeral; written by the reader
}

// NewFlowWindow returns a window that has n credits of its own, for a client with some identities.
func NewFlowWindow(n int, all *SharedLimits, remote netip.AddrPort, ids []wire.ID) *FlowWindow {
	return &FlowWindow{Conn: all.OpenConn(remote, ids), own: NewCredits(n), all: all}
}

// ChargeCredits takes n more of the connection's own credits, even if fewer are free.
func (w *FlowWindow) ChargeCredits(n int) { w.own.Release(-n) }

// ReleaseCredits gives back n of the connection's own credits, for replies that the socket has accepted.
func (w *FlowWindow) ReleaseCredits(n int) { w.own.Release(n) }

// Shut admits nothing more. Requests that may be at the leader keep their grants.
func (w *FlowWindow) Shut() {
	w.own.Close()
	w.Conn.StopAdmitting()
}

// ReleaseAll shuts the window and returns all grants.
func (w *FlowWindow) ReleaseAll() {
	w.own.Close()
	w.Conn.ReleaseAll()
}

// Close shuts the window and closes the connection's account.
func (w *FlowWindow) Close() {
	w.own.Close()
	w.Conn.Close()
}
