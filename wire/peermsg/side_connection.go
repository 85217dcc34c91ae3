package peermsg

import "troupe/wire"

// SideConnection asks, or in a response agrees, to use a discovery connection beside a link. Package link describes the
// exchanges.
type SideConnection struct {
	Purpose SidePurpose `json:"Purpose"`
	// Server and Nonce name the link: the caller's id, and the nonce of its Hello.
	Server wire.ServerID `json:"Server,omitempty"`
	Nonce  uint64        `json:"Nonce,omitempty"`
	// Peers are the servers to probe, or in the result those that have passed. Bytes is the size of a probe.
	Peers []wire.ServerID `json:"Peers,omitempty"`
	Bytes int             `json:"Bytes,omitempty"`
}

// SidePurpose is what a side connection carries.
type SidePurpose string

// The purposes. Their values are part of the wire format.
const (
	PurposeBypass       SidePurpose = "bypass"        // copies of urgent messages
	PurposeProbeRequest SidePurpose = "probe-request" // the callee probes its links to other peers
	PurposeProbe        SidePurpose = "probe"         // bytes that measure the bandwidth
	PurposeReopen       SidePurpose = "reopen"        // nothing: the callee continues the link on a new connection, and then closes this one
)
