package sessions

import (
	"reflect"
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// learners is a fake Learners that holds the serving learners and their join ids.
type learners struct {
	joins  map[wire.ServerID]peermsg.JoinAttemptID
	backed bool
}

func (l learners) IsServing(id wire.ServerID, join peermsg.JoinAttemptID) bool {
	return l.joins[id] == join
}
func (l learners) QuorumIsServing() bool { return l.backed }

func (learners) HasSilentLearner() bool  { return false }
func (l learners) HasAbsentMember() bool { return len(l.joins) < 2 }
func (l learners) Each(f func(wire.ServerID, peermsg.JoinAttemptID)) {
	for id := range wire.ServerID(10) {
		if join := l.joins[id]; join != 0 {
			f(id, join)
		}
	}
}

// initializedLeader returns the session manager of server 1, which leads servers 2 and 3, ready for requests.
func initializedLeader(backed bool, existing map[wire.SessionID]int32) *Leader {
	l := NewLeader(1, learners{map[wire.ServerID]peermsg.JoinAttemptID{2: 20, 3: 30}, backed})
	l.Initialize(SessionList{Epoch: 1, Sessions: existing, TickInterval: 100 * time.Millisecond}, 0, nil)
	return l
}

// check compares effects with the wanted ones, including the values behind pointers.
func check(t *testing.T, what string, got []Effect, want ...Effect) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%s: got %d effects %+v, want %d", what, len(got), got, len(want))
	}
	for i := range got {
		if !reflect.DeepEqual(got[i], want[i]) {
			t.Errorf("%s: effect %d = %+v, want %+v", what, i, got[i], want[i])
		}
	}
}

func echoRequest(to wire.ServerID, join peermsg.JoinAttemptID) Effect {
	return Send{to, &peermsg.SessionMovedNotice{JoinAttemptID: join}}
}

// TestLeader_KeepsOrderOfRequestsQueuedDuringStartup: requests that came in startup keep their order, and the
// learners' connections are noted first.
func TestLeader_KeepsOrderOfRequestsQueuedDuringStartup(t *testing.T) {
	l := NewLeader(1, learners{joins: map[wire.ServerID]peermsg.JoinAttemptID{2: 20}, backed: true})
	first := &peermsg.SubmitRequest{JoinAttemptID: 20, Requests: []schema.Record{{Session: 7, SessionGeneration: 5, Cxid: 1}}}
	left := &peermsg.SubmitRequest{JoinAttemptID: 20, Requests: []schema.Record{{Session: 7, SessionGeneration: 4, Cxid: 2}}}
	for _, m := range []peermsg.PeerMessage{first, &peermsg.SyncRequest{JoinAttemptID: 20, RequestID: 9}, left} {
		check(t, "early", l.Received(2, m, 0, nil))
	}
	check(t, "early",
		l.OnLearnerJoined(zab.LearnerJoined{Peer: 2, JoinID: 20, AttachedSessions: []peermsg.AttachedSession{{Session: 7, Generation: 5}}}, 0, nil))
	if expired := l.Tick(time.Hour); expired != nil {
		t.Errorf("sessions %v expired before they were loaded", expired)
	}
	check(t, "then", l.Initialize(SessionList{Epoch: 1, Sessions: map[wire.SessionID]int32{7: 4000}, TickInterval: time.Second}, 0, nil),
		echoRequest(2, 20), Propose{first}, VerifyLeader{&PendingRequest{from: 2, join: 20, syncID: 9}}, Propose{left})
	if len(first.Requests) != 1 || len(left.Requests) != 0 {
		t.Errorf("%d writes of the current connection and %d of an earlier one passed, want 1 and 0", len(first.Requests), len(left.Requests))
	}
}

// TestLeader_ResumingASessionNeedsAQuorum: a quorum must verify the leader before it resumes a session, because the
// client may come from a newer leader.
func TestLeader_ResumingASessionNeedsAQuorum(t *testing.T) {
	l := initializedLeader(true, map[wire.SessionID]int32{7: 4000})
	ask := &peermsg.OpenSessionRequest{JoinAttemptID: 20, RequestID: 5, Session: 7, Timeout: 4000}
	asked := l.Received(2, ask, 0, nil)
	ticket := &PendingRequest{from: 2, join: 20, openRequest: ask}
	check(t, "at first", asked, VerifyLeader{ticket})
	const g = 1<<32 + 1
	check(t, "once a quorum has confirmed the leader", l.OnLeaderVerified(ticket, 0, 0, nil),
		Send{1, &peermsg.SessionMovedNotice{Session: 7, Generation: g}},
		Send{3, &peermsg.SessionMovedNotice{JoinAttemptID: 30, Session: 7, Generation: g}},
		Send{2, &peermsg.OpenSessionReply{JoinAttemptID: 20, RequestID: 5, Session: 7, Generation: g}})
}

// TestLeader_IgnoresEarlierJoinAttempt: requests that a learner sent before it joined again get no answer.
func TestLeader_IgnoresEarlierJoinAttempt(t *testing.T) {
	l := initializedLeader(true, nil)
	check(t, "an admission", l.Received(2, &peermsg.OpenSessionRequest{JoinAttemptID: 19, Timeout: 4000}, 0, nil))
	check(t, "a write", l.Received(2, &peermsg.SubmitRequest{JoinAttemptID: 19, Requests: make([]schema.Record, 1)}, 0, nil))
	if got := l.Received(1, &peermsg.OpenSessionRequest{Timeout: 4000}, 0, nil); len(got) != 2 {
		t.Errorf("effects for the leader's own client = %+v, want two", got)
	}
}

// TestLeader_RefusesToResumeEndedSession: the leader knows that a session has ended, even if the server that asks does
// not.
func TestLeader_RefusesToResumeEndedSession(t *testing.T) {
	l := initializedLeader(true, map[wire.SessionID]int32{7: 4000})
	ask := &peermsg.OpenSessionRequest{JoinAttemptID: 20, RequestID: 5, Session: 7}
	l.FilterWrites([]schema.Record{{Op: wire.OpCloseSession, Session: 7}}, 0)
	check(t, "a session that has ended", l.OnLeaderVerified(&PendingRequest{from: 2, join: 20, openRequest: ask}, 0, 0, nil),
		Send{2, &peermsg.OpenSessionReply{JoinAttemptID: 20, RequestID: 5}})
}

// TestLeader_ExpiresNothingWithoutAQuorum: no session expires while no quorum is serving, because its client may be
// unable to reconnect.
func TestLeader_ExpiresNothingWithoutAQuorum(t *testing.T) {
	for _, backed := range []bool{true, false} {
		l, over := initializedLeader(backed, map[wire.SessionID]int32{7: 4000}), 0
		for now := time.Duration(0); now < 10*time.Second; now += 100 * time.Millisecond {
			over += len(l.Tick(now))
		}
		if (over == 1) != backed || over > 1 {
			t.Errorf("quorum serving = %t: %d sessions expired, want 1 only with a quorum", backed, over)
		}
	}
}

func TestTouchInterval_ScalesWithSessionTimeout(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{time.Second: 125 * time.Millisecond, time.Hour: 500 * time.Millisecond} {
		if got := TouchInterval(timeout); got != want {
			t.Errorf("TouchInterval(%v) = %v, want %v", timeout, got, want)
		}
	}
}

// TestForwarder_MatchesRepliesToRequests: each reply goes to the client that asked, and is ignored after End.
func TestForwarder_MatchesRepliesToRequests(t *testing.T) {
	a := NewForwarder(20)
	admit := a.Admit(&Admit{Conn: 4, Session: 7, TimeoutMillis: 4000})
	sync, later := a.Sync("sync"), a.Sync("later")
	for _, c := range []struct {
		name string
		m    peermsg.PeerMessage
		want Answer
	}{
		{"of an earlier term", &peermsg.SyncReply{JoinAttemptID: 19, RequestID: sync.RequestID, Zxid: 3}, nil},
		{"a sync", &peermsg.SyncReply{JoinAttemptID: 20, RequestID: sync.RequestID, Zxid: 3}, AwaitZxid{"sync", 3}},
		{"the same again", &peermsg.SyncReply{JoinAttemptID: 20, RequestID: sync.RequestID, Zxid: 3}, nil},
		{"a session that has ended", &peermsg.OpenSessionReply{JoinAttemptID: 20, RequestID: admit.RequestID}, RefuseSession{4}},
		{"a session that has moved", &peermsg.SessionMovedNotice{JoinAttemptID: 20, Session: 7, Generation: 9}, SessionMoved{7, 9}},
	} {
		if got := a.Received(c.m); got != c.want {
			t.Errorf("%s: answer = %+v, want %+v", c.name, got, c.want)
		}
	}
	a.End()
	if a.Received(&peermsg.SyncReply{JoinAttemptID: 20, RequestID: later.RequestID}) != nil {
		t.Error("a reply was accepted after End")
	}
	a.Touch(8)
	a.Touch(6)
	a.Touch(8)
	if m := a.TakeTouchedSessions(); !reflect.DeepEqual(m, &peermsg.TouchSessions{JoinAttemptID: 20, Sessions: []wire.SessionID{8, 6}}) ||
		a.TakeTouchedSessions() != nil {
		t.Errorf("TakeTouchedSessions() = %+v, want sessions 8 and 6, and nil on the next call", m)
	}
}

// TestLeader_ExpiryTimesCountFromLastTouch: expiry times are wall-clock times, counted from the client's last activity.
func TestLeader_ExpiryTimesCountFromLastTouch(t *testing.T) {
	if ends := NewLeader(1, learners{}).ExpiryTimes(0, 0); ends != nil {
		t.Errorf("ExpiryTimes before Initialize = %v, want nil", ends)
	}
	l := initializedLeader(true, map[wire.SessionID]int32{7: 4000, 8: 4000})
	l.Touch(8, time.Second)
	ends := l.ExpiryTimes(time.Second, 50_000)
	if len(ends) != 2 || ends[8]-ends[7] != 1000 || ends[7] < 50_000+3000 || ends[7] > 50_000+3000+TimeoutSlack(4*time.Second).Milliseconds()+100 {
		t.Errorf("expiry times = %v, want session 7 in about 3s, and session 8 a second later", ends)
	}
}

func TestLeader_NewSessionHasTheTimeInItsIDAndADerivedPassword(t *testing.T) {
	l := NewLeader(1, learners{})
	l.Password = func(wire.SessionID) []byte { return []byte("derived") }
	l.Initialize(SessionList{Epoch: 1, TickInterval: time.Second, WallMillis: 50_000}, time.Second, nil)
	create := l.Received(1, &peermsg.OpenSessionRequest{Timeout: 4000}, 3*time.Second, nil)[1].(Propose).Requests[0]
	if millis := create.Session << 8 >> 24; millis != 52_000 {
		t.Errorf("session %v has the time %d, want 52000", create.Session, millis)
	}
	if got := create.Request.(*wire.CreateSession).Password; string(got) != "derived" {
		t.Errorf("password = %q, want the derived one", got)
	}
}

func TestJustExpired_SaysWhetherTheSessionsServerHasStayed(t *testing.T) {
	for join, want := range map[peermsg.JoinAttemptID]bool{20: true, 19: false} {
		l := initializedLeader(true, map[wire.SessionID]int32{7: 4000, 8: 4000})
		l.OnLearnerJoined(zab.LearnerJoined{Peer: 2, JoinID: join, AttachedSessions: []peermsg.AttachedSession{{Session: 7, Generation: 5}}}, 0, nil)
		l.Expire(7, 0, 0)
		if e, stayed := l.JustExpired(7); e.Server != 2 || stayed != want {
			t.Errorf("join attempt %d: server %d, stayed: %t; want 2 and %t", join, e.Server, stayed, want)
		}
		l.Expire(8, 0, 0)
		if _, stayed := l.JustExpired(8); stayed {
			t.Error("the server of a session without a connection has stayed")
		}
	}
}
