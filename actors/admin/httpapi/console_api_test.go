package httpapi

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

const (
	showRequest   = "GET /console/znode?path=/public"
	editRequest   = `POST /console/znode {"do":"delete","path":"/public"}`
	searchRequest = `POST /console/search {"path":"/","text":"a","by":"both"}`
)

func TestAccess_ConsoleAdmitsBrowsingAndEditing(t *testing.T) {
	browsing := []string{`POST /console/children {"parents":[{"path":"/"}]}`, searchRequest, "GET /console/subtrees"}
	needLogin := []string{showRequest, editRequest, `POST /console/acl_preview {"acl":[{"scheme":"world","id":"anyone","perms":"r"}]}`,
		"GET /console/export_subtree?path=/private"}
	for name, c := range map[string]struct {
		change       func(*fakeServer)
		header       http.Header // nil for ann's login
		browse, edit int
	}{
		"logged in":                  {change: (*fakeServer).closeRoot, browse: 200, edit: 200},
		"anonymous":                  {header: authorization("ip"), browse: 200, edit: 401},
		"a rebound page":             {header: rebound(authorization("ip")), browse: 403, edit: 401},
		"the root is closed":         {change: (*fakeServer).closeRoot, header: authorization("ip"), browse: 403, edit: 401},
		"authentication is required": {change: (*fakeServer).requireAuth, header: authorization("digest eve:invented"), browse: 403, edit: 401},
		"no quorum":                  {change: (*fakeServer).loseQuorum, header: authorization("ip"), browse: 503, edit: 401},
		"exports are disabled":       {change: func(f *fakeServer) { f.cfg.Admin.Snapshot = false }, browse: 503, edit: 503},
	} {
		f := newProtectedServer(t)
		if c.change != nil {
			c.change(f)
		}
		if c.header == nil {
			c.header = f.loggedIn("ann")
		}
		for _, request := range slices.Concat(browsing, needLogin) {
			want := c.edit
			if slices.Contains(browsing, request) {
				want = c.browse
			}
			if w := f.send(request, c.header); w.Code != want || want != http.StatusOK && !json.Valid(w.Body.Bytes()) {
				t.Errorf("%s, %s: %d %s, want %d and nothing after an error", name, request, w.Code, w.Body, want)
			}
		}
	}
}

func TestAccess_ConsoleActsWithTheCallersIdentities(t *testing.T) {
	f := newProtectedServer(t)
	f.sessionResult = wire.NoAuth
	var session string
	f.options.DialInProcess = func(from netip.AddrPort, ids []wire.ID) (net.Conn, error) {
		session = fmt.Sprint(from.Addr(), ids)
		return f.dial(from, ids)
	}
	form := f.loggedIn("ann")
	form.Set("Content-Type", "text/plain")
	as := func(ids ...wire.ID) string { return fmt.Sprint("192.0.2.1 ", ids) }
	for _, c := range []struct {
		request        string
		header         http.Header
		session, reply string
	}{
		{request: searchRequest, header: authorization("ip"), session: as(), reply: `"end":"unreadable"`},
		{request: searchRequest, header: f.loggedIn("dan"), session: as(danID), reply: `"end":"unreadable"`},
		{request: editRequest, header: f.loggedIn("ann"), session: as(annID), reply: "NoAuth"},
		{request: editRequest, header: form, reply: "want application/json"},
	} {
		session = ""
		if body := f.send(c.request, c.header).Body.String(); session != c.session || !strings.Contains(body, c.reply) {
			t.Errorf("%s: %s in the session %q, want %s in %q", c.request, body, session, c.reply, c.session)
		}
	}
}

func TestAccess_ConsoleLoginNeedsThePassword(t *testing.T) {
	for _, c := range []struct {
		user, password string
		guessesBefore  int
		isTreeStuck    bool
		want           int
	}{
		{user: "ann", password: "a", want: 200},
		{user: "dan", password: "d", want: 200},
		{user: "super", password: "test", want: 200},
		{user: "ann", password: "b", want: 401},
		{user: "dan", password: danHash, want: 401},
		{user: "", password: "", want: 401},
		{user: "dan", password: "d", isTreeStuck: true, want: 503},
		{user: "ann", password: "a", guessesBefore: 4, want: 429},
	} {
		f := newProtectedServer(t)
		f.stopClock()
		if c.isTreeStuck {
			f.refuse()
		}
		for guess := range c.guessesBefore {
			f.logIn(c.user, fmt.Sprint(guess))
		}
		header, status := f.logIn(c.user, c.password)
		if isIn := f.send(showRequest, header).Code != http.StatusUnauthorized; status != c.want || isIn != (c.want == http.StatusOK) {
			t.Errorf("%+v: status %d, logged in: %v", c, status, isIn)
		}
	}
	w := newProtectedServer(t).send(`POST /console/login {"ticket":true,"user":"root"}`, authorization("Negotiate AAAA"))
	if w.Code != http.StatusUnauthorized || len(w.Result().Cookies()) > 0 {
		t.Errorf("an invalid ticket: status %d with cookies %v, want 401 and none", w.Code, w.Result().Cookies())
	}
}

func TestAccess_ConsoleLoginEndsAtLogoutAndReload(t *testing.T) {
	f := newProtectedServer(t)
	*f.cfg = *f.cfg.Reloadable()
	ann, bob := f.loggedIn("ann"), f.loggedIn("bob")
	f.send("POST /console/logout", ann)
	if own, other := f.send(showRequest, ann).Code, f.send(showRequest, bob).Code; own != 401 || other != 200 {
		t.Errorf("after a logout, the cookie gets %d and another user's %d, want 401 and 200", own, other)
	}
	next := *f.cfg
	next.SuperDigest = oldSuperDigest
	f.cfg.ReloadCredentials(&next)
	if got := f.send(showRequest, bob).Code; got != 401 {
		t.Errorf("after a change of the credentials, the cookie gets %d, want 401", got)
	}
}

func TestACLPreview_HashesPasswordsAndPredictsALockout(t *testing.T) {
	f := newProtectedServer(t)
	dan := f.loggedIn("dan")
	type keeps struct {
		Admin bool `json:"keeps_admin"`
		Read  bool `json:"keeps_read"`
	}
	for entry, want := range map[string]keeps{
		`{"scheme":"digest","id":"dan","password":"d","perms":"ra"}`:        {Admin: true, Read: true},
		`{"scheme":"digest","id":"dan","password":"mistyped","perms":"ra"}`: {},
		`{"scheme":"auth","perms":"a"}`:                                     {Admin: true},
		`{"scheme":"world","id":"anyone","perms":"r"}`:                      {Read: true},
	} {
		w := f.send(`POST /console/acl_preview {"acl":[`+entry+`]}`, dan)
		var got keeps
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &got))
		if w.Code != http.StatusOK || got != want || strings.Contains(w.Body.String(), "mistyped") {
			t.Errorf("%s: %d %s, want %+v and no password", entry, w.Code, w.Body, want)
		}
	}
}

func TestConsoleAPI_RefusesInvalidInput(t *testing.T) {
	f := newProtectedServer(t)
	ann := f.loggedIn("ann")
	for _, request := range []string{
		"GET /console/znode?path=",
		"GET /console/znode?path=/&offset=-1",
		"GET /console/znode?path=/&offset=9&limit=0",
		"GET /console/znode?path=/&limit=1001",
		"GET /console/export_subtree?path=",
		"GET /console/export_subtree?path=/zookeeper",
		"GET /commands/watch_list?path=relative",
		"GET /commands/sessions?limit=-1",
		"GET /commands/events?limit=-1",
		`POST /console/znode {"do":"create","path":"relative"}`,
		`POST /console/znode {"do":"create","path":"/"}`,
		`POST /console/znode {"do":"acl","path":"/","acl":[{"scheme":"world","id":"anyone","perms":"rx"}]}`,
		`POST /console/znode {"do":"acl","path":"/","acl":[{"scheme":"world","id":"anyone"}]}`,
		`POST /console/acl_preview {"acl":[{"scheme":"sasl","id":"ann","password":"a","perms":"r"}]}`,
		`POST /console/acl_preview {"acl":[{"scheme":"digest","id":"dan:d","password":"d","perms":"r"}]}`,
		`POST /console/search {"path":"","text":"a","by":"name"}`,
		`POST /console/search {"path":"/","text":"","by":"name"}`,
		`POST /console/search {"path":"/","text":"` + strings.Repeat("*", 1001) + `","by":"name"}`,
	} {
		if w := f.send(request, ann); w.Code != http.StatusBadRequest {
			t.Errorf("%.100s: %d %s, want 400", request, w.Code, w.Body)
		}
	}
}

func TestConsoleAPI_ListsOnlyTheChildrenOfTheRequestedZnode(t *testing.T) {
	f := newProtectedServer(t)
	for path, name := range map[string]string{"/private": "secret-", "/public": "plain-"} {
		z := f.znodes[path]
		z.Children = nil
		for i := range maxChildren + 1 { // enough to be cached, and both lists have the same pzxid
			z.Children = append(z.Children, fmt.Sprint(name, 10_000+i))
		}
		f.znodes[path] = z
	}
	f.znodes["relative"] = responder.InspectResult{Children: []string{"secret-name"}} // the tree takes only valid paths
	if body := f.send("GET /console/znode?path=/private&limit=1", f.loggedIn("ann")).Body.String(); !strings.Contains(body, "secret-") {
		t.Fatalf("ann gets %s, want a child", body)
	}
	w := f.send(`POST /console/children {"parents":[{"path":"/private"},{"path":"/public"},{"path":"relative"},`+
		`{"path":"/","summarize":["private/secret-name"]}]}`, authorization("ip"))
	if body := w.Body.String(); strings.Contains(body, "secret-") || !strings.Contains(body, "plain-") {
		t.Errorf("an anonymous caller gets %.300s, want only public names", body)
	}
	recreated := f.znodes["/private"]
	recreated.ACL = wire.OpenACL
	recreated.Stat.Pzxid++
	f.znodes["/public"] = recreated
	for range 2 { // the second list is from the cache
		if w := f.send("GET /commands/znode?path=/public&offset=5000", authorization("ip")); w.Code != 200 || strings.Contains(w.Body.String(), "plain-") {
			t.Errorf("a znode that was created again: %d %s, want the last page of its own children", w.Code, w.Body)
		}
	}
}

func TestConsoleAPI_BoundsItsResponses(t *testing.T) {
	f := newProtectedServer(t)
	f.cfg.JuteMaxBuffer = 30
	mebibyte := strings.Repeat("a", 1<<20)
	f.znodes["/long"] = responder.InspectResult{Children: slices.Repeat([]string{mebibyte}, 10)}
	f.znodes["/wide"] = responder.InspectResult{Children: slices.Repeat([]string{"a"}, 50_000)}
	f.znodes["/large"] = responder.InspectResult{Data: slices.Repeat([]byte{0xff}, 13<<20)}
	ann := f.loggedIn("ann")
	long, err := f.admin.consoleAPI.listChildren(new(commandRequest), listingRequest{Path: "/long"})
	if err != nil || len(long.Names) != 8 {
		t.Errorf("%d MiB of names are listed, %v; want 8", len(long.Names), err)
	}
	f.znodes["/long"] = responder.InspectResult{Children: slices.Repeat([]string{mebibyte[:4096]}, 1024)}
	for parent, c := range map[string]struct{ asked, want int }{
		`{"path":"/"}`: {300, 256}, `{"path":"/wide","filter":"b"}`: {3, 2}, `{"path":"/long"}`: {3, 2},
	} {
		w := f.send(`POST /console/children {"parents":[`+strings.Repeat(parent+",", c.asked-1)+parent+`]}`, ann)
		if got := strings.Count(w.Body.String(), `"listed"`); got != c.want {
			t.Errorf("%d times %s: %d listings, want %d", c.asked, parent, got, c.want)
		}
	}
	for _, request := range []string{"GET /console/export_subtree?path=/large", `POST /console/znode {"do":"set","path":"/public","data":"AAAAAAAA"}`} {
		if got := f.send(request, ann).Code; got != http.StatusRequestEntityTooLarge {
			t.Errorf("%s: %d, want 413", request, got)
		}
	}
}

func TestConsoleAPI_AnonymousSearchesLeaveRoomForUsers(t *testing.T) {
	f := newProtectedServer(t)
	for range maxSearches {
		f.start().consoleAPI.anonymousSearches <- struct{}{}
	}
	w := f.send(`POST /console/search {"path":"/public","text":"PUB","by":"both"}`, f.loggedIn("ann"))
	if body := w.Body.String(); !strings.Contains(body, `{"match":{"path":"/public"}}`) || !strings.Contains(body, `"end":"complete"`) {
		t.Errorf("the search gives %d %s, want one match and its end", w.Code, body)
	}
}
