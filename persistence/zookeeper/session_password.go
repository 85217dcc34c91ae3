package zookeeper

import (
	"encoding/binary"

	"troupe/wire"
)

// PasswordBytes is the length of a session's password.
const PasswordBytes = 16

// SessionPassword returns the password that ZooKeeper servers give a session, and check when a client resumes it.
// They compute it with java.util.Random from the session's id and a constant in their source. So anyone
// who knows the id can compute the password.
func SessionPassword(id wire.SessionID) []byte {
	const (
		secret     = 0xB3415C00
		multiplier = 0x5DEECE66D
		mask       = 1<<48 - 1
	)
	p := make([]byte, 0, PasswordBytes)
	for x := (uint64(id) ^ secret ^ multiplier) & mask; len(p) < PasswordBytes; {
		x = (x*multiplier + 0xB) & mask
		p = binary.LittleEndian.AppendUint32(p, uint32(x>>16))
	}
	return p
}
