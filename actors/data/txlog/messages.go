package txlog

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Accepts. All messages except ReadEntries and Trim are executed in arrival order.
type (
	// Append asks for entries, in zxid order, to be written and synced. Sent by a role. Durable is sent to ReplyTo, and
	// may answer several Appends.
	Append struct {
		Entries       []schema.Entry
		CommittedZxid wire.Zxid // the last zxid that the sender knows to be committed
		ReplyTo       *actor.PID
	}
	// SetAcceptedEpoch persists Zab's accepted epoch. Sent by a role; answered to ReplyTo by AcceptedEpochSet.
	SetAcceptedEpoch struct {
		Epoch   wire.Epoch
		ReplyTo *actor.PID
	}
	// SetCurrentEpoch persists Zab's current epoch. Sent by a role; answered to ReplyTo by CurrentEpochSet. With
	// MarkIntact, it also persists the cluster id, and marks the log as having every acknowledged record.
	SetCurrentEpoch struct {
		Epoch      wire.Epoch
		ClusterID  string
		MarkIntact bool
		ReplyTo    *actor.PID
	}
	// SetEpochHistory persists which leaderships the log's records come from. Sent by a role; not answered.
	SetEpochHistory struct{ History peermsg.History }
	// ResetEpochs makes an empty log forget its current epoch and marks it as not intact, because another server has
	// data. Sent by the peer between elections; not answered.
	ResetEpochs struct{}
	// Truncate removes the entries after a zxid. Sent by a follower; not answered.
	Truncate struct{ After wire.Zxid }
	// Flush requests the log's position once all earlier messages are executed. Sent by the peer; answered to the
	// sender by Flushed.
	Flush struct{}
	// Barrier has Message sent to To once all earlier messages are executed, and never if one of them fails. Roles send
	// Append before they have a record applied, so everything that was applied before the Barrier is durable by then.
	Barrier struct {
		To      *actor.PID
		Message any
	}
	// ReadEntries asks for the entries after a zxid, which a learner lacks. Sent by
	// the leader; answered to the sender by Entries.
	ReadEntries struct {
		Peer   wire.ServerID
		JoinID peermsg.JoinID
		After  wire.Zxid
	}
	// Trim allows the log to remove entries below a zxid. Sent by the checkpointer.
	Trim struct{ Below wire.Zxid }
)

// Messages that the log actor sends.
type (
	// Durable reports that every record up to Zxid is synced.
	Durable struct{ Zxid wire.Zxid }
	// AcceptedEpochSet is the reply to SetAcceptedEpoch.
	AcceptedEpochSet struct{ Epoch wire.Epoch }
	// CurrentEpochSet is the reply to SetCurrentEpoch.
	CurrentEpochSet struct{ Epoch wire.Epoch }
	// Flushed answers Flush.
	Flushed struct {
		AcceptedEpoch, CurrentEpoch wire.Epoch
		LastZxid                    wire.Zxid
		EpochEnds                   []wire.Zxid // the last record of each epoch, newest first
		History                     peermsg.History
		ClusterID                   string
		LogIntact                   bool // the log has all records that this server has acknowledged
		Imported                    bool // all data is imported, and no leader has served it yet
		UnverifiedImport            bool // the imported tree may differ from another server's at the same zxid
	}
	// Entries answers ReadEntries.
	Entries struct {
		Peer    wire.ServerID
		JoinID  peermsg.JoinID
		Entries []schema.Entry
		Trimmed bool  // the records were trimmed or are unreadable, so the learner needs a snapshot
		Err     error // the read error, if they are unreadable
	}
)

// Messages from the log actor's own goroutines.
type trimmed struct{ err error } // reports that a Trim has finished
