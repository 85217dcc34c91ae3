package leader

import (
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Accepts, besides the messages of packages role and clients, and the answers of the log and the tree.
type (
	// ExpireSessions expires the given session or, if Session is 0, all sessions whose timeout is at most MaxTimeout. Sent by test
	// servers; answered by Expired.
	ExpireSessions struct {
		Session    wire.SessionID
		MaxTimeout time.Duration
	}
	// MembershipRequest is a server's request to join, leave, pause or resume. Forwarded by the peer; answered by
	// MembershipReply.
	MembershipRequest struct{ membership.Request }
	// SetRecordFlags carries the flags for the next records, after another server has announced its configuration. Sent by
	// the peer.
	SetRecordFlags struct{ Flags schema.RecordFlags }
)

// Messages that the leader sends.
type (
	// MembershipReply answers MembershipRequest: the server's id once the request has taken effect, or why it has not
	// yet.
	MembershipReply struct {
		ServerID      wire.ServerID
		PendingReason string
	}
	// Expired answers ExpireSessions. NotReady says that the leader does not know the sessions yet.
	Expired struct {
		Sessions []wire.SessionID
		NotReady bool
	}
)

// Messages from the leader's own goroutines.
type (
	// exported reports the end of a snapshot transfer. After a complete transfer the learner also needs the WAL that
	// follows the snapshot: release stops retaining it, and is nil otherwise.
	exported struct {
		peer    wire.ServerID
		join    peermsg.JoinID
		release func()
		err     error
	}
)

// Messages that the leader sends to itself.
type (
	tick       struct{}
	sweepTime  struct{}
	probeTime  struct{}
	flushTimer struct{ zab.Timer } // a zab.FlushWithin has expired
)
