package sessions

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestLocal_UncommittedUpgradeLeavesSessionLocal: the leader fails before a session's upgrade to global commits. The
// client can resume the session as a local one, but only with its password, within its timeout, and if the session is
// not in the tree.
func TestLocal_UncommittedUpgradeLeavesSessionLocal(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	a, ok := l.Admit(&Admit{TimeoutMillis: 1000, Password: []byte("a")}, 0).(Attach)
	if !ok {
		t.Fatal("no new session")
	}
	id := a.Session
	give := func(a Attach) {
		t.Helper()
		if n := len(l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: id, SessionGeneration: a.Generation}})); n != 2 ||
			l.Len() != 0 || len(l.ExpiryTimes(0, 0)) != 0 {
			t.Fatalf("after the upgrade: %d records, %d local sessions, expiry times %v; want 2 records and no local session", n, l.Len(), l.ExpiryTimes(0, 0))
		}
	}
	give(a)
	l.noteRoleChange()
	for name, q := range map[string]*Admit{
		"the tree has not been asked again": {Session: id, TimeoutMillis: 1000, Password: []byte("a"), PasswordUnverified: true},
		"with another password":             {Session: id, TimeoutMillis: 1000, Password: []byte("b"), PasswordUnverified: true, NotFoundAfterSync: true},
	} {
		if got := l.Admit(q, 0); got != (RefuseSession{}) {
			t.Errorf("%s: answer = %+v, want RefuseSession", name, got)
		}
	}
	back := &Admit{Session: id, TimeoutMillis: 1000, Password: []byte("a"), PasswordUnverified: true, NotFoundAfterSync: true}
	b, ok := l.Admit(back, 0).(Attach)
	if !ok || b.Session != id || b.Generation <= a.Generation || !l.Touch(id, 0) {
		t.Fatalf("the client could not resume its session: %+v", b)
	}
	give(b)
	for now := time.Duration(0); now < 3*time.Second; now += 100 * time.Millisecond {
		if over := l.Tick(now); len(over) != 0 {
			t.Errorf("sessions %v expired locally although they may have become global", over)
		}
	}
	if got := l.Admit(back, 3*time.Second); got != (RefuseSession{}) || len(l.upgrading) != 0 {
		t.Errorf("after the timeout: answer = %+v with %d upgrading sessions, want RefuseSession and none", got, len(l.upgrading))
	}
}

// The client reconnects after an election. While its new connection syncs, the old one resubmits the lost upgrade, which then
// commits. As a local session it would send the leader no heartbeats, and expire with its ephemeral znodes.
func TestLocal_SessionStaysGlobalIfItsUpgradeIsResubmittedDuringAReconnect(t *testing.T) {
	l, a := upgradingSession()
	l.noteRoleChange()
	back := &Admit{Conn: 2, Session: a.Session, TimeoutMillis: 1000, Password: []byte("right"), PasswordUnverified: true}
	if got := l.Admit(back, 0); got != (RefuseSession{2}) {
		t.Fatalf("before the sync: answer = %+v, want RefuseSession", got)
	}
	if n := len(l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: a.Session, SessionGeneration: a.Generation}})); n != 2 {
		t.Fatalf("%d records are resubmitted, want the upgrade and the create", n)
	}
	back.NotFoundAfterSync = true
	if got := l.Admit(back, 0); got != (Redirect{2}) || l.Len() != 0 {
		t.Errorf("after the sync: answer = %+v with %d local sessions, want Redirect and none", got, l.Len())
	}
}

// TestLocal_SessionUpgradedToGlobalNeverBecomesLocalAgain: once a session is global, the leader may expire it while
// this server is partitioned. It must not become local again: another client may have taken its lock.
func TestLocal_SessionUpgradedToGlobalNeverBecomesLocalAgain(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	a := l.Admit(&Admit{TimeoutMillis: 10_000, Password: []byte("a")}, 0).(Attach)
	l.OnCommitted(l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: a.Session, SessionGeneration: a.Generation}}))
	back := &Admit{Session: a.Session, TimeoutMillis: 10_000, Password: []byte("a"), PasswordUnverified: true, NotFoundAfterSync: true}
	if got := l.Admit(back, time.Second); got != (RefuseSession{}) || len(l.upgrading) != 0 {
		t.Errorf("after the upgrade: answer = %+v with %d upgrading sessions, want RefuseSession and none", got, len(l.upgrading))
	}
}

// TestLocal_SessionClosedDuringUpgradeStaysClosed: a client creates its first ephemeral znode and closes its session
// right after. The session cannot be resumed, even if the leader fails before it has proposed either record.
func TestLocal_SessionClosedDuringUpgradeStaysClosed(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	a := l.Admit(&Admit{TimeoutMillis: 10_000, Password: []byte("a")}, 0).(Attach)
	l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: a.Session, SessionGeneration: a.Generation},
		{Op: wire.OpCloseSession, Session: a.Session, SessionGeneration: a.Generation}})
	back := &Admit{Session: a.Session, TimeoutMillis: 10_000, Password: []byte("a"), PasswordUnverified: true, NotFoundAfterSync: true}
	if got, attached := l.Admit(back, 0).(Attach); attached {
		t.Errorf("the closed session was attached again: %+v", got)
	}
}
