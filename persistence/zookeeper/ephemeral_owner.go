package zookeeper

import (
	"troupe/wire"
	"troupe/wire/schema"
)

// These are values of ephemeralOwner. An ordinary znode has 0, and an ephemeral its session's id.
const (
	containerOwner uint64 = 1 << 63
	// A TTL node has ttlOwner, with its time to live in the bits of ttlMask. The bits between are 0.
	ttlOwner uint64 = 0xff << 56
	ttlMask  uint64 = 1<<40 - 1
	// ZooKeeper 3.5.3 wrote earlyTTLOwner in place of ttlOwner. Session ids that server 128 created have the same first
	// byte, but also a timestamp in the bits above ttlMask.
	earlyTTLOwner uint64 = 1 << 63
)

// kindOf decodes an ephemeralOwner. The owner of a TTL node is its time to live in milliseconds.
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
		return int64(ttlOwner | uint64(min(z.Owner, int64(ttlMask)))) // 3.5.3 allowed longer TTLs
	case wire.Ephemeral:
		return z.Owner
	}
	return 0
}

// early reports whether an ephemeralOwner is that of a TTL node in the form of 3.5.3.
func early(ephemeralOwner int64) bool {
	u := uint64(ephemeralOwner)
	return u != containerOwner && u&^ttlMask == earlyTTLOwner
}
