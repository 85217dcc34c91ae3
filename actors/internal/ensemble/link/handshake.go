package link

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/version"
	"troupe/cluster/handshake"
	"troupe/cluster/health"
	"troupe/cluster/silence"
	"troupe/wire/peermsg"
)

const (
	retryRefused = time.Second // delay before redialing after either server rejected the handshake
	backoffAfter = time.Second // a link that lasted longer than this resets the backoff
	minBackoff   = 5 * time.Millisecond
	maxBackoff   = 500 * time.Millisecond
	// handshakeRoundTrips counts TCP, TLS, the preface, the connect request and two Hellos.
	handshakeRoundTrips = 6
)

var errOlderRelease = fmt.Errorf("runs a release before %[1]s, which cannot be in an ensemble with %[2]s: "+
	"upgrade all servers to %[1]s first, or stop all servers and then upgrade them", version.Previous, version.Number)

// dial opens a stream to the peer. The first Hello on it may have waited for the connection for
// so long that it is out of date, so onConnected sends another one.
func (l *Link) dial() {
	h := l.buildHello()
	l.peerConn.dial(h.Nonce, packHello(&h))
}

// sendHello sends the handshake message, which describes this server, carries its nonce and echoes the peer's nonce.
func (l *Link) sendHello() { l.sendHelloEchoing(l.peerHello.Nonce) }

// sendHelloEchoing sends a handshake message (Hello) that echoes the given nonce of the peer.
func (l *Link) sendHelloEchoing(echo uint64) {
	h := l.buildHello()
	h.EchoedNonce = echo
	l.maxMessage = h.MaxMessageBytes
	l.echoedNonce = h.EchoedNonce
	l.peerConn.sendHello(h.Nonce, packHello(&h))
}

func packHello(h *peermsg.Hello) []byte {
	return peermsg.NewPacker().PackHello([]byte{kindHello}, h)
}

// buildHello builds this server's handshake message: the result of Options.Hello, plus the server id, the nonces and the
// link's protocol limits.
func (l *Link) buildHello() peermsg.Hello {
	h := l.o.Hello()
	h.Server = l.o.Network.o.Self
	h.Address = cmp.Or(l.o.Network.AdvertisedAddress(), h.Address)
	h.OptionalLink = l.isOptional()
	h.Nonce = l.id
	h.EchoedNonce = l.peerHello.Nonce
	if h.LinkVersions == (peermsg.VersionRange{}) {
		h.LinkVersions = peermsg.VersionRange{Low: minLinkVersion, High: maxLinkVersion}
	}
	if h.MaxMessageBytes == 0 {
		h.MaxMessageBytes = DefaultMaxMessageBytes
	}
	return h
}

func (l *Link) isOptional() bool { return l.o.IsOptional != nil && l.o.IsOptional() }

// decide accepts (err is nil) or rejects a received handshake message, and wakes the stream that waits for the verdict.
// It never blocks. If the stream has ended without reading an earlier link actor's verdict, the new verdict is dropped.
func (r *helloReceived) decide(err error) {
	select {
	case r.verdict <- err:
	default:
	}
}

func (l *Link) onConnected(c actor.Context) {
	l.connected = true
	l.echoedNonce = 0
	l.stateChangedAt = l.clock.now
	l.notifyReachable(c, true)
	if !l.leaving {
		l.sendHello()
	}
}

// notifyReachable calls Options.OnReachable, if set, to report that the outbound stream has opened or closed.
func (l *Link) notifyReachable(c actor.Context, open bool) {
	if l.o.OnReachable != nil {
		l.o.OnReachable(c, open)
	}
}

// onGotHello validates the peer's handshake message (Hello), and accepts or rejects the peer.
func (l *Link) onGotHello(c actor.Context, g *helloReceived) {
	if l.leaving {
		return // shutting down, so do not answer: the peer retries, and may reach this server's next process
	}
	if l.o.OnHello != nil {
		l.o.OnHello(c, g.hello)
	}
	sameStream := g.in == l.in && g.hello.Nonce == l.peerHello.Nonce
	another := l.up && !sameStream
	switch {
	case another && g.hello.ProcessID != l.peerHello.ProcessID:
		// A server of another ensemble is refused for that reason, and never takes the place of a silent member.
		if err := l.checkHello(&g.hello); err != nil {
			l.refuse(g, err)
		} else {
			l.challengeDuplicate(g)
		}
		return
	case another:
		l.fail(c, errors.New("the peer has started a new handshake"))
	case l.up:
		g.decide(nil)
		return
	}
	if err := l.checkHello(&g.hello); err != nil {
		l.refuse(g, err)
		return
	}
	l.accept(c, g)
}

func (l *Link) refuse(g *helloReceived, err error) {
	if !l.up {
		l.peerConn.setLastError(reason.PeerRefused.New(l.o.Peer, l.o.Network.o.Self, shortLine(err.Error())))
	}
	if l.rejectionLogFilter.isNew(err.Error()) {
		l.log.Warn().Str("code", "peer_rejected").Stringer("from", g.in.conn).Err(err).Msg("rejected a server's handshake; the connection will be retried")
	}
	g.decide(err)
}

// checkHello returns why this server rejects the peer, or nil.
func (l *Link) checkHello(h *peermsg.Hello) error {
	mine := l.buildHello()
	switch {
	case h.LinkVersions.High < mine.LinkVersions.Low:
		return fmt.Errorf("server %d %w", h.Server, errOlderRelease)
	case h.LinkVersions.Low > mine.LinkVersions.High:
		return fmt.Errorf("server %d is more than one release ahead of server %d: upgrade one release at a time, "+
			"or stop all servers and then upgrade them", h.Server, mine.Server)
	}
	voters, differences := CompareMemberships(mine.Members, h.Members)
	if voters > 1 && !handshake.LeaderSetsVoters(mine, *h) {
		if err := handshake.ExplainStoredVoters(mine, *h); err != nil {
			return cmp.Or(l.checkData(h), err) // a conflict of the data has another remedy
		}
		return fmt.Errorf("server %d and server %d have incompatible memberships: voters %s and %s (%s); give both servers the same server.N lines",
			mine.Server, h.Server, voterIDs(mine.Members), voterIDs(h.Members), differences)
	}
	inLog := mine.ConfigVersion != 0 || h.ConfigVersion != 0
	if differences != "" && !inLog && l.differenceLogFilter.isNew(differences) {
		l.log.Warn().Str("code", "peer_membership_differs").Str("differences", differences).
			Msg("the peer's membership differs from this server's; the connection is allowed, because it cannot lead to two leaders")
	}
	return l.checkData(h)
}

func (l *Link) checkData(h *peermsg.Hello) error {
	if l.o.CheckHello == nil {
		return nil
	}
	return l.o.CheckHello(*h)
}

// accept accepts a Hello, and makes the stream that carried it the link's inbound stream. The link comes up if the
// Hello echoes this server's nonce.
func (l *Link) accept(c actor.Context, g *helloReceived) {
	if l.in != nil && l.in != g.in {
		l.in.close()
	}
	l.in = g.in
	l.peerHello = g.hello
	defer g.decide(nil) // accept the stream last, so that its next frames arrive after the link is up
	l.peerConn.retryNow()
	if l.connected && l.echoedNonce != l.peerHello.Nonce {
		l.sendHello()
	}
	if l.connected && l.peerHello.EchoedNonce == l.id {
		l.markUp(c)
	}
}

// handshakeTimeout is how long the link may take to come up once the outbound stream is open. The peer may only begin
// to dial then.
func (l *Link) handshakeTimeout() time.Duration {
	return max(2*l.o.PeerTimeout, time.Second)<<l.slowHandshakes + handshakeRoundTrips*l.peerConn.roundTrip()
}

// onHandshakeTimeout starts the handshake again. If the peer was in the middle of it, the next attempt gets twice the
// time: an overloaded peer would otherwise be interrupted at the same step each time.
func (l *Link) onHandshakeTimeout(c actor.Context) {
	why := errors.New("the peer has not opened its own connection to this server: it cannot reach this server's quorum port, or is not ready yet")
	if l.in != nil {
		why = fmt.Errorf("the peer has connected, but has not completed the handshake within %v: it may be overloaded", l.handshakeTimeout())
		l.slowHandshakes = min(l.slowHandshakes+1, maxTimeoutDoublings)
	}
	if l.rejectionLogFilter.isNew("handshake timeout") { // one key, because the two causes may alternate
		l.log.Info().Str("code", "peer_handshake_stalled").Str("address", l.o.Network.address(l.o.Peer)).AnErr("why", why).
			Msg("a peer is reachable, but the handshake does not complete")
	}
	l.fail(c, why)
}

// markUp marks the link as up, enables sending and receiving, and calls Options.OnUp.
func (l *Link) markUp(c actor.Context) {
	l.up = true
	l.slowHandshakes = 0
	l.framesAtLastCheck = 0
	l.bytesAtLastCheck = l.in.bytesReceived()
	l.isSilent = false
	l.isReconnecting = false
	l.dialed = l.peerConn.dialedConn()
	l.enableReconnecting()
	limits := silence.Options{PeerTimeout: l.o.PeerTimeout, MaxSilence: l.o.Network.o.MaxSilence}
	l.tracker = silence.NewTracker(limits, l.clock.now+l.peerConn.roundTrip())
	l.stateChangedAt = l.clock.now
	l.in.enableDelivery(l.peerHello.Nonce, l.maxMessage, &l.o)
	l.peerConn.enableSending(l.id, &l.peerHello)
	theirs := l.peerHello
	l.peerConn.setPeerHello(&theirs)
	l.rejectionLogFilter.reset()
	l.rejectedLogFilter.reset()
	l.peerConn.setLastError(health.Reason{})
	l.o.Network.counters.LinksUp.Add(1)
	event.Event{Type: event.LinkUp, Server: l.o.Peer}.Emit(l.o.Events, l.log).
		Str("address", l.o.Network.address(l.o.Peer)).Stringer("from", l.in.conn).Msg("link up")
	l.o.OnUp(c, l.peerHello)
}

// markDown marks the link as down, disables sending and receiving, and calls Options.OnDown.
func (l *Link) markDown(c actor.Context, why error) {
	l.up = false
	l.updateMonitor(func(m *silence.Monitor) { m.Forget(l.o.Peer) })
	l.peerConn.setPeerHello(nil)
	l.peerConn.disableSending()
	l.in.end()
	l.o.Network.counters.LinksUp.Add(-1)
	l.o.Network.counters.LinksBroken.Add(1)
	down := event.Event{Type: event.LinkDown, Server: l.o.Peer}
	if why != nil {
		down.Detail = why.Error()
	}
	down.Emit(l.o.Events, l.log).Str("address", l.o.Network.address(l.o.Peer)).AnErr("why", why).Msg("link down")
	l.adjustBackoff()
	l.o.OnDown(c, why)
}

// adjustBackoff doubles the pause before the next attempt, or resets it if the link or the connection
// has lasted for some time.
func (l *Link) adjustBackoff() {
	if l.clock.now-l.stateChangedAt > min(l.o.PeerTimeout, backoffAfter) {
		l.backoff = 0
		return
	}
	l.backoff = min(max(minBackoff, 2*l.backoff), maxBackoff)
}

// fail takes the link down and closes both streams. Once the outbound stream has ended, onDisconnected reconnects.
func (l *Link) fail(c actor.Context, why error) {
	if l.up {
		l.markDown(c, why)
	}
	if l.in != nil {
		l.in.close()
	}
	l.in = nil
	l.peerHello = peermsg.Hello{}
	l.id = randomID()
	l.connected = false
	l.peerConn.closeStream()
}

// onDisconnected handles the end of the outbound stream by dialing again. It backs off first if recent attempts have
// failed or the peer has rejected this server.
func (l *Link) onDisconnected(c actor.Context, why error) {
	var refusal *RejectedError
	refused := errors.As(why, &refusal)
	if l.up {
		l.fail(c, fmt.Errorf("the connection to the peer was %w: %w", ErrClosed, why))
	} else if !refused && l.connected {
		l.adjustBackoff()
	}
	l.connected = false
	l.echoedNonce = 0
	l.id = randomID()
	l.notifyReachable(c, false)
	if l.leaving {
		return
	}
	wait := l.backoff
	if l.isOptional() { // the owner is about to stop the link, and the peer would log an aborted handshake
		wait = maxBackoff
	}
	if refused {
		wait = retryRefused
		if l.o.OnRejectedAsNonMember != nil && refusal.isNonMember() {
			l.o.OnRejectedAsNonMember(c)
		}
		l.peerConn.setLastError(reason.PeerRefused.New(l.o.Peer, l.o.Peer, shortLine(refusal.Error())))
		if l.rejectedLogFilter.isNew(why.Error()) {
			l.log.Warn().Str("code", "rejected_by_peer").Str("address", l.o.Network.address(l.o.Peer)).Err(why).
				Msg("a server rejected this server's handshake; the connection will be retried")
		}
	}
	l.redials++
	if wait == 0 {
		l.dial()
		return
	}
	again := &redial{l.redials}
	self := c.Self()
	root := c.ActorSystem().Root
	time.AfterFunc(wait, func() { root.Send(self, again) })
}

func (l *Link) onRedial(m *redial) {
	if m.attempt == l.redials && !l.leaving {
		l.dial()
	}
}

// onClosed handles the end of a stream from the peer.
func (l *Link) onClosed(c actor.Context, m *inboundClosed) {
	switch {
	case m.in != l.in:
	case l.up:
		l.fail(c, fmt.Errorf("the connection from the peer was %w: %w", ErrClosed, m.cause))
	default:
		l.in = nil
		l.peerHello = peermsg.Hello{}
	}
	if l.duplicate != nil && l.duplicate.hello.in == m.in {
		l.duplicate = nil
	}
}
