package connection

import (
	"io"
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// In the other states, the session may be somebody else's, and there may be no leader to send to.
func TestConn_TouchesAndExpiresASessionOnlyWhileServing(t *testing.T) {
	for state := range Ended + 1 {
		for _, leader := range []leaderState{hasLeader, awaitingLeader} {
			r := serving(t)
			r.state = state
			r.leaderState = leader
			if do := r.Expire(r.KeepAlive(r.now.Add(time.Minute), nil)); (len(do) > 0) != (state == Serving && leader == hasLeader) {
				t.Errorf("state %d with leader state %d has the effects %v", state, leader, do)
			}
		}
	}
}

func TestConn_HangUpClosesTheConnectionOnceNothingWaits(t *testing.T) {
	r := serving(t)
	r.do = r.OnClientClosed(r.do)
	r.expect("stop: by the client")

	r = serving(t)
	r.ask(1, large)
	r.do = r.OnClientClosed(r.do)
	r.do = r.DryRunPassed(r.do)
	r.expect("try 1", "order 1", "stop: by the client")

	r = resuming(t, ServeAll) // the password has not been checked
	r.ask(1, write)
	r.do = r.OnClientClosed(r.do)
	r.expect("stop: by the client")
}

func TestConn_DropsRequestsThatFollowAFailedAuthentication(t *testing.T) {
	r := serving(t)
	r.ask(1, auth("wrong"))
	r.ask(2, write)
	r.expect("tree 1 after 0 (AuthFailed) as 1", "DroppedRequests 1")
}

func TestConn_ProposesNoMalformedRequestButAMulti(t *testing.T) {
	r := serving(t)
	r.ask(1, Frame{Op: wire.OpSync, Err: io.ErrUnexpectedEOF}, Frame{Op: wire.OpMulti, Err: wire.ErrNullACL}, Frame{Op: wire.OpMulti, Err: io.ErrUnexpectedEOF})
	r.expect("tree 1 after 0 (MarshallingError) 2 after 0 (MarshallingError) as 1", "order 3")
}

func TestConn_ReclaimsALocalSessionOnlyWithItsPassword(t *testing.T) {
	notFound := &responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}
	r := resuming(t, ServeAll)
	r.OnSessionVerified(notFound, nil)
	r.OnSessionRefused(nil)
	if q := r.OnSessionVerified(notFound, nil)[0].(*sessions.Admit); !q.NotFoundAfterSync || !q.PasswordUnverified {
		t.Errorf("got %+v, want NotFoundAfterSync and PasswordUnverified", q)
	}
	r.do = r.AttachSession(&responder.Attached{Session: 7, IsLocalSession: true}, nil)
	r.expect("session 7 for 2000 ms", "sync 0")
}

func TestConn_LetsAClientRetryWhoseUpgradeIsInFlight(t *testing.T) {
	notFound := &responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}
	r := resuming(t, ServeAll)
	r.OnSessionVerified(notFound, nil)
	r.OnSessionRefused(nil)
	r.OnSessionVerified(notFound, nil)
	r.do = r.OnRedirectToOtherServer(nil)
	r.expect("stop: this server has lost its leader")
}

// The upgrade commits after the tree's verdict, so the server's local sessions have forgotten the session when they are asked.
func TestConn_AsksTheTreeAgainBeforeItReportsALocalSessionExpired(t *testing.T) {
	notFound := &responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}
	accepted := &responder.ConnectResult{ConnectVerdict: responder.Accepted}
	refusedTwice := func() *harness {
		r := resuming(t, ServeAll)
		r.OnSessionVerified(notFound, nil)
		r.OnSessionRefused(nil)
		r.OnSessionVerified(notFound, nil)
		do := r.OnSessionRefused(nil)
		if _, ok := do[0].(*responder.Revalidate); !ok || len(do) != 1 {
			t.Fatalf("effects = %+v, want only a Revalidate", do)
		}
		return r
	}

	r := refusedTwice()
	if q := r.OnSessionVerified(accepted, nil)[0].(*sessions.Admit); q.PasswordUnverified {
		t.Errorf("got %+v, want a request for a global session", q)
	}
	r.do = r.AttachSession(&responder.Attached{Session: 7, IsSole: true}, nil)
	r.expect("session 7 for 2000 ms", "sync 0")

	r = refusedTwice()
	if a := r.OnSessionVerified(notFound, nil)[0].(*wire.ConnectResponse); a.Session != 0 || r.State() != Ended {
		t.Errorf("a session that is nowhere: response = %+v in state %d, want an expiry", a, r.State())
	}

	r = refusedTwice()
	r.OnSessionVerified(accepted, nil)
	if do := r.OnSessionRefused(nil); r.State() != Ended {
		t.Errorf("a session that the leader is expiring: effects = %+v, want the connection closed", do)
	}
}

func TestConn_FlagsKeeperWritesOnceTheClientHasAskedForFeatures(t *testing.T) {
	r := resuming(t, ServeAll)
	r.OnSessionVerified(&responder.ConnectResult{}, nil)
	r.AttachSession(&responder.Attached{Session: 7}, nil)
	r.OnSyncsAnswered(1, nil)
	r.ask(1, write, Frame{Request: &wire.GetData{Path: wire.FeaturesPath}}, write)
	if got := r.flags(); got[0] != 0 || got[1] != schema.FlagKeeperClient {
		t.Errorf("the flags are %v, want [0 %v]", got, schema.FlagKeeperClient)
	}
}
