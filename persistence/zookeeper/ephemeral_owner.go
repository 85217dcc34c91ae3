package zookeeper

import (
	"troupe/wire"
	"troupe/wire/schema"
)

// These are values of ephemeralOwner. An ordinary znode has 0, and an ephemeral its session's id.
const (
	containerOwner uint64 = 1 << 63
	// A TTL node's ephemeralOwner has 0xff in its top byte, and the time to live in its low bits (ttlMask). The bits
	// between are 0.
	ttlOwner uint64 = 0xff << 56
	ttlMask  uint64 = 1<<40 - 1
	// ZooKeeper 3.5.3 marked TTL nodes with only the top bit. Session ids from server 128 have the same top byte, but
	// also a timestamp in the bits above the TTL.
	earlyTTLOwner uint64 = 1 << 63
)

// kindOf decodes a znode's ephemeralOwner into its kind and its owning session. For a TTL node, the second result is
// its time to live in milliseconds.
func kindOf(ephemeralOwner int64) (kind wire.NodeKind, owner int64) {
	u := uint64(ephemeralOwner)
	switch {
	case u == 0:
		return wire.Persistent, 0
	case u == containerOwner:
		return wire.Container, 0
	case u&^ttlMask == ttlOwner, u&^ttlMask == earlyTTLOwner:
		return wire.TTL, int64(u & ttlMask)
	}
	return wire.Ephemeral, ephemeralOwner
}

// ownerOf returns a znode's ephemeralOwner in the form that 3.5.4 and later versions write.
func ownerOf(z *schema.Znode) int64 {
	switch z.Kind {
	case wire.Container:
		u := containerOwner
		return int64(u)
	case wire.TTL:
		return int64(ttlOwner | uint64(min(z.OwnerOrTTL, int64(ttlMask)))) // 3.5.3 allowed longer TTLs
	case wire.Ephemeral:
		return z.OwnerOrTTL
	}
	return 0
}

// isLegacyTTLOwner reports whether an ephemeralOwner is that of a TTL node in the form of 3.5.3.
func isLegacyTTLOwner(ephemeralOwner int64) bool {
	u := uint64(ephemeralOwner)
	return u != containerOwner && u&^ttlMask == earlyTTLOwner
}
