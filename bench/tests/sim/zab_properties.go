package sim

import (
	"cmp"
	"math"

	"troupe/wire"
)

// primary is a server during one leadership, in the terms of the Zab paper. A primary broadcasts a record when it
// appends it to its own log. A server delivers a record when it applies it.
type primary struct {
	name                     string
	id                       wire.ServerID
	epoch                    wire.Epoch // the primary's first epoch; it may roll over to later ones
	deliveredBeforeBroadcast int        // number of records that the primary had delivered before its first broadcast
	broadcastCount           int        // number of records that the primary has broadcast
}

// broadcastOrigin identifies a record as the nth broadcast of a primary, counting from 1.
type broadcastOrigin struct{ primary, nth int }

// deliveredRecord is a record that a server has delivered.
type deliveredRecord struct {
	zxid           wire.Zxid
	recordHash     uint64 // hash of the record
	cumulativeHash uint64 // cumulative hash of the log up to and including this record
}

// comparePrimaries compares two primaries by age. On a standalone server, all primaries have the same epoch.
func (c *globalHistory) comparePrimaries(p, q int) int {
	return cmp.Or(cmp.Compare(c.primaries[p].epoch, c.primaries[q].epoch), cmp.Compare(p, q))
}

// checkBroadcast is called when a leader appends a record to its log, before it sends it to anybody.
func (w *world) checkBroadcast(n *node, e *entry) {
	c, name, k := &w.history, n.termName(), 0
	for k = len(c.primaries) - 1; k >= 0 && c.primaries[k].name != name; k-- {
	}
	if k < 0 {
		k = len(c.primaries)
		c.primaries = append(c.primaries, primary{name: name, id: n.id, epoch: e.zxid.Epoch(), deliveredBeforeBroadcast: n.nextApplyIndex})
		for i := len(c.committed) - 1; i >= n.nextApplyIndex; i-- {
			if l := c.committed[i]; c.comparePrimaries(c.broadcast[l.recordHash].primary, k) < 0 {
				w.fail(PrimaryIntegrity, "%v broadcasts %v, but has not delivered %v of an earlier leader", n, e.zxid, l.zxid)
				break
			}
		}
	}
	c.primaries[k].broadcastCount++
	c.broadcast[e.hash] = broadcastOrigin{k, c.primaries[k].broadcastCount}
}

// checkDelivered checks Zab's properties when a server delivers a record. They can be violated only then, or when a
// leader broadcasts its first record. Up to n.nextApplyIndex, the server has delivered the same records as all others.
func (w *world) checkDelivered(n *node, l deliveredRecord) {
	c, last := &w.history, n.delivered
	from, known := c.broadcast[l.recordHash]
	if !known {
		w.fail(Integrity, "%v delivers %v, which no leader has broadcast", n, l.zxid)
		return
	}
	w.checkOrder(n, l, from)
	if n.nextApplyIndex == len(c.committed) {
		for k := range c.primaries {
			if c.comparePrimaries(from.primary, k) < 0 && c.primaries[k].deliveredBeforeBroadcast <= n.nextApplyIndex {
				w.fail(PrimaryIntegrity, "%v delivers %v, but %s of a later epoch started broadcasting without it", n, l.zxid, c.primaries[k].name)
			}
		}
		return
	}
	switch there := c.committed[n.nextApplyIndex]; {
	case there.recordHash != l.recordHash && c.indexOf(l) < 0:
		w.fail(Agreement, "%v delivers %v after %v, but other servers delivered %v there, and never this record", n, l.zxid, last.zxid, there.zxid)
	case there.recordHash != l.recordHash:
		w.fail(TotalOrder, "%v delivers %v after %v, but other servers delivered %v there", n, l.zxid, last.zxid, there.zxid)
	case there.cumulativeHash != l.cumulativeHash:
		w.fail(PrefixConsistency, "%v delivers %v like the other servers, but its earlier log differs from theirs", n, l.zxid)
	}
}

// checkOrder checks local and global primary order, by comparing a record with the last one that the same server has
// delivered.
func (w *world) checkOrder(n *node, l deliveredRecord, from broadcastOrigin) {
	c, last := &w.history, n.delivered
	before, any := c.broadcast[last.recordHash]
	if any && c.comparePrimaries(from.primary, before.primary) < 0 {
		w.fail(GlobalPrimaryOrder, "%v delivers %v after %v, which a later leader broadcast", n, l.zxid, last.zxid)
	}
	want := 1
	if any && before.primary == from.primary {
		want = before.nth + 1
	}
	if from.nth != want {
		w.fail(LocalPrimaryOrder, "%v delivers %v after %v: it is broadcast %d of %s, want broadcast %d", n, l.zxid, last.zxid, from.nth,
			c.primaries[from.primary].name, want)
	}
}

// indexOf returns the index of a record in the global committed history, or -1.
func (c *globalHistory) indexOf(l deliveredRecord) int {
	for i := range c.committed {
		if c.committed[i].recordHash == l.recordHash {
			return i
		}
	}
	return -1
}

// endAllPrimaries exempts all existing primaries from the primary integrity check. It is called after a disk rollback,
// which loses broadcast records that no server has kept.
func (c *globalHistory) endAllPrimaries() {
	for i := range c.primaries {
		c.primaries[i].deliveredBeforeBroadcast = math.MaxInt
	}
}
