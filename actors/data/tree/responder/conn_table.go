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
	tree     *znode.Tree
	watches  *watch.Table
	conns    map[watch.ConnID]*conn
	attach   map[wire.SessionID]*conn // the connection that each session is attached to
	touched  []*conn                  // connections that have output for the next flush
	messages []message                // queued control messages, also for connections without a session
}

// state is the state of a connection.
type state int

const (
	creating state = iota // the record that creates its session has not been applied yet
	attached
	over // the connection has ended, and gets no more replies
)

// conn is a connection that has a session, or is about to get one.
type conn struct {
	id                 watch.ConnID
	session            wire.SessionID
	generation         schema.SessionGeneration
	timeout            int32
	auth               []wire.ID
	local              bool // the session is a local session, which is not replicated
	state              state
	done               uint64     // how many of its writes and syncs have been answered
	waiting            []pending  // reads queued behind an earlier request that has not been answered
	heldEvents         heldEvents // watch events held back while a large record is applied in chunks
	forKeeper          bool       // the client has read /keeper/feature_flags, so it expects Keeper's multiRead format
	allCodes           bool       // the client has sent whoAmI, so it is not ClickHouse, and knows all of ZooKeeper's error codes
	listing            bool       // a read of many znodes is in progress, and later requests wait for it
	ephemerals         int32      // number of the session's ephemerals as of countedAt
	countedAt          wire.Zxid
	restoredWatchBytes int64 // see ResourceUsage
	outgoing
}

// outgoing buffers a connection's output until the next Flush, which sends it in the order of these fields.
type outgoing struct {
	touched      bool // the connection is listed in connTable as having output to flush
	sendAttached *Attached
	out          []wire.Reply
	replies      int // how many entries of out are replies rather than watch events
	syncs        int // how many entries of out answer a sync or a dry run
	tried        bool
	ended        *Ended
}

// pending is a read that waits for earlier writes or syncs of its connection.
type pending struct {
	QueuedRequest
	auth []wire.ID
}

// minFanOut is the number of connections that must have output in one Flush for it to count as a mass notification.
// Deliveries that have only watch events are then marked with Deliver.FanOut.
const minFanOut = 64

// message is a queued control message and its destination connection, which need not have a session.
type message struct {
	conn watch.ConnID
	m    any
}

// flush passes each connection's buffered replies, watch events and control messages to send.
func (ct *connTable) flush(send func(watch.ConnID, any)) {
	for i, cn := range ct.touched {
		if cn.sendAttached != nil {
			send(cn.id, cn.sendAttached)
			cn.sendAttached = nil
		}
		if len(cn.out) > 0 || cn.syncs > 0 {
			send(cn.id, &Deliver{cn.out, cn.syncs, ct.holdings(cn), len(ct.touched) >= minFanOut && cn.replies == 0})
			cn.out, cn.syncs, cn.replies = nil, 0, 0
		}
		if cn.tried {
			send(cn.id, &NeedsProposal{})
			cn.tried = false
		}
		if cn.ended != nil {
			send(cn.id, cn.ended)
			cn.ended = nil
		}
		cn.touched = false
		ct.touched[i] = nil
	}
	ct.touched = ct.touched[:0]
	for _, m := range ct.messages {
		send(m.conn, m.m)
	}
	ct.messages = nil
}

// holdings returns the resources that a connection holds. It runs for every reply, so it recounts the ephemerals only
// if the tree has changed.
func (ct *connTable) holdings(cn *conn) (h ResourceUsage) {
	if z := ct.tree.AppliedZxid(); z != cn.countedAt {
		cn.ephemerals, cn.countedAt = int32(ct.tree.EphemeralCount(cn.session)), z
	}
	h.Watches, h.WatchBytes = ct.watches.ConnUsage(cn.id)
	h.Ephemerals, h.RestoredWatchBytes = int(cn.ephemerals), cn.restoredWatchBytes
	return h
}

// markAttached marks a connection as attached to its session, and queues the Attached message for it.
func (ct *connTable) markAttached(cn *conn, s schema.Session) {
	cn.state = attached
	cn.sendAttached = &Attached{Session: cn.session, Generation: cn.generation, Timeout: s.Timeout, Password: s.Password, IsLocalSession: cn.local, ClusterVersion: ct.tree.ClusterVersion()}
	ct.touch(cn)
}

// touch marks a connection as having output for the next Flush.
func (ct *connTable) touch(cn *conn) {
	if !cn.touched {
		cn.touched = true
		ct.touched = append(ct.touched, cn)
	}
}

// end removes a connection and queues an Ended message, which closes it after its pending output has been sent.
func (ct *connTable) end(cn *conn, why string) {
	ct.touch(cn)
	cn.ended = &Ended{Reason: why}
	ct.drop(cn)
}

// drop removes a connection and its watches from the table.
func (ct *connTable) drop(cn *conn) {
	ct.watches.RemoveConn(cn.id)
	delete(ct.conns, cn.id)
	if ct.attach[cn.session] == cn {
		delete(ct.attach, cn.session)
	}
	cn.waiting, cn.state = nil, over
}

func (ct *connTable) reply(cn *conn, r wire.Reply) {
	if cn.clickHouse() {
		translateErrors(&r)
	}
	ct.touch(cn)
	cn.out, cn.replies = append(cn.out, r), cn.replies+1
}

func (ct *connTable) sendEvent(cn *conn, event wire.Reply) {
	ct.touch(cn)
	cn.out = append(cn.out, event)
}

// queueMessage queues a message for a connection, to be sent last in the next Flush.
func (ct *connTable) queueMessage(to watch.ConnID, m any) {
	ct.messages = append(ct.messages, message{to, m})
}
