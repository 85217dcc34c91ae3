package httpapi

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/actors/admin/access"
	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/membership"
	"troupe/wire"
)

func TestCrossOrigin_BrowserRequestsAreRefused(t *testing.T) {
	s := New(Options{Info: monitor.New(&config.Config{Admin: config.Admin{HostNames: []string{"proxy.example.com"}}}, metrics.NewRegistry())})
	loopback, open := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, &net.TCPAddr{IP: net.IPv4(10, 0, 0, 7)}
	for _, c := range []struct {
		at      *net.TCPAddr
		host    string
		headers []string
		want    bool
	}{
		{loopback, "127.0.0.1:8080", nil, false},
		{loopback, "localhost:8080", nil, false},
		{loopback, "[::1]:8080", nil, false},
		{loopback, "zk.example.com", nil, false}, // a health probe through a local reverse proxy
		{loopback, "zk.example.com", []string{"X-Forwarded-For", "10.0.0.9"}, false},
		{loopback, "evil.example:8080", []string{"Sec-Fetch-Site", "same-origin", "Sec-Fetch-Mode", "cors"}, true},
		{loopback, "evil.example:8080", []string{"User-Agent", "Mozilla/5.0"}, true},
		{loopback, "proxy.example.com", []string{"Sec-Fetch-Site", "same-origin", "Sec-Fetch-Mode", "cors"}, false},
		{loopback, "127.0.0.1:8080", []string{"Origin", "https://Proxy.example.com"}, false}, // a proxy that rewrites the Host header
		{loopback, "127.0.0.1:8080", []string{"Origin", "https://evil.example"}, true},
		{open, "zk1.example.com:8080", nil, false},
		{open, "zk1.example.com:8080", []string{"Origin", "http://zk1.example.com:8080"}, false},
		{open, "zk1.example.com:8080", []string{"Origin", "http://evil.example"}, true},
		{open, "zk1.example.com:8080", []string{"Origin", "null"}, true},
		{open, "zk1.example.com:8080", []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "no-cors"}, true},
		{open, "zk1.example.com:8080", []string{"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate"}, false},
		{loopback, "localhost:8080", []string{"Sec-Fetch-Site", "same-site", "Sec-Fetch-Mode", "no-cors"}, true}, // a page from another port on this machine
		{loopback, "localhost:8080", []string{"Origin", "http://localhost:3000"}, true},
		{loopback, "localhost:8080", []string{"Sec-Fetch-Site", "same-origin", "Sec-Fetch-Mode", "cors"}, false},
	} {
		r := httptest.NewRequest(http.MethodGet, "http://x/commands/ruok", nil)
		r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(c.at)))
		r.Host = c.host
		for i := 0; i < len(c.headers); i += 2 {
			r.Header.Set(c.headers[i], c.headers[i+1])
		}
		if got := s.origins.crossOriginError(r) != ""; got != c.want {
			t.Errorf("listening at %v, Host %s, headers %v: refused = %v, want %v", c.at, c.host, c.headers, got, c.want)
		}
	}
}

// Health checks are exempt from the cross-origin check, because uptime monitors send a browser's User-Agent and a
// proxy's host name.
func TestCrossOrigin_HealthChecksAreExempt(t *testing.T) {
	s := New(Options{Info: monitor.New(&config.Config{}, metrics.NewRegistry())})
	for _, path := range []string{"/livez", "/readyz", "/ready"} {
		r := httptest.NewRequest(http.MethodGet, "http://zk.example.com"+path, nil)
		r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})))
		r.Header.Set("User-Agent", "Mozilla/5.0 (compatible; a monitor)")
		if why := s.origins.crossOriginError(r); why != "" {
			t.Errorf("%s is refused (%s), want it allowed", path, why)
		}
		r.Header.Set("Origin", "https://other.example")
		if s.origins.crossOriginError(r) == "" {
			t.Errorf("a cross-origin request for %s is allowed, want it refused", path)
		}
	}
}

// A link on another site can read statistics, but cannot reset them.
func TestCrossSite_RequestsCannotResetStatistics(t *testing.T) {
	s := New(Options{Info: monitor.New(&config.Config{Admin: config.Admin{CommandURL: "/commands"}}, metrics.NewRegistry())})
	for _, c := range commands {
		r := httptest.NewRequest(http.MethodGet, "http://localhost/commands/"+c.name, nil)
		r.Header.Set("Sec-Fetch-Site", "cross-site")
		r.Header.Set("Sec-Fetch-Mode", "navigate")
		w := httptest.NewRecorder()
		if c.requiredRight != access.RightResetStats {
			continue
		}
		s.route(w, r)
		if w.Code != http.StatusForbidden {
			t.Errorf("%s = %d %s, want 403", c.name, w.Code, w.Body)
		}
	}
}

// TestDNSRebinding_GrantsNoAnonymousAccess: a web page whose host name was rebound to this server's IP address gets no
// access without a password. Clients other than browsers may use any host name.
func TestDNSRebinding_GrantsNoAnonymousAccess(t *testing.T) {
	const super = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" // the super digest of super:test
	members := []membership.Server{{ID: 1, Host: "zk1.example.com"}, {ID: 2, Host: "10.0.0.2"}}
	s := New(Options{Info: monitor.New(&config.Config{SuperDigest: super, Servers: members}, metrics.NewRegistry())})
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	firefox := []string{"User-Agent", "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "Accept-Language", "en"}
	disguised := []string{"User-Agent", "curl/8", "Accept-Language", ""}
	for _, c := range []struct {
		host, login string
		headers     []string
		want        int
	}{
		{"evil.example:8080", "ip", firefox, 403},
		{"evil.example:8080", "ip", disguised, 403},
		{"evil.example:8080", "digest any:body", firefox, 403},
		{"evil.example:8080", "digest super:test", firefox, 200},
		{"zk1.evil.example:8080", "ip", firefox, 403},
		{"zk1.example.com:8080", "ip", firefox, 200},
		{"10.0.0.1:8080", "ip", firefox, 200},
		{"[2001:db8::1]:8080", "ip", firefox, 200},
		{"localhost:8080", "ip", firefox, 200},
		{host + ":8080", "ip", firefox, 200},
		{"zookeeper:8080", "ip", []string{"User-Agent", "curl/8.5.0", "Accept", "*/*"}, 200},
		{"zookeeper:8080", "ip", []string{"User-Agent", "node", "Accept-Language", "*", "Sec-Fetch-Mode", "cors"}, 200},
		{"zookeeper.monitoring.svc:8080", "ip", []string{"User-Agent", "Prometheus/3.1.0", "Accept-Encoding", "gzip"}, 200},
	} {
		r := httptest.NewRequest(http.MethodGet, "/commands/snapshot", nil)
		r.Host = c.host
		r.Header.Set("Authorization", c.login)
		for i := 0; i < len(c.headers); i += 2 {
			r.Header.Set(c.headers[i], c.headers[i+1])
		}
		if got, why := s.auth.authorize(&commandRequest{Request: r, out: httptest.NewRecorder(),
			tree: &responder.TreeStats{RootACL: wire.OpenACL}}); got != c.want {
			t.Errorf("Host %s, login %s, headers %v: authorize = %d %s, want %d", c.host, c.login, c.headers, got, why, c.want)
		}
	}
}

func TestSearchDomains_AreReadFromResolvConf(t *testing.T) {
	file := filepath.Join(t.TempDir(), "resolv.conf")
	if err := os.WriteFile(file,
		[]byte("# search no.example\n\nnameserver 10.0.0.53\nsearch Example.com.\tsvc.cluster.local\noptions ndots:5\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := searchDomains(file); !slices.Equal(got, []string{"example.com", "svc.cluster.local"}) {
		t.Errorf("search domains = %q, want example.com and svc.cluster.local", got)
	}
	for host, want := range map[string]bool{
		"zk1": true, "zk1.internal": true, "zk1.example.com": true,
		"zk2.example.com": false, "zk1.no.example": false, "zk1.other.example.com": false,
	} {
		if got := isFormOfHostName(host, "zk1.internal", file); got != want {
			t.Errorf("%s counts as a name of zk1.internal: %t, want %t", host, got, want)
		}
	}
}
