package httpapi

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/access"
	"troupe/actors/admin/httpapi/local"
	"troupe/actors/admin/monitor"
	"troupe/actors/data/tree/responder"
	"troupe/actors/security/tlsserver"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// overLocalSocket returns the request as sent by an OS user who does not own the server.
func overLocalSocket(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, &local.Peer{UID: 1234}))
}

func relayedFor(r *http.Request, c access.Caller) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), relayedCallerKey{}, c))
}

// A new command fails this test unless it is protected, or listed here on purpose.
func TestAccess_EveryCommandIsProtectedOrKnownToBePublic(t *testing.T) {
	public := strings.Fields(`actors configuration connections dirs dump environment events expired_sessions get_trace_mask hash
		initial_configuration is_read_only last_snapshot leader log_level lost_writes monitor observers ruok server_stats servers sessions
		stats system_properties top voting_view watch_list watch_summary watches watches_by_path zabstate`)
	f := newProtectedServer(t)
	f.closeRoot()
	for _, c := range commands {
		if slices.Contains(public, c.name) {
			continue
		}
		var got []int
		for _, method := range []string{"GET", "POST"} {
			got = append(got, f.send(method+" /commands/"+c.name, authorization("sasl bob:b")).Code)
		}
		if slices.Sort(got); !slices.Equal(got, []int{403, 405}) {
			t.Errorf("%s answers GET and POST of a user without permissions with %d, want 403 and 405", c.name, got)
		}
	}
}

func TestAccess_EachRouteChecksItsRight(t *testing.T) {
	const ann, bob = "sasl ann:a", "sasl bob:b"
	noExport := func(f *fakeServer) { f.cfg.Admin.Snapshot = false }
	keeperList := func(words ...string) func(*fakeServer) {
		return func(f *fakeServer) {
			f.cfg.Keeper.File = true
			f.cfg.FourLetterWords = make(map[string]bool)
			for _, word := range words {
				f.cfg.FourLetterWords[word] = true
			}
		}
	}
	for i, c := range []struct {
		request, as       string
		change            func(*fakeServer)
		isRebound, byLink bool
		want              int
	}{
		{request: "GET /metrics", want: 200},
		{request: "GET /debug", want: 401},
		{request: "GET /debug/config", want: 401},
		{request: "GET /debug/config", as: ann, want: 200},
		{request: "GET /debug/config", as: ann, change: (*fakeServer).refuse, want: 503},
		{request: "GET /commands/snapshot", as: bob, want: 403},
		{request: "GET /commands/transactions", as: bob, want: 403},
		{request: "GET /commands/retained_log", as: bob, want: 403},
		{request: "GET /commands/backup_barrier", as: bob, want: 403},
		{request: "POST /commands/restore", as: bob, want: 403},
		{request: "POST /commands/restore", as: ann, change: func(f *fakeServer) { f.cfg.Admin.Restore = false }, want: 503},
		{request: "GET /commands/snapshot", as: ann, change: noExport, want: 503},
		{request: "GET /commands/znode?path=/", as: ann, change: noExport, want: 503},
		{request: "GET /commands/znode?path=/", as: ann, isRebound: true, want: 200},
		{request: "GET /commands/znode?path=/", as: "ip", isRebound: true, want: 403},
		{request: "GET /commands/export_subtree?path=/", as: "ip", change: func(f *fakeServer) { delete(f.znodes, "/public") }, want: 403},
		{request: "GET /commands/stat_reset", want: 403},
		{request: "GET /commands/stat_reset", change: keeperList("crst"), want: 403},
		{request: "GET /commands/stat_reset", change: keeperList("srst"), want: 200},
		{request: "GET /commands/handover", as: ann, want: 405},
		{request: "HEAD /commands/handover", as: ann, want: 405},
		{request: "POST /commands/handover", as: "ip", change: keeperList(), want: 403},
		{request: "POST /commands/transfer_leadership", as: "ip", change: keeperList("rqld"), want: 403},
		{request: "POST /commands/transfer_leadership", as: "ip", change: keeperList("ydld"), want: 403},
		{request: "GET /commands/sessions?client=ann", change: (*fakeServer).closeRoot, want: 403},

		{request: "GET /api/v1/commands/wchp", want: 403},
		{request: "GET /api/v1/commands/srst", want: 403},
		{request: "GET /api/v1/commands/srst", change: keeperList("srst"), byLink: true, want: 403},
		{request: "GET /api/v1/commands/srst", change: keeperList("srst"), want: 200},
		{request: "GET /api/v1/commands/ydld", want: 200},
		{request: "GET /api/v1/commands/ydld", as: ann, isRebound: true, want: 403},
		{request: "GET /api/v1/commands/ydld", change: (*fakeServer).loseQuorum, want: 503},
		{request: "GET /api/v1/commands/ydld", byLink: true, want: 403},
		{request: "GET /api/v1/commands/ydld", change: keeperList(), want: 403},
		{request: "GET /api/v1/commands/ydld", change: (*fakeServer).closeRoot, want: 403},

		{request: "GET /members/1/commands/znode?path=/", as: "ip", want: 200},
		{request: "GET /members/1/commands/znode?path=/", want: 401},
		{request: "GET /members/1/commands/znode?path=/", as: "sasl ann:wrong", want: 401},
		{request: "GET /members/1/commands/znode?path=/", as: "ip", isRebound: true, want: 403},
		{request: "GET /members/1/commands/znode?path=/", as: "ip", byLink: true, want: 403},
		{request: "GET /members/1/commands/snapshot", as: ann, want: 404},
		{request: "GET /members/1/commands/transactions", as: ann, want: 404},
		{request: "GET /members/1/commands/retained_log", as: ann, want: 404},
		{request: "GET /members/1/commands/backup_barrier", as: ann, want: 404},
		{request: "POST /members/1/commands/restore", as: ann, want: 404},
		{request: "GET /members/1/commands/unknown", want: 200},
		{request: "GET /members/9/livez", change: func(f *fakeServer) { f.start().relay.network = struct{ memberNetwork }{} }, want: 404},
		{request: "GET /members/2/livez", want: 404}, // there is no network yet
		{request: "GET /members/1/console/znode?path=/", as: ann, want: 404},
		{request: "GET /members/1/commands/console/znode?path=/", as: ann, change: func(f *fakeServer) { f.cfg.Admin.CommandURL = "" }, want: 404},
	} {
		f, header := newProtectedServer(t), authorization(c.as)
		if c.change != nil {
			c.change(f)
		}
		if c.isRebound {
			header = rebound(header)
		}
		if c.byLink { // on another site
			f.cfg.Admin.HostNames = []string{"example.com"}
			header.Set("Sec-Fetch-Site", "cross-site")
			header.Set("Sec-Fetch-Mode", "navigate")
		}
		if w := f.send(c.request, header); w.Code != c.want {
			t.Errorf("case %d, %s as %q: %d %s, want %d", i, c.request, c.as, w.Code, w.Body, c.want)
		}
	}
}

func TestAccess_TheLocalSocketTrustsOnlyTheServersOwner(t *testing.T) {
	for isEnabled, refusal := range map[bool]int{true: 401, false: 403} {
		f := newProtectedServer(t)
		f.cfg.Admin.Enabled = isEnabled
		w := httptest.NewRecorder()
		if f.start().route(w, overLocalSocket(httptest.NewRequest("GET", "/debug/config", nil))); w.Code != refusal {
			t.Errorf("admin.enableServer=%v: another OS user gets %d, want %d", isEnabled, w.Code, refusal)
		}
		require.NoError(t, os.MkdirAll(filepath.Join(f.cfg.DataDir, "troupe"), 0o755))
		require.NoError(t, f.start().ListenUnixSocket())
		owner, err := local.NewTransport(t.Context(), f.cfg.DataDir, time.Minute)
		require.NoError(t, err)
		for header, want := range map[string]int{"": 200, "sasl bob:b": 403} {
			r, err := http.NewRequest("GET", "http://localhost/debug/config", nil)
			require.NoError(t, err)
			r.Header = authorization(header)
			response, err := owner.RoundTrip(r)
			require.NoError(t, err)
			require.NoError(t, response.Body.Close())
			if response.StatusCode != want {
				t.Errorf("admin.enableServer=%v: the owner with %q gets %d, want %d", isEnabled, header, response.StatusCode, want)
			}
		}
	}
}

func TestAccess_TheQuorumPortIsNoWayAroundTheAdminPort(t *testing.T) {
	f := newProtectedServer(t)
	relay := f.start().relay
	for path, want := range map[string]int{"/commands/snapshot": 403, "/commands/znode?path=/": 404, "/debug/config": 404} {
		near, far := net.Pipe()
		go relay.ServeBackup(far)
		_, err := fmt.Fprintf(near, "GET %s HTTP/1.0\r\nAuthorization: ip\r\n\r\n", path)
		require.NoError(t, err)
		if reply, err := io.ReadAll(near); !strings.HasPrefix(string(reply), fmt.Sprint("HTTP/1.0 ", want)) {
			t.Errorf("%s through a backup's tunnel: %q, %v; want %d", path, reply, err, want)
		}
	}
	if why := relay.BackupRefusal(false); why != "" {
		t.Errorf("without HTTPS, a backup is refused: %s", why)
	}
	request := peermsg.AdminRequest{Method: "GET", URL: "/console/znode?path=/", IDs: []wire.ID{{Scheme: "ip"}, annID}, Authenticated: true}
	if got := relay.ServeRelayed(t.Context(), request).Status; got != http.StatusNotFound {
		t.Errorf("a relayed request for the console: %d, want 404", got)
	}
	f.cfg.Admin.HTTPS = &tlsserver.HTTPS{Only: true}
	if without, with := relay.BackupRefusal(false), relay.BackupRefusal(true); without == "" || with != "" {
		t.Errorf("admin.forceHttps=true: the refusal is %q without the quorum secret and %q with it, want only the first", without, with)
	}
	f.cfg.Admin.Enabled = false
	request.URL = "/debug/config"
	if got := relay.ServeRelayed(t.Context(), request).Status; got != http.StatusForbidden || relay.BackupRefusal(true) == "" {
		t.Errorf("admin.enableServer=false: a relayed request gets %d, and a backup %q; want both refused", got, relay.BackupRefusal(true))
	}
}

func TestAccess_ALookalikeOfTheServerIsAnotherOrigin(t *testing.T) {
	origins := newFakeServer(t).start().origins
	if origins.sameOrigin("http://example.com", httptest.NewRequest("GET", "https://example.com/", nil)) {
		t.Error("a page that came by plain HTTP has the origin of the HTTPS console")
	}
	host, err := os.Hostname()
	require.NoError(t, err)
	for _, domain := range append(searchDomains("/etc/resolv.conf"), "example") {
		for _, name := range []string{host + ".other." + domain, "not-" + host + "." + domain} {
			if origins.isOwnHost(name) {
				t.Errorf("%s counts as a name of this machine", name)
			}
		}
	}
}

// The tree can go away between any two steps of a command.
func TestCommands_SaySoWhenTheTreeIsGone(t *testing.T) {
	for _, c := range []struct {
		commands string
		change   func(*fakeServer)
	}{
		{"hash stats top watch_summary snapshot", func(f *fakeServer) { f.tree = nil }},
		{"znode?path=/ sessions", func(f *fakeServer) { f.options.Info.SetServer(struct{ monitor.ServerControl }{}) }},
		{"watch_list watches watches_by_path dump", func(f *fakeServer) {
			f.options.TreeStats = func(lists responder.Lists, _ time.Duration) (*responder.TreeStats, error) {
				if lists != 0 {
					return nil, nil
				}
				return f.tree, nil
			}
		}},
	} {
		f := newFakeServer(t)
		c.change(f)
		for name := range strings.FieldsSeq(c.commands) {
			if body := f.send("GET /commands/"+name, authorization(asSuperUser)).Body.String(); !strings.Contains(body, monitor.NotServingMessage) {
				t.Errorf("%s: %s, want %q", name, body, monitor.NotServingMessage)
			}
		}
	}
}
