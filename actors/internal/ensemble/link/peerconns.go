package link

import (
	"cmp"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/wire"
)

// peerConns has a peerConn for each peer. Peers are added and removed at run time.
type peerConns struct {
	mu               sync.RWMutex
	conns            map[wire.ServerID]*peerConn
	removed          map[wire.ServerID]*peerConn // removed peers that still have a stream; reused if they are added again
	addresses        map[wire.ServerID]string
	addressOverrides map[wire.ServerID]string // addresses that discovery has found, which override the configured ones
}

// maxServers limits the number of known peers. Once it is reached, connections from further non-members are rejected.
const maxServers = 255

// get returns the peerConn of a server, nil if there is none.
func (c *peerConns) get(id wire.ServerID) *peerConn {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.conns[id]
}

func (c *peerConns) address(id wire.ServerID) string {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return cmp.Or(c.addressOverrides[id], c.addresses[id])
}

// relocate overrides the address of a server, and returns its peerConn; nil if there is none.
func (c *peerConns) relocate(id wire.ServerID, address string) *peerConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conns[id] != nil {
		c.addressOverrides[id] = address
	}
	return c.conns[id]
}

// all returns the peerConns of all servers.
func (c *peerConns) all() []*peerConn {
	c.mu.RLock()
	defer c.mu.RUnlock()
	all := make([]*peerConn, 0, len(c.conns))
	for _, p := range c.conns {
		all = append(all, p)
	}
	return all
}

// put adds a server, or gives it another address.
func (c *peerConns) put(n *Network, id wire.ServerID, address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conns == nil {
		c.conns = make(map[wire.ServerID]*peerConn)
		c.removed = make(map[wire.ServerID]*peerConn)
		c.addresses = make(map[wire.ServerID]string)
		c.addressOverrides = make(map[wire.ServerID]string)
	}
	if c.addresses[id] != address {
		delete(c.addressOverrides, id)
	}
	c.addresses[id] = address
	if c.conns[id] != nil {
		return
	}
	p := c.removed[id]
	if p == nil {
		p = &peerConn{network: n, peer: id, pid: actor.NewPID(logicalAddress(id), receiverID)}
	}
	delete(c.removed, id)
	c.conns[id] = p
}

// remove deletes a peer.
func (c *peerConns) remove(id wire.ServerID) *peerConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.conns[id]
	delete(c.conns, id)
	delete(c.addresses, id)
	delete(c.addressOverrides, id)
	if p == nil {
		return nil
	}
	c.removed[id] = p
	return p
}

// closeRemoved closes the stream to a removed peer, unless the peer was added again. It drops the peerConn once no stream to
// the peer is open or being opened.
func (c *peerConns) closeRemoved(p *peerConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.removed[p.peer] == p && p.retire() {
		delete(c.removed, p.peer)
	}
}

// byLogicalAddress returns the peerConn with the given logical name, and reports whether that peer has been removed. It
// also finds removed peers that still have a stream.
func (c *peerConns) byLogicalAddress(name string) (p *peerConn, removed bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, p := range c.conns {
		if logicalAddress(p.peer) == name {
			return p, false
		}
	}
	for _, p := range c.removed {
		if logicalAddress(p.peer) == name {
			return p, true
		}
	}
	return nil, true
}

// SetPeerAddress adds a peer or changes its address, which takes effect at the next dial. The address is host:port, or
// several of these separated by |.
func (n *Network) SetPeerAddress(id wire.ServerID, address string) {
	if id != n.o.Self {
		n.peers.put(n, id, address)
		n.port.PeersChanged()
	}
}

// RetainServers removes the peers for which listed returns false. Their links must have stopped.
func (n *Network) RetainServers(listed func(wire.ServerID) bool) {
	for _, p := range n.peers.all() {
		if !listed(p.peer) {
			n.RemoveServer(p.peer)
		}
	}
}

// RemoveServer removes a peer from the network. The caller must already have told the peer's link actor to stop.
func (n *Network) RemoveServer(id wire.ServerID) {
	if p := n.peers.remove(id); p != nil {
		n.peers.closeRemoved(p)
	}
}
