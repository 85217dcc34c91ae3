package sessions

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestLocalTable_ResumesUntilClosedOrExpired: sessions can be resumed with their password until they are closed or have
// expired.
func TestLocalTable_ResumesUntilClosedOrExpired(t *testing.T) {
	a := NewLocalTable(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	admit := func(id wire.SessionID, password string, now time.Duration) wire.SessionID {
		t.Helper()
		switch x := a.Admit(&Admit{Conn: 5, Session: id, TimeoutMillis: 1000, Password: []byte(password)}, now).(type) {
		case Attach:
			if string(x.LocalPassword) != password || x.Conn != 5 || x.IsNew != (id == 0) {
				t.Errorf("attach = %+v, want connection 5 with the session's password, fresh only for a new session", x)
			}
			return x.Session
		case RefuseSession:
			return 0
		}
		t.Fatal("Admit returned neither Attach nor RefuseSession")
		return 0
	}
	first, second, third := admit(0, "a", 0), admit(0, "b", 0), admit(0, "", 0)
	if first>>56 != 3 || first == second || second == third {
		t.Errorf("got session ids %v, %v and %v; want distinct ids of server 3", first, second, third)
	}
	for _, c := range []struct {
		what     string
		id       wire.SessionID
		password string
		want     wire.SessionID
	}{
		{"its own", first, "a", first}, {"another's password", first, "b", 0}, {"no password", first, "", 0},
		{"nobody's session", third + 1, "", 0},
	} {
		if got := admit(c.id, c.password, 0); got != c.want {
			t.Errorf("%s: session = %v, want %v", c.what, got, c.want)
		}
	}
	a.Submit(&Submit{Requests: []schema.Record{{Op: wire.OpCloseSession, Session: second, SessionGeneration: 1 << 40}, {Op: wire.OpSetData, Session: first}}})
	if got := admit(second, "b", 0); got != 0 {
		t.Errorf("a closed session is resumed: %v", got)
	}
	var over []wire.SessionID
	for now := time.Duration(0); now < 1500*time.Millisecond; now += 100 * time.Millisecond {
		over = append(over, a.Tick(now)...)
		if now == 900*time.Millisecond {
			a.Touch(first, now)
		}
	}
	if len(over) != 1 || over[0] != third {
		t.Errorf("expired sessions = %v, want only %v", over, third)
	}
	if got := admit(third, "", 1500*time.Millisecond); got != 0 {
		t.Errorf("an expired session was resumed: %v", got)
	}
	if got := admit(first, "a", 1500*time.Millisecond); got != first {
		t.Errorf("an active session was resumed as %v, want its own id", got)
	}
}

func TestLocalTable_ChoosesAPasswordOnlyForANewSession(t *testing.T) {
	table := NewLocalTable(3, time.Second, 0, 0)
	password := "first"
	table.Password = func(wire.SessionID) []byte { return []byte(password) }
	opened := table.Admit(&Admit{TimeoutMillis: 1000}, 0).(Attach)
	password = "second"
	resumed, _ := table.Admit(&Admit{Session: opened.Session, TimeoutMillis: 1000, Password: []byte("first")}, 0).(Attach)
	if string(opened.LocalPassword) != "first" || string(resumed.LocalPassword) != "first" {
		t.Errorf("passwords = %q and %q, want the first one twice", opened.LocalPassword, resumed.LocalPassword)
	}
}
