package httpapi

import (
	"fmt"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"troupe/wire"
)

func with(token string) *http.Request {
	r := &http.Request{Header: http.Header{}}
	r.AddCookie(&http.Cookie{Name: newLogins().cookieName(r, loginCookie), Value: token})
	return r
}

func TestLogins_ExpireWhenIdleOrOld(t *testing.T) {
	l, now := newLogins(), time.Now()
	l.now = func() time.Time { return now }
	idle, busy := l.create("a", []wire.ID{{Scheme: "digest", ID: "a:x"}}), l.create("b", nil)
	for range 2 {
		now = now.Add(8 * time.Minute)
		if l.lookup(with(busy)) == nil {
			t.Error("a login that is in use has expired")
		}
	}
	if l.lookup(with(idle)) != nil {
		t.Error("a login is still accepted after 16 idle minutes")
	}
	for range int(maxLoginAge/loginIdleTimeout) * 2 {
		now = now.Add(loginIdleTimeout/2 + 1)
		if l.lookup(with(busy)) == nil {
			break
		}
	}
	if l.lookup(with(idle)) != nil || l.lookup(with(busy)) != nil || l.lookup(with("")) != nil || l.lookup(&http.Request{}) != nil {
		t.Error("an expired or unknown login token is still accepted")
	}
	third := l.create("c", nil)
	if got := l.lookup(with(third)); got == nil || got.user != "c" {
		t.Errorf("login = %+v, want that of user c", got)
	}
	l.logOut(with(third))
	if l.lookup(with(third)) != nil {
		t.Error("the login token is still accepted after logout")
	}
	first := l.create("", nil)
	now = now.Add(time.Second)
	for range maxLogins {
		l.create("", nil)
	}
	if len(l.byToken) != maxLogins || l.lookup(with(first)) != nil {
		t.Errorf("got %d logins, want %d, without the oldest", len(l.byToken), maxLogins)
	}
}

func TestLogins_AreRenewedByInputAndNotByPolling(t *testing.T) {
	l, now := newLogins(), time.Now()
	l.now = func() time.Time { return now }
	poll := with(l.create("a", nil))
	lastInput := now
	for minute := 1; minute <= 26; minute++ {
		now = now.Add(time.Minute)
		if minute == 10 {
			lastInput = now
		}
		poll.Header.Set(idleHeader, fmt.Sprint(now.Sub(lastInput).Milliseconds()))
		if isAlive := l.lookup(poll) != nil; isAlive != (minute <= 25) {
			t.Fatalf("%v after the last input, the login is alive: %v", now.Sub(lastInput), isAlive)
		}
	}
}

// TestLogins_FailuresThrottleOnlyTheSameAddress: failed logins cause a growing delay for their own address, and none
// for other addresses.
func TestLogins_FailuresThrottleOnlyTheSameAddress(t *testing.T) {
	l, now := newLogins(), time.Now()
	l.now = func() time.Time { return now }
	at := func(address string) loginSource {
		return loginSource{network: clientNetwork(netip.MustParseAddr(address))}
	}
	bad, near, good := at("2001:db8::1"), at("2001:db8::2"), at("10.0.0.1")
	for range freeAttempts {
		if l.attempt(bad) != 0 {
			t.Error("one of the first failed logins is delayed, want no delay")
		}
	}
	for _, want := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		if l.attempt(bad) != 0 {
			t.Fatal("a login is still throttled after its backoff has elapsed")
		}
		if got := l.attempt(near); got != want*time.Second {
			t.Errorf("waits %v, want %d s", got, want)
		}
		if l.attempt(good) != 0 {
			t.Error("a login from another address is throttled, want no delay")
		}
		l.succeeded(good)
		now = now.Add(want * time.Second)
	}
	now = now.Add(backoffResetAfter + 1)
	for range freeAttempts {
		if l.attempt(bad) != 0 {
			t.Error("a login is throttled for failures that should have been forgotten")
		}
	}
	for i := range 2 * maxTrackedClients {
		l.attempt(loginSource{network: clientNetwork(netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)}))})
	}
	if len(l.backoff.failuresBySource) > maxTrackedClients+1 {
		t.Errorf("the backoff tracks %d addresses, want at most %d", len(l.backoff.failuresBySource), maxTrackedClients+1)
	}
}

// An attacker who knows one password gains no extra guesses by logging in with it in between.
func TestLogins_SuccessDoesNotResetBackoff(t *testing.T) {
	l, now := newLogins(), time.Now()
	l.now = func() time.Time { return now }
	guesses := 0
	for range 100 {
		if l.attempt(loginSource{}) == 0 {
			guesses++
		}
		if l.attempt(loginSource{}) == 0 {
			l.succeeded(loginSource{})
		}
	}
	if guesses != freeAttempts+1 {
		t.Errorf("%d guesses were allowed without delay, want %d", guesses, freeAttempts+1)
	}
	guesses = 0
	for range int(backoffResetAfter / time.Second) {
		now = now.Add(time.Second)
		if l.attempt(loginSource{}) == 0 {
			l.succeeded(loginSource{})
		}
		if l.attempt(loginSource{}) == 0 {
			guesses++
		}
	}
	if most := int(backoffResetAfter/longestDelay) + 10; guesses > most {
		t.Errorf("%d guesses in %v, want at most %d", guesses, backoffResetAfter, most)
	}
}

// TestLogins_PasswordGuessingThrottlesOnlyAttackerNetworks: guesses from thousands of addresses delay logins from the same network, but
// none from other networks, and none of trusted clients.
func TestLogins_PasswordGuessingThrottlesOnlyAttackerNetworks(t *testing.T) {
	l, now := newLogins(), time.Now()
	l.now = func() time.Time { return now }
	at := func(a netip.Addr) loginSource { return loginSource{network: clientNetwork(a), user: "super"} }
	guesser := func(i int) loginSource {
		return at(netip.AddrFrom16([16]byte{0x20, 0x01, 0x0d, 0xb8, 0, byte(i >> 16), byte(i >> 8), byte(i)}))
	}
	for i := range maxTrackedClients + 2*freeAttempts {
		l.recordFailure(guesser(i), fmt.Sprint("super:guess", i))
	}
	if l.remainingDelay(guesser(2*maxTrackedClients)) <= 0 {
		t.Error("another address in the attacker's network is not throttled")
	}
	client := guesser(3 * maxTrackedClients)
	client.knownUser = "super"
	for what, c := range map[string]loginSource{
		"in another network": at(netip.MustParseAddr("10.0.0.1")), "with IPv6": at(netip.MustParseAddr("2001:db9::1")), "known": client,
	} {
		if wait := l.remainingDelay(c); wait > 0 {
			t.Errorf("a client that has sent no wrong password waits %v: %s", wait, what)
		}
	}
	for i := range 1 << 16 {
		l.recordFailure(at(netip.AddrFrom4([4]byte{byte(i >> 8), byte(i), 1, 1})), fmt.Sprint("super:other", i))
	}
	if len(l.backoff.failuresBySource) > 2*maxTrackedClients+1 {
		t.Errorf("the backoff tracks %d sources, want at most %d", len(l.backoff.failuresBySource), 2*maxTrackedClients+1)
	}
}

// While the table of failures is full, an attempt counts for its whole network.
func TestLogins_SuccessOfAnUntrackedSourceChangesNothing(t *testing.T) {
	l, from := newLogins(), loginSource{user: "ann"}
	if l.succeeded(from); len(l.backoff.failuresBySource) > 0 {
		t.Errorf("the failures are %v, want none", l.backoff.failuresBySource)
	}
}
