package link

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/quorumport"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// peerConn is the transport state for one peer: it sends frames, and passes stream events to the link actor. The actor
// may be restarted at any time; the peerConn outlives it.
type peerConn struct {
	network *Network
	peer    wire.ServerID
	pid     *actor.PID // PID of the actor on the other server that receives frames

	peerHello      atomic.Pointer[peermsg.Hello] // the peer's Hello while the link is up; otherwise nil
	inbound        atomic.Pointer[inboundStream] // the stream on which the link last came up
	prefaceTime    atomic.Int64                  // how long the peer took to answer the last preface: see roundTrip
	isNotZooKeeper atomic.Bool                   // see ruleOutZooKeeper

	mu              sync.Mutex
	link            *actor.PID // the link actor; nil while there is none
	out             outboundState
	state           connState
	retired         bool                 // the peer was removed, so no new stream may be opened
	stream          *outStream           // the stream that is opening or open
	pendingHello    *helloReceived       // the newest handshake message that the link actor has yet to accept or reject
	sentID          uint64               // the nonce in the Hello that was last sent
	goodbyeSent     chan struct{}        // closed when the stream that carried a goodbye ends; nil if none was sent
	dialTimeouts    int                  // consecutive dial timeouts, capped at maxTimeoutDoublings
	dials           int                  // number of dials since a stream was open
	failingSince    time.Time            // since when all dials have failed; zero if the last one succeeded
	dialLogFilter   quorumport.LogFilter // limits log lines about failed dials
	sideLogFilter   quorumport.LogFilter // limits log lines about failed side connections
	lastError       health.Reason        // why the link is down; zero while it is up
	lastErrorIsDial bool                 // lastError describes a failed dial
	dialFailure     string               // the address and the cause of the last dial, while all dials fail
	dialBack        dialBack             // why the peer cannot connect to this server
}

// connState is the state of the stream to the peer.
type connState uint8

const (
	streamIdle    connState = iota // there is no stream; Proto.Actor's remote opens one for the first frame
	streamDialing                  // the stream is opening; only one Hello may be queued, as the queue is unbounded
	open
	streamClosing // the stream is closing; a frame sent now would make the remote open another one
)

// register makes the calling link actor the receiver of stream events. If a stream of the previous link actor still
// exists, register closes it and returns false.
func (p *peerConn) register(c actor.Context) (free bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.link = c.Self()
	p.out.up = false
	p.setPeerHello(nil)
	if p.pendingHello != nil {
		c.Send(p.link, p.pendingHello)
	}
	if p.state == streamIdle {
		return true
	}
	p.closeStreamLocked()
	return false
}

// unregister undoes register, unless another actor has registered since.
func (p *peerConn) unregister(link *actor.PID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.link == link {
		p.link = nil
		p.setPeerHello(nil)
	}
}

// setPeerHello publishes that the link is up, or with nil that it is down.
func (p *peerConn) setPeerHello(h *peermsg.Hello) {
	if h == nil {
		p.network.requests.LinkDown(p.peer)
	} else {
		p.network.requests.LinkUp(h)
	}
	p.peerHello.Store(h)
}

// notifyLink sends a message to the link's actor, if there is one.
func (p *peerConn) notifyLink(message any) {
	p.mu.Lock()
	link := p.link
	p.mu.Unlock()
	if link != nil {
		p.network.o.System.Root.Send(link, message)
	}
}

// deliverHello passes a Hello to the link actor, now or as soon as one is registered. Only the newest Hello is kept.
func (p *peerConn) deliverHello(g *helloReceived) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pendingHello = g
	if p.link != nil {
		p.network.o.System.Root.Send(p.link, g)
	}
}

// dropHello clears the pending Hello once its stream has stopped waiting for the link actor to accept or reject it.
func (p *peerConn) dropHello(g *helloReceived) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pendingHello == g {
		p.pendingHello = nil
	}
}

// dial opens the outbound stream by sending the first Hello, unless a stream exists or the network is closed. The link
// actor calls dial when it starts, and whenever the stream has ended.
func (p *peerConn) dial(id uint64, hello []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == streamIdle && !p.retired && p.network.done.Err() == nil {
		p.state = streamDialing
		p.sentID = id
		p.send(encodePayload(hello))
	}
}

// sendHello sends a Hello if the stream is open.
func (p *peerConn) sendHello(id uint64, hello []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == open {
		p.sentID = id
		p.send(encodePayload(hello))
	}
}

// frameLocked concatenates parts into one frame, and sends it as sendFrameLocked does.
func (p *peerConn) frameLocked(parts ...[]byte) {
	p.sendFrameLocked(encodePayload(parts...), peermsg.Parts(parts).Len())
}

// sendFrameLocked sends the payload of a frame, or drops it unless the stream is open. The caller must hold p.mu.
func (p *peerConn) sendFrameLocked(payload *encodedPayload, frameSize int) {
	if p.state == open {
		p.out.estimator.OnSent(frameSize)
		p.send(payload)
	}
}

// send passes a payload to Proto.Actor's remote.
func (p *peerConn) send(payload *encodedPayload) { p.network.o.System.Root.Send(p.pid, payload) }

// closeStream closes the outbound stream, and reports true if there is none. The link actor is notified once it has
// ended.
func (p *peerConn) closeStream() (none bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeStreamLocked()
	return p.state == streamIdle
}

// retire closes the outbound stream to a removed peer. If there is no stream, it returns true and prevents new ones,
// because a link actor that is being stopped may still dial. Such a dial to an unknown server would make Proto.Actor's
// remote pause, and drop the first frame of the next link to that server.
func (p *peerConn) retire() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeStreamLocked()
	p.retired = p.state == streamIdle
	return p.retired
}

func (p *peerConn) closeStreamLocked() {
	if p.stream != nil {
		p.stream.cancel()
	}
	if p.state == open {
		p.state = streamClosing
	}
}

// noteGoodbye records that a shutdown notice (goodbye frame) was sent, so that Network.Close waits for its delivery.
func (p *peerConn) noteGoodbye() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == open && p.goodbyeSent == nil {
		p.goodbyeSent = make(chan struct{})
	}
}

// goodbyeReceived returns a channel that is closed once the peer has received the goodbye and
// ended the stream. If none was sent, the channel is already closed.
func (p *peerConn) goodbyeReceived() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.goodbyeSent != nil {
		return p.goodbyeSent
	}
	c := make(chan struct{})
	close(c)
	return c
}

// retryNow ends the pause before the next attempt to connect.
func (p *peerConn) retryNow() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == streamDialing && p.stream != nil {
		select {
		case p.stream.retry <- struct{}{}:
		default:
		}
	}
}

// onStreamOpening records that Proto.Actor's remote is opening the outbound stream s.
func (p *peerConn) onStreamOpening(s *outStream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stream = s
	p.state = streamDialing
	if p.network.done.Err() != nil {
		s.cancel()
	}
}

// onStreamOpened records that the peer has answered the connect request on s, and notifies the link actor.
func (p *peerConn) onStreamOpened(s *outStream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stream == s && s.ctx.Err() == nil {
		p.state = open
		p.dialTimeouts = 0
		p.dials = 0
		p.failingSince = time.Time{}
		if p.lastErrorIsDial {
			p.lastError = health.Reason{}
		}
		p.dialFailure = ""
		p.dialLogFilter.Reset()
		if p.link != nil {
			p.network.o.System.Root.Send(p.link, &streamOpened{})
		}
	}
}

// onStreamPublished records that Proto.Actor's remote has published the EndpointConnectedEvent for the current stream.
func (p *peerConn) onStreamPublished() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stream != nil {
		p.stream.announce()
	}
}

// onStreamEnded records that the outbound stream has ended, and calls forget, which removes the stream from Proto.Actor's
// remote. No frame can be sent during that call.
func (p *peerConn) onStreamEnded(s *outStream, why error, forget func()) {
	p.mu.Lock()
	if p.stream != s {
		p.mu.Unlock()
		forget()
		return
	}
	p.state = streamClosing
	p.mu.Unlock()
	forget()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stream != s {
		return
	}
	p.stream = nil
	p.state = streamIdle
	if p.goodbyeSent != nil {
		close(p.goodbyeSent)
		p.goodbyeSent = nil
	}
	if p.link != nil {
		p.network.o.System.Root.Send(p.link, &streamEnded{why})
	}
}

// outStream is an outbound stream as Proto.Actor's remote sees it. If the stream cannot be opened, outStream tells Proto.Actor's remote that it
// opened and then broke, because the remote would pause for two seconds after a failed attempt.
type outStream struct {
	transport *tcpOutbound // nil if the stream could not be opened
	peerConn  *peerConn
	retry     chan struct{} // see retryNow
	ctx       context.Context
	cancel    context.CancelFunc
	openErr   error // why the stream could not be opened
	answered  bool  // the peer's connect response was awaited; only for the receiving goroutine
	announced chan struct{}
	announce  func() // idempotently signals that the remote has published the stream as connected
}
