package httpapi

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/access"
	"troupe/wire"
)

func nameDanInRoot(f *fakeServer) { f.tree.RootACL = []wire.ACL{{Perms: wire.PermAll, ID: danID}} }

func TestAccess_ConsoleLogsInOnlyThoseWhoAreAdmitted(t *testing.T) {
	for name, c := range map[string]struct {
		user    string
		changes []func(*fakeServer)
		want    int
	}{
		"the required scheme":     {user: "ann", changes: []func(*fakeServer){(*fakeServer).requireAuth, (*fakeServer).loseQuorum}, want: 200},
		"another scheme":          {user: "dan", changes: []func(*fakeServer){(*fakeServer).requireAuth}, want: 403},
		"an administrator":        {user: "dan", changes: []func(*fakeServer){(*fakeServer).requireAuth, nameDanInRoot}, want: 200},
		"the root ACL is unknown": {user: "dan", changes: []func(*fakeServer){(*fakeServer).requireAuth, (*fakeServer).loseQuorum}, want: 503},
		"no certificate":          {user: "ann", changes: []func(*fakeServer){(*fakeServer).requireCertificate}, want: 403},
		"a super user":            {user: "root", changes: []func(*fakeServer){(*fakeServer).requireCertificate}, want: 200},
	} {
		f := newProtectedServer(t)
		for _, change := range c.changes {
			change(f)
		}
		if header, status := f.logIn(c.user, c.user[:1]); status != c.want || strings.Contains(header.Get("Cookie"), loginCookie) != (c.want == 200) {
			t.Errorf("%s: status %d with the cookies %q, want %d, and a login only with 200", name, status, header.Get("Cookie"), c.want)
		}
	}
}

func TestAccess_ALoginLendsNoRightsToTheNextOne(t *testing.T) {
	f := newProtectedServer(t)
	f.requireAuth()
	if w := f.send(`POST /console/login {"user":"dan","password":"d"}`, f.loggedIn("ann")); w.Code != http.StatusForbidden {
		t.Errorf("dan's login in ann's browser has status %d, want 403", w.Code)
	}
}

func TestAccess_ALoginLosesItsRightsWithTheRootACL(t *testing.T) {
	f := newProtectedServer(t)
	f.requireAuth()
	nameDanInRoot(f)
	dan := f.loggedIn("dan")
	for _, step := range []struct {
		situation string
		change    func()
		want      int
	}{
		{situation: "named in the root", change: func() {}, want: 200},
		{situation: "no longer named", change: func() { f.tree.RootACL = wire.OpenACL }, want: 401},
		{situation: "without a quorum", change: f.loseQuorum, want: 503},
	} {
		step.change()
		if w := f.send(showRequest, dan); w.Code != step.want || !json.Valid(w.Body.Bytes()) {
			t.Errorf("%s: %d %s, want %d", step.situation, w.Code, w.Body, step.want)
		}
		if w := f.send("GET /console/course", dan); w.Code != http.StatusOK {
			t.Errorf("%s: a public route has status %d, want 200", step.situation, w.Code)
		}
	}
}

// Otherwise the page would offer no login to a browser with the certificate that all clients share.
func TestAccess_ConsoleShowsNoUserForACertificateThatIsNotEnough(t *testing.T) {
	for required, want := range map[string]string{"x509": "CN=client", "sasl": ""} {
		f := newProtectedServer(t)
		f.cfg.Secure.Login.Required = []string{required}
		caller := access.Caller{IDs: []wire.ID{{Scheme: "ip"}, {Scheme: "x509", ID: "CN=client"}}, Authenticated: true}
		w := httptest.NewRecorder()
		f.start().route(w, relayedFor(httptest.NewRequest("GET", "/console/login", nil), caller))
		var reply struct{ User string }
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &reply))
		if reply.User != want {
			t.Errorf("%s is required: the user is %q, want %q", required, reply.User, want)
		}
	}
}

func TestAccess_ConsoleShowsAUserOnlyAfterALogin(t *testing.T) {
	f := newProtectedServer(t)
	for want, header := range map[string]http.Header{`"user" : null`: authorization(""), `"user" : "ann"`: f.loggedIn("ann")} {
		if body := f.send("GET /console/login", header).Body.String(); !strings.Contains(body, want) {
			t.Errorf("got %s, want %s", body, want)
		}
	}
}
