//go:build integration

package actors

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/wire"
)

// testTimeout limits every wait in these tests.
const testTimeout = time.Minute

// shortTimeout is for tests that wait until a timeout expires, while their healthy clients must not time out. A client
// pings three times within it, so a stall of a third of it is harmless.
const shortTimeout = 9 * time.Second

// startWith starts a server on a given disk, and also returns its metrics.
func startWith(t *testing.T, cfg *config.Config, disk persistence.Options) (*Server, *metrics.Registry) {
	t.Helper()
	var registry *metrics.Registry
	s := launch(t, cfg, Options{Log: watchedLog(t), Persistence: disk,
		Words: func(_ *config.Config, r *metrics.Registry) session.FourLetterWords { registry = r; return statsWord{} }})
	return s, registry
}

// rawClient is a client that can send arbitrary bytes.
type rawClient struct {
	*testing.T
	*net.TCPConn
	in *bufio.Reader
}

func dialRaw(t *testing.T, s *Server) *rawClient {
	t.Helper()
	c, err := net.Dial("tcp", s.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if err := c.SetDeadline(time.Now().Add(testTimeout)); err != nil {
		t.Fatal(err)
	}
	return &rawClient{t, c.(*net.TCPConn), bufio.NewReader(c)}
}

// send writes bytes, and resets the read deadline.
func (r *rawClient) send(b []byte) {
	r.Helper()
	if err := r.SetDeadline(time.Now().Add(testTimeout)); err != nil {
		r.Fatal(err)
	}
	if _, err := r.TCPConn.Write(b); err != nil {
		r.Fatal(err)
	}
}

// frame reads one frame; nil when the server has closed.
func (r *rawClient) frame() []byte {
	r.Helper()
	var size [4]byte
	if _, err := io.ReadFull(r.in, size[:]); err != nil {
		if isClosed(err) {
			return nil
		}
		r.Fatal(err)
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(r.in, b); err != nil {
		r.Fatalf("in the middle of a frame: %v", err)
	}
	return b
}

func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// wantClosed checks that the server closes the connection without sending more.
func (r *rawClient) wantClosed(what string) {
	r.Helper()
	if b := r.frame(); b != nil {
		r.Errorf("%s: got an unexpected frame of %d bytes: %x", what, len(b), b)
	}
}

func connectBytes(q wire.ConnectRequest) []byte {
	var e wire.Encoder
	e.ConnectRequestFrame(&q)
	return e.Bytes()
}

func requestBytes(xid wire.Xid, q wire.Request) []byte {
	var e wire.Encoder
	e.RequestFrame(xid, q)
	return e.Bytes()
}

// readConnectResponse reads the reply to a connect request, or returns nil if the connection is closed.
func (r *rawClient) readConnectResponse() *wire.ConnectResponse {
	r.Helper()
	b := r.frame()
	if b == nil {
		return nil
	}
	h, err := wire.DecodeConnectResponse(b)
	if err != nil {
		r.Fatal(err)
	}
	return h
}

// handshake opens a session.
func (r *rawClient) handshake() *wire.ConnectResponse {
	r.Helper()
	r.send(connectBytes(wire.ConnectRequest{Timeout: 60_000, Password: make([]byte, 16)}))
	h := r.readConnectResponse()
	if h == nil || h.Session == 0 {
		r.Fatalf("got connect response %+v, want a session", h)
	}
	return h
}

// openSession opens a session with a timeout of a minute. It retries, since a member reports its role just before it
// accepts clients.
func openSession(t *testing.T, s *Server) *rawClient {
	t.Helper()
	var r *rawClient
	wait.Until(t, "the server serves clients", func() bool {
		r = dialRaw(t, s)
		r.send(connectBytes(wire.ConnectRequest{Timeout: 60_000, Password: make([]byte, 16)}))
		h := r.readConnectResponse()
		return h != nil && h.Session != 0 && h.Timeout == 60_000
	})
	return r
}

// reply reads a reply's header, and leaves the body to be decoded.
func (r *rawClient) reply() (wire.ReplyHeader, *wire.Decoder) {
	r.Helper()
	b := r.frame()
	if b == nil {
		r.Fatal("closed instead of a reply")
	}
	d := wire.NewDecoder(b)
	h := d.ReplyHeader()
	if d.Err() != nil {
		r.Fatal(d.Err())
	}
	return h, d
}

// skip reads a reply's header, discards the body, and returns the body's length.
func (r *rawClient) skip() (wire.ReplyHeader, int) {
	r.Helper()
	b := make([]byte, 4+wire.ReplyHeaderSize)
	if _, err := io.ReadFull(r.in, b); err != nil {
		r.Fatal(err)
	}
	n := int(binary.BigEndian.Uint32(b)) - wire.ReplyHeaderSize
	if _, err := r.in.Discard(n); err != nil {
		r.Fatal(err)
	}
	return wire.NewDecoder(b[4:]).ReplyHeader(), n
}

// ask sends a request, and fails unless the reply has the wanted error code.
func (r *rawClient) ask(xid wire.Xid, q wire.Request, want wire.ErrorCode) wire.ReplyHeader {
	r.Helper()
	r.send(requestBytes(xid, q))
	h, _ := r.reply()
	if h.Xid != xid || h.Err != want {
		r.Fatalf("%v: %+v, want %v", q.Op(), h, want)
	}
	return h
}

func rawCreate(path string, data []byte) *wire.Create {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: data, ACL: wire.OpenACL}
}

// statsWord answers the test-only four-letter word "figs" with the tree's statistics.
type statsWord struct{}

func (statsWord) NeedsTreeStats(word string) (bool, responder.Lists) { return word == "figs", 0 }

func (statsWord) AuditCommand(_, _ string) {}

func (statsWord) Lookup(string) (bool, bool) { return true, true }

func (statsWord) Answer(word string, _ []byte, d *responder.TreeStats) []byte {
	if word != "figs" {
		return nil
	}
	return fmt.Appendf(nil, "%d nodes, %d ephemerals, %d sessions, %d bytes, zxid %v, digest %x", d.Nodes, d.Ephemerals, d.Sessions,
		d.DataSize, d.AppliedZxid, d.Digest)
}

func treeStats(t *testing.T, s *Server) string {
	t.Helper()
	r := dialRaw(t, s)
	r.send([]byte("figs"))
	b, err := io.ReadAll(r.in)
	if err != nil || len(b) == 0 {
		t.Fatalf("answer = %q, %v, want statistics", b, err)
	}
	return string(b)
}
