package responder

import "troupe/wire"

// digestHistorySize is the number of recent records for which the tree's digest is remembered.
const digestHistorySize = 1 << 13

// digestHistory is a ring buffer of the tree's digest after each of the most recent records.
type digestHistory struct {
	ring [digestHistorySize]Digest
}

func (d *digestHistory) record(z wire.Zxid, value uint64) {
	d.ring[uint64(z)%digestHistorySize] = Digest{z, value}
}

func (d *digestHistory) at(z wire.Zxid) (Digest, bool) {
	e := d.ring[uint64(z)%digestHistorySize]
	return e, e.Zxid == z && z != 0
}

// Digest returns the tree's digest as of zxid z; 0 means the last applied record. It returns false if z has not been
// applied, or is too old for its digest to be retained.
func (c *Responder) Digest(z wire.Zxid) (Digest, bool) {
	if applied := c.tree.AppliedZxid(); z == 0 || z == applied {
		return Digest{applied, c.tree.Digest()}, true
	}
	return c.digests.at(z)
}
