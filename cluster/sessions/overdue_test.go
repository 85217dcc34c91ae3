package sessions

import (
	"testing"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// expiryRun is server 1, which leads servers 2 and 3. Session 7 has a timeout of 30 s.
type expiryRun struct {
	*Leader
	joins     map[wire.ServerID]peermsg.JoinAttemptID
	isMute    map[wire.ServerID]bool // the server serves, but its echoes do not arrive
	now       time.Duration
	expiredAt time.Duration
}

func (r *expiryRun) perform(effects []Effect) {
	for _, f := range effects {
		switch f := f.(type) {
		case Expire:
			r.expiredAt = r.now
		case Send:
			if f.To != 1 && !r.isMute[f.To] {
				r.perform(r.Received(f.To, f.Message, r.now, nil))
			}
		}
	}
}

func (r *expiryRun) join(peer wire.ServerID, connections ...peermsg.AttachedSession) {
	r.joins[peer] += 10
	r.perform(r.OnLearnerJoined(zab.LearnerJoined{Peer: peer, JoinID: r.joins[peer], AttachedSessions: connections}, r.now, nil))
}

func (r *expiryRun) touch(from wire.ServerID) {
	r.Received(from, &peermsg.TouchSessions{Sessions: []wire.SessionID{7}}, r.now, nil)
}

// timeOfExpiry returns when the session expires. Server 2 reports its connection, which has the given timeout.
func timeOfExpiry(reportedMillis int32, events map[time.Duration]func(*expiryRun)) time.Duration {
	const tick = 100 * time.Millisecond
	r := &expiryRun{joins: make(map[wire.ServerID]peermsg.JoinAttemptID), isMute: make(map[wire.ServerID]bool)}
	r.Leader = NewLeader(1, learners{joins: r.joins, backed: true})
	r.Initialize(SessionList{Epoch: 2, Sessions: map[wire.SessionID]int32{7: 30_000}, TickInterval: tick}, 0, nil)
	r.join(2, peermsg.AttachedSession{Session: 7, Generation: 5, Timeout: reportedMillis})
	r.join(3)
	for r.expiredAt == 0 && r.now < 2*time.Minute {
		if event := events[r.now]; event != nil {
			event(r)
		}
		r.now += tick
		if len(r.Tick(r.now)) > 0 {
			return r.now
		}
		r.perform(r.RequestEchoes(r.now))
	}
	return r.expiredAt
}

func TestOverdue_ASessionExpiresOnlyWhenNoLibraryCanBelieveInIt(t *testing.T) {
	const s = time.Second
	type events = map[time.Duration]func(*expiryRun)
	slack := TimeoutSlack(30 * s)
	touch := func(r *expiryRun) { r.touch(2) }
	lose := func(peer wire.ServerID) func(*expiryRun) { return func(r *expiryRun) { delete(r.joins, peer) } }
	for name, c := range map[string]struct {
		reportedMillis int32
		events         events
		want           time.Duration
	}{
		"a healthy server":               {events: events{0: touch}, want: 30*s + slack},
		"another server is lost":         {events: events{0: touch, s: lose(3)}, want: 30*s + slack},
		"its server is lost":             {events: events{0: touch, s: lose(2)}, want: 50 * s},
		"its server's messages are late": {events: events{0: touch, s: func(r *expiryRun) { r.isMute[2] = true }}, want: 50 * s},
		"its server returns soon":        {events: events{0: touch, s: lose(2), 5 * s: func(r *expiryRun) { r.join(2) }}, want: 30*s + slack},
		"its server returns late":        {events: events{0: touch, s: lose(2), 20 * s: func(r *expiryRun) { r.join(2) }}, want: 40*s + slack},
		"an overdue session is touched": {want: 70*s + slack,
			events: events{0: touch, s: lose(2), 39 * s: func(r *expiryRun) { r.join(2) }, 40 * s: touch}},
		"its server is unknown, and all serve":   {want: 30*s + slack},
		"its server is unknown, and one is lost": {events: events{s: lose(3)}, want: 50 * s},
		"a shorter timeout is in use":            {reportedMillis: 10_000, events: events{0: touch}, want: 10*s + slack},
		"a shorter timeout may be outdated":      {reportedMillis: 10_000, want: 30*s + slack},
	} {
		if got := timeOfExpiry(c.reportedMillis, c.events); got != c.want {
			t.Errorf("%s: the session expires after %v, want %v", name, got, c.want)
		}
	}
}

func TestLeader_NeverShortensTheLoggedTimeout(t *testing.T) {
	l := initializedLeader(true, map[wire.SessionID]int32{7: 4000})
	for _, timeout := range []int32{9000, 6000} {
		ask := &peermsg.OpenSessionRequest{Session: 7, Timeout: timeout, Password: []byte("secret")}
		effects := l.OnLeaderVerified(&PendingRequest{from: 1, openRequest: ask}, 0, 0, nil)
		if got := effects[len(effects)-1].(Propose).Requests[0].Request.(*wire.CreateSession).Timeout; got != 9000 {
			t.Errorf("a request for %d ms logs %d ms, want 9000", timeout, got)
		}
	}
}

func TestLeader_LogsALongerTimeoutOnlyForALiveSession(t *testing.T) {
	for id, isLive := range map[wire.SessionID]bool{7: true, 8: false} {
		l := initializedLeader(true, map[wire.SessionID]int32{7: 4000})
		ask := &peermsg.OpenSessionRequest{Session: id, Timeout: 9000, Password: []byte("secret")}
		effects := l.OnLeaderVerified(&PendingRequest{from: 1, openRequest: ask}, 0, 0, nil)
		proposal, isLogged := effects[len(effects)-1].(Propose)
		if isLogged != isLive {
			t.Fatalf("session %v: effects = %+v, want a proposal: %t", id, effects, isLive)
		}
		if isLogged && proposal.Requests[0].Request.(*wire.CreateSession).Timeout != 9000 {
			t.Errorf("proposed %+v, want the timeout 9000", proposal.Requests[0].Request)
		}
	}
}
