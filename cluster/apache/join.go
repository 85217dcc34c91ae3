package apache

import (
	"troupe/wire"
	"troupe/wire/peermsg"
)

// SyncOffer is the old leader's DIFF, TRUNC or SNAP packet, which says how it will synchronize a learner.
type SyncOffer struct {
	Kind peermsg.PacketKind
	Zxid wire.Zxid
}

// IsSnapshot reports whether the leader sends a snapshot next.
func (o SyncOffer) IsSnapshot() bool { return o.Kind == peermsg.PacketSnap }

// NeedsSnapshot reports whether a server has to load the leader's snapshot. committed is the last zxid that its tree or its
// log has as committed.
func (o SyncOffer) NeedsSnapshot(committed wire.Zxid) bool {
	truncatesCommitted := o.Kind == peermsg.PacketTrunc && o.Zxid < committed
	return o.IsSnapshot() || truncatesCommitted
}

// MayJoinNewEnsemble reports whether a server at this position needs nothing more from the old leader: the new ensemble has
// a leader to copy from, or a peer knows that this server's last transaction is the committed cutover.
func (o *Options) MayJoinNewEnsemble(peer peermsg.Migration) bool {
	return peer.Phase == peermsg.MigrationTakenOver || o.CutoverCommitted(peer.CutoverZxid)
}
