package role

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/protoactor"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Outbox encodes an actor's messages to other servers. It buffers them until the actor has handled the current batch of
// its mailbox (see protoactor.BatchFlusher), and then sends them together.
type Outbox struct {
	senders       *Senders
	packer        *peermsg.Packer
	buffered      []peerBatch
	bufferedBytes int // total size of the buffered messages
	flusher       *protoactor.BatchFlusher
}

// peerBatch has the buffered messages to one server.
type peerBatch struct {
	to wire.ServerID
	Send
}

// flushThreshold is the buffered size at which an Outbox flushes early, so that a lagging server can process the first
// messages while the rest are encoded.
const flushThreshold = 256 << 10

// NewOutbox makes an Outbox.
func NewOutbox(s *Senders) *Outbox { return &Outbox{senders: s, packer: peermsg.NewPacker()} }

// WithBatchFlusher sets the BatchFlusher that schedules the flush of buffered messages, and returns o. Send requires a
// flusher; SendNow does not.
func (o *Outbox) WithBatchFlusher(t *protoactor.BatchFlusher) *Outbox {
	o.flusher = t
	return o
}

// Send buffers a message until the actor calls Flush after its current mailbox batch, or until flushThreshold are
// buffered. If the link is down, the message is dropped, and the actor gets PeerDisconnected.
func (o *Outbox) Send(c actor.Context, to wire.ServerID, msg peermsg.PeerMessage) {
	if o.senders.Get(to) == nil {
		return
	}
	o.buffer(to, msg)
	if o.bufferedBytes >= flushThreshold {
		o.Flush()
	} else {
		o.flusher.Schedule(c)
	}
}

// SendNow sends a message at once, after those that are buffered.
func (o *Outbox) SendNow(to wire.ServerID, msg peermsg.PeerMessage) {
	o.buffer(to, msg)
	o.Flush()
}

func (o *Outbox) buffer(to wire.ServerID, msg peermsg.PeerMessage) {
	b := o.batchFor(to)
	packed := o.packer.PackParts(msg)
	b.Messages = append(b.Messages, packed)
	if peermsg.IsUrgent(msg) {
		b.Urgent = append(b.Urgent, packed)
	}
	o.bufferedBytes += packed.Len()
}

// batchFor returns the batch for a server, which may be new.
func (o *Outbox) batchFor(to wire.ServerID) *peerBatch {
	i := slices.IndexFunc(o.buffered, func(b peerBatch) bool { return b.to == to })
	if i < 0 {
		i = len(o.buffered)
		o.buffered = append(o.buffered, peerBatch{to: to})
	}
	return &o.buffered[i]
}

// Flush sends all buffered messages.
func (o *Outbox) Flush() {
	for _, b := range o.buffered {
		// The sender is missing if the server was removed after the message was buffered.
		if sender := o.senders.Get(b.to); sender != nil {
			sender.Send(b.Send)
		}
	}
	clear(o.buffered)
	o.buffered = o.buffered[:0]
	o.bufferedBytes = 0
}
