package sim

import (
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// The planted bugs in this file reproduce published etcd and ClickHouse Keeper bugs. The variable bugs has their issue
// numbers.

// checkpointTree returns the tree to store in a checkpoint. With the planted bug CheckpointZxidAheadOfTree, it is sometimes the
// previous checkpoint's tree, labelled with the current zxid.
func (m PlantedBug) checkpointTree(d *disk, t *znode.Tree) *znode.Tree {
	if m == CheckpointZxidAheadOfTree && d.w.oneIn(2) {
		return copyAt(d.state.tree, t.AppliedZxid())
	}
	return clone(t)
}

// alterConnectRequest plants the bug IgnoreLastZxidSeen: the server ignores the last seen zxid in a client's connect request.
func (m PlantedBug) alterConnectRequest(q *wire.ConnectRequest) {
	if m == IgnoreLastZxidSeen {
		q.LastZxidSeen = 0
	}
}

// alterEvents lets a planted bug alter the replies and watch events that a client gets.
func (m PlantedBug) alterEvents(n *node, all []wire.Reply) []wire.Reply {
	if m != LoseWatchEvents && m != RepeatWatchEvents {
		return all
	}
	at := slices.IndexFunc(all, func(r wire.Reply) bool { return r.Xid == wire.XidWatchEvent })
	switch {
	case at < 0 || !n.w.oneIn(20):
		return all
	case m == LoseWatchEvents:
		return slices.Delete(slices.Clone(all), at, at+1)
	}
	return slices.Insert(slices.Clone(all), at, all[at])
}
