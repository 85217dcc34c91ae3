package httpapi

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"troupe/actors/admin/access"
	"troupe/actors/admin/httpapi/challenge"
	"troupe/wire"
)

func basic(credential string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(credential))
}

func backupResponse(server int64, user, key string) string {
	return challenge.NewResponse(challenge.NewNonce(), server, user, []byte(key)).String()
}

// authenticate returns the status of an Authorization header, and the caller's schemes and names if it is authenticated.
func (f *fakeServer) authenticate(header string, right access.Right) (status int, proven string) {
	q := &commandRequest{Request: httptest.NewRequest("GET", "/", nil), out: httptest.NewRecorder(), requiredRight: right}
	q.Header = authorization(header)
	status, _ = f.start().auth.authenticateCaller(q)
	if !q.caller.Authenticated {
		return status, ""
	}
	for _, id := range q.caller.IDs[1:] {
		proven += id.Scheme + " "
	}
	return status, proven + fmt.Sprint(callerNames(q.caller))
}

func TestAccess_OnlyTheRightCredentialAuthenticates(t *testing.T) {
	rotate := func(f *fakeServer) { f.cfg.Secure.Login.OldSuperDigest = oldSuperDigest }
	nameInRoot := func(scheme, id string) func(*fakeServer) {
		return func(f *fakeServer) {
			f.hideNothing()
			f.tree.RootACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: scheme, ID: id}}}
		}
	}
	for i, c := range []struct {
		header  string
		change  func(*fakeServer)
		right   access.Right // RightReadAll by default
		refusal int
		proven  string
	}{
		{header: "", refusal: 401},
		{header: "", right: access.RightListPaths},
		{header: "ip"},
		{header: "ip 10.0.0.1", refusal: 401},
		{header: "super", refusal: 401},
		{header: "world anyone", refusal: 401},
		{header: "Negotiate AAAA", refusal: 401},

		{header: "sasl ann:a", proven: "sasl [ann]"},
		{header: "sasl root:r", proven: "super sasl [root]"},
		{header: "sasl ann:b", refusal: 401},
		{header: "sasl ann:b", right: access.RightListPaths, refusal: 401},
		{header: "sasl ann", refusal: 401},
		{header: "sasl nobody:", refusal: 401},

		{header: "digest dan:d", proven: "digest [dan]"},
		{header: "digest dan:wrong"},
		{header: "digest dan:" + danHash},
		{header: "digest ann:a"},
		{header: "digest", refusal: 401},
		{header: "digest dan:d", change: (*fakeServer).refuse, refusal: 503},
		{header: "digest dan:d", change: func(f *fakeServer) { f.hideNothing(); f.requireAuth() }, proven: "digest [dan]"},
		{header: "digest dan:d", change: nameInRoot("digest", danID.ID), proven: "digest [dan]"},
		{header: "digest dan:d", change: nameInRoot("sasl", danID.ID)},
		{header: "digest dan:wrong", change: nameInRoot("digest", danID.ID)},
		{header: asSuperUser, proven: "super digest [super]"},
		{header: asSuperUser, change: func(f *fakeServer) { f.cfg.Secure.Login.NoDigest = true }, refusal: 401},
		{header: "digest super:old"},
		{header: "digest super:old", change: rotate, proven: "super digest [super]"},

		{header: basic("ann:a"), proven: "sasl [ann]"},
		{header: basic("ann:b"), refusal: 401},
		{header: basic("dan:d"), refusal: 401},
		{header: basic("super:test"), proven: "super digest [super]"},
		{header: basic("super:wrong"), refusal: 401},
		{header: basic("super:test"), change: func(f *fakeServer) { f.cfg.Secure.Login.Users["super"] = "s" }, refusal: 401},
		{header: "Basic ann:a", refusal: 401},

		{header: backupResponse(1, "", "quorum"), proven: "super [member]"},
		{header: backupResponse(1, "bob", "b"), proven: "sasl [bob]"},
		{header: backupResponse(1, "", "b"), refusal: 401},
		{header: backupResponse(1, "root", "b"), refusal: 401},
		{header: backupResponse(2, "", "quorum"), refusal: 401},
		{header: backupResponse(1, "", "quorum"), right: access.RightRestore, refusal: 401},
		{header: backupResponse(1, "", ""), change: func(f *fakeServer) { f.cfg.QuorumSecret = nil }, refusal: 401},
		{header: challenge.NewResponse("1-invented", 1, "", []byte("quorum")).String(), refusal: 401},
	} {
		f := newProtectedServer(t)
		if c.change != nil {
			c.change(f)
		}
		if status, proven := f.authenticate(c.header, c.right); status != cmp.Or(c.refusal, 200) || proven != c.proven {
			t.Errorf("case %d, %q: status %d as %q, want %d as %q", i, c.header, status, proven, cmp.Or(c.refusal, 200), c.proven)
		}
	}
}

func TestAccess_EverySchemeThrottlesGuesses(t *testing.T) {
	for password, header := range map[string]func(password string) string{
		"a":      func(password string) string { return "sasl ann:" + password },
		"d":      func(password string) string { return "digest dan:" + password },
		"test":   func(password string) string { return basic("super:" + password) },
		"quorum": func(password string) string { return backupResponse(1, "", password) },
	} {
		f := newProtectedServer(t)
		f.stopClock()
		for guess := range 4 {
			f.authenticate(header(fmt.Sprint(guess)), access.RightReadAll)
		}
		if status, proven := f.authenticate(header(password), access.RightReadAll); status != http.StatusTooManyRequests || proven != "" {
			t.Errorf("%q after four guesses: status %d as %q, want 429", header(password), status, proven)
		}
	}
}

// Concurrent requests with the same key get the same response.
func TestAccess_OnlyCallersWithTheSameRightsShareAResponse(t *testing.T) {
	request := func(url string, header http.Header) *http.Request {
		r := httptest.NewRequest("GET", url, nil)
		r.Header = header
		return r
	}
	anonymous, elsewhere := request("/", nil), request("/", nil)
	elsewhere.RemoteAddr = "192.0.2.99:1"
	watches := findCommand("watches")
	for name, r := range map[string]*http.Request{
		"a password":      request("/", authorization(asSuperUser)),
		"a login":         request("/", http.Header{"Cookie": {loginCookie + "=token"}}),
		"a certificate":   request("https://example.com/", nil),
		"another address": elsewhere,
		"a local socket":  overLocalSocket(anonymous),
		"a relay":         relayedFor(anonymous, access.Caller{Authenticated: true}),
	} {
		if watches.key(r) == watches.key(anonymous) {
			t.Errorf("a caller with %s shares the key %q with an anonymous one", name, watches.key(r))
		}
	}
	for name := range strings.FieldsSeq("znode trace_lines end_session") {
		if key := findCommand(name).key(anonymous); key != "" {
			t.Errorf("%s has the key %q, want none", name, key)
		}
	}
}

func TestAccess_AnotherUsersCookieDoesNotEndTheBackoff(t *testing.T) {
	f := newProtectedServer(t)
	f.stopClock()
	header := f.loggedIn("bob")
	for guess := range 4 {
		f.authenticate(fmt.Sprint("sasl ann:", guess), access.RightReadAll)
	}
	header.Set("Authorization", "sasl ann:a")
	if got := f.send("GET /debug/config", header).Code; got != http.StatusTooManyRequests {
		t.Errorf("a further guess with bob's cookies gets %d, want 429", got)
	}
}
