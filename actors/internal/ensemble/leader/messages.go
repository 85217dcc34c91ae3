package leader

import (
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Accepts these messages, in addition to those of packages role and clients, and the replies of the log and tree
// actors.
type (
	// ExpireSessions expires the given session or, if Session is 0, all sessions whose timeout is at most MaxTimeout. Sent by test
	// servers; answered by Expired.
	ExpireSessions struct {
		Session    wire.SessionID
		MaxTimeout time.Duration
	}
	// MembershipRequest is a server's request to join or leave the ensemble, or to pause or resume the autopilot.
	// Forwarded by the peer; answered by MembershipReply.
	MembershipRequest struct{ membership.Request }
	// SetRecordFlags sets the flags, such as FlagSkipACL, that the leader puts in future proposals. The peer sends it
	// when another server's settings change those flags.
	SetRecordFlags struct{ Flags schema.RecordFlags }
)

// Messages that the leader sends.
type (
	// MembershipReply answers MembershipRequest. It has the requester's server id if the request has taken effect, and
	// otherwise the reason why the request is still pending.
	MembershipReply struct {
		ServerID      wire.ServerID
		PendingReason string
	}
	// Expired answers ExpireSessions with the sessions that were expired. NotReady is true if the leader has not loaded
	// the session list yet.
	Expired struct {
		Sessions []wire.SessionID
		NotReady bool
	}
)

// Messages from the leader's own goroutines.
type (
	// snapshotSent reports the end of a snapshot transfer. After a complete transfer, the WAL entries that follow the
	// snapshot are retained for the learner until release is called. After an incomplete transfer, release is nil.
	snapshotSent struct {
		peer    wire.ServerID
		join    peermsg.JoinAttemptID
		release func()
		err     error
	}
	// linksProbed completes a zab.ProbeLinks. err says why the other server has not carried it out.
	linksProbed struct {
		result zab.LinksProbed
		err    error
	}
	// addressesProbed completes the validation of a reconfig. err says which server has not answered at its new address.
	addressesProbed struct {
		result zab.ReconfigValidated
		err    error
	}
)

// Messages that the leader sends to itself.
type (
	tick       struct{}
	sweepDue   struct{}
	probeDue   struct{}
	renewalDue struct{}
	flushTimer struct{ zab.Timer } // the delay that zab.FlushWithin requested has elapsed
)
