package wire

import (
	"fmt"
	"strconv"
)

// Zxid is a transaction's position in the total order: the leader's epoch in the high 32 bits, and a counter within
// that epoch in the low 32 (Zab, DSN'11 §3).
type Zxid uint64

// Epoch is a Zab epoch, the high 32 bits of a zxid. A new leader has a quorum accept an epoch above all earlier ones.
type Epoch uint32

// MakeZxid returns the zxid for an epoch and a counter.
func MakeZxid(e Epoch, counter uint32) Zxid { return Zxid(uint64(e)<<32 | uint64(counter)) }

// Epoch returns the epoch of z.
func (z Zxid) Epoch() Epoch { return Epoch(z >> 32) }

// Counter returns the position of z in its epoch.
func (z Zxid) Counter() uint32 { return uint32(z) }

// String formats z as ZooKeeper does, so that the same search works in the logs of both.
func (z Zxid) String() string { return "0x" + strconv.FormatUint(uint64(z), 16) }

// SessionID identifies a session: the low byte of the creating server's id, then a timestamp and a counter. 0 means no
// session.
type SessionID int64

// String formats s as ZooKeeper does.
func (s SessionID) String() string { return fmt.Sprintf("0x%x", uint64(s)) }

// ServerID is the N of a server.N line, also known as myid. Every value except Nobody is valid.
type ServerID int64

// Nobody is the id of no server: an unknown leader, or an empty vote. Apache ZooKeeper uses -1 for an unset myid, too.
const Nobody ServerID = -1

// Xid is the client's sequence number of a request, which the reply repeats. Clients may let it wrap past 2^31.
type Xid int32

// Xids with a special meaning.
const (
	XidWatchEvent Xid = -1
	XidPing       Xid = -2
	XidAuth       Xid = -4
	XidSetWatches Xid = -8
)
