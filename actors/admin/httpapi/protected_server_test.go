package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/actors/security/sasl"
	"troupe/wire"
)

const (
	danHash        = "b/DKGKaX17JYxwst8ySjslAXZ2Y="       // of dan:d
	oldSuperDigest = "super:3AvES1fXyHZfPrySjvFkV0TKouk=" // of super:old
)

var (
	annID   = wire.ID{Scheme: "sasl", ID: "ann"}
	danID   = wire.ID{Scheme: "digest", ID: "dan:" + danHash}
	onlyAnn = []wire.ACL{{Perms: wire.PermAll, ID: annID}}
)

// newProtectedServer returns a server with an open root, and with these users, whose password is their first letter:
//
//	ann   a SASL user, who alone may read /private and administer /public
//	bob   a SASL user whom no ACL names
//	root  a SASL super user
//	dan   a digest user in the ACL of /public
func newProtectedServer(t *testing.T) *fakeServer {
	f := newFakeServer(t)
	login := &f.cfg.Secure.Login
	login.Users = map[string]sasl.Password{"ann": "a", "bob": "b", "root": "r"}
	login.SuperUsers = []string{"root"}
	f.cfg.QuorumSecret = config.Secret("quorum")
	f.tree.HasPrivateZnodes = true
	f.znodes = map[string]responder.InspectResult{
		"/":                    {ACL: wire.OpenACL, Children: []string{"private", "public"}},
		"/public":              {ACL: slices.Concat(wire.ReadACL, onlyAnn, []wire.ACL{{Perms: wire.PermWrite, ID: danID}})},
		"/private":             {ACL: onlyAnn, Stat: wire.Stat{DataLength: 4711}, Children: []string{"secret-name"}},
		"/private/secret-name": {ACL: wire.OpenACL},
	}
	f.options.IsKnownUser = func(_ string, ids []wire.ID, _ time.Duration) (bool, error) {
		return slices.ContainsFunc(ids, func(id wire.ID) bool { return id == danID || id.Scheme == "super" }), f.refusal
	}
	f.options.CanReadAll = func(ids []wire.ID, _ time.Duration) (bool, error) {
		return znode.Permitted(onlyAnn, wire.PermRead, ids), f.refusal
	}
	f.options.InspectZnode = func(path string, ids []wire.ID, within time.Duration) (*responder.InspectResult, error) {
		return f.Inspect(&responder.Inspect{Path: path, Auth: ids}, within)
	}
	f.options.MeasureSizes = func(uint32, int, time.Duration) (*responder.SubtreeSizes, error) {
		return &responder.SubtreeSizes{ByBranch: map[string]znode.SubtreeSize{"/private/secret-name": {Nodes: 1}}}, nil
	}
	return f
}

func (f *fakeServer) requireAuth() { f.cfg.Secure.Login.Required = []string{"sasl"} }
func (f *fakeServer) closeRoot()   { f.tree.RootACL = onlyAnn }
func (f *fakeServer) hideNothing() { f.tree.HasPrivateZnodes = false }

// stopClock keeps a backoff from ending.
func (f *fakeServer) stopClock() {
	now := time.Now()
	f.start().auth.logins.now = func() time.Time { return now }
}

// authorization returns the header of a JSON request with this Authorization, which may be "".
func authorization(value string) http.Header {
	return http.Header{"Authorization": {value}, "Content-Type": {"application/json"}}
}

// rebound makes a request come from a browser. The server does not know the host name of test requests.
func rebound(header http.Header) http.Header {
	header.Set("Accept-Language", "en")
	return header
}

// logIn returns the header that a browser sends after an attempt to log in to the console.
func (f *fakeServer) logIn(user, password string) (header http.Header, status int) {
	w := f.send(fmt.Sprintf(`POST /console/login {"user":%q,"password":%q}`, user, password), authorization(""))
	r := http.Request{Header: authorization("")}
	for _, cookie := range w.Result().Cookies() {
		r.AddCookie(cookie)
	}
	return r.Header, w.Code
}

func (f *fakeServer) loggedIn(user string) http.Header {
	f.t.Helper()
	header, status := f.logIn(user, user[:1])
	if status != http.StatusOK {
		f.t.Fatalf("the login of %s has status %d, want 200", user, status)
	}
	return header
}
