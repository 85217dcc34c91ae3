//go:build integration

package grants_test

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire"
)

// browser sends requests to the admin port as one user, with a header and with a console login.
type browser struct {
	t         *testing.T
	url, user string
	http      *http.Client
}

func (s *site) browser(user string) browser {
	config, err := os.ReadFile(configOf(s.Server))
	require.NoError(s.t, err)
	jar, err := cookiejar.New(nil)
	require.NoError(s.t, err)
	port := regexp.MustCompile(`admin.serverPort=(\d+)`).FindSubmatch(config)[1]
	b := browser{t: s.t, url: "http://127.0.0.1:" + string(port), user: user, http: &http.Client{Jar: jar}}
	if user != "" {
		b.ask(`/console/login {"user": "` + user + `", "password": "` + password + `"}`)
	}
	return b
}

// ask sends a GET, or a POST if a body follows the route.
func (b browser) ask(routeAndBody string) string {
	b.t.Helper()
	route, body, isPost := strings.Cut(routeAndBody, " ")
	method := http.MethodGet
	if isPost {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(b.t.Context(), method, b.url+route, strings.NewReader(body))
	require.NoError(b.t, err)
	r.Header.Set("Content-Type", "application/json")
	if b.user != "" {
		r.Header.Set("Authorization", "sasl "+b.user+":"+password)
	}
	response, err := b.http.Do(r)
	require.NoError(b.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(b.t, err)
	return string(text)
}

// TestAdminPort_ShowsZnodesAndPathsOnlyToSuperUsers has an open tree, no required authentication and every word in the
// whitelist, so that only the grants hide anything.
func TestAdminPort_ShowsZnodesAndPathsOnlyToSuperUsers(t *testing.T) {
	t.Parallel()
	const secret = "classified"
	s := newFiles(t, "/app rw sasl:app", "/"+secret+" rw sasl:billing").start("4lw.commands.whitelist=*")
	billing := s.dial("billing")
	create(t, billing, "/"+secret)
	_, err := billing.Create(t.Context(), "/"+secret+"/lock", make([]byte, 1_000_000), wire.OpenACL, wire.ModeEphemeral)
	require.NoError(t, err)
	_, _, err = billing.Get(t.Context(), "/"+secret, true)
	require.NoError(t, err)

	super := s.browser("super")
	revealing := []string{"/commands/dump", "/commands/watches", "/commands/watches_by_path", "/commands/watch_list", "/commands/top", "/commands/monitor",
		"/commands/znode?path=/", "/commands/export_subtree?path=/", "/console/znode?path=/", "/console/export_subtree?path=/",
		`/console/children {"parents": [{"path": "/"}]}`, `/console/search {"path": "/", "text": "class", "by": "name"}`}
	for _, route := range revealing {
		wantText(t, route+" for the super user", super.ask(route), secret)
	}

	routes := append(revealing, "/metrics", "/health", "/debug/log", "/console/subtrees", "/console/overview?minutes=60", "/console/course", "/console/expiries",
		`/console/acl_preview {"path": "/"}`, `/console/subtree {"do": "acl", "path": "/"}`, "/members/1/commands/dump", "/members/1/commands/monitor")
	commands := regexp.MustCompile(`/commands/\w+`).FindAllString(super.ask("/commands"), -1)
	if len(commands) < 50 {
		t.Fatalf("found the commands %q, want at least 50", commands)
	}
	words := strings.FieldsSeq("cons dump envi hlth mntr stat wchc wchp wchs")
	for word := range words {
		routes = append(routes, "/api/v1/commands/"+word)
		answer, err := s.FourLetterWord(t.Context(), word)
		if err != nil || strings.Contains(answer, secret) {
			t.Errorf("%s on the client port: got %.300q, error %v; want no path", word, answer, err)
		}
	}
	for _, user := range []string{"", "app"} {
		b := s.browser(user)
		for _, route := range append(routes, commands...) {
			if answer := b.ask(route); strings.Contains(answer, secret) {
				t.Errorf("%s shows a foreign path to the user %q: %.300q", route, user, answer)
			}
		}
	}
	wantText(t, "a refusal", s.browser("app").ask("/commands/znode?path=/app"), "with grants")
}
