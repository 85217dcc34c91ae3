//go:build integration

package operator

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/tests/servertest"
	"troupe/cluster/fair"
	"troupe/wire"
)

// consoleUser returns a function that posts to the console's backend for a digest user, or without a login if name is "".
func consoleUser(t *testing.T, s *server, name, password string) func(route, body string) string {
	p := &securitySetup{server: s}
	var jar http.CookieJar
	post := func(route, body string) string {
		t.Helper()
		status, text := p.fetch(t, principal{}, "POST", "/console/"+route, body, jar)
		if status != http.StatusOK {
			t.Fatalf("%s %s as %q = %d %s, want status 200", route, body, name, status, text)
		}
		return text
	}
	if name != "" {
		var err error
		jar, err = cookiejar.New(nil)
		require.NoError(t, err)
		post("login", fmt.Sprintf(`{"user":%q,"password":%q,"path":"/"}`, name, password))
	}
	return post
}

// summarizeSearch returns the paths, the totals and the end in the response of a search.
func summarizeSearch(t *testing.T, response string) (summary string) {
	for line := range strings.Lines(response) {
		var e struct {
			Match  *struct{ Path string }
			Totals struct{ Searched, Unreadable int }
			End    string
		}
		require.NoError(t, json.Unmarshal([]byte(line), &e))
		if e.Match != nil {
			summary += e.Match.Path + " "
		}
		if e.End != "" {
			summary += fmt.Sprintf("%s, %d searched, %d unreadable", e.End, e.Totals.Searched, e.Totals.Unreadable)
		}
	}
	return summary
}

// Even a count, or the mere fact of a match, would reveal what an ACL hides.
func TestConsoleSearch_RevealsOnlyWhatItsUserMayRead(t *testing.T) {
	t.Parallel()
	s := start(t, 1, withSuper)[0]
	c := connectAs(t, s, "super:test")
	createZnode(t, c, "/a", "", wire.OpenACL)
	for name, acl := range map[string][]wire.ACL{
		"alice":  onlyFor(alicesDigest),
		"far":    onlyFor(wire.ID{Scheme: "ip", ID: "192.0.2.1"}),
		"near":   onlyFor(wire.ID{Scheme: "ip", ID: "127.0.0.1"}),
		"noread": {{Perms: wire.PermAll &^ wire.PermRead, ID: wire.OpenACL[0].ID}},
	} {
		createZnode(t, c, "/a/"+name, "secret-"+name, acl)
		createZnode(t, c, "/a/"+name+"/secret-"+name, "", wire.OpenACL)
	}
	all := []string{"alice", "far", "near", "noread"}
	for _, u := range []struct { // the most privileged first, in case something is cached
		name, password string
		mayRead        []string
	}{
		{name: "super", password: "test", mayRead: all},
		{name: "alice", password: "pw", mayRead: []string{"alice", "near"}},
		{mayRead: []string{"near"}},
	} {
		post := consoleUser(t, s, u.name, u.password)
		for by, matches := range map[string]string{"name": "/a/X/secret-X ", "content": "/a/X ", "both": "/a/X /a/X/secret-X "} {
			want := ""
			for _, name := range u.mayRead {
				want += strings.ReplaceAll(matches, "X", name)
			}
			want += fmt.Sprintf("complete, %d searched, %d unreadable", 1+len(all)+len(u.mayRead), len(all)-len(u.mayRead))
			if got := summarizeSearch(t, post("search", `{"path":"/a","text":"SECRET","by":"`+by+`"}`)); got != want {
				t.Errorf("search by %s as %q = %s, want %s", by, u.name, got, want)
			}
		}
		for _, name := range all {
			mayRead := slices.Contains(u.mayRead, name)
			for _, request := range [][2]string{
				{"search", `{"path":"/a","text":"X","by":"both"}`}, // the name matches, which must not bring the excerpt
				{"search", `{"path":"/a/X","text":"secret","by":"both"}`},
				{"children", `{"parents":[{"path":"/a/X"}]}`},
				{"children", `{"parents":[{"path":"/a/X","filter":"none","summarize":["secret-X"]}]}`},
			} {
				seen := post(request[0], strings.ReplaceAll(request[1], "X", name))
				if strings.Contains(seen, "secret-"+name) != mayRead {
					t.Errorf("%s of %s as %q = %s, want the secret: %v", request, name, u.name, seen, mayRead)
				}
			}
		}
		if seen := post("children", `{"parents":[{"path":"/a"}]}`); strings.Count(seen, "data_length") != len(u.mayRead) {
			t.Errorf("children of /a as %q = %s, want the sizes of only %v", u.name, seen, u.mayRead)
		}
	}
}

func TestConsoleSearch_RefusesBadRequests(t *testing.T) {
	t.Parallel()
	s := start(t, 1, nil)[0]
	const valid = `{"path":"/","text":"a","by":"name"}`
	for _, c := range []struct {
		body, header, value string
		status              int
	}{
		{body: valid, status: http.StatusOK},
		{body: valid, header: "Authorization", status: http.StatusUnauthorized},
		{body: valid, header: "Origin", value: "http://127.0.0.1:1", status: http.StatusForbidden},
		{body: valid, header: "Content-Type", value: "text/plain", status: http.StatusUnsupportedMediaType},
		{body: `{`, status: http.StatusBadRequest},
		{body: `{"path":"a","text":"a","by":"name"}`, status: http.StatusBadRequest},
		{body: `{"path":"/","text":"","by":"name"}`, status: http.StatusBadRequest},
		{body: `{"path":"/","text":"a"}`, status: http.StatusBadRequest},
	} {
		u := &user{t: t, url: s.commands, header: http.Header{"Content-Type": {"application/json"}, "Authorization": {"ip"}}}
		if c.header != "" {
			u.header.Set(c.header, c.value)
		}
		if status, answer := u.ask("POST", "search", c.body); status != c.status {
			t.Errorf("%+v: got %d %v", c, status, answer)
		}
	}
}

// At its user's rate limit, this search would take more than eight minutes.
func TestConsole_SearchIsAClientThatCanBeStopped(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, func(c *config.Config) {
		withSuper(c)
		c.Fairness.Limits = fair.Rules{"*": 100, "super": 0}
	})[0]
	createChildren(t, connectAs(t, s, "super:test"), "/wide", 50_000)
	b := browse(t, "en")
	b.open(s.commands + "/console/#tree")
	b.fill("#search-text", "n00000")
	b.press("Enter")
	b.awaitText("#search-results", "/wide/n00000")
	awaitPage(t, s.commands+"/commands/sessions", http.StatusOK, `"total" : 2`)
	b.click("#search-stop")
	b.awaitText("#search-state", "Stopped")
	wait.Until(t, "the search's session has ended", func() bool { return len(s.facts.ClientControl().Admission().Sessions()) == 1 })
}

func TestConsoleACL_PreviewSaysWhatTheAuthorKeeps(t *testing.T) {
	t.Parallel()
	s := start(t, 1, func(c *config.Config) { c.DigestAlg = config.SHA256 })[0]
	createZnode(t, connectAs(t, s, "alice:pw"), "/a", "", onlyFor(wire.ID{Scheme: "auth"}))
	post := consoleUser(t, s, "alice", "pw")
	type kept struct {
		Admin bool `json:"keeps_admin"`
		Read  bool `json:"keeps_read"`
	}
	for entry, want := range map[string]kept{
		`"scheme":"digest","id":"alice","password":"pw","perms":"ra"`:   {Admin: true, Read: true},
		`"scheme":"digest","id":"alice","password":"typo","perms":"ra"`: {},
		`"scheme":"digest","id":"alice:pw","perms":"ra"`:                {},
		`"scheme":"auth","perms":"a"`:                                   {Admin: true},
		`"scheme":"world","id":"anyone","perms":"cdrw"`:                 {Read: true},
		`"scheme":"ip","id":"127.0.0.0/8","perms":"a"`:                  {Admin: true},
	} {
		var got kept
		require.NoError(t, json.Unmarshal([]byte(post("acl_preview", `{"acl":[{`+entry+`}]}`)), &got))
		if got != want {
			t.Errorf("with %s, alice keeps %+v, want %+v", entry, got, want)
		}
	}
}
