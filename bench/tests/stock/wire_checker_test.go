//go:build integration

package stock_test

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/probe"
)

// wireChecker is a proxy between one client and the servers. It checks that every reply answers exactly one request,
// that replies other than those to pings are in order, and that no read fails because of the server's state. It
// terminates TLS, but keeps the boundaries of the records.
type wireChecker struct {
	listener net.Listener
	source   net.IP      // the client's address as the servers see it, which makes it a client of its own for fair queuing
	servers  []string    // tried in this order
	asClient *tls.Config // nil without TLS

	mu         sync.Mutex
	open       map[*checkedConn]bool
	counts     wireCounts
	violations []string
}

// wireCounts are the totals of a wireChecker.
type wireCounts struct{ connections, sessions, replies int }

// checkedConn has the unanswered requests of one connection.
type checkedConn struct {
	pending []sentRequest // without pings
	pings   int
}

type sentRequest struct {
	xid wire.Xid
	op  wire.OpCode
}

func startWireChecker(t *testing.T, source net.IP, servers []string, asServer, asClient *tls.Config) *wireChecker {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	if asServer != nil {
		listener = tls.NewListener(listener, asServer)
	}
	w := &wireChecker{listener: listener, source: source, servers: servers, asClient: asClient, open: make(map[*checkedConn]bool)}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go w.relay(client)
		}
	}()
	return w
}

func (w *wireChecker) addr() string { return w.listener.Addr().String() }

// dial connects to the first server that serves clients, and returns nil if there is none. A client has only the proxy's
// address, and so could not skip a server that is starting.
func (w *wireChecker) dial() net.Conn {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	for _, addr := range w.servers {
		if mode, err := probe.Mode(ctx, addr); err != nil || mode == "" {
			continue
		}
		conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: w.source}}).DialContext(ctx, "tcp", addr)
		if err != nil {
			continue
		}
		if w.asClient != nil {
			return tls.Client(conn, w.asClient)
		}
		return conn
	}
	return nil
}

// relay forwards a connection until either side closes it.
func (w *wireChecker) relay(client net.Conn) {
	defer client.Close()
	server := w.dial()
	if server == nil {
		return
	}
	c, resumes := new(checkedConn), false
	go func() {
		defer server.Close()
		w.forward(server, client, func(hello []byte) {
			q, err := wire.DecodeConnectRequest(hello)
			resumes = err == nil && q.Session != 0
		}, c.onRequest)
	}()
	w.forward(client, server, func([]byte) {
		w.open[c] = true
		w.counts.connections++
		if !resumes {
			w.counts.sessions++
		}
	}, func(frame []byte) {
		w.counts.replies++
		if err := c.onReply(wire.NewDecoder(frame).ReplyHeader()); err != nil {
			w.violations = append(w.violations, err.Error())
		}
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.open, c)
}

// forward copies data, with one write for each read. Before it writes the end of a frame, it passes the frame to
// onHandshake if it is the first, and otherwise to onFrame, under the lock. A four-letter word, by which some clients ask for
// the server's version, looks like the start of a frame that never ends.
func (w *wireChecker) forward(to io.Writer, from io.Reader, onHandshake, onFrame func([]byte)) {
	chunk, inspect := make([]byte, 64<<10), onHandshake
	var unparsed []byte
	for {
		n, readErr := from.Read(chunk)
		unparsed = append(unparsed, chunk[:n]...)
		w.mu.Lock()
		for len(unparsed) >= 4 {
			end := 4 + int(binary.BigEndian.Uint32(unparsed))
			if end > len(unparsed) {
				break
			}
			inspect(unparsed[4:end])
			inspect, unparsed = onFrame, unparsed[end:]
		}
		w.mu.Unlock()
		if _, err := to.Write(chunk[:n]); err != nil || readErr != nil {
			return
		}
	}
}

func (c *checkedConn) onRequest(frame []byte) {
	d := wire.NewDecoder(frame)
	if q := (sentRequest{wire.Xid(d.Int32()), wire.OpCode(d.Int32())}); q.op == wire.OpPing {
		c.pings++
	} else {
		c.pending = append(c.pending, q)
	}
}

func (c *checkedConn) onReply(h wire.ReplyHeader) error {
	switch {
	case h.Xid == wire.XidWatchEvent:
	case h.Xid == wire.XidPing && c.pings == 0:
		return fmt.Errorf("a ping reply without a ping: %+v", h)
	case h.Xid == wire.XidPing:
		c.pings--
	case len(c.pending) == 0 || c.pending[0].xid != h.Xid:
		return fmt.Errorf("the reply %+v is not that to the oldest of %d pending requests", h, len(c.pending))
	default:
		q := c.pending[0]
		c.pending = c.pending[1:]
		if !q.op.IsWrite() && h.Err != wire.OK && h.Err != wire.NoNode && h.Err != wire.NoWatcher {
			return fmt.Errorf("%v failed with %v", q.op, h.Err)
		}
	}
	return nil
}

// allAnswered reports whether the client is connected, and each of its requests has a reply.
func (w *wireChecker) allAnswered() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for c := range w.open {
		if len(c.pending)+c.pings > 0 {
			return false
		}
	}
	return len(w.open) > 0
}

// take returns the counts and the violations since its last call.
func (w *wireChecker) take() (wireCounts, []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	counts, violations := w.counts, w.violations
	w.counts, w.violations = wireCounts{}, nil
	return counts, violations
}

func TestWireChecker_DetectsEachViolation(t *testing.T) {
	get, set := sentRequest{1, wire.OpGetData}, sentRequest{2, wire.OpSetData}
	for name, c := range map[string]struct {
		conn  checkedConn
		reply wire.ReplyHeader
		valid bool
	}{
		"a reply in order":      {checkedConn{pending: []sentRequest{get, set}}, wire.ReplyHeader{Xid: 1}, true},
		"a failed write":        {checkedConn{pending: []sentRequest{set}}, wire.ReplyHeader{Xid: 2, Err: wire.SystemError}, true},
		"a failed read":         {checkedConn{pending: []sentRequest{get}}, wire.ReplyHeader{Xid: 1, Err: wire.SystemError}, false},
		"a reply out of order":  {checkedConn{pending: []sentRequest{get, set}}, wire.ReplyHeader{Xid: 2}, false},
		"a second reply":        {checkedConn{}, wire.ReplyHeader{Xid: 1}, false},
		"an unsolicited ping":   {checkedConn{pending: []sentRequest{set}}, wire.ReplyHeader{Xid: wire.XidPing}, false},
		"a ping behind a write": {checkedConn{pending: []sentRequest{set}, pings: 1}, wire.ReplyHeader{Xid: wire.XidPing}, true},
	} {
		if err := c.conn.onReply(c.reply); (err == nil) != c.valid {
			t.Errorf("%s: violation = %v, want valid = %v", name, err, c.valid)
		}
	}
}
