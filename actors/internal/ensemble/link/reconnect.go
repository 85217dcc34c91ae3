package link

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/quorumport"
	"troupe/wire"
)

// TCP is slow to revive a connection: its backoff can last as long as the outage has, and if a firewall or NAT has forgotten the
// connection, it never succeeds. So while a link is overdue, a server keeps dialing, at each of the peer's addresses in turn, and
// continues the connection that it had dialed on the first new one that answers. The link stays up, and loses no byte.
//
//	dialing end                                            accepting end
//	preface                                       <-->     preface
//	packetResume: I have received 700 bytes       --->     closes the old connection
//	closes the old connection                     <---     I have received 500 bytes, and resend from 700; the bytes from 700
//	the bytes from 500                            --->
//
// Until the prefaces have shown that a new connection works, nothing changes, and the old one may still revive. If the answer is
// lost, the dialing end cannot know on which connection its peer is. It then repeats the request on further connections, and both
// ends ignore the end of those that they may have abandoned. The requests are numbered, so a late one cannot undo a newer one.
//
// A request names the link's nonce, which only its two ends know.

// resumePacket is encoded field by field, in big-endian order. So is resumeAnswer.
type resumePacket struct {
	Kind    byte // packetResume
	Request resumeRequest
}

type resumeRequest struct {
	Server   int64
	Nonce    uint64
	Attempt  uint64
	Received uint64
}

type resumeAnswer struct {
	IsAccepted  bool
	Received    uint64
	ResendsFrom uint64
}

func writeFixed(w io.Writer, message any) {
	_ = binary.Write(w, binary.BigEndian, message) // if this fails, so does the next read
}

// enableReconnecting makes the two connections of a link that has come up retain what they send.
func (l *Link) enableReconnecting() {
	l.in.conn.tcp.Load().accepted.conn.enable(l.peerHello.Nonce)
	if l.dialed != nil {
		l.dialed.conn.enable(l.id)
	}
}

// dialedConn returns the connection that was dialed for the open outbound stream, or nil.
func (p *peerConn) dialedConn() *packetConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state != open {
		return nil
	}
	return p.stream.transport.dialed
}

// reconnect starts an attempt, unless one is running. After the streams have merged, only one server has a connection to continue.
func (l *Link) reconnect(c actor.Context) {
	if l.isReconnecting || l.dialed == nil || !l.dialed.conn.isEnabled.Load() {
		return
	}
	l.isReconnecting = true
	p := l.peerConn
	dialed := l.dialed
	step := stepTimeout + max(p.roundTrip(), l.pathRoundTrip())
	nonce := l.id
	self := c.Self()
	root := c.ActorSystem().Root
	go func() { root.Send(self, &reconnected{nonce, p.resume(dialed, step)}) }()
}

func (l *Link) onReconnected(m *reconnected) {
	if !l.up || m.nonce != l.id {
		return
	}
	l.isReconnecting = false
	switch {
	case m.err == nil:
		l.tracker.OnReconnected(l.clock.now)
		l.log.Info().Str("code", "link_reconnected").Msg("a link that delivered nothing continues on a new connection")
	case errors.Is(m.err, errCannotResume):
		l.tracker.OnReplaced(l.clock.now)
	default: // the link reports the silence
		l.log.Debug().Err(m.err).Msg("cannot continue a link on a new connection")
	}
}

// resume makes one attempt to continue a connection, and more while a request lacks its answer.
func (p *peerConn) resume(dialed *packetConn, step time.Duration) error {
	dialed.conn.resuming.Lock()
	defer dialed.conn.resuming.Unlock()
	ctx, cancel := context.WithCancel(p.network.done)
	defer cancel()
	go func() {
		select {
		case <-dialed.closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	for {
		err := p.resumeOnce(ctx, dialed.conn, step)
		if !dialed.conn.isAwaitingAnswer() {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(quorumport.LinkRedialInterval):
		}
		step = min(step*5/4, stepTimeout<<maxTimeoutDoublings) // the path may have slowed down
	}
}

func (p *peerConn) resumeOnce(ctx context.Context, stream *resumableConn, step time.Duration) (err error) {
	c, err := p.dialPeer(ctx, p.countDial(), step)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = c.Close() // nothing depends on unsent data
		}
	}()
	c.Socket.SetNonblocking()
	if err := exchangePrefaces(c); err != nil {
		return err
	}
	if err := c.SetReadDeadline(time.Now().Add(2 * step)); err != nil {
		return err
	}
	request := stream.request()
	request.Server = int64(p.network.o.Self)
	writeFixed(c, resumePacket{packetResume, request})
	var answer resumeAnswer
	if err := binary.Read(c, binary.BigEndian, &answer); err != nil {
		return err
	}
	if err := c.SetReadDeadline(time.Time{}); err != nil {
		return err
	}
	return stream.onAnswer(answer, &segment{stream: c.Conn, socket: c.Socket, isPlain: c.IsPlain(), closer: c})
}

// exchangePrefaces returns nil if a server answers on a dialed connection. A proxy would accept the connection without one.
func exchangePrefaces(c net.Conn) error {
	if _, err := io.WriteString(c, tcpPreface); err != nil {
		return err
	}
	answer, err := readPreface(c)
	if err == nil && string(answer) != tcpPreface {
		return errors.New("the peer answers in another protocol")
	}
	return err
}

// serveResume handles a connection whose first packet is packetResume. The dialing end sends nothing more before the answer.
func (n *Network) serveResume(c *inboundConn, r io.Reader) {
	var packet resumePacket
	if err := binary.Read(r, binary.BigEndian, &packet); err != nil {
		c.Drop() // the dialing end has given up
		return
	}
	if err := n.resumeAccepted(c, packet.Request); err != nil {
		n.o.Log.Debug().Stringer("from", c).Err(err).Msg("refused to continue a link on a new connection")
		writeFixed(c.Stream, resumeAnswer{})
		time.AfterFunc(statusLinger, c.Drop)
	}
}

func (n *Network) resumeAccepted(c *inboundConn, r resumeRequest) error {
	p := n.peers.get(wire.ServerID(r.Server))
	if p == nil || p.inbound.Load() == nil {
		return errCannotResume
	}
	if err := c.VerifyHostname(n.address(p.peer)); err != nil {
		return err
	}
	stream := p.inbound.Load().conn.tcp.Load().accepted.conn
	return stream.onRequest(r, c.segment(), c.Trust)
}
