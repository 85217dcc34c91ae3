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
	// ZooKeeper 3.5.3 marked TTL nodes with only the top bit.
	earlyTTLOwner uint64 = 1 << 63
)

// kindOf decodes the ephemeralOwner in a snapshot into a kind, and a session or a TTL in milliseconds. The bits alone do not
// tell: a session id is the server's id and the machine's uptime, so those of the servers 128 and 255 look like a TTL if
// ZooKeeper has started within 4.6 hours of the boot.
func kindOf(ephemeralOwner int64, sessions map[wire.SessionID]bool) (kind wire.NodeKind, owner int64) {
	u := uint64(ephemeralOwner)
	switch {
	case u == 0:
		return wire.Persistent, 0
	case sessions[wire.SessionID(ephemeralOwner)]:
		return wire.Ephemeral, ephemeralOwner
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
