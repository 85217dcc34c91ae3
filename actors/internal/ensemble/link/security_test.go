package link

import (
	"crypto/tls"
	"crypto/x509"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/ensemble/quorumport"
	"troupe/actors/internal/actortest/deadport"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsstore"
	"troupe/wire"
)

// The tests use only two secrets, since key derivation is slow by design.
const aSecret, anotherSecret = "correct horse battery staple", "open sesame"

// deriving is held while a key is derived, so that parallel tests do not derive the same one.
var deriving sync.Mutex

func secret(t testing.TB, s string) quorumport.Security {
	t.Helper()
	deriving.Lock()
	defer deriving.Unlock()
	security, err := quorumport.AuthBySecret([]byte(s))
	if err != nil {
		t.Fatal(err)
	}
	return security
}

// authority is a test CA.
type authority struct {
	t   testing.TB
	dir string
	ca  *certtest.Identity
}

func newAuthority(t testing.TB) *authority {
	return &authority{t: t, dir: t.TempDir(), ca: certtest.NewCA(t, "ca")}
}

// server returns the Security of a server whose certificate is valid for an IP address.
func (a *authority) server(name, ip string) quorumport.Security {
	a.t.Helper()
	template := certtest.NamedTemplate(name, ip)
	template.ExtKeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	certtest.Write(a.t, a.dir, map[string][]byte{name + ".pem": a.ca.Issue(a.t, template).PEM(a.t), "ca.pem": a.ca.CertificatePEM()})
	own, err := tlsstore.Open(tlsstore.Store{Path: filepath.Join(a.dir, name+".pem")}, tlsstore.Store{Path: filepath.Join(a.dir, "ca.pem")})
	if err != nil {
		a.t.Fatal(err)
	}
	return quorumport.AuthByCertificates(own)
}

func TestSecurity_PeersWithMatchingCredentialsConnect(t *testing.T) {
	t.Parallel()
	ca := newAuthority(t)
	for name, of := range map[string][2]quorumport.Security{
		"secret":      {secret(t, aSecret), secret(t, aSecret)},
		"PEM":         {ca.server("one", "127.0.0.1"), ca.server("two", "127.0.0.1")},
		"PEM, any":    {ca.server("three", "10.0.0.3").SkipHostnameVerification(), ca.server("four", "10.0.0.4").SkipHostnameVerification()},
		"PEM, shared": {ca.server("five", "127.0.0.1"), ca.server("five", "127.0.0.1")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newTestNetwork()
			a := f.start(t, 1, []wire.ServerID{2}, setup{security: of[0]})
			b := f.start(t, 2, []wire.ServerID{1}, setup{security: of[1]})
			awaitLinkUp(t, a, b)
			exchange(t, a, b)
			if strings.Contains(a.log.String(), `"warn"`) && strings.Contains(a.log.String(), "not encrypted") {
				t.Errorf("got a warning about missing encryption, want none:\n%s", a.log.String())
			}
		})
	}
}

// TestSecurity_MismatchedCredentialsDoNotLink: two servers with different secrets or certificates get no link. Both logs
// name the peer and say what to compare, in a few lines at most.
func TestSecurity_MismatchedCredentialsDoNotLink(t *testing.T) {
	t.Parallel()
	ca, other := newAuthority(t), newAuthority(t)
	for name, c := range map[string]struct {
		a, b     quorumport.Security
		inA, inB []string // words that the log of each server must contain
	}{
		"two secrets": {secret(t, aSecret), secret(t, anotherSecret), []string{"secrets"}, []string{"secrets"}},
		"secret and none": {secret(t, aSecret), quorumport.AuthByAddress(), []string{"does not use TLS"},
			[]string{"peer uses TLS", "this server has neither"}},
		"PEM and none":    {ca.server("one", "127.0.0.1"), quorumport.AuthByAddress(), []string{"does not use TLS"}, []string{"peer uses TLS"}},
		"PEM and secret":  {ca.server("two", "127.0.0.1"), secret(t, aSecret), []string{"the CAs"}, []string{"secrets"}},
		"two authorities": {ca.server("three", "127.0.0.1"), other.server("three", "127.0.0.1"), []string{"the CAs"}, []string{"the CAs"}},
		"another host's name": {ca.server("four", "127.0.0.1"), ca.server("five", "10.0.0.7"), []string{"not valid for its host"},
			[]string{"host names", "compare"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newTestNetwork()
			a := f.listen(t, 1, []wire.ServerID{2}, setup{security: c.a})
			b := f.listen(t, 2, []wire.ServerID{1}, setup{security: c.b})
			a.publish()
			b.publish()
			a.link(2, setup{})
			b.link(1, setup{})
			a.log.has(t, append(c.inA, `"warn"`, `"from":"127.0.0.1`, "address of server 2")...)
			b.log.has(t, append(c.inB, `"warn"`, `"from":"127.0.0.1`, "address of server 1")...)
			a.log.has(t, `"peer":2`, `"address":"127.0.0.1:`, "cannot be reached")
			// The line says either that the peer is unreachable, or that it refuses this server.
			b.log.has(t, `"peer":1`, `"address":"127.0.0.1:`, "server")
			wait.Until(t, "many attempts", func() bool {
				return a.net.Counters().DialFailures.Load() > 3 && b.net.port.Stats().Rejected > 3
			})
			for _, s := range []*testServer{a, b} {
				if log := s.log.String(); strings.Contains(log, "link up") || strings.Count(log, "\n") > 8 {
					t.Errorf("want no link and at most 8 log lines, got:\n%s", log)
				}
			}
		})
	}
}

// TestSecurity_RefusesClientsWithoutTheSecret: a client that lacks the quorum secret is refused, with or without TLS.
func TestSecurity_RefusesClientsWithoutTheSecret(t *testing.T) {
	t.Parallel()
	foreign := certtest.SelfSigned(t, certtest.NamedTemplate("foreign", "127.0.0.1")).TLS()
	_, a, b := pair(t, setup{security: secret(t, aSecret)})
	for name, how := range map[string]*tls.Config{
		"plain":               nil,
		"no certificate":      {InsecureSkipVerify: true},
		"TLS 1.2":             {InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12, Certificates: foreign},
		"its own certificate": {InsecureSkipVerify: true, Certificates: foreign},
	} {
		t.Run(name, func(t *testing.T) {
			before := a.net.port.Stats().Rejected
			x := openStream(t, a)
			if how != nil {
				x.conn = tls.Client(x.conn, how)
			}
			if st := x.refused(connectRequest(), framed(validHello(), nil)); strings.Contains(st.Message(), "in use") {
				t.Error("the Hello of an unauthenticated client reached the link actor")
			}
			wait.Until(t, "the connection is counted", func() bool { return a.net.port.Stats().Rejected > before })
			exchange(t, a, b)
		})
	}
}

// TestSecurity_TheSecretIsNeverSent: the bytes on the connection contain neither the secret nor the text of
// a message.
func TestSecurity_TheSecretIsNeverSent(t *testing.T) {
	t.Parallel()
	spy := &wiretap{}
	f := newTestNetwork()
	o := setup{security: secret(t, aSecret), change: func(o *NetworkOptions) { o.Dial = spy.dialer(o.Dial) }}
	a, b := f.start(t, 1, []wire.ServerID{2}, o), f.start(t, 2, []wire.ServerID{1}, o)
	awaitLinkUp(t, a, b)
	a.send(2, one([]byte("a telling message")))
	receive(t, "the message", b.links[1].got)
	if s := spy.String(); len(s) < 1000 || strings.Contains(s, aSecret) || strings.Contains(s, "telling") {
		t.Errorf("captured %d bytes; want at least 1000, without the secret or the plaintext", len(s))
	}
}

// TestSecurity_IdentifiesPeersByCurrentAddress: a connection is attributed to a member if it comes from that member's
// current address.
func TestSecurity_IdentifiesPeersByCurrentAddress(t *testing.T) {
	t.Parallel()
	f := newTestNetwork()
	f.setAddress(2, deadport.Closed(t))
	f.setAddress(3, "192.0.2.7:1")
	a := f.listen(t, 1, []wire.ServerID{2, 3}, setup{}) // start no links, so that nothing is sent to these addresses
	unlisted := func() bool {
		c := raw(t, a)
		defer c.Close()
		wait.Until(t, "the connection is counted", func() bool { return a.net.port.Stats().FromUnknownHosts+a.net.port.Stats().FromMembers > 0 })
		unknown := a.net.port.Stats().FromUnknownHosts > 0
		_ = c.Close()
		wait.Until(t, "its end is noticed", func() bool { return a.net.port.Stats().FromUnknownHosts+a.net.port.Stats().FromMembers == 0 })
		return unknown
	}
	if unlisted() {
		t.Error("a connection from the address of server 2 counts as one from an unknown host")
	}
	f.setAddress(2, "192.0.2.8:1")
	wait.Until(t, "connections from its former address count as a stranger's", unlisted)
}
