package connection

import (
	"math/rand/v2"
	"testing"
	"time"

	"troupe/cluster/sessions"
)

// The oracle is Java's library, which gives up two thirds of the timeout after the last packet, and a leader that expires the
// session a timeout after the last touch.
func TestBeforeSend_NoLibraryBelievesAfterTheExpiry(t *testing.T) {
	const timeout, libraryWait = 4 * time.Second, 4 * time.Second * 2 / 3
	for seed := range uint64(1000) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		r := serving(t)
		if seed%2 == 0 {
			r = leased(t, false)
		}
		lastRequest := r.now
		touchedAt, believedUntil := lastRequest, lastRequest.Add(libraryWait)
		maxGap := 1 + rnd.Int64N(int64(timeout))
		for r.now.Before(touchedAt.Add(timeout)) && r.now.Sub(lastRequest) < 3*timeout {
			do, allowed := r.BeforeSend(r.now, nil)
			if !allowed {
				break
			}
			if touch := firstTouch(do); touch != nil {
				touchedAt = r.now
				if touch.Lease != nil {
					t.Fatalf("seed %d: an event renews the lease", seed)
				}
			}
			if !r.now.After(believedUntil) {
				believedUntil = r.now.Add(libraryWait)
			}
			r.now = r.now.Add(time.Millisecond + time.Duration(rnd.Int64N(maxGap)))
		}
		if expiry := touchedAt.Add(timeout); believedUntil.After(expiry) || expiry.Sub(lastRequest) > 2*timeout {
			t.Errorf("seed %d: the session expires after %v, and the library believes for %v; want no less, and at most two timeouts",
				seed, expiry.Sub(lastRequest), believedUntil.Sub(lastRequest))
		}
	}
}

func TestBeforeSend_TouchesOnlyForOutputThatProlongsABelief(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		conn    *harness
		output  []time.Duration
		touches int
	}{
		"a prompt reply":              {conn: leased(t, false), output: []time.Duration{600 * ms}},
		"a late event":                {conn: leased(t, false), output: []time.Duration{2000 * ms}, touches: 1},
		"a burst of late events":      {conn: leased(t, false), output: []time.Duration{2000 * ms, 2001 * ms, 2900 * ms}, touches: 1},
		"the library has given up":    {conn: leased(t, false), output: []time.Duration{3500 * ms, 3600 * ms}},
		"a local session":             {conn: leased(t, true), output: []time.Duration{2000 * ms, 4000 * ms}},
		"a paused standalone server":  {conn: serving(t), output: []time.Duration{time.Minute, time.Minute + ms}},
		"a standalone server's event": {conn: serving(t), output: []time.Duration{2000 * ms}, touches: 1},
	} {
		touches := 0
		for _, after := range c.output {
			do, allowed := c.conn.BeforeSend(c.conn.now.Add(after), nil)
			touches += len(do)
			if !allowed {
				t.Errorf("%s: the client is disconnected after %v", name, after)
			}
		}
		if touches != c.touches {
			t.Errorf("%s: got %d touches, want %d", name, touches, c.touches)
		}
	}
}

func TestBeforeSend_ATouchForOutputDelaysNoRenewal(t *testing.T) {
	r := leased(t, false)
	r.now = r.now.Add(2 * time.Second)
	r.BeforeSend(r.now, nil)
	if touch := firstTouch(r.KeepAlive(r.now, nil)); touch == nil || touch.Lease == nil {
		t.Errorf("a ping after an event gives the touch %+v, want one that renews the lease", touch)
	}
}

func TestBeforeSend_DoesNotRelyOnATouchThatALostLeaderGot(t *testing.T) {
	r := leased(t, false)
	touches := func(after time.Duration) bool {
		do, _ := r.BeforeSend(r.now.Add(after), nil)
		return firstTouch(do) != nil
	}
	first := touches(1100 * time.Millisecond)
	r.loseLeader()
	withoutLeader := touches(2200 * time.Millisecond)
	r.LeaderFound(r.now, nil)
	second := touches(2300 * time.Millisecond)
	r.loseLeader()
	r.LeaderFound(r.now, nil)
	if third := touches(2400 * time.Millisecond); !first || withoutLeader || !second || !third {
		t.Errorf("touched = %t, %t without a leader, then %t and %t; want one touch under each leader", first, withoutLeader, second, third)
	}
}

func TestConn_MayHaveExpiredOnceALeaseWouldEnd(t *testing.T) {
	end := sessions.LeaseTime(4 * time.Second)
	for name, r := range map[string]*harness{"member": leased(t, false), "standalone": serving(t)} {
		if early, late := r.MayHaveExpired(r.now.Add(end-1)), r.MayHaveExpired(r.now.Add(end)); early || !late {
			t.Errorf("%s: MayHaveExpired = %t and then %t, want false and then true", name, early, late)
		}
	}
}

// A client may shut down its side of the socket after a closeSession, and go on reading.
func TestConn_KeepsTheOutputOfAClientThatHasClosedItsSession(t *testing.T) {
	r := leased(t, false)
	r.ask(1, write, closeLocal)
	r.do = r.OnClientClosed(nil)
	r.expect(socketClosed)
	if r.MayHaveExpired(r.now) {
		t.Error("the connection would be reset, which discards the replies in its socket")
	}
}
