//go:build integration

package logins_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
)

// secured is a server that requires client certificates, and the directory with its stores.
type secured struct {
	*servers.Server
	dir string
}

// store overwrites a key store in place, as an operator's cp would.
func (s *secured) store(t *testing.T, name string, data []byte) {
	t.Helper()
	certtest.Write(t, s.dir, map[string][]byte{name: data})
}

// awaitLog waits until a text appears in the server's log the given number of times.
func (s *secured) awaitLog(t *testing.T, what string, times int) {
	t.Helper()
	awaitLog(t, s.Server, what, times, func() { _, _ = s.dial(t, nil, nil) })
}

// connect connects a client that trusts one CA. serial is the serial number of the server's certificate.
func (s *secured) connect(t *testing.T, trust, own *certtest.Identity) (c *client.Conn, serial string, err error) {
	t.Helper()
	settings := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	if trust != nil {
		settings.RootCAs.AddCert(trust.Certificate)
	}
	if own != nil {
		settings.Certificates = []tls.Certificate{{Certificate: [][]byte{own.Certificate.Raw}, PrivateKey: own.Key}}
	}
	settings.VerifyConnection = func(cs tls.ConnectionState) error {
		serial = cs.PeerCertificates[0].SerialNumber.String()
		return nil
	}
	c, err = client.Dial(t.Context(),
		client.Options{Servers: []string{s.Addr}, SessionTimeout: 20 * time.Second, ConnectTimeout: 20 * time.Second, TLS: client.SameTLS(settings)})
	return c, serial, err
}

func (s *secured) dial(t *testing.T, trust, own *certtest.Identity) (serial string, err error) {
	t.Helper()
	c, serial, err := s.connect(t, trust, own)
	if err == nil {
		c.Abandon()
	}
	return serial, err
}

// TestReload_ReplacesCertificatesWithoutDisconnecting: a running server loads new certificates and a new trust store.
// It ignores a damaged or half-written file, and connected clients stay connected until their CA is removed.
func TestReload_ReplacesCertificatesWithoutDisconnecting(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "reload_refused")
	if testing.Short() {
		t.Skip("starts a server")
	}
	t.Parallel()
	dir, old, next := t.TempDir(), certtest.NewCA(t, "old"), certtest.NewCA(t, "new")
	first, second := old.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")), old.Issue(t, certtest.NamedTemplate("server", "127.0.0.1"))
	oldClient, newClient := old.Issue(t, certtest.NamedTemplate("one")), next.Issue(t, certtest.NamedTemplate("two"))
	certtest.Write(t, dir, map[string][]byte{"key.pem": first.PEM(t), "trust.pem": old.CertificatePEM()})
	s := &secured{start(t, servers.Troupe, "-Dzookeeper.client.portUnification=true", "-Dzookeeper.client.certReload=true",
		"-Dzookeeper.ssl.keyStore.location="+filepath.Join(dir, "key.pem"), "-Dzookeeper.ssl.trustStore.location="+filepath.Join(dir, "trust.pem")), dir}
	want := func(what string, trust, own *certtest.Identity, serial fmt.Stringer) {
		t.Helper()
		if got, err := s.dial(t, trust, own); err != nil || got != serial.String() {
			t.Errorf("%s: got certificate %s, error %v; want %s", what, got, err, serial.String())
		}
	}
	want("at the start", old, oldClient, first.Certificate.SerialNumber)
	stays, _, err := s.connect(t, old, oldClient)
	if err != nil {
		t.Fatal(err)
	}
	defer stays.Abandon()

	const failed, read = "certificates for clients could not be", "certificates for clients were"
	whole := second.PEM(t)
	s.store(t, "key.pem", whole[:len(whole)/2])
	s.awaitLog(t, failed, 1)
	want("half a file", old, oldClient, first.Certificate.SerialNumber)
	s.store(t, "key.pem", whole)
	s.awaitLog(t, read, 1)
	want("a new certificate", old, oldClient, second.Certificate.SerialNumber)

	if _, err := s.dial(t, old, newClient); err == nil {
		t.Error("a client with a certificate from an untrusted CA was accepted")
	}
	s.store(t, "trust.pem", nil)
	s.awaitLog(t, failed, 2)
	want("an empty trust store", old, oldClient, second.Certificate.SerialNumber)
	if _, err := stays.Exists(t.Context(), "/", false); err != nil {
		t.Errorf("the client that connected before the reloads fails: %v", err)
	}
	s.store(t, "trust.pem", next.CertificatePEM())
	s.awaitLog(t, read, 2)
	want("a new trust store", old, newClient, second.Certificate.SerialNumber)
	if _, err := s.dial(t, old, oldClient); err == nil {
		t.Error("a client with a certificate from the old CA was accepted")
	}
	s.awaitLog(t, "x509:CN=one", 1)
	if _, err := stays.Exists(t.Context(), "/", false); err == nil {
		t.Error("the client with a certificate from the old CA is still connected")
	}
}
