package connection

import (
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// reconnecting returns a connection whose client has asked for a session. Only a member of an ensemble has leases.
func reconnecting(t *testing.T, id wire.SessionID, inEnsemble bool, leader sessions.LeaderInfo) *harness {
	r := newHarness(t)
	if inEnsemble {
		r.UseLease(sessions.NewLease(sessions.Unshared{}))
	}
	r.SetLeader(leader)
	r.Connect(&wire.ConnectRequest{Session: id, Password: []byte("secret")}, ServeAll, r.now, nil)
	return r
}

func TestClaim_ReadsOfAResumedSessionWaitForItsEarlierWrites(t *testing.T) {
	const attached = "session 7 for 2000 ms"
	for name, c := range map[string]struct {
		inEnsemble, isLocal, isSole bool
		leader                      sessions.LeaderInfo
		want                        []string
	}{
		"in an ensemble":           {inEnsemble: true, want: []string{attached, "order 0", "tree 1 after 1 as 1"}},
		"after a confirmed move":   {inEnsemble: true, isSole: true, want: []string{attached, "sync 0"}},
		"a local session":          {inEnsemble: true, isLocal: true, want: []string{attached, "sync 0"}},
		"a standalone server":      {want: []string{attached, "sync 0"}},
		"under a ZooKeeper leader": {inEnsemble: true, leader: sessions.LeaderInfo{IsZooKeeper: true}, want: []string{attached, "tree 1 after 0 as 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := reconnecting(t, 7, c.inEnsemble, c.leader)
			r.OnSessionVerified(&responder.ConnectResult{}, nil)
			r.do = r.AttachSession(&responder.Attached{Session: 7, Generation: 3, IsLocalSession: c.isLocal, IsSole: c.isSole}, nil)
			r.ask(1, read)
			r.expect(c.want...)
		})
	}
}

func TestClaim_IsResubmitted(t *testing.T) {
	r := reconnecting(t, 7, true, sessions.LeaderInfo{})
	r.OnSessionVerified(&responder.ConnectResult{}, nil)
	r.AttachSession(&responder.Attached{Session: 7, Generation: 3}, nil)
	r.loseLeader()
	r.findLeader(0)
	if claim := r.do[0].(*sessions.Submit).Requests[0]; !claim.IsSessionClaim() || claim.Session != 7 || claim.SessionGeneration != 3 {
		t.Errorf("got %+v, want the claim of session 7, with generation 3", claim)
	}
}

func TestClaim_FollowsIfTheLeaderIsLostBeforeTheBarrier(t *testing.T) {
	for answered, want := range [][]string{{"order 0", "sync 0"}, nil} {
		r := reconnecting(t, 7, true, sessions.LeaderInfo{})
		r.OnSessionVerified(&responder.ConnectResult{}, nil)
		r.AttachSession(&responder.Attached{Session: 7, Generation: 3, IsSole: true}, nil)
		r.OnSyncsAnswered(answered, nil)
		r.loseLeader()
		r.findLeader(0)
		r.expect(want...)
	}
}

func TestClaim_ALocalSessionOfAnotherServerIsAbandonedBeforeItsClientIsTold(t *testing.T) {
	refused := func(id wire.SessionID) *harness {
		r := reconnecting(t, id, true, sessions.LeaderInfo{})
		r.limits.LocalSessions = true
		r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, nil)
		r.do = r.OnSessionRefused(nil)
		return r
	}
	r := refused(1 << 15)
	if notice := r.do[0].(*sessions.Submit).Requests[0]; !notice.AbandonsSession([]byte("secret")) || notice.AbandonsSession([]byte("guess")) {
		t.Errorf("got %+v, want a notice with the client's password", notice)
	}
	r.expect("order 0", "recheck 32768")
	refused(7).expect("recheck 7") // an expired global session costs no record
}

// A server that lags behind the client learns only after a sync that it does not know the session.
func TestClaim_ALocalSessionIsAbandonedByAServerThatLagged(t *testing.T) {
	r := reconnecting(t, 1<<15, true, sessions.LeaderInfo{})
	r.limits.LocalSessions = true
	r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.ClientAhead}, nil)
	do := r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, nil)
	if _, asks := do[0].(*sessions.Admit); !asks {
		t.Fatalf("got %+v, want a request for the local session", do[0])
	}
	r.do = r.OnSessionRefused(nil)
	r.expect("order 0", "recheck 32768")
}

// The servers issue passwords of exactly wire.PasswordSize bytes. A longer one is nobody's, and would only fill the log.
func TestClaim_ALocalSessionIsAbandonedOnlyForAPasswordOfTheRealSize(t *testing.T) {
	for size, want := range map[int][]string{wire.PasswordSize: {"order 0", "recheck 32768"}, wire.PasswordSize + 1: {"recheck 32768"}} {
		r := reconnecting(t, 1<<15, true, sessions.LeaderInfo{})
		r.limits.LocalSessions = true
		r.connectRequest.Password = make([]byte, size)
		r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, nil)
		r.do = r.OnSessionRefused(nil)
		r.expect(want...)
	}
}
