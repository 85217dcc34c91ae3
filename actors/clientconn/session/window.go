package session

import (
	"net/netip"
	"sync/atomic"

	"troupe/actors/admission"
	"troupe/wire"
)

// Shared has the limits for all connections together.
type Shared struct {
	*admission.Controller
	arrivals *arrivals
	lists    listCache
}

// NewShared returns the limits that a Controller enforces.
func NewShared(c *admission.Controller) *Shared {
	return &Shared{Controller: c, arrivals: newArrivals()}
}

// Window limits what one connection has outstanding. It has credits of its own, which come back when the socket has
// accepted the replies, so that a client that does not read delays only itself. Its share of the server is in the
// admission.Conn. The reader and the actor both use it.
type Window struct {
	*admission.Conn
	own *Credits
	all *Shared

	replyBytes     atomic.Int64 // recent average size of a reply; written by the actor
	ephemeralBytes atomic.Int64 // recent average size of a request that creates an ephemeral; written by the reader
}

// NewWindow returns a window that has n credits of its own, for a client with some identities.
func NewWindow(n int, all *Shared, remote netip.AddrPort, ids []wire.ID) *Window {
	return &Window{Conn: all.Open(remote, ids), own: NewCredits(n), all: all}
}

// Charge takes n more of the connection's own credits, even if fewer are free.
func (w *Window) Charge(n int) { w.own.Release(-n) }

// Written gives back n of the connection's own credits, for replies that the socket has accepted.
func (w *Window) Written(n int) { w.own.Release(n) }

// Shut admits nothing more. Requests that may be at the leader keep their grants.
func (w *Window) Shut() {
	w.own.Close()
	w.Conn.Shut()
}

// ReleaseAll shuts the window and returns all grants.
func (w *Window) ReleaseAll() {
	w.own.Close()
	w.Conn.ReleaseAll()
}

// Close shuts the window and closes the connection's account.
func (w *Window) Close() {
	w.own.Close()
	w.Conn.Close()
}
