package txlog

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Accepts these messages. All except ReadEntries and Trim are executed in arrival order.
type (
	// Append asks for entries, in zxid order, to be written and synced. Sent by the leader or follower. Durable is sent
	// to ReplyTo, and may answer several Appends.
	Append struct {
		Entries       []schema.Entry
		CommittedZxid wire.Zxid // the last zxid that the sender knows to be committed
		ReplyTo       *actor.PID
	}
	// SetAcceptedEpoch persists Zab's accepted epoch. Sent by the leader or follower; answered to ReplyTo by
	// AcceptedEpochSet.
	SetAcceptedEpoch struct {
		Epoch   wire.Epoch
		ReplyTo *actor.PID
	}
	// SetCurrentEpoch persists Zab's current epoch. Sent by the leader or follower; answered to ReplyTo by
	// CurrentEpochSet. With MarkIntact, it also persists the cluster id, and marks the log as intact: it contains every
	// record that this server has acknowledged.
	SetCurrentEpoch struct {
		Epoch      wire.Epoch
		ClusterID  string
		MarkIntact bool
		ReplyTo    *actor.PID
	}
	// SetEpochHistory persists the history of the leaderships that wrote the log's records. Sent by the leader or
	// follower; not answered.
	SetEpochHistory struct{ History peermsg.EpochHistory }
	// SetStandaloneRuns persists which standalone runs wrote the log's records. Sent by the leader or follower; not answered.
	SetStandaloneRuns struct{ Runs peermsg.StandaloneRuns }
	// StoreCommitted stores the commit point, without an fsync. Sent by a serving leader or follower, and by the peer once
	// that role has ended; not answered.
	StoreCommitted struct{ Zxid wire.Zxid }
	// SaveTail keeps a copy of uncommitted records that are about to be dropped. Sent by a follower; answered to the sender
	// by TailSaved.
	SaveTail struct{ Records []schema.Record }
	// SetQuorumRules persists the quorum rules of a static membership. Sent by the leader or follower; not answered.
	SetQuorumRules struct{ Rules []string }
	// ResetEpochs clears the current epoch of an empty log and marks the log as not intact, because another server has
	// data that this one lacks. Sent by the peer actor between elections; not answered.
	ResetEpochs struct{}
	// Truncate removes the entries after a zxid. Sent by a follower; not answered.
	Truncate struct{ After wire.Zxid }
	// Flush requests the log's position once all earlier messages are executed. Sent by the peer; answered to the
	// sender by Flushed.
	Flush struct{}
	// Barrier asks the log actor to send Message to the actor To once all earlier messages are executed. If one of them
	// fails, Message is not sent. Leaders and followers send Append before they apply a record, so all records that
	// were applied before the Barrier are durable when Message arrives.
	Barrier struct {
		To      *actor.PID
		Message any
	}
	// ReadEntries asks for the entries after a zxid, which a learner lacks. Sent by
	// the leader; answered to the sender by Entries.
	ReadEntries struct {
		Peer   wire.ServerID
		JoinID peermsg.JoinAttemptID
		After  wire.Zxid
	}
	// Trim allows the log to remove entries below a zxid. Sent by the checkpoint writer.
	Trim struct{ Below wire.Zxid }
)

// Messages that the log actor sends.
type (
	// Durable reports that every record up to Zxid is synced.
	Durable struct{ Zxid wire.Zxid }
	// AcceptedEpochSet reports that the epoch from SetAcceptedEpoch is durable.
	AcceptedEpochSet struct{ Epoch wire.Epoch }
	// CurrentEpochSet reports that the epoch from SetCurrentEpoch is durable.
	CurrentEpochSet struct{ Epoch wire.Epoch }
	// TailSaved is the reply to SaveTail. The log goes on after an error, because the records are not known to be committed.
	TailSaved struct {
		First, Last wire.Zxid
		Err         error
	}
	// Flushed is the reply to Flush: the log's last zxid, epochs and flags, with all earlier writes durable.
	Flushed struct {
		AcceptedEpoch, CurrentEpoch wire.Epoch
		LastZxid                    wire.Zxid
		EpochEnds                   []wire.Zxid // the last record of each epoch, newest first
		History                     peermsg.EpochHistory
		Runs                        peermsg.StandaloneRuns
		ClusterID                   string
		LogIntact                   bool // the log has all records that this server has acknowledged
		OnlyImportedData            bool // all data is imported, and no leader has served it yet
		UnverifiedImport            bool // the imported tree may differ from another server's at the same zxid
	}
	// Entries is the reply to ReadEntries: the log entries that a learner lacks.
	Entries struct {
		Peer    wire.ServerID
		JoinID  peermsg.JoinAttemptID
		Entries []schema.Entry
		Trimmed bool  // the records were trimmed or are unreadable, so the learner needs a snapshot
		Err     error // the read error, if the records are unreadable
	}
)

// Messages from the log actor's own goroutines.
type trimFinished struct{ err error } // reports that a Trim has finished
