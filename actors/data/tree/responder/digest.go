package responder

import "troupe/wire"

// keptDigests is the number of recent records for which the tree's digest is remembered.
const keptDigests = 1 << 13

// digests contains the tree's digests after the last records.
type digests struct {
	ring [keptDigests]Digest
}

func (d *digests) note(z wire.Zxid, value uint64) {
	d.ring[uint64(z)%keptDigests] = Digest{z, value}
}

func (d *digests) at(z wire.Zxid) (Digest, bool) {
	e := d.ring[uint64(z)%keptDigests]
	return e, e.Zxid == z && z != 0
}

// Digest returns the tree's digest after the record with a zxid; 0 stands for the last record. ok is false if the
// record has not been applied, or the digest is not kept any more.
func (c *Responder) Digest(z wire.Zxid) (Digest, bool) {
	if applied := c.tree.AppliedZxid(); z == 0 || z == applied {
		return Digest{applied, c.tree.Digest()}, true
	}
	return c.digests.at(z)
}
