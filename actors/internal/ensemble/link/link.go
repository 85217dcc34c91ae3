package link

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/telemetry/event"
	"troupe/cluster/silence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Options configure a link.
type Options struct {
	Network *Network
	Peer    wire.ServerID
	// PeerTimeout is how long a peer may be silent before its link goes down, unless Silences keeps it.
	PeerTimeout time.Duration
	// Silences is shared by all links of a server. If it is nil, no silent link is kept.
	Silences *Silences
	// OnSilenceChanged is called when this link has changed the state of Silences. It may be nil.
	OnSilenceChanged func()
	// IsOptional reports whether only the peer needs the link. It may be nil.
	IsOptional func() bool
	// IsStandby reports whether the link only stands by for the next election, and so needs fewer heartbeats. It may be nil.
	IsStandby func() bool
	// Hello returns this server's current handshake message. The link fills in its own fields, such as the nonces.
	Hello func() peermsg.Hello
	// CheckHello validates the peer's handshake message. An error rejects the peer, which will try again.
	CheckHello func(peermsg.Hello) error
	// OnReachable is called when the outbound stream opens or closes. An open stream shows that the peer's process is
	// running, although it may still be recovering its data. OnReachable may be nil.
	OnReachable func(c actor.Context, open bool)
	// OnHello is called with every Hello of the peer, even if the link is rejected. It may be nil.
	OnHello func(c actor.Context, h peermsg.Hello)
	// OnRejectedAsNonMember is called when the peer rejects this server as a non-member, in which case it sends no Hello. It may
	// be nil.
	OnRejectedAsNonMember func(c actor.Context)
	// OnUp is called when the link is up in both directions.
	OnUp func(c actor.Context, h peermsg.Hello)
	// OnDown is called once for each OnUp.
	OnDown func(c actor.Context, why error)
	// OnBandwidthProbe is called with this server's result so far in a probe of the links.
	OnBandwidthProbe func(c actor.Context, passed bool)
	// Deliver is called for each message from the peer, in order, while the link is up. It runs on the receiver actor
	// that all links share, so a slow call blocks all of them. An error takes the link down. The callback may retain
	// the message.
	Deliver func(message []byte) error
	Log     zerolog.Logger
	Events  *event.Bus
}

// ErrGoodbye is the reason for a link's end when either server shuts down gracefully.
var ErrGoodbye = errors.New("goodbye")

// ErrClosed is part of the reason for a link's end when one of its connections was closed, as opposed to a timeout.
var ErrClosed = errors.New("closed")

// Link is the actor that maintains the link to one peer.
type Link struct {
	o                   Options
	log                 zerolog.Logger
	peerConn            *peerConn
	rejectionLogFilter  repeatFilter // limits log lines about rejecting the peer
	rejectedLogFilter   repeatFilter // limits log lines about being rejected by the peer
	differenceLogFilter repeatFilter // limits log lines about membership differences

	id          uint64 // this server's handshake nonce; new for each connection attempt
	connected   bool   // the stream to the peer is open
	echoedNonce uint64 // the peer's nonce that this server has most recently echoed
	in          *inboundStream
	peerHello   peermsg.Hello // the last Hello accepted from the peer
	duplicate   *duplicateClaim
	up          bool
	leaving     bool

	maxMessage uint64 // maximum size of an inbound message, as announced in the last Hello sent

	clock             stallFreeClock
	tracker           silence.Tracker
	framesAtLastCheck uint64        // number of frames received as of the last liveness check
	bytesAtLastCheck  uint64        // number of bytes received when the peer was last heard
	isSilent          bool          // the link has timed out, and is kept
	dialed            *packetConn   // of the outbound stream with which the link came up; nil if that had just ended
	isReconnecting    bool          // see reconnect.go
	checksClaim       bool          // see moved_peer.go
	isClaimed         bool          // an unverified stream has claimed the peer's id since the peer was last heard
	stateChangedAt    time.Duration // when the stream or the link last went up or down
	backoff           time.Duration
	redials           uint64
	slowHandshakes    int // handshakes that have timed out half-way since the link was last up
}

// New returns the actor for a link.
func New(o Options) *Link {
	if o.Silences == nil {
		o.Silences = NewSilences(silence.Options{PeerTimeout: o.PeerTimeout})
	}
	return &Link{o: o, id: randomID(), log: o.Log.With().Int64("peer", int64(o.Peer)).Logger()}
}

// PeerID implements supervise.PeerActor.
func (l *Link) PeerID() wire.ServerID { return l.o.Peer }

// randomID returns a random nonce, which is never 0.
func randomID() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // crypto/rand.Read never fails
	return binary.BigEndian.Uint64(b[:]) | 1
}

// Receive implements actor.Actor.
func (l *Link) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		l.onStarted(c)
	case *actor.Stopping:
		l.onStopping(c)
	case *tick:
		l.scheduleTick(c)
		l.takeRoutineHeartbeat(c)
		l.onTick(c, time.Now())
	case *gotHeartbeat:
		l.takeRoutineHeartbeat(c)
		l.onGotHeartbeat(c, m)
	case *helloReceived:
		l.onGotHello(c, m)
	case *streamOpened:
		l.onConnected(c)
	case *identityClaimed:
		l.onClaimed(m)
	case *streamEnded:
		l.onDisconnected(c, m.cause)
	case *inboundClosed:
		l.onClosed(c, m)
	case *directionFailed:
		isCurrent := m.in == l.in || m.nonce == l.id
		if l.up && isCurrent {
			l.fail(c, m.cause)
		}
	case *bandwidthProbed:
		if l.o.OnBandwidthProbe != nil {
			l.o.OnBandwidthProbe(c, m.passed)
		}
	case *claimChecked:
		l.onClaimChecked(m)
	case *reconnected:
		l.onReconnected(m)
	case *redial:
		l.onRedial(m)
	case *Disconnect:
		l.fail(c, fmt.Errorf("this server closed the connection: %s", m.Reason))
	case *Goodbye:
		l.onGoodbye(c)
	}
	l.resolveDuplicate(c)
}

func (l *Link) onStarted(c actor.Context) {
	l.peerConn = l.o.Network.peers.get(l.o.Peer)
	if l.peerConn == nil {
		return // the peer was removed after this actor was spawned, and a stop message is on its way
	}
	l.clock.start(silence.Tick(l.o.PeerTimeout))
	l.scheduleTick(c)
	if l.peerConn.register(c) {
		l.dial()
	}
}

func (l *Link) onStopping(c actor.Context) {
	if l.peerConn == nil {
		return
	}
	l.peerConn.unregister(c.Self())
	l.duplicate = nil
	if !l.leaving {
		l.fail(c, errors.New("this server is shutting down its connection to the peer"))
	}
}

// onGoodbye ends the link permanently. The actor does nothing after that.
func (l *Link) onGoodbye(c actor.Context) {
	if l.leaving {
		return
	}
	l.leaving = true
	if !l.up {
		return
	}
	l.peerConn.sendControlFrame(kindGoodbye, nil)
	l.peerConn.noteGoodbye()
	l.markDown(c, ErrGoodbye)
}
