package link

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/backlog"
	"troupe/cluster/silence"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// sender writes messages to a peer's outbound stream. Other actors call it directly, bypassing the link actor, because
// every mailbox on the write path adds latency. The link actor enables sending and receiving when the link comes up,
// and disables both before it reports the link down.
type sender struct{ peerConn *peerConn }

// Send implements role.Sender.
func (s sender) Send(m role.Send) { s.peerConn.sendMessages(m.Messages, m.Urgent) }

// outboundState is the state of the outbound direction.
type outboundState struct {
	up         bool
	nonce      uint64 // the handshake nonce that outbound frames carry
	sent       uint64 // number of frames sent
	maxMessage uint64 // the peer's maximum message size, in bytes
	hasChunks  bool   // the peer knows announcements and chunks
	bypass     *bypass
	estimator  backlog.Estimator
	estimate   backlog.Estimate // as of the last heartbeat
}

// sendMessages sends messages, as many in each frame as fit. urgent has those of them that may overtake a backlog.
func (p *peerConn) sendMessages(all, urgent []peermsg.Parts) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.out.up && len(all) > 0 {
		size := all[0].Len()
		switch {
		case uint64(size) > p.out.maxMessage:
			p.breakLocked(fmt.Errorf("cannot send a message of %d bytes: server %d accepts at most %d", size, p.peer, p.out.maxMessage))
		case !isLarge(all[0]):
			all = all[p.sendPacked(all):]
		case p.out.hasChunks:
			p.sendAnnounced(all[0])
			all = all[1:]
		default:
			p.sendFragments(all[0])
			all = all[1:]
		}
	}
	if p.out.up && len(urgent) > 0 {
		for _, m := range urgent {
			p.out.bypass.unconfirmed = append(p.out.bypass.unconfirmed, urgentMessage{p.out.sent, m.AppendTo(nil)})
		}
		p.expediteLocked()
	}
}

// isLarge reports whether a message gets frames of its own: see large_messages.go.
func isLarge(m peermsg.Parts) bool { return m.Len() >= schema.MinSharedBytes }

// framedSize returns the size of an unfragmented message in a frame, including its length prefix.
func framedSize(m peermsg.Parts) int { return m.Len() + uvarintSize(uint64(m.Len())) }

// maxUvarint is the maximum size of a message's length prefix, in bytes.
const maxUvarint = 5

// sendPacked sends as many of the first small messages as fit into one frame, and returns their number.
func (p *peerConn) sendPacked(all []peermsg.Parts) (n int) {
	size := 0
	for ; n < len(all) && !isLarge(all[n]) && size+framedSize(all[n]) <= fragmentSize; n++ {
		size += framedSize(all[n])
	}
	b := append(beginPayload(headerSize+size), p.next(kindMessages)...)
	for _, m := range all[:n] {
		b = m.AppendTo(binary.AppendUvarint(b, uint64(m.Len())))
	}
	p.sendFrameLocked(&encodedPayload{frameType, b}, headerSize+size)
	return n
}

// next assigns the next sequence number, and returns a frame header with that number.
func (p *peerConn) next(kind byte) []byte {
	p.out.sent++
	return encodeFrameHeader(kind, p.out.nonce, p.out.sent)
}

// sendControlFrame sends a heartbeat or goodbye frame, and returns its sequence number.
func (p *peerConn) sendControlFrame(kind byte, payload []byte) uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.out.up {
		p.frameLocked(p.next(kind), payload)
	}
	return p.out.sent
}

// framesSent returns how many frames have been sent on this link.
func (p *peerConn) framesSent() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.sent
}

// breakLocked closes the outbound direction and reports the error to the link's actor.
func (p *peerConn) breakLocked(why error) {
	p.out.up = false
	if p.link != nil {
		p.network.o.System.Root.Send(p.link, &directionFailed{nonce: p.out.nonce, cause: why})
	}
}

// enableSending enables sending when the link comes up. link is the nonce for outbound frames.
func (p *peerConn) enableSending(link uint64, peer *peermsg.Hello) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.out = outboundState{up: true, nonce: link, maxMessage: peer.MaxMessageBytes, bypass: newBypass(p.network.done),
		hasChunks: peer.LinkVersions.High >= minVersionForChunks}
}

// disableSending disables sending. Later messages are dropped.
func (p *peerConn) disableSending() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.out.up = false
	p.out.bypass.cancel()
}

// inboundState is the state of the inbound direction, on the stream that the link has accepted.
type inboundState struct {
	mu        sync.Mutex // held while messages are delivered, so that none is delivered after end
	up        bool
	nonce     uint64        // the handshake nonce that inbound frames must carry
	received  atomic.Uint64 // number of frames received
	limit     uint64        // this server's maximum message size, in bytes
	fragments reassembly
	deliver   func([]byte) error
	confirmed uint64                            // number of frames that the peer's last heartbeat has confirmed
	routine   atomic.Pointer[silence.Heartbeat] // the newest heartbeat that waits for the link's next tick
}

// enableDelivery enables delivery when the link comes up. link is the nonce that inbound frames must carry, and limit is the
// maximum message size.
func (in *inboundStream) enableDelivery(link, limit uint64, o *Options) {
	in.peerConn.allowMerge(in.conn)
	in.mu.Lock()
	defer in.mu.Unlock()
	in.up = true
	in.nonce = link
	in.limit = limit
	in.fragments = reassembly{}
	in.deliver = o.Deliver
	in.received.Store(0)
	in.confirmed = 0
	in.routine.Store(nil)
	in.peerConn.inbound.Store(in)
}

// end closes the inbound direction. After it returns, no message is delivered.
func (s *inboundState) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.up = false
	s.fragments = reassembly{}
}

// onFrame processes a frame or a chunk on a stream that has been accepted. It is not called for hellos.
func (in *inboundStream) onFrame(b []byte, isChunk bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	var err error
	switch {
	case !in.up:
		in.network.counters.StaleFrames.Add(1)
	case isChunk:
		in.received.Add(1)
		err = in.fragments.addChunk(b)
	default:
		err = in.onNumberedFrame(b)
	}
	if err != nil {
		in.up = false
		in.fragments = reassembly{}
		in.peerConn.notifyLink(&directionFailed{in: in, cause: err})
	}
}

// onNumberedFrame checks a frame's header, and processes its payload.
func (in *inboundStream) onNumberedFrame(b []byte) error {
	kind, link, seq, payload, err := decodeFrame(b)
	switch {
	case err != nil:
		return err
	case link != in.nonce:
		return errors.New("protocol error: the peer sent a frame that belongs to a different connection")
	case seq != in.received.Load()+1:
		return fmt.Errorf("the peer's frames are out of order: frame %d came after %d", seq, in.received.Load())
	}
	in.received.Store(seq)
	return in.onPayload(kind, payload)
}

// onPayload processes a frame's payload by its kind.
func (in *inboundStream) onPayload(kind byte, payload []byte) error {
	switch kind {
	case kindMessages:
		return eachMessage(payload, in.deliver)
	case kindAnnouncement:
		return in.fragments.announce(payload, in.limit)
	case kindFragment:
		return in.fragments.addFragment(payload, in.limit)
	case kindLastFragment:
		message, err := in.fragments.finish(payload, in.limit)
		if err != nil {
			return err
		}
		return in.deliver(message)
	case kindHeartbeat:
		return in.onHeartbeat(payload)
	case kindGoodbye:
		return ErrGoodbye
	}
	return fmt.Errorf("protocol error: the peer sent a frame of an unexpected type (%d)", kind)
}
