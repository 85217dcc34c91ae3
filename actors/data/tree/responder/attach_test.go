package responder

import (
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestAttach_ResumeMovesTheSession(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.connect(2, 0x20)
	r.commit(1, 1, create("/a", "x"))
	// The second read waits for writes that are never committed.
	r.ask(1, read(2, 1, watched("/a")), read(3, 5, get("/a")))
	r.expect(1, "1@3 /a", `2@3 "x" v0`)
	r.connect(3, 0x10)
	r.expect(1, "ended: session moved to another connection")
	old := &schema.Record{Zxid: r.zxid + 1, Op: wire.OpSetData, Session: 0x10, SessionGeneration: 1, Cxid: 9, Request: set("/a", "late")}
	r.zxid++
	r.Apply(old) // a write that was sent on the superseded connection gets no reply
	r.expect(1)
	r.expect(3)
	r.ask(1, read(4, 0, get("/a")))
	r.expect(1)
	if w, _, _ := r.table.watches.Counts(); w != 0 {
		t.Errorf("%d watchers remain after the old connection ended, want 0", w)
	}
	r.ask(3, read(1, 0, get("/a")))
	r.expect(3, `1@4 "late" v1`)
	r.Attach(&Attach{Conn: 4, Session: 0x10, Generation: 1}) // an Attach with a superseded generation
	r.expect(4, "ended: session moved to another connection")
	r.expect(3)
	if r.table.connBySession[0x10].id != 3 || len(r.table.conns) != 2 {
		t.Errorf("the session is attached to connection %d, and there are %d connections; want connection 3 and 2 connections",
			r.table.connBySession[0x10].id, len(r.table.conns))
	}
}

func TestAttach_ToAnEndedSessionReportsExpiry(t *testing.T) {
	r := newHarness(t)
	r.Attach(&Attach{Conn: 1, Session: 0x10, Generation: 1})
	r.expect(1, "expired: session expired while it was being resumed")
	if len(r.table.conns) != 0 || len(r.table.connBySession) != 0 {
		t.Error("the connection was not removed")
	}
}

// TestAttach_LocalSessionIsServedWithoutACreateSessionTxn: the client is served without a record for its session, and
// the leader is not told of it.
func TestAttach_LocalSessionIsServedWithoutACreateSessionTxn(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 7)
	r.commit(1, 1, create("/a", "x"))
	r.Attach(&Attach{Conn: 2, Session: 8, Generation: 1, TimeoutMillis: 4000, IsNew: true, Password: []byte("p")})
	r.ask(2, read(1, 0, watched("/a")))
	r.commit(1, 2, set("/a", "y"))
	if p := r.Sessions(); len(p.AttachedSessions) != 1 || p.AttachedSessions[0].Session != 7 || len(p.Sessions) != 1 {
		t.Errorf("got session list %+v, want one global session, and only session 7 attached", p)
	}
	r.ExpireLocalSession(&ExpireLocalSession{Session: 7}) // no effect: session 7 is not a local session
	r.ExpireLocalSession(&ExpireLocalSession{Session: 8})
	r.collect()
	r.expect(2, "welcome to 0x8, 4000 ms", `1@2 "x" v0`, "event 3 /a", "ended: session expired")
	r.ask(1, read(3, 2, get("/a")))
	r.expect(1, "1@2 /a", "2@3 v1", `3@3 "y" v1`)
}

func TestConnect_ChecksZxidSessionAndPassword(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	for _, c := range []struct {
		ask  Connect
		want ConnectVerdict
	}{
		{Connect{}, Accepted}, {Connect{LastZxidSeen: 1}, Accepted}, {Connect{LastZxidSeen: 2}, ClientAhead},
		{Connect{LastZxidSeen: ^wire.Zxid(0)}, Accepted}, // a last seen zxid of -1 is not ahead of the server
		{Connect{Session: 0x10, Password: []byte("secret")}, Accepted},
		{Connect{Session: 0x10, Password: []byte("wrong")}, WrongPassword},
		{Connect{Session: 0x10}, WrongPassword},
		{Connect{Session: 0x11, Password: []byte("secret")}, SessionNotFound},
		{Connect{Session: 0x10, Password: []byte("wrong"), LastZxidSeen: 2}, ClientAhead},
		{Connect{Session: 0x11, LastZxidSeen: 2}, ClientAhead},
	} {
		if got := r.Connect(&c.ask); got.ConnectVerdict != c.want || got.AppliedZxid != 1 {
			t.Errorf("%+v: %+v; want the verdict of the test case", c.ask, got)
		}
	}
}
