package sessions

import (
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// The tests in this file guard against a session with two connections, or with a connection that lacks its password.

func TestLeader_ClosesAStaleConnectionOfAJoiningLearner(t *testing.T) {
	l := initializedLeader(true, map[wire.SessionID]int32{7: 4000})
	join := func(peer wire.ServerID, g schema.SessionGeneration) []Effect {
		return l.OnLearnerJoined(zab.LearnerJoined{Peer: peer, JoinID: 9, AttachedSessions: []peermsg.AttachedSession{{Session: 7, Generation: g}}}, 0, nil)
	}
	check(t, "the current connection", join(2, 5), echoRequest(2, 9))
	check(t, "the same one, after its server has joined again", join(2, 5), echoRequest(2, 9))
	check(t, "an earlier one", join(3, 4), echoRequest(3, 9), Send{3, &peermsg.SessionMovedNotice{JoinAttemptID: 9, Session: 7, Generation: 5}})
	for now := time.Duration(0); now < 4*time.Second; now += 100 * time.Millisecond {
		if expired := l.Tick(now); len(expired) > 0 {
			t.Fatalf("a connection that reports no timeout has made its session expire after %v, want 4 s", now)
		}
	}
}

func TestLeader_AnswersItsOwnServerAndSyncs(t *testing.T) {
	l := initializedLeader(true, map[wire.SessionID]int32{7: 4000})
	own := &peermsg.SubmitRequest{JoinAttemptID: 99, Requests: []schema.Record{{Session: 7}}}
	check(t, "a write of the leader's client", l.Received(1, own, 0, nil), Propose{own})
	sync := l.Received(2, &peermsg.SyncRequest{JoinAttemptID: 20, RequestID: 3}, 0, nil)[0].(VerifyLeader)
	check(t, "a sync", l.OnLeaderVerified(sync.PendingRequest, 8, 0, nil), Send{2, &peermsg.SyncReply{JoinAttemptID: 20, RequestID: 3, Zxid: 8}})
}

func TestForwarder_AttachesAConnectionOnlyByItsOwnReply(t *testing.T) {
	f := NewForwarder(20)
	q := &Admit{Conn: 4, Session: 7}
	id := f.Admit(q).RequestID
	for name, stray := range map[string]*peermsg.OpenSessionReply{
		"an earlier join attempt": {JoinAttemptID: 19, RequestID: id, Session: 8},
		"another request":         {JoinAttemptID: 20, RequestID: id + 1, Session: 8},
	} {
		if a := f.Received(stray); a != nil {
			t.Errorf("the reply to %s gives %+v", name, a)
		}
	}
	if a, ok := f.Received(&peermsg.OpenSessionReply{JoinAttemptID: 20, RequestID: id, Session: 7}).(Attach); !ok || a.Admit != q || a.Session != 7 {
		t.Errorf("its own reply gives %+v, want session 7", a)
	}
}

// upgradingSession returns a local session whose upgrade has been sent to the leader.
func upgradingSession() (*Local, Attach) {
	l := NewLocal(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	a := l.Admit(&Admit{TimeoutMillis: 1000, Password: []byte("right")}, 0).(Attach)
	l.FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: a.Session, SessionGeneration: a.Generation}})
	return l, a
}

func TestLocalSessions_ALostUpgradeIsResumedOnlyByItsOpenSession(t *testing.T) {
	resume := func(l *Local, a Attach, password string) bool {
		q := &Admit{Session: a.Session, TimeoutMillis: 1000, Password: []byte(password), PasswordUnverified: true, NotFoundAfterSync: true}
		_, attached := l.Admit(q, 0).(Attach)
		return attached
	}
	write := func(op wire.OpCode) func(*Local, Attach) {
		return func(l *Local, a Attach) {
			l.FilterWrites([]schema.Record{{Op: op, Session: a.Session, SessionGeneration: a.Generation}})
		}
	}
	commit := func(op wire.OpCode) func(*Local, Attach) {
		return func(l *Local, a Attach) { l.OnCommitted([]schema.Record{{Op: op, Session: a.Session}}) }
	}
	for name, c := range map[string]struct {
		meanwhile func(*Local, Attach)
		want      bool
	}{
		"another write":           {write(wire.OpSetData), true},
		"an earlier local write":  {commit(wire.OpSetData), true},
		"a close":                 {write(wire.OpCloseSession), false},
		"the upgrade's commit":    {commit(wire.OpCreateSession), false},
		"a resumption as global":  {func(l *Local, a Attach) { l.Admit(&Admit{Session: a.Session}, 0) }, false},
		"another client's resume": {func(l *Local, a Attach) { resume(l, a, "wrong") }, true},
	} {
		l, a := upgradingSession()
		if c.meanwhile(l, a); l.Len() != 0 {
			t.Errorf("%s has made the session local again", name)
		}
		l.noteRoleChange()
		if got := resume(l, a, "right"); got != c.want {
			t.Errorf("after %s: resumed = %t, want %t", name, got, c.want)
		}
	}
}

func TestLocalTable_OnlyTheCurrentConnectionClosesASession(t *testing.T) {
	table := NewLocalTable(3, 100*time.Millisecond, 0, 1_700_000_000_000)
	first := table.Admit(&Admit{TimeoutMillis: 1000}, 0).(Attach)
	resume := &Admit{Session: first.Session, TimeoutMillis: 1000}
	second := table.Admit(resume, 0).(Attach)
	table.Submit(&Submit{Requests: []schema.Record{
		{Op: wire.OpCloseSession, Session: first.Session, SessionGeneration: first.Generation},
		{Op: wire.OpSetData, Session: first.Session, SessionGeneration: second.Generation},
	}})
	if _, open := table.Admit(resume, 0).(Attach); !open {
		t.Error("the session has ended, although its current connection has not closed it")
	}
}
