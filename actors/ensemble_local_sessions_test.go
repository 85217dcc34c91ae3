//go:build integration

package actors

import (
	"errors"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/client"
)

// TestEnsemble_LocalSessionsSurviveElectionsAndUpgrade checks that a local session stays on its server, and becomes
// global with its first ephemeral if upgrading is enabled.
func TestEnsemble_LocalSessionsSurviveElectionsAndUpgrade(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3, func(c *config.Config) { c.LocalSessions, c.UpgradeSessions = true, c.MyID != 1 })
	e.startAll()
	l := e.leader()
	ctx := wait.Context(t)
	conns := make([]*client.Conn, 3)
	for i := range conns {
		conns[i] = e.dial(i)
		wait.Until(t, "the server has one local session", func() bool { return e.roles[i].Ensemble.LocalSessions.Load() == 1 })
	}
	e.stop(l)
	e.leader()
	for i, c := range conns {
		if i == l {
			continue
		}
		other := e.servers[3-l-i]
		elsewhere := client.Options{Servers: []string{other.Addr().String()}, Session: c.SessionID(), Password: c.Password()}
		wait.Until(t, "another server refuses the local session", func() bool { // retry, because the server may not accept clients yet
			_, err := client.Dial(ctx, elsewhere)
			if err == nil {
				t.Fatal("another server accepted the local session, want it refused")
			}
			return errors.Is(err, client.ErrSessionExpired)
		})
		if _, err := c.Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistentSequential); err != nil {
			t.Fatalf("create in a local session: %v", err)
		}
		want, local := wire.EphemeralOnLocal, int64(1)
		if e.configs[i].UpgradeSessions {
			want, local = wire.OK, 0
		}
		_, err := c.Create(ctx, "/e", nil, wire.OpenACL, wire.ModeEphemeralSequential)
		if want == wire.OK && err != nil || want != wire.OK && !errors.Is(err, want) {
			t.Errorf("an ephemeral at server %d: %v, want %v", i+1, err, want)
		}
		wait.Until(t, "the session counts as local unless it is upgraded", func() bool { return e.roles[i].Ensemble.LocalSessions.Load() == local })
		if want == wire.OK {
			if d := dial(t, other, elsewhere); d.SessionID() != c.SessionID() {
				t.Errorf("resuming session %v gave session %v", c.SessionID(), d.SessionID())
			}
		}
	}
}

// TestEnsemble_LocalSessionsSurviveReadOnlyMode checks that a local session lives as long as its client pings, and can
// write again once there is a leader. That also holds for a client that does not accept read-only servers.
func TestEnsemble_LocalSessionsSurviveReadOnlyMode(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3, func(c *config.Config) { c.LocalSessions, c.ReadOnlyMode = true, true })
	e.startAll()
	i := (e.leader() + 1) % 3
	others := []int{(i + 1) % 3, (i + 2) % 3}
	ctx := wait.Context(t)
	writer, reader, silent := e.dial(i), e.dial(i), e.dial(i)
	if _, err := writer.Create(ctx, "/a", []byte("x"), wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	local := func() int64 { return e.roles[i].Ensemble.LocalSessions.Load() }
	wait.Until(t, "there are three local sessions", func() bool { return local() == 3 })
	for _, o := range others {
		e.stop(o)
	}
	wait.Until(t, "reads are served", func() bool { return e.mode(i) == "read-only" })

	again := func(c *client.Conn, readOnly bool) *client.Conn {
		t.Helper()
		d := dial(t, e.servers[i], client.Options{Session: c.SessionID(), Password: c.Password(), ReadOnly: readOnly, SessionTimeout: shortTimeout})
		if d.SessionID() != c.SessionID() || d.ReadOnly() != readOnly {
			t.Fatalf("session %v was resumed as %v with read-only = %v, want the same id and %v", c.SessionID(), d.SessionID(), d.ReadOnly(), readOnly)
		}
		return d
	}
	unknownSession := client.Options{Servers: []string{e.servers[i].Addr().String()}, ReadOnly: true, Session: reader.SessionID(),
		Password: make([]byte, wire.PasswordSize)}
	reader = again(reader, true) // reconnects until the server accepts clients
	if _, err := client.Dial(ctx, unknownSession); !errors.Is(err, client.ErrSessionExpired) {
		t.Errorf("resuming without the session's password: %v, want ErrSessionExpired", err)
	}
	again(silent, true).Abandon()
	wait.Until(t, "the silent client's session has expired", func() bool { return local() == 2 })
	if data, _, err := reader.Get(ctx, "/a", false); err != nil || string(data) != "x" {
		t.Errorf("Get in the live session = %q, %v; want \"x\"", data, err)
	}
	if _, err := reader.Set(ctx, "/a", nil, client.AnyVersion); !errors.Is(err, wire.NotReadOnly) {
		t.Errorf("write on a read-only server = %v, want NotReadOnly", err)
	}

	e.start(others...)
	e.leader()
	for _, c := range []*client.Conn{reader, writer} {
		if _, err := again(c, false).Set(ctx, "/a", []byte("y"), client.AnyVersion); err != nil {
			t.Errorf("write after a leader was elected: %v", err)
		}
	}
}
