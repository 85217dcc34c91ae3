//go:build integration

package operator

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/http/cookiejar"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
	"troupe/actors/security/authn"
	"troupe/actors/security/certtest"
	"troupe/actors/security/sasl"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

var alicesDigest = wire.ID{Scheme: "digest", ID: "alice:V55/p2T0OpjQ+low3NVAH4aLvm0="} // digest of alice:pw

func withSuper(c *config.Config) { c.SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" }

// protection is a server's security configuration.
type protection struct {
	name         string
	isInManual   bool // it is a column of the access matrix
	isInShortRun bool

	hidesZnode, rootNamesUsers bool
	requiredScheme             string
	requiresCertificate        bool
	needClientAuth             bool
	superUsersOnly             bool
	skipACL, disablesExports   bool
}

var protections = []protection{
	{name: "the defaults", isInManual: true, hidesZnode: true, superUsersOnly: true},
	{name: "SASL is required", isInManual: true, hidesZnode: true, requiredScheme: "sasl", superUsersOnly: true},
	{name: "certificates are required", isInManual: true, hidesZnode: true, requiresCertificate: true, superUsersOnly: true},
	{name: "`admin.snapshot.enabled=false`", isInManual: true, disablesExports: true, superUsersOnly: true},
	{name: "`admin.superUsersOnly=false`, and `/` is open", isInManual: true, hidesZnode: true},
	{name: "`admin.superUsersOnly=false`, and `/` names administrators", isInManual: true, hidesZnode: true, rootNamesUsers: true},

	{name: "nothing is protected"},
	{name: "SASL", hidesZnode: true, requiredScheme: "sasl"},
	{name: "certificates", hidesZnode: true, requiresCertificate: true},
	{name: "SASL, and nothing is hidden", requiredScheme: "sasl"},
	{name: "SASL and certificates", isInShortRun: true, hidesZnode: true, requiredScheme: "sasl", requiresCertificate: true},
	{name: "SASL, certificates and administrators", hidesZnode: true, rootNamesUsers: true, requiredScheme: "sasl", requiresCertificate: true},
	{name: "SASL and admin.needClientAuth", hidesZnode: true, requiredScheme: "sasl", needClientAuth: true},
	{name: "SASL and skipACL", hidesZnode: true, requiredScheme: "sasl", skipACL: true},
	{name: "digest is required", hidesZnode: true, requiredScheme: "digest"},
	{name: "x509 is required", hidesZnode: true, requiredScheme: "x509"},
	{name: "only super users, and nothing else", superUsersOnly: true},
	{name: "only super users, despite the root", isInShortRun: true, hidesZnode: true, rootNamesUsers: true, requiredScheme: "sasl", superUsersOnly: true},
	{name: "only super users, despite admin.needClientAuth", hidesZnode: true, needClientAuth: true, superUsersOnly: true},
}

// principal is a kind of caller.
type principal struct {
	name        string
	auth        string // scheme:user:password
	certificate string // the common name

	isUnknown, isSuperUser, isOwner bool
	isNamedInRoot                   bool // if protection.rootNamesUsers
}

var principals = []principal{
	{name: "an anonymous caller", isUnknown: true},
	{name: "an invented digest user", auth: "digest:eve:x", isUnknown: true},
	{name: "a digest user who may read the hidden znode", auth: "digest:alice:pw"},
	{name: "a SASL user", auth: "sasl:app:pw"},
	{name: "a certificate", certificate: "client"},
	{name: "a SASL user with a certificate", auth: "sasl:app:pw", certificate: "client"},
	{name: "a SASL user with a certificate who may read the hidden znode", auth: "sasl:billing:pw", certificate: "client"},
	{name: "a digest user in the root's ACL", auth: "digest:ops:pw", isNamedInRoot: true},
	{name: "a SASL super user", auth: "sasl:root:pw", isSuperUser: true},
	{name: "the digest super user", auth: "digest:super:test", isSuperUser: true},
	{name: "the server's OS user", isSuperUser: true, isOwner: true},
}

// The test's znodes. The names and values are searched for in every response. No name is at the top level, where metrics show it.
const (
	openParent, openName, openValue       = "/open", "name-for-clients", "value-for-clients"
	hiddenParent, hiddenName, hiddenValue = "/hidden", "name-for-readers", "value-for-readers"
	lockedParent                          = "/locked" // everybody may read it, but only the readers of hiddenParent may write
)

var anyone = wire.ID{Scheme: "world", ID: "anyone"}

// securedServer is a server with a protection. It has every kind of user, and accepts TLS on both ports.
type securedServer struct {
	protection
	*server
	ca        *certtest.Identity
	superUser *client.Conn
	rootACL   []wire.ACL
	acls      map[string][]wire.ACL // by parent
}

func startSecured(t *testing.T, p protection) *securedServer {
	s, dir := &securedServer{protection: p, ca: certtest.NewCA(t, "ca"), rootACL: wire.OpenACL}, t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.pem": s.ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": s.ca.CertificatePEM()})
	key, trust := tlsstore.Store{Path: filepath.Join(dir, "key.pem")}, tlsstore.Store{Path: filepath.Join(dir, "ca.pem")}
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	s.server = start(t, 1, func(c *config.Config) {
		c.Secure = config.Secure{Address: "127.0.0.1", Port: ports[0], Only: p.requiresCertificate,
			KeyStore: key, TrustStore: trust, ClientAuth: tls.RequireAndVerifyClientCert, DetectTimeout: time.Minute, Handshakes: 1000}
		withSuper(c)
		c.Secure.Login.Users = map[string]sasl.Password{"app": "pw", "billing": "pw", "root": "pw"}
		c.Secure.Login.SuperUsers = []string{"root"}
		c.Secure.Login.Required = strings.Fields(p.requiredScheme)
		c.SkipACL = p.skipACL
		c.Admin.HTTPS = &tlsserver.HTTPS{KeyStore: key, TrustStore: trust, NeedCert: p.needClientAuth}
		c.Admin.SuperUsersOnly = p.superUsersOnly
		c.Admin.Snapshot = !p.disablesExports
		c.Admin.Restore = !p.disablesExports
	})[0]
	go func() { // the server waits for room in this channel
		for {
			select {
			case <-s.adminEvents:
			case <-t.Context().Done():
				return
			}
		}
	}()
	require.NoError(t, s.admin.ListenUnixSocket())
	s.superUser, err = s.connect(t, principal{auth: "sasl:root:pw", certificate: "client"})
	require.NoError(t, err)
	t.Cleanup(s.superUser.Abandon)
	require.NoError(t, s.superUser.AddAuth(t.Context(), "digest", []byte("super:test"))) // so that it has every scheme
	s.createZnodes(t)
	return s
}

func (s *securedServer) createZnodes(t *testing.T) {
	ops, _ := new(authn.Settings).Authenticate("digest", []byte("ops:pw"))
	readers := []wire.ACL{{Perms: wire.PermAll, ID: alicesDigest}, {Perms: wire.PermAll, ID: wire.ID{Scheme: "sasl", ID: "billing"}}}
	locked := slices.Concat(readers, wire.ReadACL, []wire.ACL{{Perms: wire.PermRead, ID: ops[0]}})
	s.acls = map[string][]wire.ACL{openParent: wire.OpenACL, hiddenParent: locked, lockedParent: locked}
	if s.hidesZnode {
		s.acls[hiddenParent] = readers
	}
	for _, z := range []struct{ parent, name, value string }{{openParent, openName, openValue}, {hiddenParent, hiddenName, hiddenValue}, {lockedParent, "n", ""}} {
		_, err := s.superUser.Create(t.Context(), z.parent, []byte(z.value), s.acls[z.parent], wire.ModePersistent)
		require.NoError(t, err)
		child, err := s.superUser.Create(t.Context(), z.parent+"/"+z.name, []byte(z.value), s.acls[z.parent], wire.ModeEphemeral)
		require.NoError(t, err)
		_, _, err = s.superUser.Get(t.Context(), child, true)
		require.NoError(t, err)
	}
	if s.rootNamesUsers {
		s.rootACL = []wire.ACL{{Perms: wire.PermAll, ID: ops[0]}, {Perms: wire.PermAll &^ wire.PermAdmin, ID: anyone}}
		_, err := s.superUser.SetACL(t.Context(), "/", s.rootACL, -1)
		require.NoError(t, err)
	}
}

// clientPort returns where a principal connects, and its TLS configuration, which is nil for plaintext.
func (s *securedServer) clientPort(t *testing.T, v principal) (address string, _ *tls.Config) {
	if v.certificate == "" && !s.requiresCertificate {
		return s.Addr().String(), nil
	}
	c := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	c.RootCAs.AddCert(s.ca.Certificate)
	if v.certificate != "" {
		issued := s.ca.Issue(t, certtest.NamedTemplate(v.certificate))
		c.Certificates = []tls.Certificate{{Certificate: [][]byte{issued.Certificate.Raw}, PrivateKey: issued.Key}}
	}
	return s.SecureAddr().String(), c
}

// connect connects to the client port, and authenticates.
func (s *securedServer) connect(t *testing.T, v principal) (*client.Conn, error) {
	address, settings := s.clientPort(t, v)
	o := client.Options{Servers: []string{address}, SessionTimeout: 40 * time.Second, TLS: client.SameTLS(settings)}
	scheme, credential, _ := strings.Cut(v.auth, ":")
	if user, password, _ := strings.Cut(credential, ":"); scheme == "sasl" {
		o.Login = func(string) (client.Login, error) { return sasl.NewDigestClient(user, sasl.Password(password)), nil }
	}
	c, err := client.Dial(t.Context(), o)
	if err == nil && scheme == "digest" {
		err = c.AddAuth(t.Context(), scheme, []byte(credential))
	}
	return c, err
}

// clientRights is what a plain client has been able to do. It is the oracle for the admin server.
type clientRights struct {
	isAdmitted, readsHidden, writesLocked, changesRootACL bool
}

func (s *securedServer) tryAsClient(t *testing.T, v principal) clientRights {
	c, err := s.connect(t, v)
	if c != nil {
		defer c.Abandon()
	}
	if err != nil {
		return clientRights{}
	}
	if _, _, err := c.Get(t.Context(), openParent, false); err != nil {
		return clientRights{}
	}
	isAllowed := func(err error) bool {
		if err != nil && !errors.Is(err, wire.NoAuth) {
			t.Fatalf("%s, as a client: %v", v.name, err)
		}
		return err == nil
	}
	_, _, readErr := c.Get(t.Context(), hiddenParent, false)
	_, writeErr := c.Set(t.Context(), lockedParent, nil, -1)
	_, claimErr := c.SetACL(t.Context(), "/", s.rootACL, -1)
	return clientRights{isAdmitted: true, readsHidden: isAllowed(readErr), writesLocked: isAllowed(writeErr), changesRootACL: isAllowed(claimErr)}
}

// caller is a principal at the admin server of a securedServer.
type caller struct {
	principal
	clientRights
	isAdministrator bool

	url              string
	script, loggedIn *http.Client // the latter keeps cookies, and sends no Authorization header
	hasTriedLogin    bool
}

func (s *securedServer) newCaller(t *testing.T, v principal) *caller {
	c := &caller{principal: v, clientRights: s.tryAsClient(t, v), url: s.commands}
	c.isAdministrator = v.isSuperUser || v.isNamedInRoot && s.rootNamesUsers && !s.superUsersOnly
	if s.needClientAuth && v.certificate != "" && !c.isAdmitted { // an exception: the operator has declared that such a certificate counts
		c.clientRights = s.tryAsClient(t, principal{auth: "sasl:app:pw", certificate: v.certificate})
	}
	network := new(http.Transport)
	t.Cleanup(network.CloseIdleConnections)
	var transport http.RoundTripper = network
	var err error
	if v.certificate != "" {
		_, network.TLSClientConfig = s.clientPort(t, v)
		c.url = strings.Replace(c.url, "http:", "https:", 1)
	}
	if v.isOwner {
		transport, err = local.NewTransport(t.Context(), s.facts.Config.DataDir, time.Minute)
		require.NoError(t, err)
		c.url = "http://localhost"
	}
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	c.script = &http.Client{Transport: transport, Timeout: time.Minute}
	c.loggedIn = &http.Client{Transport: transport, Timeout: time.Minute, Jar: jar}
	return c
}
