package operator

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/admin/httpapi/local"
	"troupe/actors/config"
	"troupe/actors/security/certtest"
	"troupe/actors/security/sasl"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

var update = flag.Bool("update", false, "regenerate the access matrix in the manual")

// principal is a client, with the credentials that it presents to an endpoint.
type principal struct {
	auth        string // credentials for the client protocol; for the admin server, a space replaces the first colon
	certificate *tls.Certificate
}

// securitySetup is a column of the access matrix: a server with one security configuration, and the clients that are tried
// on it.
type securitySetup struct {
	name string
	*server
	principals [4]principal // anonymous, an unknown digest user, a known user, and a super user
	roots      *x509.CertPool
}

// cellText maps a pattern of which of the four test clients are allowed (y or n) to its description in the access
// matrix.
var cellText = map[string]string{"yyyy": "everybody", "nyyy": "everybody with a name", "nnyy": "users", "nnny": "super users", "nnnn": "nobody"}

// TestAccessMatrix_MatchesTheManual tries every endpoint under each security configuration, and compares the result with the access matrix in
// the manual. New admin commands and four-letter words are discovered automatically, and fail the test until the matrix
// is regenerated: go test ./bench/tests/operator -run TestAccessMatrix_MatchesTheManual -update
func TestAccessMatrix_MatchesTheManual(t *testing.T) {
	t.Parallel()
	columns := []*securitySetup{open(t), withHiddenZnode(t), closed(t), logins(t), certificates(t), withSnapshotsDisabled(t)}
	rows := newTable()
	for i, p := range columns {
		p.tryClients(t, rows, i)
		p.tryWords(t, rows, i)
		p.tryCommands(t, rows, i)
		p.tryConsole(t, rows, i)
		p.tryLocal(t, rows, i)
	}
	const file, begin = "../../../cmd/troupe/manual/access-control.md", "\n<!-- made by a test: access matrix -->\n"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, found := strings.Cut(string(text), begin)
	_, tail, more := strings.Cut(rest, "\n\n")
	if !found || !more {
		t.Fatalf("cannot find the access matrix in %s", file)
	}
	want := head + begin + rows.text(columns) + "\n" + tail
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(text) != want {
		t.Errorf("%s has an outdated access matrix; want:\n%s", file, rows.text(columns))
	}
}

// table has a cell for each endpoint and security configuration. Endpoints with equal rows share a line.
type table struct {
	endpoints []string
	cells     map[string][6]string
}

func newTable() *table { return &table{cells: map[string][6]string{}} }

func (t *table) set(endpoint string, column int, who string) {
	row, there := t.cells[endpoint]
	if !there {
		t.endpoints = append(t.endpoints, endpoint)
	}
	row[column] = who
	t.cells[endpoint] = row
}

func (t *table) text(columns []*securitySetup) string {
	var b strings.Builder
	b.WriteString("| endpoint |")
	for _, p := range columns {
		b.WriteString(" " + p.name + " |")
	}
	b.WriteString("\n|---|" + strings.Repeat("---|", len(columns)) + "\n")
	done := map[string]bool{}
	kind := func(endpoint string) string { return endpoint[:strings.IndexByte(endpoint, ':')] }
	for _, endpoint := range t.endpoints {
		if done[endpoint] {
			continue
		}
		var same []string
		for _, other := range t.endpoints {
			if kind(other) == kind(endpoint) && t.cells[other] == t.cells[endpoint] {
				same, done[other] = append(same, strings.TrimPrefix(other, kind(other)+": ")), true
			}
		}
		fmt.Fprintf(&b, "| %s: %s |", kind(endpoint), strings.Join(same, ", "))
		for _, who := range t.cells[endpoint] {
			b.WriteString(" " + who + " |")
		}
		b.WriteString("\n")
	}
	return b.String()
}

// allowed returns the text of a cell: which clients may use the endpoint.
func (p *securitySetup) allowed(t *testing.T, endpoint string, may func(principal) bool) string {
	t.Helper()
	got := ""
	for _, v := range p.principals {
		if may(v) {
			got += "y"
		} else {
			got += "n"
		}
	}
	if cellText[got] == "" {
		t.Errorf("%s, %s: the allowed clients are %s, want a pattern in cellText", p.name, endpoint, got)
	}
	return cellText[got]
}

const pathHidden, stored = "/hidden", "what a client has stored"

// createZnodes creates the test znodes of every security setup: one whose ACL names alice and, if hide is set, one that
// only she may read.
func (p *securitySetup) createZnodes(t *testing.T, alice wire.ID, hide bool) *client.Conn {
	t.Helper()
	c := p.dial(t, p.principals[3])
	acl := []wire.ACL{{Perms: wire.PermAll, ID: alice}, {Perms: wire.PermRead, ID: wire.ID{Scheme: "world", ID: "anyone"}}}
	for _, path := range []string{"/named", pathHidden} {
		if path == pathHidden && hide {
			acl = acl[:1]
		}
		if _, err := c.Create(t.Context(), path, []byte(stored), acl, wire.ModeEphemeral); err != nil {
			t.Fatal(err)
		}
		if _, _, err := c.Get(t.Context(), path, true); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

var (
	alicesDigest = wire.ID{Scheme: "digest", ID: "alice:V55/p2T0OpjQ+low3NVAH4aLvm0="} // digest of alice:pw
	byDigest     = [4]principal{{}, {auth: "digest:eve:x"}, {auth: "digest:alice:pw"}, {auth: "digest:super:test"}}
)

func withSuper(c *config.Config) { c.SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" }

func open(t *testing.T) *securitySetup {
	p := &securitySetup{name: "nothing is protected", server: start(t, 1, withSuper)[0], principals: byDigest}
	p.createZnodes(t, alicesDigest, false)
	return p
}

func withHiddenZnode(t *testing.T) *securitySetup {
	p := &securitySetup{name: "an ACL hides a znode", server: start(t, 1, withSuper)[0], principals: byDigest}
	p.createZnodes(t, alicesDigest, true)
	return p
}

func closed(t *testing.T) *securitySetup {
	p := &securitySetup{name: "the ACL of `/` names a user", server: start(t, 1, withSuper)[0], principals: byDigest}
	c := p.createZnodes(t, alicesDigest, true)
	if _, err := c.SetACL(t.Context(), "/", []wire.ACL{{Perms: wire.PermAll, ID: alicesDigest}}, -1); err != nil {
		t.Fatal(err)
	}
	return p
}

func withSnapshotsDisabled(t *testing.T) *securitySetup {
	p := &securitySetup{name: "`admin.snapshot.enabled=false`", server: start(t, 1, func(c *config.Config) {
		withSuper(c)
		c.Admin.Snapshot, c.Admin.Restore = false, false
	})[0], principals: byDigest}
	p.createZnodes(t, alicesDigest, false)
	return p
}

func logins(t *testing.T) *securitySetup {
	p := &securitySetup{name: "authentication is required", server: start(t, 1, func(c *config.Config) {
		l := &c.Secure.Login
		l.Users, l.SuperUsers, l.Required = map[string]sasl.Password{"alice": "pw", "super": "test"}, []string{"super"}, []string{"sasl"}
	})[0], principals: [4]principal{{}, {auth: "digest:eve:x"}, {auth: "sasl:alice:pw"}, {auth: "sasl:super:test"}}}
	p.createZnodes(t, wire.ID{Scheme: "sasl", ID: "alice"}, true)
	return p
}

func certificates(t *testing.T) *securitySetup {
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": ca.CertificatePEM()})
	of := func(name string) *tls.Certificate {
		i := ca.Issue(t, certtest.NamedTemplate(name))
		return &tls.Certificate{Certificate: [][]byte{i.Certificate.Raw}, PrivateKey: i.Key}
	}
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	key, trust := tlsstore.Store{Path: filepath.Join(dir, "key.pem")}, tlsstore.Store{Path: filepath.Join(dir, "ca.pem")}
	p := &securitySetup{name: "certificates are required", server: start(t, 1, func(c *config.Config) {
		c.Secure = config.Secure{Address: "127.0.0.1", Port: ports[0], Only: true, Settings: tlsserver.Settings{KeyStore: key, TrustStore: trust,
			ClientAuth: tls.RequireAndVerifyClientCert, DetectTimeout: 5 * time.Second, Handshakes: 1000, SuperUser: "CN=super"}}
		c.Admin.HTTPS = &tlsserver.HTTPS{Only: true, KeyStore: key, TrustStore: trust}
	})[0], principals: [4]principal{{}, {auth: "digest:eve:x"}, {certificate: of("alice")}, {certificate: of("super")}}}
	p.roots = x509.NewCertPool()
	p.roots.AddCert(ca.Certificate)
	p.createZnodes(t, wire.ID{Scheme: "x509", ID: "CN=alice"}, true)
	return p
}

// tls returns a client's TLS configuration, or nil if the server has no TLS.
func (p *securitySetup) tls(v principal) *tls.Config {
	if p.roots == nil {
		return nil
	}
	c := &tls.Config{RootCAs: p.roots, ServerName: "127.0.0.1"}
	if v.certificate != nil {
		c.Certificates = []tls.Certificate{*v.certificate}
	}
	return c
}

func (p *securitySetup) port() string {
	if at := p.SecureAddr(); at != nil {
		return at.String()
	}
	return p.Addr().String()
}

// connect connects to the client port, and authenticates.
func (p *securitySetup) connect(t *testing.T, v principal) (*client.Conn, error) {
	scheme, credential, _ := strings.Cut(v.auth, ":")
	o := client.Options{Servers: []string{p.port()}, SessionTimeout: 30 * time.Second, TLS: client.SameTLS(p.tls(v))}
	if user, password, _ := strings.Cut(credential, ":"); scheme == "sasl" {
		o.Login = func(string) (client.Login, error) { return sasl.NewDigestClient(user, sasl.Password(password)), nil }
	}
	c, err := client.Dial(t.Context(), o)
	if err == nil && scheme == "digest" {
		err = c.AddAuth(t.Context(), scheme, []byte(credential))
	}
	return c, err
}

func (p *securitySetup) dial(t *testing.T, v principal) *client.Conn {
	t.Helper()
	c, err := p.connect(t, v)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Abandon)
	return c
}

func (p *securitySetup) tryClients(t *testing.T, rows *table, column int) {
	for _, d := range []struct {
		endpoint string
		do       func(c *client.Conn) error
	}{
		{"clients: read an open znode", func(c *client.Conn) error { _, _, err := c.Get(t.Context(), "/named", false); return err }},
		{"clients: read a hidden znode", func(c *client.Conn) error { _, _, err := c.Get(t.Context(), pathHidden, false); return err }},
		{"clients: create znodes in `/`", func(c *client.Conn) error {
			_, err := c.Create(t.Context(), "/new", nil, wire.OpenACL, wire.ModeEphemeralSequential)
			return err
		}},
	} {
		rows.set(d.endpoint, column, p.allowed(t, d.endpoint, func(v principal) bool {
			c, err := p.connect(t, v)
			if c != nil {
				defer c.Abandon()
			}
			return err == nil && d.do(c) == nil
		}))
	}
}

func (p *securitySetup) tryWords(t *testing.T, rows *table, column int) {
	for _, word := range config.FourLetterWordNames() {
		rows.set("four-letter words: `"+word+"`", column, p.allowed(t, word, func(v principal) bool {
			conn, err := net.Dial("tcp", p.port())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if with := p.tls(v); with != nil {
				conn = tls.Client(conn, with)
			}
			// the server waits for the trace mask that follows stmk
			if _, err := io.WriteString(conn, word+strings.Repeat("x", 8*strings.Count(word, "stmk"))); err != nil {
				return false
			}
			answer, err := io.ReadAll(conn)
			return err == nil && len(answer) > 0 && !strings.Contains(string(answer), "not in the whitelist")
		}))
	}
}

// fetch sends a request to the admin server with v's credentials.
func (p *securitySetup) fetch(t *testing.T, v principal, method, path, body string, jar http.CookieJar) (status int, answer string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, p.url()+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if v.auth == "" && v.certificate == nil {
		v.auth = "ip"
	}
	r.Header.Set("Content-Type", "application/json")
	if jar == nil && v.auth != "" {
		r.Header.Set("Authorization", strings.Replace(v.auth, ":", " ", 1))
	}
	transport := &http.Transport{TLSClientConfig: p.tls(v)}
	defer transport.CloseIdleConnections()
	a, err := (&http.Client{Transport: transport, Jar: jar, Timeout: 30 * time.Second}).Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	if err != nil {
		t.Fatal(err)
	}
	if !p.facts.Config.Admin.Snapshot && (bytes.Contains(text, []byte(stored)) || bytes.Contains(text, base64.StdEncoding.AppendEncode(nil, []byte(stored)))) {
		t.Errorf("%s, %s exposes znode data: %s", p.name, path, text)
	}
	return a.StatusCode, string(text)
}

func (p *securitySetup) url() string {
	if p.roots != nil {
		return strings.Replace(p.commands, "http:", "https:", 1)
	}
	return p.commands
}

// arguments has the required parameters of admin commands. None of them changes anything, and authorization is checked
// before they are parsed.
var arguments = map[string]string{"znode": "?path=/", "transactions": "?from=1", "set_trace_mask": "?traceMask=0"}

func (p *securitySetup) tryCommands(t *testing.T, rows *table, column int) {
	_, page := p.fetch(t, principal{}, "GET", "/commands", "", nil)
	names := regexp.MustCompile(`/commands/(\w+)"`).FindAllStringSubmatch(page, -1)
	if len(names) < 30 {
		t.Fatalf("found only %d admin commands, want at least 30", len(names))
	}
	for _, name := range names {
		method, path := "GET", "/commands/"+name[1]+arguments[name[1]]
		if status, _ := p.fetch(t, principal{}, method, path, "", nil); status == http.StatusMethodNotAllowed {
			method = "POST"
		}
		paths := false // whether the response contains znode paths
		ask := func(v principal) bool {
			status, text := p.fetch(t, v, method, path, "{}", nil)
			paths = paths || strings.Contains(text, pathHidden+`"`) && name[1] != "znode"
			off := status == http.StatusServiceUnavailable && !p.facts.Config.Admin.Snapshot
			return status != http.StatusUnauthorized && status != http.StatusForbidden && !off
		}
		who := p.allowed(t, name[1], ask)
		if paths {
			who += ", and hidden paths " + p.allowed(t, name[1], func(v principal) bool {
				_, text := p.fetch(t, v, method, path, "{}", nil)
				return strings.Contains(text, pathHidden+`"`)
			})
			who = strings.TrimSuffix(who, ", and hidden paths everybody")
		}
		rows.set("admin commands: `"+name[1]+"`", column, who)
	}
	for _, word := range config.FourLetterWordNames() {
		rows.set("admin server, `/api/v1/commands/`: `"+word+"`", column, p.allowed(t, word, func(v principal) bool {
			status, _ := p.fetch(t, v, "GET", "/api/v1/commands/"+word, "", nil)
			return status == http.StatusOK
		}))
	}
	for _, path := range []string{"/livez", "/readyz", "/ready", "/health", "/metrics", "/debug/pprof/heap", "/debug/config"} {
		rows.set("admin server: `"+path+"`", column, p.allowed(t, path, func(v principal) bool {
			var status int
			wait.Until(t, "the server is well", func() bool { // a slow disk can make the server unready for a while
				status, _ = p.fetch(t, v, "GET", path, "", nil)
				return status != http.StatusServiceUnavailable
			})
			return status == http.StatusOK
		}))
	}
}

func (p *securitySetup) tryConsole(t *testing.T, rows *table, column int) {
	jars := map[principal]http.CookieJar{}
	for _, v := range p.principals {
		jar, err := cookiejar.New(nil)
		if err != nil {
			t.Fatal(err)
		}
		if parts := strings.Split(v.auth, ":"); len(parts) == 3 {
			p.fetch(t, v, "POST", "/console/login", fmt.Sprintf(`{"user":%q,"password":%q,"path":"/"}`, parts[1], parts[2]), jar)
		}
		jars[v] = jar
	}
	for _, d := range []struct{ endpoint, method, path, body string }{
		{"console: show a znode", "GET", "/console/znode?path=/named", ""},
		{"console: change a znode", "POST", "/console/znode", `{"do":"set","path":"/named","data":"eQ==","version":-1}`},
		{"console: preview an ACL", "POST", "/console/acl_preview", `{}`},
		{"console: list the largest subtrees", "GET", "/console/subtrees", ""},
	} {
		rows.set(d.endpoint, column, p.allowed(t, d.endpoint, func(v principal) bool {
			status, _ := p.fetch(t, v, d.method, d.path, d.body, jars[v])
			return status == http.StatusOK
		}))
	}
	for _, d := range []struct{ endpoint, path, body string }{
		{"console: list children", "/console/children", `{"parents":[{"path":"/"}]}`},
		{"console: search", "/console/search", `{"path":"/","text":"stored","by":"content"}`},
	} {
		rows.set(d.endpoint, column, p.allowed(t, d.endpoint, func(v principal) bool {
			status, text := p.fetch(t, v, "POST", d.path, d.body, jars[v])
			if status == http.StatusUnauthorized { // without a login, the page sends an Authorization header
				status, text = p.fetch(t, v, "POST", d.path, d.body, nil)
			}
			if strings.Contains(text, `"end":"failed"`) {
				t.Errorf("%s, %s: admitted, but %s", p.name, d.endpoint, text)
			}
			return status == http.StatusOK
		}))
	}
}

// tryLocal tries the local admin socket, which only the server's own user and root may use.
func (p *securitySetup) tryLocal(t *testing.T, rows *table, column int) {
	if err := p.admin.ListenUnixSocket(); err != nil {
		t.Fatal(err)
	}
	transport, err := local.NewTransport(t.Context(), p.facts.Config.DataDir, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	a, err := (&http.Client{Transport: transport}).Get("http://localhost/commands/snapshot")
	if err != nil {
		t.Fatal(err)
	}
	defer a.Body.Close()
	who := "nobody"
	if a.StatusCode == http.StatusOK {
		who = "the server's user and root"
	}
	rows.set("`troupe backup` on the server's machine: without credentials", column, who)
}
