//go:build integration

package stock_test

import (
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"
	"time"
)

// proxy forwards one client's connections to the servers, round robin. It can cut the connection, and it records the
// session's id and password, which not every client exposes.
type proxy struct {
	t        *testing.T
	servers  []string
	listener net.Listener

	mu    sync.Mutex
	next  int  // number of connections so far, for the round robin
	shut  bool // new connections are refused
	conns []net.Conn
	known session
}

// session has the id and the password that resume a session.
type session struct {
	id       uint64
	password [16]byte
}

// startProxy starts a proxy to the servers at these addresses.
func startProxy(t *testing.T, addrs ...string) *proxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{t: t, servers: addrs, listener: listener}
	t.Cleanup(func() {
		listener.Close()
		p.cut()
	})
	go p.accept()
	return p
}

func (p *proxy) addr() string { return p.listener.Addr().String() }

func (p *proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return // the test is over
		}
		server, err := net.Dial("tcp", p.nextServer())
		if err != nil {
			client.Close()
			continue
		}
		p.mu.Lock()
		if p.shut {
			client.Close()
			server.Close()
		} else {
			p.conns = append(p.conns, client, server)
			go relay(server, client)
			go p.relayAndRecordSession(client, server)
		}
		p.mu.Unlock()
	}
}

// nextServer returns the address of the next server, round robin.
func (p *proxy) nextServer() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next++
	return p.servers[(p.next-1)%len(p.servers)]
}

// relay copies until either side ends, and ends both.
func relay(to, from net.Conn) {
	defer to.Close()
	defer from.Close()
	_, _ = io.Copy(to, from) // the client handles connection errors itself
}

// relayAndRecordSession relays the server's side and notes the session in its first frame, the connect response:
// length, protocol version, timeout, session id, length of the password, password.
func (p *proxy) relayAndRecordSession(client, server net.Conn) {
	var reply [4 + 4 + 4 + 8 + 4 + 16]byte
	if _, err := io.ReadFull(server, reply[:]); err == nil {
		var s session
		s.id = binary.BigEndian.Uint64(reply[12:])
		copy(s.password[:], reply[24:])
		p.mu.Lock()
		if s.id != 0 {
			p.known = s
		}
		p.mu.Unlock()
		_, _ = client.Write(reply[:]) // the client handles connection errors itself
	}
	relay(client, server)
}

// cut closes the client's connections. The client may reconnect immediately.
func (p *proxy) cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		c.Close()
	}
	p.conns = nil
}

// refuse makes the proxy close the client's connections and reject new ones, or, if shut is false, accept them again.
func (p *proxy) refuse(shut bool) {
	p.mu.Lock()
	p.shut = shut
	p.mu.Unlock()
	if shut {
		p.cut()
	}
}

func (p *proxy) session() session {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.known
}

// endSession closes the client's session from another connection, using the session's password. The client finds out
// when it reconnects.
func (p *proxy) endSession() {
	p.t.Helper()
	p.refuse(true)
	defer p.refuse(false)
	conn, err := net.DialTimeout("tcp", p.nextServer(), waitTimeout)
	if err != nil {
		p.t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		p.t.Fatal(err)
	}
	s := p.session()
	var b []byte
	b = binary.BigEndian.AppendUint32(b, 4+8+4+8+4+16) // length of the connect request
	b = binary.BigEndian.AppendUint32(b, 0)            // protocol version
	b = binary.BigEndian.AppendUint64(b, 0)            // last zxid seen
	b = binary.BigEndian.AppendUint32(b, 10_000)       // timeout, ms
	b = binary.BigEndian.AppendUint64(b, s.id)
	b = binary.BigEndian.AppendUint32(b, 16)
	b = append(b, s.password[:]...)
	b = binary.BigEndian.AppendUint32(b, 8) // length of the closeSession request
	b = binary.BigEndian.AppendUint32(b, 1)
	b = binary.BigEndian.AppendUint32(b, 0xFFFFFFF5)
	if _, err := conn.Write(b); err != nil {
		p.t.Fatal(err)
	}
	// Expect a 40-byte connect response, a 20-byte reply, and EOF.
	got, err := io.ReadAll(conn)
	if err != nil || len(got) != 60 || binary.BigEndian.Uint64(got[12:]) != s.id {
		p.t.Fatalf("closing session %x for its client: got % x, %v", s.id, got, err)
	}
}

// roundRobinAddr returns one address whose connections alternate between two servers.
func roundRobinAddr(t *testing.T, s *group) string {
	if s.here == s.there {
		return s.here
	}
	return startProxy(t, s.here, s.there).addr()
}
