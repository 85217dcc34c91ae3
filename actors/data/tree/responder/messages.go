package responder

import (
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/sequence"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Messages that a Responder accepts from session actors and from the leader or follower.
type (
	// Connect asks whether a client may attach: this server must have applied the last zxid that the
	// client has seen, and a session to be resumed (Session is not 0) must exist and have this
	// password. For a new session, Password is the one that the server has chosen. Answered by ConnectResult.
	Connect struct {
		Conn         watch.ConnID
		Session      wire.SessionID
		Password     []byte
		LastZxidSeen wire.Zxid
	}
	// Attach binds a connection to a session. For a new session it precedes the record that creates the session. The
	// reply is Attached: at once for a resumed session, and on creation for a new one. The session's previous
	// connection gets Ended, and so does this one if the session does not exist.
	Attach struct {
		Conn          watch.ConnID
		Session       wire.SessionID
		Generation    schema.SessionGeneration
		TimeoutMillis int32 // session timeout, in milliseconds
		Auth          []wire.ID
		IsNew         bool // a record follows that creates the session, or gives it a longer timeout
		IsSole        bool // passed on to Attached
		// Password is the password of a local session; nil for a global session, whose password is in the tree.
		Password []byte
	}
	// Requests is a connection's batch of reads, which this server answers in order without the leader; answered by
	// Deliver.
	Requests struct {
		Conn  watch.ConnID
		Auth  []wire.ID
		Items []QueuedRequest
	}
	// AwaitZxid delays the answer to Request, a *Sync, *Revalidate, *DryRun or *CatchUp, until Zxid has been applied.
	AwaitZxid struct {
		Request any
		Zxid    wire.Zxid
	}
	// SessionMoved closes a session's connection because the session has a newer one, with a higher generation.
	SessionMoved struct {
		Session    wire.SessionID
		Generation schema.SessionGeneration
	}
	// ExpireLocalSession closes the connection of an expired local session, which only this server knows.
	ExpireLocalSession struct{ Session wire.SessionID }
	// FindExpiredNodes asks for the containers and TTL nodes that have to be deleted; answered by ExpiredNodes.
	FindExpiredNodes struct {
		NowMillis        int64 // wall clock, milliseconds
		Max              int   // largest number of nodes in the answer
		NeverUsedMillis  int64 // milliseconds after which a container that never had a child is deleted; 0 for never
		ContainerAgeBase int64 // earliest time from which an unused container ages; set by the Responder
	}
)

// These requests wait until this server has applied all records that were proposed before they reached the leader.
type (
	// Sync is a client's sync request, or a barrier that the server has inserted before reads.
	Sync struct {
		Conn watch.ConnID
		Xid  wire.Xid
		Path string
		// Barrier marks a sync that the server has inserted, such as before linearizable reads. It counts in
		// Deliver.AnsweredSyncs, but has no reply.
		Barrier bool
		// CanOvertakeWrites is true if the connection has no write in flight, so the leader may handle this sync ahead
		// of its queued writes.
		CanOvertakeWrites bool
	}
	// Revalidate repeats a Connect check after syncing with the leader, because this server may lag behind the server
	// that the client last used. Answered by ConnectResult.
	Revalidate struct{ Connect }
	// DryRun evaluates a large write without proposing it. If it would change nothing, the client gets its reply at
	// once; otherwise the answer is NeedsProposal.
	DryRun struct {
		Conn              watch.ConnID
		Record            schema.Record
		CanOvertakeWrites bool // the connection has no write in flight; see Sync.CanOvertakeWrites
	}
)

// CanOvertakeWrites reports whether a message is a Sync or a DryRun that may overtake the writes in the leader's queue.
func CanOvertakeWrites(m any) bool {
	switch m := m.(type) {
	case *Sync:
		return m.CanOvertakeWrites
	case *DryRun:
		return m.CanOvertakeWrites
	}
	return false
}

// QueuedRequest is one read in a connection's batch (Requests), with what is needed to answer it in order.
type QueuedRequest struct {
	Xid             wire.Xid
	PrecedingWrites uint64 // number of requests that the connection had sent to the leader before this one
	Request         wire.Request
	Precomputed     *PrecomputedReply // replaces Request if the reply is already known
	// ChecksEphemerals marks a getEphemerals that the server has inserted. It is answered by EphemeralsChecked.
	ChecksEphemerals bool
}

// PrecomputedReply is a reply that needs no access to the tree, such as an authentication failure. It passes through the
// Responder only so that it is sent in order with the connection's other replies.
type PrecomputedReply struct {
	Zxid   wire.Zxid // zxid of the reply header; UseLastAppliedZxid selects the last applied zxid
	Err    wire.ErrorCode
	Body   wire.Body
	Close  bool   // the connection ends after this reply
	Reason string // why the request is refused, for traces; "" if Err and the request say it
	// RefusedWrite is nil unless the request is a write outside the client's grants.
	RefusedWrite *RefusedWrite
}

// UseLastAppliedZxid is a placeholder for PrecomputedReply.Zxid. It is replaced by the last applied zxid when the reply is sent.
const UseLastAppliedZxid = ^wire.Zxid(0) - 1

// Messages to a connection.
type (
	// ConnectResult says whether a client may attach to its session. It is the reply to Connect and Revalidate.
	ConnectResult struct {
		ConnectVerdict ConnectVerdict
		AppliedZxid    wire.Zxid      // the last zxid that this server has applied
		TimeoutMillis  int32          // the longest timeout that the session has had
		Created        CreatedSession // only in the reply to Revalidate
	}
	// Attached reports that the connection is attached to its session.
	Attached struct {
		Session        wire.SessionID
		Generation     schema.SessionGeneration
		Timeout        int32
		Password       []byte
		IsLocalSession bool // the session is local: no other server knows it
		IsSole         bool // the leader knows that the resumed session has no other connection
	}
	// Deliver contains replies and watch events for the client, in order. AnsweredSyncs is the number of
	// replies among them that answer a Sync or a DryRun. AnsweredWrites is the number of the connection's records that have
	// been applied since the last Deliver.
	Deliver struct {
		Replies        []wire.Reply
		AnsweredSyncs  int
		AnsweredWrites int
		ResourceUsage  ResourceUsage // the connection's watches and ephemerals as of this delivery
		FanOut         bool          // Replies has only watch events, and many other connections get events too
		TraceNotes     *TraceNotes   // nil unless a trace runs
	}
	// NeedsProposal is the reply to a DryRun whose write would change the tree. The connection must then send the write
	// to the leader.
	NeedsProposal struct{}
	// Ended tells the connection to close after sending its pending output.
	Ended struct {
		Cause   EndCause
		Reason  string
		Expired bool // the session expired before it was attached, and the client must be told so
	}
)

// EndCause says what has become of the session of a connection that the tree ends.
type EndCause uint8

// The causes.
const (
	EndConnectionOnly EndCause = iota // the session lives on, without a connection
	EndSessionClosed                  // by its client
	EndSessionExpired                 // or ended by an operator
	EndSessionMoved                   // to another connection
)

// ConnectVerdict says whether a client may attach.
type ConnectVerdict int

// The outcomes of a connect request's validation.
const (
	Accepted        ConnectVerdict = iota // the client may attach
	SessionNotFound                       // the session does not exist
	ClientAhead                           // the client has seen a later zxid than this server has applied
	WrongPassword                         // the password does not match the session's
)

// Replies to the queries of a leader or follower, and to those of four-letter words.
type (
	// SessionList holds the ensemble's sessions and this server's connections.
	SessionList struct {
		Sessions         map[wire.SessionID]int32  // timeouts in milliseconds
		AttachedSessions []peermsg.AttachedSession // connections of this server
		HighCounters     sequence.Report
	}
	// Digest is the tree's digest after the record with this zxid.
	Digest struct {
		Zxid  wire.Zxid
		Value uint64
	}
	// ExpiredNodes lists the containers and TTL nodes that have to be deleted. It is the reply to FindExpiredNodes.
	ExpiredNodes struct{ Nodes []wire.DeleteContainer }
	// TreeStats holds the tree's statistics for monitoring, and the Lists that were asked for. Several replies may share
	// those, so they must not be modified.
	TreeStats struct {
		Nodes, Ephemerals, Sessions     int
		DataSize                        int64
		Watchers, WatchedPaths, Watches int // counts that exclude child watches, as in ZooKeeper
		AllWatches                      int
		AppliedZxid                     wire.Zxid
		ClusterVersion                  uint8         // the active cluster version
		Features                        wire.Features // the Keeper features that are announced to ClickHouse
		Digest                          uint64
		RootACL                         []wire.ACL                   // must not be modified
		SkipACL                         bool                         // ACLs are not checked
		Quotas                          map[string]znode.Quota       // quota limits and usage, by namespace
		Reads, Writes                   map[string]SizeStats         // sizes of clients' reads and writes, by namespace
		FiredWatches                    map[wire.EventType]SizeStats // numbers of fired watches, by event type
		WatchBytes                      int64                        // length of all watch events sent
		Operations                      OpCounts
		TTLCreated, TTLDeleted          int64
		LargeZnodes                     []LargeZnode // the znodes that are nearest to jute.maxbuffer, largest first
		ZnodesNearMaxBuffer             int          // the number of znodes that have reached znode.WarnPercent
		HighSequenceCounters            int          // see znode.Tree.NumHighCounters
		SessionEphemerals               map[wire.SessionID][]string
		SessionTimeouts                 map[wire.SessionID]int32 // session timeouts, in milliseconds
		SessionExpiry                   map[wire.SessionID]int64 // when each session expires, in milliseconds since 1970; only the leader has them
		LocalSessionExpiry              map[wire.SessionID]int64 // expiry times of local sessions; nil if there are none
		WatchesBySession                map[wire.SessionID][]string
		WatchesByPath                   map[string][]wire.SessionID
		WatchesByKind                   map[WatchGroup][]string // watches of all kinds
		// HasPrivateZnodes is set if some znode is not world-readable. RestrictiveACLs maps each path in the lists to
		// the restrictive ACLs on it and its ancestors. The ACLs must not be modified.
		HasPrivateZnodes bool
		RestrictiveACLs  map[string][][]wire.ACL
	}
)
