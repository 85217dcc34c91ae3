//go:build integration

package actors

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/client"
)

// TestEnsemble_SessionMovesToAnotherServer checks that the ephemerals survive, and that the old connection is closed.
func TestEnsemble_SessionMovesToAnotherServer(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	ctx := wait.Context(t)
	old := e.dial((l + 1) % 3)
	if _, err := old.Create(ctx, "/mine", nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	for _, next := range []int{(l + 2) % 3, l, (l + 1) % 3} {
		c := dial(t, e.servers[next], client.Options{Session: old.SessionID(), Password: old.Password()})
		if c.SessionID() != old.SessionID() {
			t.Fatalf("server %d returned session %v, want %v", next+1, c.SessionID(), old.SessionID())
		}
		select {
		case <-old.Done():
		case <-ctx.Done():
			t.Fatal("the old connection is still open")
		}
		if err := c.Sync(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		if s, err := c.Exists(ctx, "/mine", false); err != nil || s.EphemeralOwner != c.SessionID() {
			t.Fatalf("stat = %+v, %v, want the session as its owner", s, err)
		}
		old = c
	}
}

// TestEnsemble_NewSessionResumesOnAnyServer includes servers that have not applied the session's creation yet.
func TestEnsemble_NewSessionResumesOnAnyServer(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	for range 50 {
		c := e.dial(l)
		d := dial(t, e.servers[(l+1)%3], client.Options{Session: c.SessionID(), Password: c.Password()})
		if d.SessionID() != c.SessionID() {
			t.Fatalf("resuming session %v gave session %v", c.SessionID(), d.SessionID())
		}
		d.Abandon()
	}
}

// TestEnsemble_DeadSessionsExpireAndLiveOnesDoNot covers sessions on every server, a leader change, and a session that
// was resumed with a longer timeout.
func TestEnsemble_DeadSessionsExpireAndLiveOnesDoNot(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	ctx := wait.Context(t)
	for i := range 3 {
		if i == l {
			continue
		}
		dead := dial(t, e.servers[i], client.Options{SessionTimeout: shortTimeout})
		live := dial(t, e.servers[i], client.Options{SessionTimeout: shortTimeout})
		short := dial(t, e.servers[i], client.Options{SessionTimeout: shortTimeout})
		long := dial(t, e.servers[i], client.Options{Session: short.SessionID(), Password: short.Password(), SessionTimeout: time.Minute})
		for name, c := range map[string]*client.Conn{"dead": dead, "live": live, "long": long} {
			if _, err := c.Create(ctx, fmt.Sprintf("/%s%d", name, i), nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
				t.Fatal(err)
			}
		}
		dead.Abandon()
	}
	e.stop(l)
	e.leader()
	c := e.dial((l + 1) % 3)
	wait.Until(t, "the dead sessions' ephemerals are gone", func() bool {
		for i := range 3 {
			if i != l {
				if _, err := c.Exists(ctx, fmt.Sprintf("/dead%d", i), false); !errors.Is(err, wire.NoNode) {
					return false
				}
			}
		}
		return true
	})
	for i := range 3 {
		if i != l {
			for _, name := range []string{"live", "long"} {
				if _, err := c.Exists(ctx, fmt.Sprintf("/%s%d", name, i), false); err != nil {
					t.Errorf("the ephemeral of the %q session on server %d is gone: %v", name, i+1, err)
				}
			}
		}
	}
}

// TestEnsemble_ReadAfterSyncIsCurrent writes on one server, then syncs and reads on another.
func TestEnsemble_ReadAfterSyncIsCurrent(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	ctx := wait.Context(t)
	w, r := e.dial((l+1)%3), e.dial((l+2)%3)
	if _, err := w.Create(ctx, "/v", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	for i := range int32(300) {
		ctx := wait.Context(t)
		if _, err := w.Set(ctx, "/v", nil, i); err != nil {
			t.Fatal(err)
		}
		if err := r.Sync(ctx, "/v"); err != nil {
			t.Fatal(err)
		}
		if _, s, err := r.Get(ctx, "/v", false); err != nil || s.Version != i+1 {
			t.Fatalf("version after sync = %d, want the acknowledged %d (error: %v)", s.Version, i+1, err)
		}
	}
}

// TestEnsemble_FailingLargeWriteIsNotWrittenToTheWAL checks the local pre-check of large writes, and that replies stay
// in request order.
func TestEnsemble_FailingLargeWriteIsNotWrittenToTheWAL(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	for server, name := range map[int]string{l: "/leader", (l + 1) % 3: "/follower"} {
		r := openSession(t, e.servers[server])
		large := make([]byte, 100_000)
		var sent []byte
		for i, q := range []wire.Request{
			rawCreate(name+"/child", large), // fails, because the parent does not exist yet
			rawCreate(name, nil),
			&wire.SetData{Path: name, Data: large, Version: 7},
			rawCreate(name+"/child", large), // placed after the failing writes, because large writes get no dry run once one has succeeded
			&wire.SetData{Path: name + "/child", Data: []byte("x"), Version: 0},
			&wire.Exists{Path: name + "/child"},
		} {
			sent = append(sent, requestBytes(wire.Xid(i+1), q)...)
		}
		r.send(sent)
		begun := wire.Zxid(0)
		for i, want := range []struct {
			err  wire.ErrorCode
			zxid wire.Zxid // relative to the first request's zxid
		}{{wire.NoNode, 0}, {wire.OK, 1}, {wire.BadVersion, 1}, {wire.OK, 2}, {wire.OK, 3}, {wire.OK, 3}} {
			h, _ := r.reply()
			if i == 0 {
				begun = h.Zxid
			}
			if h.Xid != wire.Xid(i+1) || h.Err != want.err || h.Zxid != begun+want.zxid {
				t.Errorf("%s: reply %d = %+v, want error %v and zxid %v", name, i+1, h, want.err, begun+want.zxid)
			}
		}
	}
}

// TestEnsemble_CloseSessionAppliesAfterClientDisconnects covers a client that sends closeSession and disconnects
// before any reply.
func TestEnsemble_CloseSessionAppliesAfterClientDisconnects(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	follower := (e.leader() + 1) % 3
	r := openSession(t, e.servers[follower]) // the session does not expire while the test waits
	r.ask(1, &wire.Create{Kind: wire.OpCreate, Path: "/mine", ACL: wire.OpenACL, Mode: wire.ModeEphemeral}, wire.OK)
	r.send(slices.Concat(requestBytes(2, rawCreate("/large", make([]byte, 100_000))), requestBytes(3, &wire.CloseSession{})))
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	c, ctx := e.dial(follower), wait.Context(t)
	wait.Until(t, "the client's session is closed", func() bool {
		_, err := c.Exists(ctx, "/mine", false)
		return errors.Is(err, wire.NoNode)
	})
	if s, err := c.Exists(ctx, "/large", false); err != nil || s.DataLength != 100_000 {
		t.Errorf("stat = %+v, %v, want 100,000 bytes of data", s, err)
	}
}
