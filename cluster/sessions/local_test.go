package sessions

import (
	"reflect"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestLocalSessions_AreCreatedResumedAndExpired checks which writes of a local session, and which session requests, are
// forwarded to the leader.
func TestLocalSessions_AreCreatedResumedAndExpired(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	admit := func(q *Admit) Attach {
		t.Helper()
		q.TimeoutMillis = 1000
		a, ok := l.Admit(q, 0).(Attach)
		if !ok {
			t.Fatalf("%+v is not admitted", q)
		}
		return a
	}
	if a := l.Admit(&Admit{Session: 7, TimeoutMillis: 1000}, 0); a != nil {
		t.Errorf("answer for an existing global session = %+v, want nil", a)
	}
	if a := l.Admit(&Admit{Conn: 5, Session: 7, PasswordUnverified: true}, 0); a != (RefuseSession{5}) {
		t.Errorf("answer for an unknown session = %+v, want RefuseSession", a)
	}
	first := admit(&Admit{Password: []byte("a")})
	second := admit(&Admit{Session: first.Session, Password: []byte("a"), PasswordUnverified: true})
	id := first.Session
	request := func(a Attach, x wire.Xid, op wire.OpCode, f schema.RecordFlags) schema.Record {
		return schema.Record{Op: op, Session: id, SessionGeneration: a.Generation, Cxid: x, Flags: f}
	}
	local := func(a Attach, x wire.Xid) schema.Record {
		return request(a, x, wire.OpSetData, schema.FlagLocalSession)
	}
	pass := func(what string, want []schema.Record, requests ...schema.Record) {
		t.Helper()
		if got := l.FilterWrites(requests); len(got) != len(want) || len(want) > 0 && !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", what, got, want)
		}
	}
	pass("a write", []schema.Record{local(second, 1)}, local(second, 1))
	pass("a write of an earlier connection", nil, local(first, 1))
	pass("an ephemeral of an earlier connection", nil, request(first, 2, wire.OpCreate, 0))
	if l.Len() != 1 || !l.Touch(id, 0) {
		t.Fatal("the local session no longer exists")
	}
	create := NewInternalRecord(id, second.Generation, &wire.CreateSession{Timeout: 1000, Password: []byte("a")})
	ephemeral := request(second, 3, wire.OpCreate, 0)
	pass("an ephemeral between writes", []schema.Record{local(second, 2), create, ephemeral, request(second, 4, wire.OpSetData, 0)},
		local(second, 2), ephemeral, request(second, 4, wire.OpSetData, 0))
	if l.Len() != 0 || l.Touch(id, 0) {
		t.Error("the session is still local")
	}
	pass("a write behind it", []schema.Record{request(second, 5, wire.OpSetData, 0)}, request(second, 5, wire.OpSetData, 0))
	pass("another write of an earlier connection", nil, local(first, 2))
	third := admit(&Admit{Password: []byte("b")})
	id = third.Session
	pass("a close", []schema.Record{local(third, 1)}, local(third, 1), request(third, 2, wire.OpCloseSession, schema.FlagLocalSession))
	admit(&Admit{Password: []byte("c")})
	for now := time.Duration(0); now < 3*time.Second; now += 100 * time.Millisecond {
		l.Tick(now)
	}
	if l.Len() != 0 || len(l.table.generations) != 0 {
		t.Errorf("%d sessions and %d connections are left, want none", l.Len(), len(l.table.generations))
	}
}

// TestLeader_LocalSessionBecomesGlobal: once a local session is upgraded, the leader expires it, and other servers can
// resume it.
func TestLeader_LocalSessionBecomesGlobal(t *testing.T) {
	l := initializedLeader(true, map[wire.SessionID]int32{8: 4000})
	upgrade := func(id wire.SessionID) int {
		create := NewInternalRecord(id, 2, &wire.CreateSession{Timeout: 1000, Password: []byte("a")})
		create.Request = nil // a forwarded record is not decoded
		return len(l.FilterWrites([]schema.Record{create, {Op: wire.OpCreate, Session: id, SessionGeneration: 2}}, 0))
	}
	if n := upgrade(7); n != 2 {
		t.Errorf("%d records passed, want 2", n)
	}
	if n := upgrade(8); n != 1 {
		t.Errorf("%d records passed for a session that already exists, want 1", n)
	}
	if id, g := l.table.Admit(2, 7, 1000, 0, 0); id != 7 || g <= 2 {
		t.Errorf("resumed as session %v with generation %d, want session 7 and a generation above 2", id, g)
	}
	over := 0
	for now := time.Duration(0); now < 3*time.Second; now += 100 * time.Millisecond {
		over += len(l.Tick(now))
	}
	if over != 1 {
		t.Errorf("%d sessions expired, want 1", over)
	}
}

// Until the connections know the new role, they send their touches to the one that has ended.
func TestLocalSessions_GetTheirFullTimeoutFromANewRole(t *testing.T) {
	const tick, timeout, change = 100 * time.Millisecond, 4 * time.Second, 6 * time.Second
	local := NewLocal(3, tick, 0, 1_700_000_000_000)
	local.Admit(&Admit{TimeoutMillis: int32(timeout.Milliseconds())}, 0)
	role := NewClients(1, true)
	role.OwnLocalSessions(local, 0)
	now := tick
	for ; len(role.Tick(now)) == 0 && now < time.Minute; now += tick {
		if now == change {
			role.OnConnectionsRouted(now)
		}
	}
	if lasted := now - change; lasted < timeout || lasted > timeout+time.Second {
		t.Errorf("the session expires %v after the change of role, want its timeout of %v", lasted, timeout)
	}
}

// Other servers tell from the id alone that they must report a local session as abandoned.
func TestLocalSessions_KeepTheirMarkerWhenTheCounterOverflows(t *testing.T) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	var last wire.SessionID
	for i := range 3 * localMarker {
		id := l.Admit(&Admit{TimeoutMillis: 1000}, 0).(Attach).Session
		if !MayBeLocal(id) || id <= last {
			t.Fatalf("session %d has the id %v after %v, want a higher one with the marker", i, id, last)
		}
		l.remove(id)
		last = id
	}
}
