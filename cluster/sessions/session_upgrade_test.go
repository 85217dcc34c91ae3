package sessions

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestLocal_UncommittedUpgradeLeavesSessionLocal: the leader is lost before a session has become global. The client gets the session back with its
// password, within its timeout, and only if no other server has it.
func TestLocal_UncommittedUpgradeLeavesSessionLocal(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	a, ok := l.Admit(&Admit{TimeoutMillis: 1000, Password: []byte("a")}, true, 0).(Attach)
	if !ok {
		t.Fatal("no new session")
	}
	id := a.Session
	give := func(a Attach) {
		t.Helper()
		if n := len(l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: id, SessionGeneration: a.Generation}})); n != 2 || l.Len() != 0 || len(l.ExpiryTimes(0, 0)) != 0 {
			t.Fatalf("%d records, %d local sessions, ends %v", n, l.Len(), l.ExpiryTimes(0, 0))
		}
	}
	give(a)
	for name, q := range map[string]*Admit{
		"the tree has not been asked again": {Session: id, TimeoutMillis: 1000, Password: []byte("a"), PasswordUnverified: true},
		"with another password":             {Session: id, TimeoutMillis: 1000, Password: []byte("b"), PasswordUnverified: true, MissingAfterSync: true},
	} {
		if got := l.Admit(q, true, 0); got != (RefuseSession{}) {
			t.Errorf("%s: answer = %+v, want Refuse", name, got)
		}
	}
	back := &Admit{Session: id, TimeoutMillis: 1000, Password: []byte("a"), PasswordUnverified: true, MissingAfterSync: true}
	b, ok := l.Admit(back, true, 0).(Attach)
	if !ok || b.Session != id || b.Generation <= a.Generation || !l.Touch(id, 0) {
		t.Fatalf("its client does not get it back: %+v", b)
	}
	give(b)
	for now := time.Duration(0); now < 3*time.Second; now += 100 * time.Millisecond {
		if over := l.Tick(now); len(over) != 0 {
			t.Errorf("%v expire here, and may have become global", over)
		}
	}
	if got := l.Admit(back, true, 3*time.Second); got != (RefuseSession{}) || len(l.upgrading) != 0 {
		t.Errorf("after its timeout: %+v, %d are remembered", got, len(l.upgrading))
	}
}

// TestLocal_CommittedUpgradeIsFinal: once a session is global, the leader may expire it while this server is partitioned. It must not
// become local again: another client may have taken its lock.
func TestLocal_CommittedUpgradeIsFinal(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	a := l.Admit(&Admit{TimeoutMillis: 10_000, Password: []byte("a")}, true, 0).(Attach)
	l.Committed(l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: a.Session, SessionGeneration: a.Generation}}))
	back := &Admit{Session: a.Session, TimeoutMillis: 10_000, Password: []byte("a"), PasswordUnverified: true, MissingAfterSync: true}
	if got := l.Admit(back, true, time.Second); got != (RefuseSession{}) || len(l.upgrading) != 0 {
		t.Errorf("the session begins again: %+v, %d are remembered", got, len(l.upgrading))
	}
}

// TestLocal_SessionClosedDuringUpgradeStaysClosed: a client creates its first ephemeral and closes its session right behind that. The session does not come
// back, even if the leader is lost before it has ordered either record.
func TestLocal_SessionClosedDuringUpgradeStaysClosed(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	a := l.Admit(&Admit{TimeoutMillis: 10_000, Password: []byte("a")}, true, 0).(Attach)
	l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: a.Session, SessionGeneration: a.Generation}, {Op: wire.OpCloseSession, Session: a.Session, SessionGeneration: a.Generation}})
	back := &Admit{Session: a.Session, TimeoutMillis: 10_000, Password: []byte("a"), PasswordUnverified: true, MissingAfterSync: true}
	if got, attached := l.Admit(back, true, 0).(Attach); attached {
		t.Errorf("it is attached again: %+v", got)
	}
}
