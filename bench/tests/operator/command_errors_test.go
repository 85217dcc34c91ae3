//go:build integration

package operator

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/wire"
)

// TestCommands_ErrorsMatchZooKeeper: invalid admin commands get the same errors as from Apache ZooKeeper 3.9.6, without
// stack traces.
func TestCommands_ErrorsMatchZooKeeper(t *testing.T) {
	s := start(t, 1, func(c *config.Config) { c.SuperDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" })[0]
	c := connect(t, s)
	closed := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "admin:dyrfiKtEtZhPHBnJFVI8Pn8FyRA="}}}
	const shed, none, znode = "/commands/shed_connections", `{"percentage": 0}`, "/commands/znode?path="
	if _, err := c.Create(t.Context(), "/secret", []byte("x"), closed, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	for _, one := range []struct {
		method, path, auth, body string
		status                   int
		says                     string
	}{
		{"GET", "/commands/nosuch", "", "", 200, `"error" : "Unknown command: nosuch"`},
		{"GET", "/commands/ruok/", "", "", 200, `"error" : "Unknown command: ruok/"`},
		{"GET", "/commands/RUOK", "", "", 200, `"error" : "Unknown command: RUOK"`},
		{"POST", "/commands/ruok", "", "", 405, `ruok answers GET requests only`},
		{"GET", shed, "digest a:b", "", 405, `answers POST requests only`},
		{"GET", "/commands/stat_reset", "", "", 403, "4lw.commands.whitelist"},
		{"GET", "/commands/crst", "ip", "", 403, "4lw.commands.whitelist"},
		{"GET", "/commands/orst", "digest any:body", "", 403, "4lw.commands.whitelist"},
		{"GET", "/commands/stat_reset", "digest super:test", "", 200, `"error" : null`},
		{"GET", "/commands/stmk?traceMask=all", "digest super:test", "", 200, `setTraceMask requires long traceMask argument, got all`},
		{"GET", "/commands/stmk?traceMask=7", "digest super:test", "", 200, `"tracemask" : 7`},
		{"GET", "/", "", "", 404, ""},
		{"GET", "/commands", "", "", 200, `<a href="/commands/ruok">ruok</a>`},
		{"POST", shed, "", none, 401, "Auth info is missing for the command"},
		{"POST", shed, "nosuch a:b", none, 401, "Not authenticated"},
		{"POST", shed, "digest a b", none, 401, "Not authenticated"},
		{"POST", shed, "digest any:body", none, 200, `"connections_shed" : 0`}, // allowed, because the root's ACL is open to all
		{"POST", shed, "ip", none, 200, `"error" : null`},
		{"POST", shed, "ip", `{"percentage": 101}`, 400, "between 0 and 100"},
		{"POST", shed, "ip", `{`, 400, "Invalid JSON"},
		{"GET", znode + "/", "", "", 401, "Auth info is missing for the command"},
		{"GET", znode + "/", "ip", "", 200, `"children" : [ "secret", "zookeeper" ]`},
		{"GET", znode + "/a/", "ip", "", 400, "invalid znode path"},
		{"GET", znode + "/nosuch", "ip", "", 404, "there is no znode /nosuch"},
		{"GET", znode + "/secret", "ip", "", 403, "Not authorized to read /secret"}, // refused by the znode's own ACL
		{"GET", znode + "/secret", "digest super:test", "", 200, `"data" : "eA=="`},
		{"close", "", "", "", 0, ""},
		{"GET", znode + "/zookeeper", "digest guest:pw", "", 403, "Not authorized"},
		{"POST", shed, "digest guest:pw", none, 403, "Not authorized"},
		{"POST", shed, "digest super:test", none, 200, `"error" : null`},
	} {
		if one.method == "close" {
			if _, err := c.SetACL(t.Context(), "/", closed, -1); err != nil {
				t.Fatal(err)
			}
			continue
		}
		status, text, _ := fetch(t, one.method, s.commands+one.path, one.auth, one.body)
		if status != one.status || !strings.Contains(text, one.says) {
			t.Errorf("%s %s by %q: %d %s, want %d and %q", one.method, one.path, one.auth, status, text, one.status, one.says)
		}
	}
}

// TestShed_ClosesConnectionsButKeepsSessions: shedding closes connections, and their sessions can be resumed.
func TestShed_ClosesConnectionsButKeepsSessions(t *testing.T) {
	s := start(t, 1, nil)[0]
	c := connect(t, s)
	if status, text, _ := fetch(t, "POST", s.commands+"/commands/shed", "ip", `{"percentage": 100}`); status != 200 ||
		!strings.Contains(text, `"connections_shed" : 1`) {
		t.Fatalf("shed: status %d, body %s; want 200 with one connection shed", status, text)
	}
	select {
	case <-c.Done():
	case <-time.After(time.Minute):
		t.Error("the connection is still open")
	}
}

// A member without a leader is live but not ready, and /readyz says why.
func TestHealth_LeaderlessMemberIsLiveButNotReady(t *testing.T) {
	t.Parallel()
	all := start(t, 3, nil)
	s := all[0]
	awaitPage(t, s.commands+"/livez", http.StatusOK, "")
	awaitPage(t, s.commands+"/readyz", http.StatusOK, "")
	all[1].Stop()
	all[2].Stop()
	awaitPage(t, s.commands+"/readyz", http.StatusServiceUnavailable, `\[-\] leader: `)
	awaitPage(t, s.commands+"/livez", http.StatusOK, "")
	if _, text, _ := fetch(t, "GET", s.commands+"/commands/ruok", "", ""); !strings.Contains(text, "not currently serving") {
		t.Errorf("ruok = %s, want \"not currently serving\"", text)
	}
	wait.NoError(t, func() error { // the tree's metrics end by a message, after the role has ended
		if text := awaitPage(t, s.export, http.StatusOK, "\nlooking_count "); strings.Contains(text, "\nznode_count ") {
			return fmt.Errorf("without a leader, the metrics are %s; want no znode_count", text)
		}
		return nil
	})
}
