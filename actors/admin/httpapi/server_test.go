package httpapi

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/membership"
)

// TestConnections_ListsTLSClientsSeparately: clients with TLS are in a list of their own.
func TestConnections_ListsTLSClientsSeparately(t *testing.T) {
	r := metrics.NewRegistry()
	r.AddConnection(1, netip.MustParseAddrPort("127.0.0.1:1"))
	r.AddConnection(2, netip.MustParseAddrPort("127.0.0.1:2")).TLS.Store(true)
	var o orderedObject
	New(Options{Info: monitor.New(&config.Config{}, r)}).commands.addConnections(&o, false)
	got := strings.Join(strings.Fields(string(encode(o))), "")
	if !strings.Contains(got, `"connections":[{"remote_socket_address":"127.0.0.1:1"`) ||
		!strings.Contains(got, `"secure_connections":[{"remote_socket_address":"127.0.0.1:2"`) {
		t.Errorf("response = %s, want one plain and one secure connection", got)
	}
}

// TestRoute_ConsoleAndHealthPathsIgnoreCommandURL: the console and the health checks keep their paths, wherever the commands are.
func TestRoute_ConsoleAndHealthPathsIgnoreCommandURL(t *testing.T) {
	for _, commands := range []string{"", "/commands", "/zk/admin"} {
		s := New(Options{Info: monitor.New(&config.Config{Admin: config.Admin{CommandURL: commands}}, metrics.NewRegistry()),
			IsLive: func(time.Duration) bool { return true }})
		for path, want := range map[string]string{"/console/": "<title>Troupe</title>", "/livez": "live", commands + "/nosuch": "Unknown command: nosuch",
			commands + "/": commands + "/ruok"} {
			w := httptest.NewRecorder()
			s.route(w, httptest.NewRequest(http.MethodGet, path, nil))
			if !strings.Contains(w.Body.String(), want) {
				t.Errorf("with commandURL %q, GET %s = %d %s, want a body containing %q", commands, path, w.Code, w.Body, want)
			}
		}
	}
}

// TestMetricsPort_ServesHealthChecksButNoCommands: Prometheus's port answers health checks, too, and no commands.
func TestMetricsPort_ServesHealthChecksButNoCommands(t *testing.T) {
	s := New(Options{Info: monitor.New(&config.Config{}, metrics.NewRegistry()), IsLive: func(time.Duration) bool { return true }})
	for path, want := range map[string]int{"/livez": http.StatusOK, "/readyz": http.StatusServiceUnavailable,
		"/ruok": http.StatusNotFound, "/commands/ruok": http.StatusNotFound} {
		w := httptest.NewRecorder()
		s.serveMetricsPort(w, httptest.NewRequest(http.MethodGet, path, nil))
		if w.Code != want {
			t.Errorf("%s: %d, want %d", path, w.Code, want)
		}
	}
}

// TestRoute_RootRedirectsOnlyBrowsersToConsole: a browser gets the console at the root, and a program gets the same answer as from ZooKeeper.
func TestRoute_RootRedirectsOnlyBrowsersToConsole(t *testing.T) {
	s := New(Options{Info: monitor.New(&config.Config{Admin: config.Admin{CommandURL: "/commands"}}, metrics.NewRegistry())})
	for accept, want := range map[string]int{"text/html,application/xhtml+xml,*/*;q=0.8": http.StatusFound, "*/*": http.StatusNotFound,
		"": http.StatusNotFound} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Accept", accept)
		s.route(w, r)
		if w.Code != want || want == http.StatusFound && w.Header().Get("Location") != "console/" {
			t.Errorf("Accept %q: status %d, headers %v; want %d", accept, w.Code, w.Header(), want)
		}
	}
}

// TestClientAddress_FallsBackToOwnConfiguration: a server reports its own client address even if its server.N line has
// none.
func TestClientAddress_FallsBackToOwnConfiguration(t *testing.T) {
	members := []membership.Server{{ID: 1, Host: "zk1"}, {ID: 2, Host: "zk2"}, {ID: 3, Host: "zk3", ClientPort: 2183}}
	s := New(Options{Info: monitor.New(&config.Config{MyID: 1, ClientPort: 2181, Servers: members}, metrics.NewRegistry())})
	for i, want := range []string{"0.0.0.0:2181", "", "0.0.0.0:2183"} {
		if got := s.commands.clientAddress(members[i]); got != want {
			t.Errorf("server %d: %q, want %q", i+1, got, want)
		}
	}
}
