package main

import (
	"errors"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// A standalone server accepts a snapshot through the admin server's restore command, and answers as Apache ZooKeeper
// does. The restored data survive a kill of the server.
func TestRestore_StandaloneAcceptsSnapshotOverHTTP(t *testing.T) {
	t.Parallel()
	port := adminPort(t)
	s := foreground(t, "admin.serverAddress=127.0.0.1", port, "admin.rateLimiterIntervalInMS=300000")
	c := dial(t, client.Options{Servers: []string{s.Addr}})
	create(t, c, "/a", wire.ModePersistent)
	_, snapshot := ask(t, port, "GET", "snapshot", "ip", "")
	create(t, c, "/later", wire.ModePersistent)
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
		if status, answer := ask(t, port, "POST", "restore", q.auth, q.body); status != q.status || !strings.Contains(answer, q.want) {
			t.Errorf("restore with credentials %q and %d bytes = %d %s, want %d %s", q.auth, len(q.body), status, answer, q.status, q.want)
		}
	}
	if _, _, err := c.Get(wait.WithTimeout(t, testTimeout), "/later", false); err != nil {
		t.Errorf("an existing znode after a failed restore: %v", err)
	}
	if status, answer := ask(t, port, "POST", "rest", "ip", snapshot); status != 200 || !strings.Contains(answer, `"last_zxid" : 4294967296`) {
		t.Fatalf("got %d %s, want 200 and the new zxid", status, answer)
	}
	if status, answer := ask(t, port, "POST", "restore", "ip", snapshot); status != 429 || !strings.Contains(answer, `"error" : null`) {
		t.Errorf("an immediate second restore: got %d %s, want 429 with a null error", status, answer)
	}
	for _, killed := range []bool{false, true} {
		if killed {
			if err := errors.Join(s.Kill(), s.Restart(wait.WithTimeout(t, testTimeout))); err != nil {
				t.Fatal(err)
			}
		}
		c = reconnectWithZxid(t, []string{s.Addr}, seen)
		if _, _, err := c.Get(wait.WithTimeout(t, testTimeout), "/a", false); err != nil {
			t.Errorf("killed %v: %v", killed, err)
		}
		if _, _, err := c.Get(wait.WithTimeout(t, testTimeout), "/later", false); !errors.Is(err, wire.NoNode) {
			t.Errorf("killed %v: Get of a znode created after the snapshot = %v, want NoNode", killed, err)
		}
		create(t, c, "/next", wire.ModeEphemeral)
		if err := c.Close(wait.WithTimeout(t, testTimeout)); err != nil {
			t.Error(err)
		}
	}
}

// An ensemble member refuses a restore over HTTP, and so does a server with admin.restore.enabled=false.
func TestRestore_MemberRefusesSnapshotOverHTTP(t *testing.T) {
	t.Parallel()
	port := adminPort(t)
	startEnsemble(t,
		servers.EnsembleSpec{Servers: 1, Binary: binary(t),
			Config: []string{"standaloneEnabled=false", "reconfigEnabled=true", "admin.serverAddress=127.0.0.1", port}})
	if status, answer := ask(t, port, "POST", "restore", "ip", "ZKSN"); status != 409 || !strings.Contains(answer, "troupe restore") {
		t.Errorf("got %d %s, want 409 and a pointer to 'troupe restore'", status, answer)
	}
	port = adminPort(t)
	foreground(t, "admin.serverAddress=127.0.0.1", port, "admin.restore.enabled=false")
	if status, answer := ask(t, port, "POST", "restore", "ip", "ZKSN"); status != 503 || !strings.Contains(answer, `"error" : null`) {
		t.Errorf("got %d %s, want 503 without a reason", status, answer)
	}
}
