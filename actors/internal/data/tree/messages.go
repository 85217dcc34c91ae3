package tree

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// Accepts the messages below, and also the following ones, which are documented in package responder. The role is the
// server's leader or follower actor.
//
//	role    --Attach, RefuseSession, Redirect, SessionMoved, ExpireLocalSession, AwaitZxid--> tree
//	role    --FindExpiredNodes, SizeExpiryBatch--> tree
//	session --Requests, CatchUp--> tree
//	server  --Inspect, MeasureSizes, SampleWatches, FindSession--> tree
//
// AwaitZxid carries a Sync, Revalidate, DryRun or Drain request that a session has sent to the leader. The tree answers
// the request once it has applied every record that the leader had proposed when the request arrived.
type (
	// Connect asks whether a client may attach to a session. Until Detach, Actor receives all messages for the
	// connection. Sent by a session actor; answered by responder.ConnectResult.
	Connect struct {
		Actor *actor.PID
		responder.Connect
	}
	// Detach says that a connection has been closed. Sent by its session actor.
	Detach struct{ Conn watch.ConnID }
	// SetAuth sets the identities of a connection, which decide which watch events it may get.
	// Sent by its session actor.
	SetAuth struct {
		Conn watch.ConnID
		Auth []wire.ID
	}
	// Commit carries committed records, in zxid order. Sent by the leader or follower.
	Commit struct {
		Records     []schema.Record
		ReplyTo     *actor.PID // the actor to notify with Applied once the records are applied; may be nil
		Leader      *actor.PID // gets a sequence.Report if there is anything to report; nil on a follower
		WantsReport bool       // Leader gets a report in any case
	}
	// ListSessions asks for all sessions and this server's connections. Sent by the leader or follower; answered by
	// SessionList.
	ListSessions struct{}
	// GetDigest requests the tree's digest as of Zxid, and is answered once that zxid is applied. Zxid 0 means the last
	// applied record. Sent by the leader or follower; answered by responder.Digest, or not at all if the digest is no
	// longer retained.
	GetDigest struct{ Zxid wire.Zxid }
	// SaveCheckpoint requests a checkpoint of everything applied so far. Sent by the server; answered by
	// CheckpointSaved once it is on disk.
	SaveCheckpoint struct{}
	// GetUnsavedChanges asks for what has changed since the checkpoint on disk, without causing another one. Sent by the
	// server; answered by znode.Snapshot.
	GetUnsavedChanges struct{}
	// GetLogEnd asks for the last applied record. Sent by the server; answered by LogEnd once the WAL has that record.
	GetLogEnd struct{}
	// CopyNodes asks for the next part of a copy of the whole tree, and suspends checkpoints until EndCopy. Sent by the
	// repairer; answered by znode.CopyPart.
	CopyNodes struct{ From znode.CopyCursor }
	// CaptureChanges asks for what has changed since the copy began, or since the last CaptureChanges. Sent by the
	// repairer; answered by znode.Snapshot.
	CaptureChanges struct{}
	// EndCopy resumes checkpoints. Stored says that they now update the snapshot that was written from the copy. Sent
	// by the repairer; not answered.
	EndCopy struct{ Stored bool }
	// GetStats requests the statistics for four-letter words; answered by TreeStats. With Lists it is routed
	// through the leader or follower, which adds the sessions' expiry times in Unix milliseconds: SessionExpiry for
	// global sessions (leader only), and LocalSessionExpiry for local ones.
	GetStats struct {
		Lists                             responder.Lists
		SessionExpiry, LocalSessionExpiry map[wire.SessionID]int64
	}
)

// Requests that the tree accepts only inside a responder.AwaitZxid, which delays them until a given zxid is applied.
type (
	// Drain requests a notification once all earlier requests of a connection have been handled. It is answered by
	// Drained, even if the connection has closed.
	Drain struct{ Actor *actor.PID }
)

// Emits these messages to session actors. Package responder defines further ones.
type (
	// Drained tells the sender of a Drain that all its earlier requests have been applied or answered.
	Drained struct{}
)

// Emits these replies to the actor that sent the request. Package responder defines further ones.
type (
	// Applied says that the records of a Commit have been applied.
	Applied struct{ Zxid wire.Zxid }
	// CheckpointSaved reports that the checkpoint requested by SaveCheckpoint is on disk, and gives its zxid.
	CheckpointSaved struct{ Zxid wire.Zxid }
	// LogEnd has the zxid of a record that is applied and durable, and the tree's data digest after it.
	LogEnd struct {
		Zxid       wire.Zxid
		DataDigest uint64
	}
)

// Messages that the tree sends to itself.
type (
	captureChunk   struct{} // captures the next chunk of a checkpoint
	resumeDeferred struct{} // resumes work that is done in chunks
	continueScan   struct{} // runs the next chunk of a scan
	reclaimWatches struct{} // frees some watches of connections that have ended
)
