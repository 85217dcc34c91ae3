package peerrpc

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/ensemble/resolver"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsstore"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// testServer is a quorum port that answers all requests. Server 1 and server 2 are each other's only peer.
type testServer struct {
	*Endpoint
	port        *quorumport.Port
	peerAddress atomic.Value
	isolated    atomic.Bool
	accepted    atomic.Int64
	// closesAtOnce makes the server close each connection after one response, as release 0.7.0 does.
	closesAtOnce atomic.Bool
}

func (s *testServer) Address(wire.ServerID) string   { return s.peerAddress.Load().(string) }
func (s *testServer) IsIsolated() bool               { return s.isolated.Load() }
func (s *testServer) IsMember(id wire.ServerID) bool { return id == 1 || id == 2 }
func (s *testServer) BackupRefusal(bool) string      { return "" }
func (s *testServer) ServeBackup(net.Conn)           {}

func (s *testServer) ServeRelayed(context.Context, peermsg.AdminRequest) peermsg.AdminResponse {
	return peermsg.AdminResponse{Status: http.StatusOK, Body: []byte("body")}
}

func (s *testServer) hello() *peermsg.Hello {
	return &peermsg.Hello{Server: s.self, ProcessID: 11 * uint64(s.self), Nonce: 111 * uint64(s.self), SplitBrainInfo: new(peermsg.SplitBrainInfo)}
}

func (s *testServer) serve(conn *quorumport.Inbound) {
	s.accepted.Add(1)
	if !s.closesAtOnce.Load() {
		s.Serve(conn)
		return
	}
	defer conn.Drop()
	if c, err := s.readCall(conn); err == nil {
		c.dispatch()
	}
}

func startServer(t *testing.T, id wire.ServerID, host string, security quorumport.Security) *testServer {
	t.Helper()
	names := resolver.New(resolver.Options{})
	t.Cleanup(names.Close)
	s := new(testServer)
	s.Endpoint = NewEndpoint(id, quorumport.Dialer{Security: security, Resolver: names, LocalAddress: host}, s, zerolog.Nop())
	process := s.hello().ProcessID
	s.handlers = Handlers{
		Admin:          s,
		SideConnection: func(net.Conn, peermsg.SideConnection) {},
		Migration:      func() peermsg.Migration { return peermsg.Migration{Server: id, Phase: peermsg.MigrationFollowing} },
		Credentials:    func(netip.Addr, map[string][]byte) map[string][]byte { return map[string][]byte{"users": {2}} },
		Usage:          func() json.RawMessage { return []byte("{}") },
		Health:         func() peermsg.Health { return peermsg.Health{Server: id} },
		Probe: func(Caller) peermsg.NodeInfo {
			return peermsg.NodeInfo{ProcessID: process, SplitBrainInfo: &peermsg.SplitBrainInfo{Server: id, Serving: true}}
		},
		Discovery: func(context.Context, Caller) peermsg.NodeInfo {
			return peermsg.NodeInfo{ProcessID: process, IsMember: true}
		},
	}
	var err error
	s.port, err = quorumport.Listen(quorumport.Options{Self: id, Bind: host + ":0", Security: security, Resolver: names, HandshakeTimeout: time.Hour,
		PeerAddresses: func() map[wire.ServerID]string { return map[wire.ServerID]string{3 - id: s.Address(3 - id)} }})
	require.NoError(t, err)
	t.Cleanup(s.port.Close)
	t.Cleanup(func() { s.LinkDown(3 - id) })
	s.port.Serve((*quorumport.Inbound).Drop, s.serve)
	return s
}

// linkedPair starts both servers at one IP address.
func linkedPair(t *testing.T, host string, security quorumport.Security) (caller, callee *testServer) {
	t.Helper()
	caller = startServer(t, 1, host, security)
	callee = startServer(t, 2, host, security)
	caller.peerAddress.Store(callee.port.Addr().String())
	callee.peerAddress.Store(caller.port.Addr().String())
	caller.LinkUp(callee.hello())
	callee.LinkUp(caller.hello())
	return caller, callee
}

func secret(t *testing.T, text string) quorumport.Security {
	t.Helper()
	security, err := quorumport.AuthBySecret([]byte(text))
	require.NoError(t, err)
	return security
}

// certificate returns quorum TLS with a new self-signed certificate.
func certificate(t *testing.T) quorumport.Security {
	t.Helper()
	store := tlsstore.Store{Path: filepath.Join(t.TempDir(), "store.pem")}
	require.NoError(t, os.WriteFile(store.Path, certtest.NewCA(t, "server").PEM(t), 0o600))
	own, err := tlsstore.Open(store, store)
	require.NoError(t, err)
	return quorumport.AuthByCertificates(own).SkipHostnameVerification()
}

// The arguments of the requests in testdata.
var (
	aQuery         = peermsg.NodeInfo{ProcessID: 11, SplitBrainInfo: &peermsg.SplitBrainInfo{Server: wire.Nobody}}
	someQuestions  = map[string][]byte{"users": {1}}
	aTicket        = peermsg.AdminTicket{Token: "token", From: 1, To: 2}
	anAdminRequest = peermsg.AdminRequest{Method: "GET", URL: "/x"}
)

// senders has, for each kind, a function that sends a request to server 2, and reports whether it was granted.
var senders = map[string]func(context.Context, *testServer) bool{
	"admin offer": func(ctx context.Context, s *testServer) bool {
		response, err := s.offerAdminRequest(ctx, quorumport.Target{Address: s.Address(2)}, aTicket)
		return err == nil && string(response.Body) == "body"
	},
	"admin claim": func(ctx context.Context, s *testServer) bool {
		request, err := s.claimAdminRequest(ctx, aTicket)
		return err == nil && request.URL == anAdminRequest.URL
	},
	"backup tunnel": func(ctx context.Context, s *testServer) bool {
		c, err := s.OpenBackupTunnel(ctx, s.Address(2), time.Minute)
		return err == nil && c.Close() == nil
	},
	"side connection": func(ctx context.Context, s *testServer) bool {
		c, err := s.OpenSideConnection(ctx, 2, peermsg.SideConnection{Purpose: peermsg.PurposeBypass, Server: 1, Nonce: 111}, time.Minute)
		return err == nil && c.Close() == nil
	},
	"migration": func(ctx context.Context, s *testServer) bool {
		m, err := s.Migration(ctx, s.Address(2))
		return err == nil && m != nil
	},
	"credentials": func(ctx context.Context, s *testServer) bool {
		answers, err := s.Credentials(ctx, 2, someQuestions)
		return err == nil && answers != nil
	},
	"usage": func(ctx context.Context, s *testServer) bool {
		usage, err := s.Usage(ctx, 2)
		return err == nil && usage != nil
	},
	"health": func(ctx context.Context, s *testServer) bool {
		h, err := s.Health(ctx, s.Address(2))
		return err == nil && h != nil
	},
	"probe": func(ctx context.Context, s *testServer) bool {
		info, err := s.Probe(ctx, s.Address(2), peermsg.NodeInfo{ProcessID: 11, SplitBrainInfo: &peermsg.SplitBrainInfo{Server: 1}})
		return err == nil && info.SplitBrainInfo.Serving
	},
	"query": func(ctx context.Context, s *testServer) bool {
		info, err := s.Query(ctx, 2, aQuery, false)
		return err == nil && info.SplitBrainInfo.Serving
	},
	"discovery": func(ctx context.Context, s *testServer) bool {
		info, err := s.Discover(ctx, s.Address(2), peermsg.NodeInfo{ProcessID: 11, Request: peermsg.RequestJoin})
		return err == nil && info.IsMember
	},
}

func (s *testServer) isGranted(t *testing.T, kind string) bool {
	t.Helper()
	if senders[kind] == nil {
		t.Fatalf("senders lacks the kind %q", kind)
	}
	return senders[kind](t.Context(), s)
}

func offerTicket(servers ...*testServer) {
	for _, s := range servers {
		s.offered.Store(aTicket, &anAdminRequest)
	}
}
