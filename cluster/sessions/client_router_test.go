package sessions

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestClients_RouteLocalAndGlobalSessions: the server handles its local sessions itself, and forwards all others to the
// leader. After End it answers nothing, since the session may continue under the next leader.
func TestClients_RouteLocalAndGlobalSessions(t *testing.T) {
	local := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	c := NewClients(7, true)
	c.OwnLocalSessions(local, 0)
	a, ask := c.Admit(&Admit{TimeoutMillis: 1000, Password: []byte("a")}, 0)
	mine, ok := a.(Attach)
	if !ok || ask != nil {
		t.Fatalf("new session: answer = %+v, forwarded = %+v; want a local Attach", a, ask)
	}
	write := schema.Record{Op: wire.OpSetData, Session: mine.Session, SessionGeneration: mine.Generation, Flags: schema.FlagLocalSession}
	for name, x := range map[string]struct {
		clients *Clients
		q       Admit
		asks    bool
		answer  Answer
	}{
		"of the ensemble":             {c, Admit{Session: 8}, true, nil},
		"unknown everywhere":          {c, Admit{Conn: 4, Session: 8, PasswordUnverified: true}, false, RefuseSession{4}},
		"new, without local sessions": {NewClients(7, false), Admit{}, true, nil},
		"unknown, without local sessions": {NewClients(7, false), Admit{Conn: 4, Session: 8, PasswordUnverified: true},
			false, RefuseSession{4}},
	} {
		if a, ask := x.clients.Admit(&x.q, 0); a != x.answer || (ask != nil) != x.asks || ask != nil && ask.JoinAttemptID != 7 {
			t.Errorf("%s: got answer %+v and forwarded request %+v, want answer %+v and forwarded = %t", name, a, ask, x.answer, x.asks)
		}
	}
	if n := len(c.FilterWrites([]schema.Record{write})); n != 1 || !c.Touch(mine.Session, 0) || c.Touch(8, 0) {
		t.Errorf("%d writes were forwarded, want 1; or Touch confused local and global sessions", n)
	}
	c.End()
	for _, unchecked := range []bool{false, true} {
		q := &Admit{Session: mine.Session, Password: []byte("a"), PasswordUnverified: unchecked}
		if a, ask := c.Admit(q, 0); a != nil || ask != nil {
			t.Errorf("after End: answer = %+v, forwarded = %+v; want neither", a, ask)
		}
	}
	if n := len(c.FilterWrites([]schema.Record{write})); n != 0 || !c.Touch(8, 0) {
		t.Errorf("after End: %d writes were forwarded, want 0; or Touch returned false", n)
	}
	next := NewClients(8, true)
	if over := next.Tick(time.Hour); len(over) != 0 {
		t.Errorf("sessions %v expired before the server was serving", over)
	}
	next.OwnLocalSessions(local, 0)
	next.OnConnectionsRouted(0)
	over := 0
	for now := time.Duration(0); now < 3*time.Second; now += 100 * time.Millisecond {
		over += len(next.Tick(now))
	}
	if over != 1 {
		t.Errorf("%d sessions expired, want 1", over)
	}
}

// TestClients_UpgradedSessionDoesNotBecomeLocalAgain: the leader fails during the upgrade of a local session. If the
// upgrade has committed by the time this server serves again, under whichever leader, the session must not become local
// again.
func TestClients_UpgradedSessionDoesNotBecomeLocalAgain(t *testing.T) {
	for name, x := range map[string]struct{ earlier, present bool }{
		"not created":                              {false, false},
		"created in the term that serves":          {false, true},
		"created in a term that ended before that": {true, false},
	} {
		local := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
		first := NewClients(7, true)
		first.OwnLocalSessions(local, 0)
		answer, _ := first.Admit(&Admit{TimeoutMillis: 60_000, Password: []byte("a")}, 0)
		s := answer.(Attach)
		ephemeral := schema.Record{Op: wire.OpCreate, Session: s.Session, SessionGeneration: s.Generation}
		if passed := first.FilterWrites([]schema.Record{ephemeral}); len(passed) != 2 || passed[0].Op != wire.OpCreateSession {
			t.Fatalf("%s: forwarded %+v, want a CreateSession and the write", name, passed)
		}
		if rest := first.End(); len(rest) != 0 {
			t.Errorf("%s: End returned %v, want nothing from a role that owned the local sessions", name, rest)
		}

		created := []schema.Record{{Op: wire.OpSetData, Session: 8}, {Op: wire.OpCreateSession, Session: s.Session}}
		short, next := NewClients(8, true), NewClients(9, true)
		if x.earlier {
			short.OnCommitted(created)
		}
		local.MarkGlobal(short.End())
		if short.OwnLocalSessions(local, 0) {
			t.Errorf("%s: OwnLocalSessions succeeded after End", name)
		}
		if x.present {
			next.OnCommitted(created)
		}
		if !next.OwnLocalSessions(local, 0) || next.OwnLocalSessions(local, 0) {
			t.Errorf("%s: OwnLocalSessions of the next role did not succeed exactly once", name)
		}
		back := &Admit{Session: s.Session, TimeoutMillis: 60_000, Password: []byte("a"), PasswordUnverified: true, NotFoundAfterSync: true}
		answer, _ = next.Admit(back, 0)
		if _, attached := answer.(Attach); attached == (x.earlier || x.present) {
			t.Errorf("%s: got answer %+v, want attached = %t", name, answer, !attached)
		}
	}
}

func TestClients_LeaveGlobalSessionsToTheLeader(t *testing.T) {
	for _, localSessions := range []bool{false, true} {
		c := NewClients(7, localSessions)
		c.OwnLocalSessions(NewLocal(3, time.Second, 0, 0), 0)
		c.OnConnectionsRouted(0)
		if c.Touch(8, 0) || len(c.FilterWrites([]schema.Record{{Op: wire.OpCloseSession, Session: 8}})) != 1 {
			t.Errorf("local sessions = %t: a touch or a close does not reach the leader", localSessions)
		}
		expired := &Admit{Session: 8, TimeoutMillis: 1000, PasswordUnverified: true, NotFoundAfterSync: true}
		if a, _ := c.Admit(expired, 0); a != (RefuseSession{}) {
			t.Errorf("local sessions = %t: an expired session with an empty password gets %+v", localSessions, a)
		}
	}
}

func TestClients_ExpireOnlySilentLocalSessionsOfARunningRole(t *testing.T) {
	const tick = 100 * time.Millisecond
	for name, x := range map[string]struct {
		eachTick func(*Clients, wire.SessionID, time.Duration)
		want     int
	}{
		"the client pings":             {func(c *Clients, id wire.SessionID, now time.Duration) { c.Touch(id, now) }, 0},
		"the role has ended":           {func(c *Clients, _ wire.SessionID, _ time.Duration) { c.End() }, 0},
		"only the routing is repeated": {func(c *Clients, _ wire.SessionID, now time.Duration) { c.OnConnectionsRouted(now) }, 1},
	} {
		c := NewClients(7, true)
		c.OwnLocalSessions(NewLocal(3, tick, 0, 0), 0)
		c.OnConnectionsRouted(0)
		a, _ := c.Admit(&Admit{TimeoutMillis: 1000}, 0)
		expired := 0
		for now := tick; now < 3*time.Second; now += tick {
			x.eachTick(c, a.(Attach).Session, now)
			expired += len(c.Tick(now))
		}
		if expired != x.want {
			t.Errorf("%s: %d sessions expired, want %d", name, expired, x.want)
		}
	}
}
