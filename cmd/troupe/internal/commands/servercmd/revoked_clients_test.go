//go:build integration

package servercmd

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// mutualTLS is a server whose client port requires certificates, and its connected clients by name.
type mutualTLS struct {
	*servers.Server
	t          *testing.T
	trustStore string
	config     *tls.Config // of a client, without its certificate
	clients    map[string]*client.Conn
}

func startMutualTLS(t *testing.T, cas []*certtest.Identity, lines ...string) *mutualTLS {
	dir := t.TempDir()
	m := &mutualTLS{t: t, trustStore: filepath.Join(dir, "trust.pem"), clients: make(map[string]*client.Conn),
		config: &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}}
	m.config.RootCAs.AddCert(cas[0].Certificate)
	certtest.Write(t, dir, map[string][]byte{"server.pem": cas[0].Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t)})
	writeTrustStore(t, m.trustStore, cas...)
	for i, line := range lines {
		lines[i] = strings.ReplaceAll(line, "DIR", dir)
	}
	m.Server = cmdtest.Foreground(t, append(lines, "client.portUnification=true",
		"ssl.keyStore.location="+filepath.Join(dir, "server.pem"), "ssl.trustStore.location="+m.trustStore)...)
	return m
}

func writeTrustStore(t *testing.T, path string, cas ...*certtest.Identity) {
	var all []byte
	for _, ca := range cas {
		all = append(all, ca.CertificatePEM()...)
	}
	cmdtest.WriteAtomically(t, path, string(all))
}

func (m *mutualTLS) configOf(own *certtest.Identity) *tls.Config {
	config := m.config.Clone()
	config.Certificates = own.TLS()
	return config
}

func (m *mutualTLS) connect(own *certtest.Identity) {
	o := cmdtest.OptionsOf(m.Addr)
	o.TLS = client.SameTLS(m.configOf(own))
	m.clients[own.Certificate.Subject.CommonName] = cmdtest.Dial(m.t, o)
}

// wantClosed checks that exactly the named clients cannot write.
func (m *mutualTLS) wantClosed(names ...string) {
	m.t.Helper()
	for name, c := range m.clients {
		if _, err := c.Set(wait.WithTimeout(m.t, cmdtest.Timeout), "/", nil, -1); slices.Contains(names, name) != (err != nil) {
			m.t.Fatalf("a write of %q: %v; want only %q closed", name, err, names)
		}
	}
}

func TestReload_ClosesOnlyTheConnectionsOfARemovedCA(t *testing.T) {
	t.Parallel()
	kept, first, second := certtest.NewCA(t, "kept"), certtest.NewCA(t, "first"), certtest.NewCA(t, "second")
	m := startMutualTLS(t, []*certtest.Identity{kept, first, second}, "client.certReload=true")
	m.connect(kept.Issue(t, certtest.NamedTemplate("bystander")))
	m.connect(first.Issue(t, certtest.NamedTemplate("one")))
	m.connect(second.Issue(t, certtest.NamedTemplate("two")))
	m.clients["plaintext"] = cmdtest.Dial(t, cmdtest.OptionsOf(m.Addr))
	shortLived := certtest.NamedTemplate("expired")
	shortLived.Expiry = time.Now().Add(6 * time.Second)
	m.connect(kept.Issue(t, shortLived))
	time.Sleep(time.Until(shortLived.Expiry.Add(time.Second)))

	writeTrustStore(t, m.trustStore, kept, second)
	cmdtest.Expect(t, 0, `closed 1 connection of "x509:CN=one"`, "reload", cmdtest.ConfigOf(m.Server))
	m.wantClosed("one")
	cmdtest.LogsAfter(t, m.Server, `x509:CN=two`, func() { writeTrustStore(t, m.trustStore, kept) }) // without a reload
	m.wantClosed("one", "two")
}

// crlServer publishes a CA's revocations. It is also an OCSP responder that is always down.
type crlServer struct {
	*httptest.Server
	ca  *certtest.Identity
	crl atomic.Pointer[[]byte] // nil during an outage
}

func startCRLServer(t *testing.T) *crlServer {
	s := &crlServer{ca: certtest.NewCA(t, "ca")}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if crl := s.crl.Load(); crl != nil && r.URL.Path == "/crl" {
			_, _ = w.Write(*crl) // the server reports a failed download
			return
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(s.Close)
	s.revoke(t, time.Hour)
	return s
}

// revoke publishes a CRL that a server accepts for the given time.
func (s *crlServer) revoke(t *testing.T, validFor time.Duration, revoked ...*certtest.Identity) time.Time {
	const allowedClockSkew = 15 * time.Minute
	until := time.Now().Add(validFor)
	s.crl.Store(new(s.ca.CRL(t, until.Add(-allowedClockSkew), revoked...)))
	return until
}

func (s *crlServer) issue(t *testing.T, name string) *certtest.Identity {
	template := certtest.NamedTemplate(name, "127.0.0.1")
	template.CRL = []string{s.URL + "/crl"}
	template.OCSP = []string{s.URL + "/ocsp"}
	return s.ca.Issue(t, template)
}

func TestRevocation_ClosesOnlyTheConnectionsOfRevokedCertificates(t *testing.T) {
	t.Parallel()
	crls := startCRLServer(t)
	m := startMutualTLS(t, []*certtest.Identity{crls.ca}, "ssl.crl=true", "ssl.ocsp=true")
	one, two := crls.issue(t, "one"), crls.issue(t, "two")
	m.connect(one)
	m.connect(two)
	m.connect(crls.issue(t, "bystander"))

	expiry := crls.revoke(t, 6*time.Second, one)
	cmdtest.Expect(t, 0, `closed 1 connection of "x509:CN=one"`, "reload", cmdtest.ConfigOf(m.Server))
	m.wantClosed("one")

	crls.crl.Store(nil)
	time.Sleep(time.Until(expiry))
	cmdtest.Expect(t, 0, "reloaded", "reload", cmdtest.ConfigOf(m.Server))
	o := cmdtest.OptionsOf(m.Addr)
	o.TLS = client.SameTLS(m.configOf(two))
	if _, err := client.Dial(t.Context(), o); err == nil {
		t.Fatal("a new connection is accepted, want the status of its certificate to be unknown")
	}
	m.wantClosed("one")

	cmdtest.LogsAfter(t, m.Server, `x509:CN=two`, func() { crls.revoke(t, time.Hour, one, two) }) // without a reload
	m.wantClosed("one", "two")
}

func TestReload_EndsTheAdminConnectionsOfARemovedCA(t *testing.T) {
	t.Parallel()
	kept, removed := certtest.NewCA(t, "kept"), certtest.NewCA(t, "removed")
	port := cmdtest.AdminPort(t)
	m := startMutualTLS(t, []*certtest.Identity{kept, removed}, port, "admin.forceHttps=true", "admin.needClientAuth=true",
		"ssl.quorum.keyStore.location=DIR/server.pem", "ssl.quorum.trustStore.location=DIR/trust.pem")
	callerOf := func(ca *certtest.Identity) func() error {
		caller := &http.Client{Transport: &http.Transport{TLSClientConfig: m.configOf(ca.Issue(t, certtest.NamedTemplate("operator")))}}
		t.Cleanup(caller.CloseIdleConnections)
		return func() error {
			response, err := caller.Get("https://127.0.0.1:" + strings.TrimPrefix(port, "admin.serverPort=") + "/commands/ruok")
			if err != nil {
				return err
			}
			_, err = io.Copy(io.Discard, response.Body) // so that the connection is kept
			return errors.Join(err, response.Body.Close())
		}
	}
	bystander, revoked := callerOf(kept), callerOf(removed)
	require.NoError(t, errors.Join(bystander(), revoked()))
	writeTrustStore(t, m.trustStore, kept)
	cmdtest.Expect(t, 0, "removed the CA", "reload", cmdtest.ConfigOf(m.Server))
	require.NoError(t, bystander())
	if revoked() == nil {
		t.Error("the caller with the removed CA got an answer on its open connection")
	}
}

// loginServer is a server that requires SASL, and a function that replaces its users besides super.
func loginServer(t *testing.T) (s *servers.Server, setUsers func(string)) {
	lines := cmdtest.JaasLines(t, "sessionRequireClientSASLAuth=true")
	s = cmdtest.Foreground(t, lines...)
	_, jaas, _ := strings.Cut(lines[0], "=")
	return s, func(users string) {
		cmdtest.WriteAtomically(t, jaas, `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_super="adminsecret" `+users+"; };")
		cmdtest.Expect(t, 0, "reloaded", "reload", cmdtest.ConfigOf(s))
	}
}

func resumptionOf(c *client.Conn, login func(string) (client.Login, error), timeout time.Duration) client.Options {
	o := cmdtest.OptionsOf(c.Server())
	o.Session, o.Password, o.SessionTimeout, o.Login = c.SessionID(), c.Password(), timeout, login
	return o
}

func TestRefusedLogins_DoNotKeepASessionAlive(t *testing.T) {
	t.Parallel()
	s, setUsers := loginServer(t)
	retrying := make(map[string]client.Options)
	for name, login := range map[string]func(string) (client.Login, error){"removed": client.PasswordLogin("bob", "bobsecret"), "anonymous": nil} {
		c := dialAs(t, s, "bob", "bobsecret")
		cmdtest.Create(t, c, "/"+name, wire.ModeEphemeral)
		retrying[name] = resumptionOf(c, login, 4*time.Second)
	}
	setUsers("")
	wait.NoError(t, func() (alive error) {
		for name, o := range retrying {
			c, err := client.Dial(t.Context(), o)
			if err == nil {
				_, err = c.Exists(t.Context(), "/", false)
				c.Abandon()
			}
			if !errors.Is(err, client.ErrSessionExpired) {
				alive = fmt.Errorf("the client %q gets %v, want its session to expire", name, err)
			}
		}
		return alive
	})
	children, _, err := dialAs(t, s, "super", "adminsecret").Children(t.Context(), "/", false)
	if err != nil || !slices.Equal(children, []string{"zookeeper"}) {
		t.Errorf("the root has %q, error %v; want no ephemeral znode", children, err)
	}
}

func TestRefusedLogins_CostNoSessionIfThePasswordComesBackInTime(t *testing.T) {
	t.Parallel()
	s, setUsers := loginServer(t)
	o := resumptionOf(dialAs(t, s, "bob", "bobsecret"), client.PasswordLogin("bob", "bobsecret"), cmdtest.LongSession)
	setUsers("")
	for range 2 {
		if _, err := client.Dial(t.Context(), o); !errors.Is(err, client.ErrLogin) {
			t.Fatalf("the removed user gets %v, want ErrLogin", err)
		}
	}
	setUsers(`user_bob="bobsecret"`)
	cmdtest.Dial(t, o)
}

// The client alone must see to this, since ZooKeeper's servers resume a session however often they have refused its client.
func TestRecipe_DoesNotResumeItsSessionWhileItsLoginIsRefused(t *testing.T) {
	t.Parallel()
	s, setUsers := loginServer(t)
	var logins atomic.Int64
	login := func(server string) (client.Login, error) {
		logins.Add(1)
		return client.PasswordLogin("bob", "bobsecret")(server)
	}
	ctx := wait.WithTimeout(t, cmdtest.Timeout)
	c, err := recipe.Connect(ctx, s.Addr, recipe.WithSessionTimeout(cmdtest.LongSession),
		recipe.WithClientOptions(client.Options{Login: login, ConnectTimeout: cmdtest.Timeout}))
	require.NoError(t, err)
	defer c.Close(ctx)
	before, err := c.Conn(ctx)
	require.NoError(t, err)

	setUsers("")
	wait.NoError(t, func() error {
		if n := logins.Load(); n < 4 {
			return fmt.Errorf("%d logins, want 4", n)
		}
		return nil
	})
	awaitMetric(t, s, "zk_revalidate_count\t1")
	setUsers(`user_bob="bobsecret"`)
	after, err := c.Conn(ctx)
	if err != nil || after.SessionID() != before.SessionID() {
		t.Fatalf("error %v, or another session; want the session %v again", err, before.SessionID())
	}
}
