package connection

import (
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// leased returns a member's connection whose client has a session of 4 s.
func leased(t *testing.T, local bool) *harness {
	r := newHarness(t)
	r.Conn = New(1, &Limits{MaxSessionTimeout: time.Minute, MaxLeaderWait: time.Minute, LocalSessions: local, UpgradeSessions: true}, password{})
	r.UseLease(sessions.NewLease(sessions.Unshared{}))
	r.Connect(&wire.ConnectRequest{Timeout: 4000}, ServeAll, r.now, nil)
	r.OnSessionVerified(&responder.ConnectResult{}, nil)
	r.AttachSession(&responder.Attached{Session: 7, Generation: 3, IsLocalSession: local}, nil)
	return r
}

func firstTouch(effects []Effect) *sessions.Touch {
	for _, f := range effects {
		if touch, ok := f.(*sessions.Touch); ok {
			return touch
		}
	}
	return nil
}

func TestConn_RepeatsAnUnacknowledgedTouchUnderTheNextLeader(t *testing.T) {
	for _, acknowledged := range []bool{false, true} {
		r := leased(t, false)
		pinged := r.now.Add(time.Second)
		if touch := firstTouch(r.KeepAlive(pinged, nil)); acknowledged {
			touch.Lease.Renew(touch.At, pinged)
		}
		r.loseLeader()
		if again := firstTouch(r.LeaderFound(r.now, nil)); (again == nil) != acknowledged {
			t.Errorf("acknowledged = %v: the next leader gets the touch %+v", acknowledged, again)
		}
	}
}

func TestConn_LocalSessionHasALeaseOnlyOnceItIsUpgraded(t *testing.T) {
	r := leased(t, true)
	later := r.now.Add(time.Hour)
	if _, allowed := r.BeforeSend(later, nil); !allowed {
		t.Fatal("a local session needs a leader's confirmation")
	}
	create := &wire.Create{Kind: wire.OpCreate, Path: "/e", ACL: wire.OpenACL, Mode: wire.ModeEphemeral}
	r.HandleRequests([]Frame{{Xid: 1, Op: wire.OpCreate, Request: create}}, later, nil)
	if _, allowed := r.BeforeSend(later.Add(time.Second), nil); !allowed {
		t.Fatal("the lease of an upgraded session does not begin with the upgrade")
	}
	if _, allowed := r.BeforeSend(later.Add(4*time.Second), nil); allowed || r.State() != Ended {
		t.Error("an upgraded session is answered a timeout after its last confirmation")
	}
}

func TestConn_NamesWhoWasSilentWhenTheLeaseExpires(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		confirmed, unconfirmed []time.Duration // the pings
		leaderLost             bool
		want                   Reason
	}{
		"the client never pings":           {want: ClientSilent},
		"the client pauses":                {confirmed: []time.Duration{1000 * ms}, want: ClientSilent},
		"the client pauses after a burst":  {confirmed: []time.Duration{1000 * ms}, unconfirmed: []time.Duration{1100 * ms}, want: ClientSilent},
		"the client wakes up too late":     {unconfirmed: []time.Duration{3740 * ms, 4500 * ms}, want: ClientSilent},
		"the leader does not answer":       {unconfirmed: []time.Duration{1333 * ms, 2666 * ms, 4000 * ms}, want: LeaderSilent},
		"a library pings after two thirds": {unconfirmed: []time.Duration{2700 * ms}, want: LeaderSilent},
		"there is no leader":               {unconfirmed: []time.Duration{1333 * ms}, leaderLost: true, want: LeaderSilent},
	} {
		r := leased(t, false)
		for _, at := range c.confirmed {
			touch := firstTouch(r.KeepAlive(r.now.Add(at), nil))
			touch.Lease.Renew(touch.At, touch.At)
		}
		if c.leaderLost {
			r.loseLeader()
		}
		for _, at := range c.unconfirmed {
			r.HandleRequests([]Frame{{Xid: wire.XidPing, Op: wire.OpPing}}, r.now.Add(at), nil)
		}
		if got := WhyExpired(r.Lease()); got != c.want {
			t.Errorf("%s: reason = %q, want %q", name, got, c.want)
		}
	}
}
