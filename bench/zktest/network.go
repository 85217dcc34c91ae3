package zktest

import (
	"context"
	"errors"
	"net"
	"sync"

	"troupe/wire"
)

// errPartitioned is the error of dialing to or from a partitioned server.
var errPartitioned = errors.New("zktest: cut off")

// network tracks the connections between the servers of an ensemble, so that it can partition them.
type network struct {
	mu          sync.Mutex
	partitioned map[wire.ServerID]bool // partitioned servers
	conns       []link
}

// link is a connection between two servers.
type link struct {
	ends [2]wire.ServerID
	conn net.Conn
}

func (l link) of(id wire.ServerID) bool { return l.ends[0] == id || l.ends[1] == id }

// dialer returns the function with which a server dials its peers.
func (n *network) dialer(from wire.ServerID) func(context.Context, wire.ServerID, string) (net.Conn, error) {
	return func(ctx context.Context, to wire.ServerID, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.partitioned[from] || n.partitioned[to] {
			_ = conn.Close() // nothing has been sent, so the error does not matter
			return nil, errPartitioned
		}
		n.conns = append(n.conns, link{[2]wire.ServerID{from, to}, conn})
		return conn, nil
	}
}

// partition closes all connections of a server and refuses new ones.
func (n *network) partition(id wire.ServerID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.partitioned == nil {
		n.partitioned = make(map[wire.ServerID]bool)
	}
	n.partitioned[id] = true
	rest := n.conns[:0]
	for _, l := range n.conns {
		if l.of(id) {
			_ = l.conn.Close() // the connection may be closed already
		} else {
			rest = append(rest, l)
		}
	}
	n.conns = rest
}

// heal allows a server's connections again.
func (n *network) heal(id wire.ServerID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.partitioned, id)
}
