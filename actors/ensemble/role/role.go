// Package role defines the messages between the peer and its role actor, a leader or a follower, and the Outbox by
// which roles send to other servers. A role actor lives from one election to the next.
//
//	peer --Received, PeerDisconnected, Shutdown--> role --Serving, Ended--> peer
package role

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/supervise"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Messages to a leader or follower.
type (
	// Received carries a message from another server.
	Received struct {
		From    wire.ServerID
		Message peermsg.PeerMessage
	}
	// PeerDisconnected says that another server is no longer reachable. Sent to a leader with its own id, it says that
	// a quorum follows another leader.
	PeerDisconnected struct{ Peer wire.ServerID }
	// Shutdown asks the role to end gracefully; answered by Ended.
	Shutdown struct{}
	// RequestLeadership asks a follower to ask its leader for leadership.
	RequestLeadership struct{}
	// TransferLeadership asks that a voter lead next.
	TransferLeadership struct{ To wire.ServerID }
)

// Messages from a leader or follower.
type (
	// Serving says that the role is ready to serve clients.
	Serving struct {
		Role        *actor.PID
		LogPosition peermsg.LogPosition
	}
	// Ended is the role's last message.
	Ended struct {
		Role             *actor.PID
		Reason           string
		NeedSnapshot     bool // this server's tree has to be replaced
		Halt             bool // no server may serve, since no quorum agrees on a tree
		SuspendCandidacy bool // this server should stay out of elections for a while
		CarryOver        zab.CarryOver
		CreatedSessions  []wire.SessionID // the sessions whose creation was committed while no role owned the local sessions
	}
	// LogDiverged says that this server has committed records that the ensemble lacks, so that its data will be
	// replaced.
	LogDiverged struct {
		Role   *actor.PID
		Reason string
	}
	// StepDown says that another server should lead next.
	StepDown struct{ Role *actor.PID }
	// ClusterVersionChanged says that the first record of a higher cluster version was committed.
	ClusterVersionChanged struct{ zab.ClusterVersionChanged }
	// ConfigChanged says that a reconfiguration was committed.
	ConfigChanged struct{ zab.ConfigChanged }
	// SnapshotReceived says that the leader's snapshot is on disk. Finish installs it, and may be called only after all
	// actors have stopped using the current state.
	SnapshotReceived struct{ Finish func() error }
)

// Send asks an actor from Senders to transmit encoded messages, which must not be modified afterwards. They are dropped
// if the link is down.
type Send struct{ Messages [][]byte }

// Outbox encodes one actor's messages to other servers, and batches those of one turn (see supervise.BatchFlusher).
type Outbox struct {
	senders *Senders
	packer  *peermsg.Packer
	waiting map[wire.ServerID]*Send
	bytes   int // total size of the buffered messages
	turn    *supervise.BatchFlusher
}

// enoughBytes is the buffered size at which messages are sent before the turn ends, so that a lagging server can start
// on them while the rest is encoded.
const enoughBytes = 256 << 10

// NewOutbox makes an Outbox.
func NewOutbox(s *Senders) *Outbox {
	return &Outbox{senders: s, packer: peermsg.NewPacker(), waiting: make(map[wire.ServerID]*Send)}
}

// WithFlusher sets the turn at whose end buffered messages are sent, and returns o. Send requires it; SendNow does not.
func (o *Outbox) WithFlusher(t *supervise.BatchFlusher) *Outbox {
	o.turn = t
	return o
}

// Send buffers a message until the actor calls Flush at the end of its turn, or until enoughBytes are buffered. If the
// link is down, the message is dropped, and the actor gets PeerDisconnected.
func (o *Outbox) Send(c actor.Context, to wire.ServerID, msg peermsg.PeerMessage) {
	if o.senders.Get(to) == nil {
		return
	}
	s := o.waiting[to]
	if s == nil {
		s = &Send{}
		o.waiting[to] = s
	}
	packed := o.packer.PackPeer(nil, msg)
	s.Messages = append(s.Messages, packed)
	if o.bytes += len(packed); o.bytes >= enoughBytes {
		o.Flush(c)
	} else {
		o.turn.Schedule(c)
	}
}

// Flush sends all buffered messages.
func (o *Outbox) Flush(c actor.SenderContext) {
	for to, s := range o.waiting {
		if pid := o.senders.Get(to); pid != nil { // else the server was removed after Send
			c.Send(pid, s)
		}
	}
	clear(o.waiting)
	o.bytes = 0
}

// SendNow sends a message at once.
func (o *Outbox) SendNow(c actor.SenderContext, to wire.ServerID, msg peermsg.PeerMessage) {
	if pid := o.senders.Get(to); pid != nil {
		c.Send(pid, &Send{Messages: [][]byte{o.packer.PackPeer(nil, msg)}})
	}
}

// ServerIDsForLog converts server ids to int64 for log fields.
func ServerIDsForLog(ids []wire.ServerID) []int64 {
	all := make([]int64, len(ids))
	for i, id := range ids {
		all[i] = int64(id)
	}
	return all
}
