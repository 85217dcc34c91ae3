//go:build integration

package operator

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

func (b *browser) logIn(user, password string) {
	b.t.Helper()
	b.click("#log-in")
	b.fill("#user", user)
	b.fill("#password", password)
	b.click("#dialog button.main")
	b.awaitUser(user)
}

func (b *browser) awaitUser(user string) {
	b.t.Helper()
	b.await(fmt.Sprintf("%s.textContent === %q", query("#user-name"), user))
}

// expectNowhere checks the hidden parts of the page and its fields, too.
func (b *browser) expectNowhere(text string) {
	b.t.Helper()
	if strings.Contains(b.run("document.body.outerHTML + [...document.querySelectorAll('input, textarea')].map((e) => e.value)"), text) {
		b.t.Errorf("the page still has %q:\n%s", text, b.run("document.body.innerText"))
	}
}

// proxyTo returns the URL of a reverse proxy, which keeps the Host header as a tunnel does.
func proxyTo(t *testing.T, target string, adjust func(*httputil.ReverseProxy)) string {
	u, err := url.Parse(target)
	require.NoError(t, err)
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(u)
		r.Out.Host = r.In.Host
	}}
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	adjust(proxy)
	s := httptest.NewServer(proxy)
	t.Cleanup(s.Close)
	return s.URL
}

func TestConsole_PageBelongsToOneLogin(t *testing.T) {
	servertest.SkipUnlessLong(t)
	ports, err := servers.ReserveFreePorts(1)
	require.NoError(t, err)
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	s, err := servers.Start(t.Context(), servers.ServerSpec{Kind: servers.Troupe, Binary: servertest.TroupeBinary(t), Dir: t.TempDir(),
		Config: []string{fmt.Sprint("admin.serverPort=", ports[0])}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Kill()) })
	for path, credential := range map[string]string{"/vault": "alice:pw", "/bobs": "bob:pw", "/namesake": "alice:other"} {
		c, err := client.Dial(t.Context(), client.Options{Servers: []string{s.Addr}})
		require.NoError(t, err)
		require.NoError(t, c.AddAuth(t.Context(), "digest", []byte(credential)))
		createZnode(t, c, path, "secret of "+path, onlyFor(wire.ID{Scheme: "auth"}))
		require.NoError(t, c.Close(t.Context()))
	}
	address := fmt.Sprintf("http://127.0.0.1:%d/console/#tree/vault", ports[0])
	first := browse(t, "en")
	first.screen(1280, 800, false)
	second := first.newWindow()
	first.open(address)
	second.open(address)
	first.logIn("alice", "pw")
	second.awaitUser("alice")
	second.awaitText("#data", "secret of /vault")
	first.fill("#search-text", "secret")
	first.press("Enter")
	first.awaitText("#search-results", "secret of /vault")
	first.click("#edit")
	first.fill("#edit-data", "draft with a secret")
	first.click("[data-word=review]")
	first.awaitText("#diff", "draft")
	second.click("#create")
	second.fill("#new-name", "secret child")
	expectNoSecret := func() {
		t.Helper()
		for _, b := range []*browser{first, second} {
			b.awaitElement("#may-not")
			b.expectNowhere("secret")
		}
	}

	require.NoError(t, s.Restart(t.Context()))
	first.awaitUser("")
	expectNoSecret()
	for _, b := range []*browser{first, second} {
		b.awaitText("#kept-draft", "log in again as the same user")
		b.expectQuestionAtReload(true)
	}
	second.picture("kept-draft")
	for _, user := range [][2]string{{"bob", "pw"}, {"alice", "other"}} {
		first.logIn(user[0], user[1])
		second.awaitUser(user[0])
		expectNoSecret()
		first.picture("next-user")
		second.click("#log-out")
		first.awaitUser("")
	}
	second.logIn("alice", "pw")
	first.await(query("#edit-data") + "?.value === 'draft with a secret'")
	second.confirm("form:has(#new-name) .main")
	second.await("location.hash === '#tree/vault/secret%20child'")
	second.run("location.hash = '#tree/vault'")

	// A member at another port of the host has its own login.
	other := start(t, 1, withSuper)[0]
	third := first.newWindow()
	third.open(other.commands + "/console/")
	third.logIn("super", "test")
	const login = "fetch('login', { headers: { 'Troupe-Idle-Ms': '999999999' } }).then((r) => r.json())"
	if user := second.run(login + ".then((l) => l.user)"); user != "alice" {
		t.Errorf("after a login at another port, the user is %s, want alice", user)
	}
	// Both pages go on polling, and the time until the login expires runs down nevertheless.
	wait.Until(t, "the login ages", func() bool { return second.run(login+".then((l) => l.expires_in_ms < 15 * 60000 - 3000)") == "true" })

	second.click("#log-out")
	expectNoSecret()
}

func TestConsole_OffersALoginWhereOneIsRequired(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := startSecured(t, protection{hidesZnode: true, requiredScheme: "sasl", needClientAuth: true, superUsersOnly: true})
	b := browse(t, "en")
	b.screen(1280, 800, false)
	for _, page := range []string{"ensemble", "sessions", "load", "events", "tree"} {
		b.open(s.commands + "/console/?" + page + "#" + page)
		b.awaitElement("#log-in")
		b.awaitElement(map[string]string{"ensemble": "#latest-events li", "sessions": "#sessions-list td", "load": "#load-failures-note",
			"events": "#events-list li", "tree": "#log-in-first"}[page])
		b.picture("required-" + page)
		if red := b.run("[...document.querySelectorAll('#trouble, .bad')].filter((e) => e.checkVisibility()).map((e) => e.textContent).join('')"); red != "" {
			t.Errorf("without a login, the page %s says %q", page, red)
		}
	}

	operator := s.ca.Issue(t, certtest.NamedTemplate("operator"))
	settings := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{{Certificate: [][]byte{operator.Certificate.Raw}, PrivateKey: operator.Key}}}
	settings.RootCAs.AddCert(s.ca.Certificate)
	withCertificate := proxyTo(t, strings.Replace(s.commands, "http:", "https:", 1), func(p *httputil.ReverseProxy) {
		p.Transport = &http.Transport{TLSClientConfig: settings}
		rewrite := p.Rewrite
		p.Rewrite = func(r *httputil.ProxyRequest) {
			rewrite(r)
			r.Out.Header.Del("Origin") // it names plain HTTP
		}
	})
	b.open(withCertificate + "/console/#tree" + openParent + "/" + openName)
	b.awaitText("#data", openValue)
	b.awaitUser("CN=operator")
	b.awaitText("#log-in-hint", "need a login of the scheme sasl")
	b.picture("certificate")
	b.await("!" + query("#log-out") + ".checkVisibility() && !" + query("#edit"))
	b.logIn("app", "pw")
	b.awaitElement("#edit")
	b.awaitText("#user-certificate", "CN=operator")
}
