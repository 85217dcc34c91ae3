package httpapi

import (
	"context"
	"crypto/tls"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/admin/access"
	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/security/tlsserver"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func (f *fakeServer) requireCertificate() {
	f.cfg.Secure.Only = true
	f.cfg.Secure.ClientAuth = tls.RequireAndVerifyClientCert
}

func (f *fakeServer) reserveForSuperUsers() { f.cfg.Admin.SuperUsersOnly = true }

// obligingMember executes every relayed request, as a member with laxer settings would.
type obligingMember struct{}

func (*obligingMember) SetAdminHandler(peerrpc.AdminHandler) {}

func (*obligingMember) RelayAdmin(context.Context, wire.ServerID, peermsg.AdminRequest) (peermsg.AdminResponse, error) {
	return peermsg.AdminResponse{Status: http.StatusOK}, nil
}

func TestAccess_AnotherMemberIsNoWayAroundThisServersSettings(t *testing.T) {
	withoutQuorum := func(f *fakeServer) {
		f.requireCertificate()
		f.loseQuorum()
	}
	for _, c := range []struct {
		request, as string
		change      func(*fakeServer)
		want        int
	}{
		{request: "POST /members/2/commands/hold", as: "sasl ann:a", change: (*fakeServer).requireAuth, want: 200},
		{request: "POST /members/2/commands/hold", as: "digest dan:d", change: (*fakeServer).requireAuth, want: 403},
		{request: "POST /members/2/commands/hold", as: "ip", change: (*fakeServer).requireAuth, want: 403},
		{request: "POST /members/2/commands/hold", change: (*fakeServer).requireAuth, want: 401},
		{request: "POST /members/2/commands/hold", as: "sasl ann:a", change: (*fakeServer).requireCertificate, want: 403},
		{request: "POST /members/2/commands/hold", as: "sasl ann:a", change: (*fakeServer).reserveForSuperUsers, want: 403},
		{request: "POST /members/2/commands/hold", as: "sasl root:r", change: (*fakeServer).reserveForSuperUsers, want: 200},
		{request: "POST /members/2/commands/hold", as: "sasl ann:a", change: withoutQuorum, want: 403},
		{request: "POST /members/2/commands/trace", as: "sasl ann:a", change: withoutQuorum, want: 503},
		{request: "GET /members/2/debug/log", as: "sasl ann:a", change: (*fakeServer).reserveForSuperUsers, want: 403},
		{request: "GET /members/2/commands/stat_reset", change: (*fakeServer).requireAuth, want: 200},
		{request: "GET /members/2/commands/servers", change: (*fakeServer).requireAuth, want: 200},
		{request: "GET /members/2/livez", change: (*fakeServer).requireAuth, want: 200},
	} {
		f := newProtectedServer(t)
		c.change(f)
		f.start().relay.network = new(obligingMember)
		if w := f.send(c.request, authorization(c.as)); w.Code != c.want {
			t.Errorf("%s as %q: %d %s, want %d", c.request, c.as, w.Code, w.Body, c.want)
		}
	}
}

func TestAccess_ARelayedRequestKeepsItsChannel(t *testing.T) {
	relay := newFakeServer(t).start().relay
	for _, channel := range []access.Channel{access.ChannelOrdinary, access.ChannelAdminCertificate, access.ChannelOwnerSocket} {
		q := &commandRequest{Request: new(http.Request), caller: access.Caller{Channel: channel}}
		if got := relay.channelOf(relayedRequest(q, "/")); got != channel {
			t.Errorf("channel %d arrives as %d", channel, got)
		}
	}
	for _, c := range []struct {
		channel string
		https   *tlsserver.HTTPS
		want    int
	}{
		{channel: "admin_certificate", want: 200},
		{channel: "ordinary", https: &tlsserver.HTTPS{NeedCert: true}, want: 403},
		{https: &tlsserver.HTTPS{NeedCert: true}, want: 403},
		{https: &tlsserver.HTTPS{}, want: 403},
		{want: 403},
	} {
		f := newProtectedServer(t)
		f.requireAuth()
		f.cfg.Admin.HTTPS = c.https
		request := peermsg.AdminRequest{Method: "POST", URL: "/commands/hold", IDs: []wire.ID{{Scheme: "ip"}, {Scheme: "x509", ID: "CN=ops"}},
			Authenticated: true, Channel: c.channel}
		if got := f.start().relay.ServeRelayed(t.Context(), request); got.Status != c.want {
			t.Errorf("channel %q, with %+v: %d %s, want %d", c.channel, c.https, got.Status, got.Body, c.want)
		}
	}
}

func TestAccess_ACallerWhoIsNotAdmittedGetsNoPath(t *testing.T) {
	for route := range strings.FieldsSeq(`/commands/watch_list /commands/watch_list?path=/private/secret-name /commands/watches
		/commands/watches_by_path /commands/dump /commands/top /api/v1/commands/wchp /api/v1/commands/wchc /api/v1/commands/dump`) {
		for header, want := range map[string]bool{"": false, "ip": false, "digest dan:d": false, "sasl ann:wrong": false, "sasl ann:a": true} {
			f := newProtectedServer(t)
			useHiddenPath(f)
			clear(f.tree.RestrictiveACLs)
			f.tree.LargeZnodes[0].RestrictiveACLs = nil
			f.requireAuth()
			f.cfg.FourLetterWords = map[string]bool{"wchp": true, "wchc": true, "dump": true}
			if body := f.send("GET "+route, authorization(header)).Body.String(); strings.Contains(body, "secret-name") != want {
				t.Errorf("%s as %q: %s, want the path: %t", route, header, body, want)
			}
		}
	}
}

func TestAccess_RequiredAuthenticationLeavesStatusWordsPublic(t *testing.T) {
	f := newProtectedServer(t)
	f.requireAuth()
	if w := f.send("GET /api/v1/commands/ruok", authorization("")); w.Code != http.StatusOK {
		t.Errorf("got %d %s, want 200", w.Code, w.Body)
	}
}

func TestAccess_TheRelayAsksNoLoggedInUserToAuthenticate(t *testing.T) {
	f := newProtectedServer(t)
	f.reserveForSuperUsers()
	if w := f.send("POST /members/1/commands/hold", f.loggedIn("ann")); w.Code != http.StatusForbidden {
		t.Errorf("got %d %s, want 403", w.Code, w.Body)
	}
}
