package znode

import (
	"troupe/actors/internal/data/tree/slab"
	"troupe/wire"
	"troupe/wire/schema"
)

const (
	// maxOwnedAtOnce is how many znodes of one owner a scan visits without a pause, in about twenty milliseconds. An
	// owner's list cannot be followed across a pause, so a scan looks for more znodes than that in the whole tree.
	maxOwnedAtOnce = 1 << 15
	// scannedPerWorkUnit is how many znodes can be checked for their owner in the time of one change.
	scannedPerWorkUnit = 8
)

// ScanEphemerals calls f for each ephemeral. Records may be applied during each call of pause. An ephemeral that exists
// from beginning to end is visited at least once.
func (t *Tree) ScanEphemerals(pause YieldFunc, f func(owner wire.SessionID, path string)) {
	large := make(map[slab.Owner]wire.SessionID)
	for id := range t.nodes.EphemeralOwners() {
		owner := slab.SessionOwner(id)
		count := t.nodes.OwnedCount(owner)
		if count > maxOwnedAtOnce {
			large[owner] = id
			continue
		}
		for n := range t.nodes.OwnedNodes(owner) {
			f(id, t.nodes.Path(n))
		}
		pause(count)
	}
	if len(large) == 0 {
		return
	}
	for n, owner := range t.nodes.ScanOwned(scannedPerWorkUnit, func() { pause(1) }) {
		if id, wanted := large[owner]; wanted {
			f(id, t.nodes.Path(n))
		}
	}
}

// ScanContainersAndTTLNodes is like ScanEphemerals for the containers and TTL nodes that are wanted. It ends when f returns
// false.
func (t *Tree) ScanContainersAndTTLNodes(pause YieldFunc, wanted func(z *schema.Znode, children int) bool, f func(path string, z *schema.Znode) bool) {
	var z schema.Znode
	visit := func(n slab.NodeID) (more bool) {
		z = t.nodes.Value(n)
		return !wanted(&z, t.nodes.NumChildren(n)) || f(t.nodes.Path(n), &z)
	}
	if t.nodes.OwnedCount(slab.ContainerAndTTLOwner) <= maxOwnedAtOnce {
		t.nodes.OwnedNodes(slab.ContainerAndTTLOwner)(visit)
		return
	}
	for n, owner := range t.nodes.ScanOwned(scannedPerWorkUnit, func() { pause(1) }) {
		if owner == slab.ContainerAndTTLOwner && !visit(n) {
			return
		}
	}
}
