package link

import (
	"context"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/eventstream"
	"github.com/asynkron/protoactor-go/remote"
	"github.com/rs/zerolog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/ensemble/resolver"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/protoactor"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// NetworkOptions configure a Network.
type NetworkOptions struct {
	IPv4Only bool // the quorum port accepts no IPv6, also on a wildcard address

	System *actor.ActorSystem
	Self   wire.ServerID
	// NoServerID reports that this server has no id yet and only takes part in discovery. Peers may learn its id before it
	// does, and dial it.
	NoServerID bool
	Bind       string                     // host:port to listen on, or several separated by |; port 0 picks any
	Addresses  map[wire.ServerID]string   // the peers' addresses, as in SetPeerAddress; names are resolved at dial time
	Resolve    func(wire.ServerID) string // if set, overrides Addresses with a server's current address
	// LocalAddress is the source address of outbound connections. If it is "", the kernel picks one.
	LocalAddress string
	Security     quorumport.Security
	// PeerTimeout is how long a peer may be silent before its link times out. Most dials whose round trip takes longer are
	// aborted. 0 means no limit.
	PeerTimeout time.Duration
	// MaxSilence is how long a link that has timed out may be kept: see package silence.
	MaxSilence time.Duration
	// Dial opens the connections of links. If it is nil, net.Dialer is used.
	Dial     func(ctx context.Context, peer wire.ServerID, addr string) (net.Conn, error)
	Log      zerolog.Logger
	Counters *Counters // the metrics to update; nil creates private ones
	// Resolver resolves the servers' host names. If it is nil, the system's name servers are used. The Network closes
	// it.
	Resolver *resolver.Resolver
	// SelfManaged is true if the ensemble assigns server ids itself, without myid files. It only changes the advice in
	// error messages.
	SelfManaged bool
	// FallBackToAnyPort allows a fallback to a port that the kernel picks if the port in Bind is in use.
	FallBackToAnyPort bool

	helloTimeout time.Duration // how long a connection may take to send a valid Hello; 0 for the default
}

// Network is this server's transport for all traffic to and from other servers. It must be created before any actor is
// spawned, because it sets the actor system's address, which every PID contains.
type Network struct {
	o             NetworkOptions
	counters      *Counters
	service       remote.RemotingServer // the receiving side of Proto.Actor's remote
	receiverActor *actor.PID
	events        *eventstream.Subscription
	port          *quorumport.Port
	dialer        quorumport.Dialer
	requests      *peerrpc.Endpoint
	peers         peerConns
	onUnlisted    atomic.Pointer[func(peermsg.Hello) error]
	onLinkRequest atomic.Pointer[func(wire.ServerID)]
	hold          atomic.Pointer[DialHold]
	isolated      atomic.Bool   // see Isolate
	streamCounter atomic.Uint64 // counter for the process names of inbound streams
	advertised    atomic.Pointer[string]
	done          context.Context // ends when the network is closed
	cancel        context.CancelFunc
}

const (
	stepTimeout         = 500 * time.Millisecond // initial timeout of each step of connecting, such as the TCP dial
	maxTimeoutDoublings = 3                      // how often stepTimeout may double after dials that time out
	connectTimeout      = 20 * time.Second       // timeout of a whole connection attempt
	goodbyeTime         = 100 * time.Millisecond
)

// Listen opens the quorum port and starts the remote.
func Listen(o NetworkOptions) (*Network, error) {
	n := &Network{o: o, counters: o.Counters}
	if n.counters == nil {
		n.counters = &Counters{}
	}
	if n.o.helloTimeout == 0 {
		n.o.helloTimeout = quorumport.DefaultHandshakeTimeout
	}
	if n.o.Resolver == nil {
		n.o.Resolver = resolver.New(resolver.Options{Log: o.Log})
	}
	done, end := context.WithCancel(context.Background())
	n.done = done
	n.cancel = func() { end(); n.o.Resolver.Close() }
	n.dialer = quorumport.Dialer{Security: o.Security, Resolver: n.o.Resolver, LocalAddress: o.LocalAddress, Check: n.checkDial}
	for id, address := range o.Addresses {
		if id != o.Self {
			n.peers.put(n, id, address)
		}
	}
	if err := n.start(); err != nil {
		n.cancel()
		return nil, err
	}
	return n, nil
}

func (n *Network) start() (err error) {
	o := &n.o
	n.port, err = quorumport.Listen(quorumport.Options{Self: o.Self, Bind: o.Bind, IPv4Only: o.IPv4Only, FallBackToAnyPort: o.FallBackToAnyPort,
		SelfManaged: o.SelfManaged, Security: o.Security, Resolver: o.Resolver, HandshakeTimeout: o.helloTimeout, PeerAddresses: n.peerAddresses, Log: o.Log})
	if err != nil {
		return err
	}
	n.service, err = protoactor.StartRemote(n.o.System, n.remoteOptions())
	if err == nil {
		err = n.spawnReceiver()
	}
	if err != nil {
		n.port.Close()
		return err
	}
	n.events = n.o.System.EventStream.Subscribe(n.onEvent)
	n.requests = peerrpc.NewEndpoint(o.Self, n.dialer, n, o.Log)
	n.requests.Handle(func(h *peerrpc.Handlers) { h.SideConnection = n.serveSideConn })
	n.port.Serve(n.serveLink, n.requests.Serve)
	return nil
}

// SetNonMemberHandler sets the callback that decides whether a non-member may open a link. To accept it, the callback
// calls SetPeerAddress and returns nil.
func (n *Network) SetNonMemberHandler(f func(peermsg.Hello) error) { n.onUnlisted.Store(&f) }

// SetLinkRequestHandler sets the callback for the Hello of a peer that needs a link, which may have no actor here yet.
func (n *Network) SetLinkRequestHandler(f func(wire.ServerID)) { n.onLinkRequest.Store(&f) }

// Sender returns the writer of messages to the outbound stream to another server.
func (n *Network) Sender(to wire.ServerID) role.Sender { return sender{n.peers.get(to)} }

// logicalAddress returns the logical name that stands for a server's address in actor PIDs. The dialer maps it to a network
// address.
func logicalAddress(id wire.ServerID) string { return "server-" + strconv.FormatInt(int64(id), 10) }

// remoteOptions configures the outbound side of Proto.Actor's remote.
func (n *Network) remoteOptions() *remote.Config {
	c := remote.Configure("", 0,
		remote.WithAdvertisedHost(logicalAddress(n.o.Self)),
		remote.WithDialOptions(
			grpc.WithStreamInterceptor(n.open),
			grpc.WithResolvers(noAddresses{}),
			grpc.WithTransportCredentials(insecure.NewCredentials())))
	c.MaxRetryCount = 1
	return c
}

// Addr returns the address on which this server listens.
func (n *Network) Addr() net.Addr { return n.port.Addr() }

// Port returns the quorum port.
func (n *Network) Port() *quorumport.Port { return n.port }

// Requests returns this server's end of the requests between servers.
func (n *Network) Requests() *peerrpc.Endpoint { return n.requests }

// Counters returns the network's counters.
func (n *Network) Counters() *Counters { return n.counters }

// Close closes all streams and stops listening. It first waits up to goodbyeTime for peers to receive any shutdown
// notices (goodbye frames) that were sent to them.
func (n *Network) Close() {
	timeout := time.After(goodbyeTime)
	for _, p := range n.peers.all() {
		select {
		case <-p.goodbyeReceived():
		case <-timeout:
			timeout = expiredTimer
		}
	}
	n.cancel()
	for _, p := range n.peers.all() {
		p.closeStream()
		n.requests.LinkDown(p.peer)
	}
	n.port.Close()
	n.o.System.Root.Stop(n.receiverActor)
	n.o.System.EventStream.Unsubscribe(n.events)
}

// expiredTimer is a timer channel that is always ready.
var expiredTimer = func() <-chan time.Time { c := make(chan time.Time); close(c); return c }()

// onEvent records that Proto.Actor's remote has published the EndpointConnectedEvent of an outbound stream.
// outStream.RecvMsg waits for this before it publishes the EndpointTerminatedEvent.
func (n *Network) onEvent(event any) {
	if e, ok := event.(*remote.EndpointConnectedEvent); ok {
		if p, _ := n.peers.byLogicalAddress(e.Address); p != nil {
			p.onStreamPublished()
		}
	}
}

// address returns a server's current quorum address.
func (n *Network) address(id wire.ServerID) string {
	if n.o.Resolve != nil {
		return n.o.Resolve(id)
	}
	return n.peers.address(id)
}
