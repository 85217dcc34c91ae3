//go:build integration

package operator

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// user calls the console's backend as a browser does.
type user struct {
	t      *testing.T
	url    string
	cookie string
	header http.Header // sent with each request
}

func (u *user) ask(method, path, body string) (status int, answer map[string]any) {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, u.url+"/console/"+path, strings.NewReader(body))
	if err != nil {
		u.t.Fatal(err)
	}
	r.Header = u.header.Clone()
	r.Header.Set("Cookie", u.cookie)
	a, err := http.DefaultClient.Do(r)
	if err != nil {
		u.t.Fatal(err)
	}
	defer a.Body.Close()
	text, err := io.ReadAll(a.Body)
	if err != nil {
		u.t.Fatal(err)
	}
	if given, _, ok := strings.Cut(a.Header.Get("Set-Cookie"), ";"); ok {
		u.cookie = given
		if !strings.Contains(a.Header.Get("Set-Cookie"), "; HttpOnly; SameSite=Strict") {
			u.t.Errorf("got cookie %s, want HttpOnly and SameSite=Strict", a.Header.Get("Set-Cookie"))
		}
	}
	_ = json.Unmarshal(text, &answer) // a refusal may be plain text
	return a.StatusCode, answer
}

// checkLoginBackoff checks the login backoff: after three wrong passwords, each further one delays even the correct password,
// first by a second and then twice as long. It repeats until a login attempt falls within a delay.
func (u *user) checkLoginBackoff(login string) {
	u.t.Helper()
	for delay := time.Second; ; delay *= 2 {
		began := time.Now()
		if status, answer := u.ask("POST", "login", strings.Replace(login, "pw", delay.String(), 1)); status != 401 || answer["reason"] != "unknown" {
			u.t.Fatalf("wrong password: got %d %v, want 401", status, answer)
		}
		status, answer := u.ask("POST", "login", login)
		if status == 429 && answer["reason"] == "wait" {
			return
		}
		if took := time.Since(began); status != 200 || took < delay {
			u.t.Fatalf("a login %v after a wrong password got %d %v; want 200, but only after the backoff", took, status, answer)
		}
	}
}

// The console applies an edit only for a logged-in user whom the ACLs allow, at the expected version, and never for a
// cross-origin page.
func TestUsers_ConsoleEditsAreCheckedAgainstACLs(t *testing.T) {
	t.Parallel()
	s := start(t, 1, nil)[0]
	c := connect(t, s)
	if err := c.AddAuth(t.Context(), "digest", []byte("alice:pw")); err != nil {
		t.Fatal(err)
	}
	own := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}
	if _, err := c.Create(t.Context(), "/a", []byte("x"), own, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), "/b", nil, wire.ReadACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	u := &user{t: t, url: s.commands, header: http.Header{"Content-Type": {"application/json"}}}
	const login = `{"user":"alice","password":"pw","path":"/"}`
	foreign := u.header.Clone()
	foreign.Set("Origin", "http://127.0.0.1:1")
	for _, one := range []struct {
		method, path, body string
		header             http.Header // nil for the default headers
		status             int
		reason             string
	}{
		{"POST", "znode", `{"do":"set","path":"/a","version":0}`, nil, 401, "login"},
		{"GET", "znode?path=/a", "", nil, 401, "login"},
		{"POST", "login", login, http.Header{"Content-Type": {"text/plain"}}, 415, "request"},
		{"POST", "login", login, foreign, 403, ""},
		{"POST", "login", `{`, nil, 400, "request"},
		{"POST", "login", login, nil, 200, ""},
		{"GET", "znode?path=/a", "", foreign, 403, ""},
		{"POST", "znode", `{"do":"delete","path":"/a","version":0}`, foreign, 403, ""},
		{"POST", "znode", `{"do":"set","path":"/a","data":"eQ==","version":0}`, nil, 200, ""},
		{"POST", "znode", `{"do":"set","path":"/a","data":"eg==","version":0}`, nil, 409, "-103"},
		{"POST", "znode", `{"do":"set","path":"/b","version":0}`, nil, 403, "NoAuth"},
		{"POST", "znode", `{"do":"create","path":"/a/b","data":"eQ=="}`, nil, 200, ""},
		{"POST", "znode", `{"do":"create","path":"/a/b"}`, nil, 409, "-110"},
		{"POST", "znode", `{"do":"create","path":"a"}`, nil, 400, "path"},
		{"POST", "znode", `{"do":"delete","path":"/"}`, nil, 400, "path"},
		{"POST", "znode", `{"do":"delete","path":"/a","version":-1}`, nil, 409, "-111"},
		{"POST", "znode", `{"do":"nosuch","path":"/a"}`, nil, 409, "-8"},
		{"POST", "znode", `{"do":"set","path":"/a","data":"` + strings.Repeat("eHh4", 350_000) + `","version":1}`, nil, 413, "size"},
		{"POST", "znode", `{"do":"set","path":"/a","data":"` + strings.Repeat("eHh4", 700_000) + `","version":1}`, nil, 413, "size"},
		{"POST", "logout", `{}`, nil, 200, ""},
		{"POST", "znode", `{"do":"delete","path":"/a/b"}`, nil, 401, "login"},
		{"POST", "login", strings.Replace(login, "pw", "no", 1), nil, 401, "unknown"},
		{"POST", "login", strings.Replace(login, "pw", "nor", 1), nil, 401, "unknown"},
		{"POST", "login", strings.Replace(login, "pw", "north", 1), nil, 401, "unknown"},
	} {
		u.header = http.Header{"Content-Type": {"application/json"}}
		if one.header != nil {
			u.header = one.header
		}
		status, answer := u.ask(one.method, one.path, one.body)
		if reason, _ := answer["reason"].(string); status != one.status || reason != one.reason {
			t.Errorf("%s %s %.99s: %d %v, want %d %s", one.method, one.path, one.body, status, answer, one.status, one.reason)
		}
	}
	u.checkLoginBackoff(login)
	if data, _, err := c.Get(t.Context(), "/a", false); err != nil || string(data) != "y" {
		t.Errorf("data of /a = %q, %v; want \"y\"", data, err)
	}
	if acl, _, err := c.GetACL(t.Context(), "/a/b"); err != nil || len(acl) != 1 || !strings.HasPrefix(acl[0].ID.ID, "alice:") {
		t.Errorf("the new znode has the ACL %v, %v; want only alice", acl, err)
	}
}

func TestConsole_NewServerShowsACommandThatGivesALogin(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, func(c *config.Config) { c.SuperDigest = "" })[0]
	b := browse(t, "en")
	b.open(s.commands + "/console/#tree")
	b.await("document.getElementById('log-in-hint').checkVisibility()")
	b.run("document.getElementById('log-in').click()")
	b.picture("first-user")
	shown := strings.Trim(b.run("document.getElementById('first-user').textContent"), `"`)
	line := strings.NewReplacer("troupe", `"$0"`, "digest:admin", "digest:admin:pw").Replace(shown) // there is no terminal for the prompt
	if out, err := exec.Command("sh", "-c", line, servertest.TroupeBinary(t)).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", shown, err, out)
	}
	b.run("document.getElementById('user').value = 'admin'; document.getElementById('password').value = 'pw'; document.querySelector('dialog .main').click()")
	b.await("[...document.querySelectorAll('#znode button')].some((e) => e.checkVisibility() && e.textContent === 'Edit data')")
}
