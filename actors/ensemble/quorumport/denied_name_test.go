package quorumport

import (
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"path/filepath"
	"testing"

	"github.com/miekg/dns"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/resolver"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsstore"
	"troupe/wire"
)

// deniedNames returns a resolver whose name server denies every name. zk.test. has last been at 127.0.0.1.
func deniedNames(t *testing.T) *resolver.Resolver {
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = socket.Close() })
	deny := dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		_ = w.WriteMsg(new(dns.Msg).SetRcode(q, dns.RcodeNameError)) // the client may have given up
	})
	go func() { _ = (&dns.Server{PacketConn: socket, Handler: deny}).ActivateAndServe() }() // it ends with the socket
	names := resolver.New(resolver.Options{NameServer: socket.LocalAddr().String(), CacheStore: storedAnswers("host zk.test. 127.0.0.1")})
	t.Cleanup(names.Close)
	wait.Until(t, "the name is denied", func() bool {
		_, err := names.LookupHost(t.Context(), "zk.test.")
		return err != nil
	})
	return names
}

type storedAnswers string

func (s storedAnswers) Load() (string, error) { return string(s), nil }
func (storedAnswers) Save(string) error       { return nil }

func TestDeniedName_IsDialedAtItsLastAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	d := Dialer{Resolver: deniedNames(t)}
	c, err := d.Dial(wait.Context(t), Target{Address: "zk.test.:" + port})
	require.NoError(t, err)
	defer c.Close()
	for _, address := range []string{"zk.test.:0", "other.test.:" + port} {
		if _, err := d.Dial(wait.Context(t), Target{Address: address}); !errors.As(err, new(*net.DNSError)) {
			t.Errorf("dial %s: got %v, want the name's error", address, err)
		}
	}
}

func TestDeniedName_IsRecognizedByItsLastAddress(t *testing.T) {
	p := &Port{done: t.Context(), o: Options{Bind: "zk.test.:1", Resolver: deniedNames(t),
		PeerAddresses: func() map[wire.ServerID]string { return map[wire.ServerID]string{2: "zk.test.:1"} }}}
	p.memberHosts.port = p
	if !p.memberHosts.isMemberIP(netip.MustParseAddr("127.0.0.1"), true) {
		t.Error("a connection from the last address is not a member's")
	}
	if got := p.lastKnownBind(); len(got) != 1 || got[0] != "127.0.0.1:1" {
		t.Errorf("a restarted server listens on %v, want its last address", got)
	}

	dir, ca := t.TempDir(), certtest.NewCA(t, "ca")
	certtest.Write(t, dir, map[string][]byte{"own.pem": ca.Issue(t, certtest.NamedTemplate("own", "127.0.0.1")).PEM(t), "ca.pem": ca.CertificatePEM()})
	stores, err := tlsstore.Open(tlsstore.Store{Path: filepath.Join(dir, "own.pem")}, tlsstore.Store{Path: filepath.Join(dir, "ca.pem")})
	require.NoError(t, err)
	p.o.Security = AuthByCertificates(stores)
	caller := Inbound{port: p, certificate: &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}}
	require.NoError(t, caller.VerifyHostname("zk.test.:1"))
}
