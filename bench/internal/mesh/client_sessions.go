package mesh

import (
	"bufio"
	"context"
	"encoding/binary"
	"net"

	"troupe/wire"
)

// ClientConnection is a connection through a ClientNetwork.
type ClientConnection struct {
	Session               wire.SessionID // 0 until a new session is granted
	Server                int            // the index of the server to which it is forwarded
	ClientPort, ProxyPort int

	isEstablished bool // the server has granted or resumed the session
	drop          context.CancelFunc
}

// reservation keeps a server for one session.
type reservation struct {
	session            wire.SessionID
	server, substitute int
}

// route returns the server for a connection that a session has made to another, or the same. r may be nil.
func (r *reservation) route(session wire.SessionID, dialed int) int {
	switch {
	case r == nil:
		return dialed
	case session == r.session:
		return r.server
	case dialed == r.server:
		return r.substitute
	}
	return dialed
}

// Connection returns a session's established connection.
func (n *ClientNetwork) Connection(session wire.SessionID) (_ ClientConnection, isConnected bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.routed {
		if c.Session == session && c.isEstablished {
			return *c, true
		}
	}
	return ClientConnection{}, false
}

// IsolateSession holds back the data of one session, also on its later connections. Heal closes those connections, so
// that the data do not arrive late.
func (n *ClientNetwork) IsolateSession(session wire.SessionID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isolated = session
}

// Reserve makes a session the only one on a server until Heal, whichever addresses the clients dial. The server's other
// sessions go to the substitute. Reserve closes the connections that have to move.
func (n *ClientNetwork) Reserve(server int, session wire.SessionID, substitute int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reserved = &reservation{session: session, server: server, substitute: substitute}
	for c := range n.routed {
		if n.reserved.route(c.Session, c.Server) != c.Server {
			c.drop()
		}
	}
}

func (n *ClientNetwork) healSessions() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.routed {
		if n.isolated != 0 && c.Session == n.isolated {
			c.drop()
		}
	}
	n.isolated = 0
	n.reserved = nil
}

func (n *ClientNetwork) isIsolated(c *ClientConnection) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.isolated != 0 && c.Session == n.isolated
}

// register chooses the server for a connection with the given first frame.
func (n *ClientNetwork) register(client net.Conn, dialed int, handshake []byte, drop context.CancelFunc) *ClientConnection {
	c := &ClientConnection{ClientPort: client.RemoteAddr().(*net.TCPAddr).Port, ProxyPort: n.ports[dialed], drop: drop}
	if request, err := wire.DecodeConnectRequest(handshake); err == nil {
		c.Session = request.Session
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	c.Server = n.reserved.route(c.Session, dialed)
	n.routed[c] = true
	return c
}

// establish takes a connection's session from the server's first frame.
func (n *ClientNetwork) establish(c *ClientConnection, handshake []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if response, err := wire.DecodeConnectResponse(handshake); err == nil && response.Timeout > 0 {
		c.Session = response.Session
		c.isEstablished = true
	}
}

func (n *ClientNetwork) unregister(c *ClientConnection) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.routed, c)
}

// peekHandshake waits for a stream's first frame, and does not consume it. It returns nil if the stream ends, or begins with
// something else, such as a four-letter word or TLS.
func peekHandshake(stream *bufio.Reader) []byte {
	const lengthBytes, maxHandshakeBytes = 4, 1024
	prefix, err := stream.Peek(lengthBytes)
	if err != nil || binary.BigEndian.Uint32(prefix) > maxHandshakeBytes {
		return nil
	}
	frame, err := stream.Peek(lengthBytes + int(binary.BigEndian.Uint32(prefix)))
	if err != nil {
		return nil
	}
	return frame[lengthBytes:]
}
