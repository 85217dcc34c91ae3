//go:build integration

package backupcmd

import (
	"errors"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// A standalone server accepts a snapshot through the admin server's restore command, and answers as Apache ZooKeeper
// does. The restored data survive a kill of the server.
func TestRestore_StandaloneAcceptsSnapshotOverHTTP(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port, cmdtest.RootACLDecides, "admin.rateLimiterIntervalInMS=300000")
	c := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}})
	cmdtest.Create(t, c, "/a", wire.ModePersistent)
	_, snapshot := cmdtest.Ask(t, port, "GET", "snapshot", "ip", "")
	cmdtest.Create(t, c, "/later", wire.ModePersistent)
	seen := c.LastZxid()
	for _, q := range []struct {
		auth, body string
		status     int
		want       string
	}{
		{"", snapshot, 401, "Auth info is missing"},
		{"ip", snapshot[:len(snapshot)/2], 500, "the snapshot is not complete"},
		{"ip", "", 500, "the snapshot is not complete"}, // a failed restore does not count for the rate limit
	} {
		if status, answer := cmdtest.Ask(t, port, "POST", "restore", q.auth, q.body); status != q.status || !strings.Contains(answer, q.want) {
			t.Errorf("restore with credentials %q and %d bytes = %d %s, want %d %s", q.auth, len(q.body), status, answer, q.status, q.want)
		}
	}
	if _, _, err := c.Get(wait.WithTimeout(t, cmdtest.Timeout), "/later", false); err != nil {
		t.Errorf("an existing znode after a failed restore: %v", err)
	}
	if status, answer := cmdtest.Ask(t, port, "POST", "rest", "ip", snapshot); status != 200 || !strings.Contains(answer, `"last_zxid" : 4294967296`) {
		t.Fatalf("got %d %s, want 200 and the new zxid", status, answer)
	}
	if status, answer := cmdtest.Ask(t, port, "POST", "restore", "ip", snapshot); status != 429 || !strings.Contains(answer, `"error" : null`) {
		t.Errorf("an immediate second restore: got %d %s, want 429 with a null error", status, answer)
	}
	for _, killed := range []bool{false, true} {
		if killed {
			if err := errors.Join(s.Kill(), s.Restart(wait.WithTimeout(t, cmdtest.Timeout))); err != nil {
				t.Fatal(err)
			}
		}
		c = cmdtest.ReconnectWithZxid(t, []string{s.Addr}, seen)
		if _, _, err := c.Get(wait.WithTimeout(t, cmdtest.Timeout), "/a", false); err != nil {
			t.Errorf("killed %v: %v", killed, err)
		}
		if _, _, err := c.Get(wait.WithTimeout(t, cmdtest.Timeout), "/later", false); !errors.Is(err, wire.NoNode) {
			t.Errorf("killed %v: Get of a znode created after the snapshot = %v, want NoNode", killed, err)
		}
		cmdtest.Create(t, c, "/next", wire.ModeEphemeral)
		if err := c.Close(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
			t.Error(err)
		}
	}
}

// An ensemble member refuses a restore over HTTP, and so does a server with admin.restore.enabled=false.
func TestRestore_MemberRefusesSnapshotOverHTTP(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	cmdtest.StartEnsemble(t,
		servers.EnsembleSpec{Servers: 1, Binary: cmdtest.Binary(t),
			Config: []string{"standaloneEnabled=false", "reconfigEnabled=true", "admin.serverAddress=127.0.0.1", port, cmdtest.RootACLDecides}})
	if status, answer := cmdtest.Ask(t, port, "POST", "restore", "ip", "ZKSN"); status != 409 || !strings.Contains(answer, "troupe restore") {
		t.Errorf("got %d %s, want 409 and a pointer to 'troupe restore'", status, answer)
	}
	port = cmdtest.AdminPort(t)
	cmdtest.Foreground(t, "admin.serverAddress=127.0.0.1", port, cmdtest.RootACLDecides, "admin.restore.enabled=false")
	if status, answer := cmdtest.Ask(t, port, "POST", "restore", "ip", "ZKSN"); status != 503 || !strings.Contains(answer, `"error" : null`) {
		t.Errorf("got %d %s, want 503 without a reason", status, answer)
	}
}
