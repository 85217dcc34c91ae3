//go:build integration

package operator

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/tests/servertest"
	"troupe/cluster/fair"
	"troupe/wire"
)

func TestTop_HidesUsersAndPathsFromUnauthorizedCallers(t *testing.T) {
	s := start(t, 1, func(c *config.Config) { c.Fairness.Weights = fair.Rules{"alice": 2} })[0]
	c := connect(t, s)
	own := []wire.ACL{{Perms: wire.PermAll, ID: alicesDigest}}
	if err := c.AddAuth(t.Context(), "digest", []byte("alice:pw")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), "/secret", nil, own, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	if _, err := c.SetACL(t.Context(), "/", own, -1); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "top shows alice her load", func() bool {
		if _, _, err := c.Get(t.Context(), "/secret", true); err != nil {
			t.Fatal(err)
		}
		_, text, _ := fetch(t, "GET", s.commands+"/commands/top", "digest alice:pw", "")
		return strings.Contains(text, `"client":"digest:alice"`) && strings.Contains(text, `"path":"/secret"`) && strings.Contains(text, `"watches":1,`)
	})
	for _, command := range []string{"top", "sessions", "sessions?client=alice"} {
		_, text, _ := fetch(t, "GET", s.commands+"/commands/"+command, "", "")
		if strings.Contains(text, "alice") || strings.Contains(text, "secret") || strings.Contains(text, "(hidden users)") == strings.Contains(command, "?") {
			t.Errorf("anonymous %s = %s, want users and paths hidden", command, text)
		}
	}
	for _, step := range []struct {
		client, auth string
		status       int
		listed       bool
	}{
		{"alice", "digest alice:pw", http.StatusOK, true}, {"digest:alice", "digest alice:pw", http.StatusOK, true},
		{"bob", "digest alice:pw", http.StatusOK, false}, {"alice", "", http.StatusForbidden, false},
		{"ip:127.0.0.1", "", http.StatusOK, true}, {"127.0.0.0/8", "", http.StatusOK, true}, {"10.0.0.0/8", "", http.StatusOK, false},
		{"127.0.0.0/40", "", http.StatusBadRequest, false}, {"127.0.0.1:2181", "", http.StatusBadRequest, false},
	} {
		status, text, _ := fetch(t, "GET", s.commands+"/commands/sessions?client="+step.client, step.auth, "")
		if status != step.status || strings.Contains(text, c.SessionID().String()) != step.listed {
			t.Errorf("sessions of %s as %q = %d %s, want status %d and listed = %v", step.client, step.auth, status, text, step.status, step.listed)
		}
	}

	end := s.commands + "/commands/end_session?session=" + c.SessionID().String()
	for _, step := range []struct {
		url, auth string
		status    int
	}{{end, "ip", http.StatusForbidden}, {end, "digest alice:pw", http.StatusOK}, {end, "digest alice:pw", http.StatusConflict}} {
		if status, text, _ := fetch(t, "POST", step.url, step.auth, ""); status != step.status {
			t.Fatalf("end_session as %s = %d %s, want %d", step.auth, status, text, step.status)
		}
		d := wait.Receive(t, s.adminEvents)
		if ok := step.status == http.StatusOK; d.Operation != "endSession" || d.Failed == ok || d.Session != c.SessionID() || ok && len(d.Users) != 1 {
			t.Errorf("audit event for status %d = %+v, want endSession of %v", step.status, d, c.SessionID())
		}
	}
}

func TestConsole_SortsAndEndsSessions(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s := start(t, 1, nil)[0]
	idle, busy := connect(t, s), connect(t, s)
	if err := busy.AddAuth(t.Context(), "digest", []byte("<b>alice:pw")); err != nil {
		t.Fatal(err)
	}
	if _, _, err := busy.Get(t.Context(), "/zookeeper", true); err != nil {
		t.Fatal(err)
	}
	b := browse(t, "en")
	b.screen(1100, 900, false)
	b.open(s.commands + "/console/#load")
	b.await("document.getElementById('top-clients')?.textContent.includes('127.0.0.1') && document.getElementById('top-paths').textContent.includes('/zookeeper')")
	b.picture("top")
	first := func(text string) string {
		return fmt.Sprintf("document.querySelector('#sessions-list tbody')?.textContent.includes(%q)", text)
	}
	b.run("location.hash = '#sessions'")
	b.await(first(idle.SessionID().String()))
	b.run("document.querySelector('[data-order=user]').click()")
	b.await(first("digest:<b>alice") + "&& /^\\d/.test(document.querySelector('#sessions-list td.rate').textContent)")
	b.click("#sessions-list td.id button")
	b.picture("sessions")
	b.run("document.querySelector('#sessions-list button.end').click(); document.querySelector('#dialog form').requestSubmit()")
	b.await("document.querySelectorAll('#sessions-list tbody').length === 1 && !document.getElementById('dialog').open")
	wait.Until(t, "the session's connection is closed", func() bool { return busy.Err() != nil })
}
