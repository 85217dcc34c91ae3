package sim

import (
	"slices"
	"time"
)

// This file has the clones that claim their original's address, so that no server can tell the two apart by it.

// sharedAddress is an address that two running machines have. Each other machine's ARP entry points to one of them.
type sharedAddress struct {
	clone     *node
	seesClone []*node
}

// route returns the machine that gets the packets which a server sends to an address, or nil.
func (w *world) route(from *node, address string) *node {
	if w.operatorState != nil {
		s := w.shared
		isShared := s.clone != nil && s.clone.alive && s.clone.address() == address
		if isShared && slices.Contains(s.seesClone, from) {
			return s.clone
		}
	}
	return w.nodeAt(address)
}

// dial returns the machine that accepts a server's connection to an address. It is nil if there is none, or if its replies
// go to another machine.
func (w *world) dial(from *node, address string) *node {
	to := w.route(from, address)
	if to == nil || w.operatorState == nil || w.shared.clone == nil || w.route(to, from.address()) == from {
		return to
	}
	return nil
}

// cloneAtSameAddress starts a current copy of a server at that server's own address, and points half of the other servers
// to it. offset counts from the leader. It returns the original.
func (w *world) cloneAtSameAddress(offset int) *node {
	members := w.nodes[:w.plan.Servers]
	first := max(0, slices.IndexFunc(members, func(n *node) bool { return n.leader != nil }))
	original, c := members[(first+offset)%len(members)], w.spare()
	if c == nil || w.shared.clone != nil || !original.isRunningMember() {
		return nil
	}
	c.machineConfig = original.machineConfig
	c.id = original.id
	c.file = original.file
	c.size = original.size
	c.isClone = true
	c.install(original.disk.clone())
	w.shared = sharedAddress{clone: c, seesClone: []*node{c}}
	w.splitBrainPossible = true
	for i := 1; i <= len(members)/2; i++ {
		n := members[(first+offset+i)%len(members)]
		w.shared.seesClone = append(w.shared.seesClone, n)
		w.damaged[n] = true // it cannot reach the original any more
		if s := w.pairOf(n, original).stream; s != nil {
			s.sever([2]time.Duration{w.params.peerTimeout, w.params.peerTimeout})
		}
	}
	c.boot()
	w.healed = max(w.healed, w.now+partitionTime) // the split brain begins only after an election
	return original
}

// stopSharedAddressClone stops the clone that has its original's address, and reports whether it was running.
func (w *world) stopSharedAddressClone() bool {
	c := w.shared.clone
	if c == nil || !c.alive {
		return false
	}
	w.stop(c)
	c.host = w.newHosts(1)[0]
	return true
}

// cloneFormerSoleVoter starts the oldest copy of n's disk. If n was the sole voter then, the ensemble is stopped until the
// copy leads. The copy has only n's address to find it by, and takes that address for its own.
func (w *world) cloneFormerSoleVoter(n *node) *node {
	c := w.clone(n, w.snapshots[n][0])
	if c == nil || !c.isRunningMember() {
		return c
	}
	if !c.lineage().IsSoleVoter {
		w.watchOriginal(n, c)
		return c
	}
	c.believedAddress = c.LocalState().CommittedAddresses[c.id]
	c.seeds = []string{c.believedAddress}
	for _, o := range w.servers() {
		if o.alive {
			w.stop(o)
			w.after(partitionTime, o.boot)
		}
	}
	w.splitBrainPossible = true
	w.healed = max(w.healed, w.now+partitionTime+time.Second)
	return c
}
