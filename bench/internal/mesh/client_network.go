package mesh

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"

	"troupe/bench/relay"
	"troupe/bench/servers"
	"troupe/wire"
)

// ClientNetwork is one client machine's route to the servers, through a proxy for each server. It can be partitioned, and
// can drop connections and lose replies.
type ClientNetwork struct {
	servers   []string
	ports     []int // of the proxies; reserved, so that nobody takes them between Refuse and Listen
	newTap    func(server int) Tap
	listeners []net.Listener
	gates     []*partitionGate

	open    context.Context // ends with Close
	cancel  context.CancelFunc
	proxies []*relay.Server // also those that Refuse has closed, whose connections go on

	mu          sync.Mutex
	connections context.Context // ends with DropConnections, which replaces it
	drop        context.CancelFunc
	routed      map[*ClientConnection]bool
	isolated    wire.SessionID // 0 if none is
	reserved    *reservation
}

// Tap sees the data of one connection before they are forwarded. Request and Reply may be called concurrently, and must
// not keep the data.
type Tap interface {
	Request(data []byte)
	// Reply returns false to close the connection instead of delivering the data.
	Reply(data []byte) (deliver bool)
	Close()
}

// NewClientNetwork starts the proxies, which the caller closes. They call newTap for each connection, with the server's index.
func (e *Ensemble) NewClientNetwork(newTap func(server int) Tap) (*ClientNetwork, error) {
	ports, err := servers.ReserveFreePorts(len(e.Servers))
	if err != nil {
		return nil, err
	}
	n := &ClientNetwork{servers: e.Addrs(0), ports: ports, newTap: newTap, routed: make(map[*ClientConnection]bool)}
	n.open, n.cancel = context.WithCancel(context.Background())
	n.connections, n.drop = context.WithCancel(n.open)
	for range ports {
		n.gates = append(n.gates, newGate())
	}
	if err := n.Listen(); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// Refuse closes the proxies' ports until Listen. A proxy otherwise accepts connections while its server is down, and some
// clients take that for a sign of life.
func (n *ClientNetwork) Refuse() (err error) {
	for _, listener := range n.listeners {
		err = errors.Join(err, listener.Close())
	}
	n.listeners = nil
	return err
}

// Listen ends Refuse.
func (n *ClientNetwork) Listen() error {
	for i, address := range n.addresses() {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			return err
		}
		n.listeners = append(n.listeners, listener)
		n.proxies = append(n.proxies, relay.Serve(listener, func(_ context.Context, client net.Conn) { n.proxy(client, i) }))
	}
	return nil
}

// proxy forwards one connection until either side has closed it.
func (n *ClientNetwork) proxy(client net.Conn, dialed int) {
	n.mu.Lock()
	ctx, closeBoth := context.WithCancel(n.connections)
	n.mu.Unlock()
	defer closeBoth()
	context.AfterFunc(ctx, func() { _ = client.Close() })
	fromClient := bufio.NewReader(client)
	c := n.register(client, dialed, peekHandshake(fromClient), closeBoth)
	defer n.unregister(c)
	awaitPassage := func(ctx context.Context) bool {
		if n.isIsolated(c) {
			<-ctx.Done()
		}
		return n.gates[c.Server].awaitOpen(ctx) && ctx.Err() == nil
	}
	if !awaitPassage(ctx) {
		return
	}
	server, err := new(net.Dialer).DialContext(ctx, "tcp", n.servers[c.Server])
	if err != nil {
		return
	}
	tap := n.newTap(c.Server)
	defer tap.Close()
	relay.Route{
		Out: relay.Direction{From: fromClient, Await: awaitPassage, Inspect: func(data []byte) bool {
			tap.Request(data)
			return true
		}},
		Back: relay.Direction{
			From:     &handshakeReader{stream: bufio.NewReader(server), onHandshake: func(reply []byte) { n.establish(c, reply) }},
			Await:    awaitPassage,
			Inspect:  tap.Reply,
			EndsBoth: true,
		},
	}.Forward(ctx, client, server)
}

// handshakeReader reports a stream's handshake before its first read.
type handshakeReader struct {
	stream      *bufio.Reader
	onHandshake func([]byte) // nil afterwards
}

func (r *handshakeReader) Read(data []byte) (int, error) {
	if r.onHandshake != nil {
		r.onHandshake(peekHandshake(r.stream))
		r.onHandshake = nil
	}
	return r.stream.Read(data)
}

// ConnectString returns the addresses at which the machine reaches the servers, separated by commas.
func (n *ClientNetwork) ConnectString() string { return strings.Join(n.addresses(), ",") }

func (n *ClientNetwork) addresses() (all []string) {
	for _, port := range n.ports {
		all = append(all, fmt.Sprint("127.0.0.1:", port))
	}
	return all
}

// Block holds back all data between the machine and a server, until Heal.
func (n *ClientNetwork) Block(server int) { n.gates[server].set(false) }

// Isolate blocks all servers.
func (n *ClientNetwork) Isolate() {
	for server := range n.gates {
		n.Block(server)
	}
}

// DropConnections closes all present connections, and discards the data that are held back.
func (n *ClientNetwork) DropConnections() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.drop()
	n.connections, n.drop = context.WithCancel(n.open)
}

// Heal ends all partitions, and Reserve.
func (n *ClientNetwork) Heal() {
	n.healSessions()
	for _, g := range n.gates {
		g.set(true)
	}
}

// Close ends the proxies and their connections.
func (n *ClientNetwork) Close() error {
	n.cancel()
	err := n.Refuse()
	for _, proxy := range n.proxies {
		err = errors.Join(err, proxy.Close())
	}
	servers.ReleasePorts(n.ports...)
	return err
}
