package session

import (
	"net/netip"
	"sync/atomic"

	"troupe/actors/admission"
	"troupe/wire"
)

// SharedLimits is the state that all connections share: admission control, the memory budget for partly received
// requests, and the cache of encoded child lists.
type SharedLimits struct {
	*admission.Controller
	uploads *uploads
	lists   listCache

	readAheadBytes atomic.Int64 // see reader.readAhead
}

// NewSharedLimits returns the limits that a Controller enforces.
func NewSharedLimits(c *admission.Controller) *SharedLimits {
	return &SharedLimits{Controller: c, uploads: newArrivals()}
}

// FlowWindow limits the outstanding requests of one connection, in two ways. Per-connection credits are returned only
// when the socket has accepted the replies, so that a client that does not read delays only itself. The embedded
// admission.Conn enforces the client's fair share of the whole server. The reader goroutine and the session actor both
// use the FlowWindow.
type FlowWindow struct {
	*admission.Conn
	connCredits  *Credits
	sharedLimits *SharedLimits

	replyBytes     atomic.Int64 // recent average size of a reply; written by the actor
	ephemeralBytes atomic.Int64 // recent average size of a request that creates an ephemeral; written by the reader
}

// NewFlowWindow returns a window with n per-connection credits, for the client with the given address and identities.
func NewFlowWindow(n int, all *SharedLimits, remote netip.AddrPort, ids []wire.ID) *FlowWindow {
	return &FlowWindow{Conn: all.OpenConn(remote, ids), connCredits: NewCredits(n), sharedLimits: all}
}

// ChargeCredits takes n per-connection credits without waiting. The balance may go negative.
func (w *FlowWindow) ChargeCredits(n int) { w.connCredits.Release(-n) }

// ReleaseCredits returns n per-connection credits, after the socket has accepted the replies.
func (w *FlowWindow) ReleaseCredits(n int) { w.connCredits.Release(n) }

// Shut stops admitting requests. Requests that may still be in flight at the leader keep their share of the server's
// capacity.
func (w *FlowWindow) Shut() {
	w.connCredits.Close()
	w.Conn.StopAdmitting()
}

// ReleaseAll stops admitting requests, and returns all capacity that the connection holds to admission control.
func (w *FlowWindow) ReleaseAll() {
	w.connCredits.Close()
	w.Conn.ReleaseAll()
}

// Close stops admitting requests, and removes the connection from admission control.
func (w *FlowWindow) Close() {
	w.connCredits.Close()
	w.Conn.Close()
}
