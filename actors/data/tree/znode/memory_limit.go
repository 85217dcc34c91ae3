package znode

import (
	"troupe/wire"
	"troupe/wire/schema"
)

// nodeOverheadBytes is the approximate memory of a znode, excluding its name and data.
const nodeOverheadBytes = 80

// accountGrowth accounts for the memory that the record's operations add, or free if bytes is negative. While the memory is full
// (schema.FlagMemoryFull), it refuses net growth. The error is SystemError, because some clients disconnect on codes
// that they do not know, such as QuotaExceeded.
func (e *evaluation) accountGrowth(bytes int) wire.ErrorCode {
	e.grownBytes += bytes
	if e.grownBytes > 0 && e.rec.Flags&schema.FlagMemoryFull != 0 {
		return e.fail(wire.SystemError, "a server's memory is full, so writes that add data are refused (memory.fullAt)")
	}
	return wire.OK
}

// aclSize returns the approximate size of an ACL in bytes.
func aclSize(acl []wire.ACL) (n int) {
	for _, a := range acl {
		n += len(a.ID.Scheme) + len(a.ID.ID) + 4
	}
	return n
}
