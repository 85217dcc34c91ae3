package connection

import (
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// opening returns a connection whose request for a new session is at the leader.
func opening(t *testing.T) *harness {
	r := newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{Timeout: 4000}, ServeAll, r.now, r.do)
	r.do = r.OnSessionVerified(&responder.ConnectResult{}, r.do)
	r.expect("verify 0", "admit 0")
	return r
}

func TestNewSession_WaitsForTheNextLeaderAndIsCreatedOnce(t *testing.T) {
	for created, want := range map[wire.SessionID]string{0: "admit 0", 7: "admit 7"} {
		r := opening(t)
		r.do = r.LeaderLost(r.now.Add(time.Second), r.do)
		r.expect("WaitForLeader {1 3s}")
		r.do = r.LeaderFound(r.now, r.do)
		r.do = r.LeaderWaitElapsed(1, r.do)
		r.do = r.OnSessionVerified(&responder.ConnectResult{Created: responder.CreatedSession{ID: created}}, r.do)
		r.do = r.AttachSession(&responder.Attached{Session: 7, Generation: 3}, r.do)
		r.expect("recheck 0", want, "session 7 for 4000 ms")
	}
}

func TestNewSession_AloneWaitsAtAServerThatExpectsALeader(t *testing.T) {
	r := newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{Timeout: 4000}, ServeSoon, r.now, r.do)
	r.do = r.LeaderFound(r.now, r.do)
	r.expect("WaitForLeader {1 4s}", "verify 0")

	r = newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{Timeout: 4000}, ServeSoon, r.now, r.do)
	r.do = r.RefuseNewSession(r.do)
	r.expect("WaitForLeader {1 4s}", "stop: this server is not serving clients")

	r = newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{Session: 7, Timeout: 4000}, ServeSoon, r.now, r.do)
	r.expect("stop: this server is not serving clients")
}

func TestNewSession_IsClosedIfItsClientHasGone(t *testing.T) {
	afterElection := func(created wire.SessionID) func(*harness) {
		return func(r *harness) {
			r.do = r.LeaderFound(r.now, r.LeaderLost(r.now, r.do))
			r.do = r.OnSessionVerified(&responder.ConnectResult{Created: responder.CreatedSession{ID: created}}, r.do)
		}
	}
	for name, c := range map[string]struct {
		then   func(*harness)
		closes wire.SessionID
	}{
		"the leader answers":           {then: func(r *harness) { r.do = r.AttachSession(&responder.Attached{Session: 7}, r.do) }, closes: 7},
		"a lost leader has created it": {then: afterElection(7), closes: 7},
		"no leader has created it":     {then: afterElection(0)},
	} {
		r := opening(t)
		r.do = r.OnClientClosed(r.do)
		r.expect("close the socket: by the client")
		c.then(r)
		var closed wire.SessionID
		for _, f := range r.do {
			if s, ok := f.(*sessions.Submit); ok && s.Requests[0].Op == wire.OpCloseSession {
				closed = s.Requests[0].Session
			}
		}
		if closed != c.closes || r.State() != Ended {
			t.Errorf("%s: closed session %v in state %d, want %v and the end", name, closed, r.State(), c.closes)
		}
	}
}
