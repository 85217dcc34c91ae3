package sessions

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestReadOnlySessions_AreCreatedResumedAndExpired: existing local sessions continue in read-only mode, and new
// sessions are local too.
func TestReadOnlySessions_AreCreatedResumedAndExpired(t *testing.T) {
	const start = 1_700_000_000_000
	local := NewLocal(3, 200*time.Millisecond, 0, start)
	open := func(password string) wire.SessionID {
		t.Helper()
		a, ok := local.Admit(&Admit{TimeoutMillis: 1000, Password: []byte(password)}, 0).(Attach)
		if !ok {
			t.Fatal("no new session")
		}
		return a.Session
	}
	returns, silent, absent, upgrading := open("a"), open("b"), open("c"), open("d")
	// Starts an upgrade to a global session, which never commits.
	local.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: upgrading, SessionGeneration: 1 << 40}})

	now := 10 * time.Second // far beyond the timeouts; the clients could not reconnect during this time
	r := NewReadOnlySessions(3, local, time.Second, now, 0)
	admit := func(id wire.SessionID, password string) Answer {
		return r.Admit(&Admit{Conn: 5, Session: id, TimeoutMillis: 1000, Password: []byte(password), PasswordUnverified: id != 0}, now)
	}
	for _, c := range []struct {
		what     string
		id       wire.SessionID
		password string
		want     Answer
	}{
		{"another's password", returns, "b", RefuseSession{5}},
		{"nobody's session", 7, "a", RefuseSession{5}},
		{"a session that the lost leader may have made global", upgrading, "d", Redirect{5}},
		{"the same with another's password", upgrading, "a", RefuseSession{5}},
	} {
		if got := admit(c.id, c.password); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.what, got, c.want)
		}
	}
	for id, password := range map[wire.SessionID]string{returns: "a", silent: "b"} {
		if a, ok := admit(id, password).(Attach); !ok || a.Session != id || a.IsNew {
			t.Errorf("session %v was not resumed: %+v", id, a)
		}
	}
	fresh := admit(0, "e").(Attach)
	var over []wire.SessionID
	for range 50 {
		now += 200 * time.Millisecond
		r.Touch(returns, now)
		r.Touch(fresh.Session, now)
		over = append(over, r.Tick(now)...)
	}
	if len(over) != 1 || over[0] != silent {
		t.Errorf("expired sessions = %v, want only %v, whose client reconnected and went silent", over, silent)
	}
	if ends := local.ExpiryTimes(now, start); len(ends) != 3 || ends[absent] != start+1000 {
		t.Errorf("expiry times = %v, want three, with a full timeout for the paused session", ends)
	}

	c := NewClients(7, true) // there is a leader again
	c.OwnLocalSessions(local, now)
	c.OnConnectionsRouted(now)
	for id, password := range map[wire.SessionID]string{returns: "a", absent: "c", fresh.Session: "e"} {
		a, _ := c.Admit(&Admit{Session: id, TimeoutMillis: 1000, Password: []byte(password), PasswordUnverified: true}, now)
		if a, ok := a.(Attach); !ok || a.Session != id {
			t.Errorf("session %v was lost when read-only mode ended: %+v", id, a)
		}
	}
	for range 10 {
		now += 200 * time.Millisecond
		over = append(over, c.Tick(now)...)
	}
	if len(over) != 4 || local.Len() != 0 || len(local.upgrading) != 0 {
		t.Errorf("%v expired, %d are live and %d upgrading; want 4 expired and none left", over, local.Len(), len(local.upgrading))
	}
}

func TestReadOnly_SessionsExpireIfLocalSessionsAreDisabled(t *testing.T) {
	r := NewReadOnlySessions(3, nil, time.Second, 0, 0)
	a, ok := r.Admit(&Admit{TimeoutMillis: 1000, Password: []byte("a")}, 0).(Attach)
	if !ok {
		t.Fatal("no new session")
	}
	if over := append(r.Tick(time.Second), r.Tick(2*time.Second)...); len(over) != 1 || over[0] != a.Session {
		t.Errorf("expired sessions = %v, want only %v", over, a.Session)
	}
}

func TestReadOnlySessions_AdmitANewClientWithoutAPassword(t *testing.T) {
	local, _ := upgradingSession()
	a := NewReadOnlySessions(3, local, time.Second, 0, 0).Admit(&Admit{TimeoutMillis: 1000}, 0)
	if _, attached := a.(Attach); !attached {
		t.Errorf("answer = %#v, want a new session", a)
	}
}
