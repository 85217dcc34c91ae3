package responder

import (
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// connTable holds this server's connections, and buffers their output until the next flush.
//
// Invariant: a session is attached to at most one connection, and that connection is in conns.
type connTable struct {
	tree            *znode.Tree
	watches         *watch.Table
	conns           map[watch.ConnID]*conn
	connBySession   map[wire.SessionID]*conn // the connection that each session is attached to
	connsWithOutput []*conn                  // connections that have output for the next flush
	messages        []controlMessage         // queued control messages, also for connections without a session
	isTraceActive   func() bool              // may be nil
}

// state is the state of a connection.
type state int

const (
	connCreatingSession state = iota // the record that creates its session has not been applied yet
	connAttached
	connEnded // the connection has ended, and gets no more replies
)

// conn is a connection that has a session, or is about to get one.
type conn struct {
	id                 watch.ConnID
	session            wire.SessionID
	generation         schema.SessionGeneration
	timeout            int32
	auth               []wire.ID
	isLocalSession     bool   // the session is a local session, which is not replicated
	localPassword      []byte // the password of a local session
	isAbandoned        bool   // another server has told the client that its local session has expired
	hasSentRequests    bool
	state              state
	done               uint64        // how many of its writes and syncs have been answered
	queuedReads        []pendingRead // reads queued behind an earlier request that has not been answered
	heldEvents         heldEvents    // watch events held back while a large record is applied in chunks
	isKeeperClient     bool          // the client has read /keeper/feature_flags, so it expects Keeper's multiRead format
	knowsAllErrorCodes bool          // the client has sent whoAmI, so it is not ClickHouse, and knows all of ZooKeeper's error codes
	longReadInProgress bool          // a read of many znodes is in progress, and later requests wait for it
	ephemerals         int32         // number of the session's ephemerals as of countedAt
	countedAt          wire.Zxid
	restoredWatchBytes int64  // see ResourceUsage
	deniedChild        string // the first child whose ACL has failed a list in the current read
	connOutput
}

// connOutput buffers a connection's output until the next Flush, which sends it in the order of these fields.
type connOutput struct {
	hasOutput     bool // the connection is listed in connTable as having output to flush
	sendAttached  *Attached
	queue         []wire.Reply
	replies       int // how many entries of out are replies rather than watch events
	syncs         int // how many entries of out answer a sync or a dry run
	writes        int // how many of its records have been applied
	notes         *TraceNotes
	needsProposal bool
	ended         *Ended
}

// pendingRead is a read that waits for earlier writes or syncs of its connection.
type pendingRead struct {
	QueuedRequest
	auth []wire.ID
}

// minFanOut is the number of connections that must have output in one Flush for it to count as a mass notification.
// Deliveries that have only watch events are then marked with Deliver.FanOut.
const minFanOut = 64

// controlMessage is a queued control message and its destination connection, which need not have a session.
type controlMessage struct {
	conn    watch.ConnID
	payload any
}

// flush passes each connection's buffered replies, watch events and control messages to send.
func (ct *connTable) flush(send func(watch.ConnID, any)) {
	for i, cn := range ct.connsWithOutput {
		if cn.sendAttached != nil {
			send(cn.id, cn.sendAttached)
			cn.sendAttached = nil
		}
		if len(cn.queue) > 0 || cn.syncs > 0 || cn.writes > 0 || cn.notes != nil {
			onlyEvents := cn.replies == 0 && cn.syncs == 0 && cn.writes == 0
			send(cn.id, &Deliver{Replies: cn.queue, AnsweredSyncs: cn.syncs, AnsweredWrites: cn.writes, ResourceUsage: ct.resourceUsage(cn),
				FanOut: len(ct.connsWithOutput) >= minFanOut && onlyEvents, TraceNotes: cn.notes})
			cn.writes = 0
			cn.notes = nil
			cn.queue, cn.syncs, cn.replies = nil, 0, 0
		}
		if cn.needsProposal {
			send(cn.id, &NeedsProposal{})
			cn.needsProposal = false
		}
		if cn.ended != nil {
			send(cn.id, cn.ended)
			cn.ended = nil
		}
		cn.hasOutput = false
		ct.connsWithOutput[i] = nil
	}
	ct.connsWithOutput = ct.connsWithOutput[:0]
	for _, m := range ct.messages {
		send(m.conn, m.payload)
	}
	ct.messages = nil
}

// resourceUsage returns the resources that a connection holds. It runs for every reply, so it recounts the ephemerals only
// if the tree has changed.
func (ct *connTable) resourceUsage(cn *conn) (h ResourceUsage) {
	if z := ct.tree.AppliedZxid(); z != cn.countedAt {
		cn.ephemerals, cn.countedAt = int32(ct.tree.EphemeralCount(cn.session)), z
	}
	h.Watches, h.WatchBytes = ct.watches.ConnUsage(cn.id)
	h.Ephemerals, h.RestoredWatchBytes = int(cn.ephemerals), cn.restoredWatchBytes
	return h
}

// markAttached marks a connection as attached to its session, and queues the Attached message for it.
func (ct *connTable) markAttached(cn *conn, s schema.Session) {
	cn.state = connAttached
	cn.sendAttached = &Attached{Session: cn.session, Generation: cn.generation, Timeout: s.Timeout, Password: s.Password,
		IsLocalSession: cn.isLocalSession}
	ct.markHasOutput(cn)
}

// markHasOutput marks a connection as having output for the next Flush.
func (ct *connTable) markHasOutput(cn *conn) {
	if !cn.hasOutput {
		cn.hasOutput = true
		ct.connsWithOutput = append(ct.connsWithOutput, cn)
	}
}

// endConn removes a connection and queues an Ended message, which closes it after its pending output has been sent.
func (ct *connTable) endConn(cn *conn, cause EndCause, why string) {
	ct.markHasOutput(cn)
	cn.ended = &Ended{Cause: cause, Reason: why}
	ct.removeConn(cn)
}

// removeConn removes a connection and its watches from the table.
func (ct *connTable) removeConn(cn *conn) {
	ct.watches.RemoveConn(cn.id)
	delete(ct.conns, cn.id)
	if ct.connBySession[cn.session] == cn {
		delete(ct.connBySession, cn.session)
	}
	cn.queuedReads, cn.state = nil, connEnded
}

func (ct *connTable) reply(cn *conn, r wire.Reply) {
	if cn.clickHouse() {
		translateErrors(&r)
	}
	ct.markHasOutput(cn)
	cn.queue, cn.replies = append(cn.queue, r), cn.replies+1
}

func (ct *connTable) sendEvent(cn *conn, event wire.Reply) {
	ct.markHasOutput(cn)
	cn.queue = append(cn.queue, event)
}

// queueMessage queues a message for a connection, to be sent last in the next Flush.
func (ct *connTable) queueMessage(to watch.ConnID, m any) {
	ct.messages = append(ct.messages, controlMessage{to, m})
}
