package znode

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"troupe/wire"
	"troupe/wire/schema"
)

// Digest hashes a node's path and whole value. The tree's digest is the sum of all nodes' digests:
// after a change, the old one is subtracted and the new one added.
func Digest(path string, z *schema.Znode) uint64 {
	var buf [512]byte // most nodes fit, and are hashed in one call
	b := append(buf[:0], path...)
	for _, v := range [...]uint64{uint64(z.Czxid), uint64(z.Mzxid), uint64(z.Pzxid), uint64(z.Ctime),
		uint64(z.Mtime), uint64(z.OwnerOrTTL), uint64(uint32(z.Version))<<32 | uint64(uint32(z.Aversion)),
		uint64(uint32(z.ChildrenCreated))<<32 | uint64(z.Kind), uint64(len(path)), dataLength(z.Data)} {
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	if len(b)+len(z.Data) > len(buf) {
		return digestLong(b, z)
	}
	b = append(b, z.Data...)
	for i := range *z.ACL {
		b = appendACL(b, &(*z.ACL)[i])
	}
	return xxhash.Sum64(b)
}

// digestLong finishes Digest for nodes whose data are too large to copy.
func digestLong(begin []byte, z *schema.Znode) uint64 {
	var h xxhash.Digest
	h.Reset()
	_, _ = h.Write(begin)
	_, _ = h.Write(z.Data)
	b := begin[:0]
	for i := range *z.ACL {
		b = appendACL(b[:0], &(*z.ACL)[i])
		_, _ = h.Write(b)
	}
	return h.Sum64()
}

func appendACL(b []byte, a *wire.ACL) []byte {
	b = append(b, a.ID.Scheme...)
	b = append(b, 0, byte(a.Perms), byte(a.Perms>>8), byte(a.Perms>>16), byte(a.Perms>>24))
	return append(b, a.ID.ID...)
}

// dataLength returns the length of b for hashing. Null data gets a special value, so that it differs from empty data.
func dataLength(b []byte) uint64 {
	if b == nil {
		return ^uint64(0)
	}
	return uint64(len(b))
}

// SessionDigest returns a session's contribution to the tree's digest.
func SessionDigest(id wire.SessionID, s *schema.Session) uint64 {
	b := binary.LittleEndian.AppendUint64(nil, uint64(id))
	b = binary.LittleEndian.AppendUint32(b, uint32(s.Timeout))
	return xxhash.Sum64(append(b, s.Password...))
}

// DataDigest returns the digest of the data that a backup preserves: all znodes except ConfigPath. Sessions are
// excluded, because a backup lacks their passwords. It takes time linear in the number of sessions, and must not be
// called during ApplyTxnIncrementally.
func (t *Tree) DataDigest() uint64 {
	sum := t.digest - t.nodes.Digest(t.find(ConfigPath))
	for id, s := range t.sessions.all() {
		sum -= SessionDigest(id, &s)
	}
	return sum
}
