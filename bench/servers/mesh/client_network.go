package mesh

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
)

// ClientNetwork is one client machine's route to the servers, through a proxy for each server. It can be partitioned, and
// can lose replies.
type ClientNetwork struct {
	listeners []net.Listener
	gates     []*partitionGate
	loseReply atomic.Pointer[func() bool]

	open    context.Context // ends with Close
	cancel  context.CancelFunc
	proxies sync.WaitGroup
}

// NewClientNetwork starts the proxies. The caller closes them.
func (e *Ensemble) NewClientNetwork() (*ClientNetwork, error) {
	n := new(ClientNetwork)
	n.open, n.cancel = context.WithCancel(context.Background())
	for _, server := range e.Addrs(0) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, errors.Join(err, n.Close())
		}
		g := newGate()
		n.listeners, n.gates = append(n.listeners, listener), append(n.gates, g)
		n.proxies.Go(func() {
			for {
				client, err := listener.Accept()
				if err != nil {
					return // the listener is closed
				}
				n.proxies.Go(func() { n.proxy(client, server, g) })
			}
		})
	}
	return n, nil
}

// proxy forwards one connection until either side has closed it. It ignores errors, which both sides notice themselves.
func (n *ClientNetwork) proxy(client net.Conn, address string, g *partitionGate) {
	defer client.Close()
	if !g.awaitOpen(n.open.Done()) {
		return
	}
	server, err := new(net.Dialer).DialContext(n.open, "tcp", address)
	if err != nil {
		return
	}
	closeBoth := func() { _, _ = client.Close(), server.Close() }
	defer context.AfterFunc(n.open, closeBoth)()
	forward := func(to, from net.Conn, beforeWrite func()) {
		defer closeBoth()
		buf := make([]byte, 64<<10)
		for {
			size, err := from.Read(buf)
			if !g.awaitOpen(n.open.Done()) || err != nil {
				return
			}
			beforeWrite()
			if _, err := to.Write(buf[:size]); err != nil {
				return
			}
		}
	}
	var doomed atomic.Bool // the next reply is lost with the connection
	var directions sync.WaitGroup
	directions.Go(func() {
		forward(server, client, func() {
			if decide := n.loseReply.Load(); decide != nil && (*decide)() {
				doomed.Store(true)
			}
		})
	})
	forward(client, server, func() {
		if doomed.Load() {
			closeBoth()
		}
	})
	directions.Wait()
}

// ConnectString returns the addresses at which the machine reaches the servers, separated by commas.
func (n *ClientNetwork) ConnectString() string {
	var all []string
	for _, listener := range n.listeners {
		all = append(all, listener.Addr().String())
	}
	return strings.Join(all, ",")
}

// Block holds back all data between the machine and a server, until Heal.
func (n *ClientNetwork) Block(server int) { n.gates[server].set(false) }

// LoseReplies calls decide for each request, from any goroutine, until Heal. If it returns true, the server gets the
// request, and the connection is closed instead of delivering the reply.
func (n *ClientNetwork) LoseReplies(decide func() bool) { n.loseReply.Store(&decide) }

// Heal ends all partitions and losses.
func (n *ClientNetwork) Heal() {
	n.loseReply.Store(nil)
	for _, g := range n.gates {
		g.set(true)
	}
}

// Close ends the proxies and their connections.
func (n *ClientNetwork) Close() (err error) {
	n.cancel()
	for _, listener := range n.listeners {
		err = errors.Join(err, listener.Close())
	}
	n.proxies.Wait()
	return err
}
