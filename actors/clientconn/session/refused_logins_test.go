package session

import (
	"testing"
	"time"

	"troupe/wire"
)

func TestRefusedLogins_BarASessionOnlyAfterAWholeTimeoutOfRefusals(t *testing.T) {
	const timeout = 10 * time.Second
	start, credentials := time.Unix(1000, 0), new(Authenticator)
	for name, c := range map[string]struct {
		refusedAt    []time.Duration
		askedAt      time.Duration
		hasSucceeded bool
		hasReloaded  bool
		want         bool
	}{
		"never refused":      {},
		"refused once":       {refusedAt: []time.Duration{0}, askedAt: 2 * timeout},
		"refused briefly":    {refusedAt: []time.Duration{0, timeout - 1}, askedAt: timeout},
		"refused throughout": {refusedAt: []time.Duration{0, timeout / 2, timeout}, askedAt: 4 * timeout, want: true},
		"refused long ago":   {refusedAt: []time.Duration{0, timeout}, askedAt: time.Hour},
		"refused hourly":     {refusedAt: []time.Duration{0, time.Hour}, askedAt: time.Hour},
		"accepted since":     {refusedAt: []time.Duration{0, timeout}, askedAt: timeout, hasSucceeded: true},
		"new credentials":    {refusedAt: []time.Duration{0, timeout}, askedAt: timeout, hasReloaded: true},
	} {
		var l refusedLogins
		for _, at := range c.refusedAt {
			l.add(1, timeout, credentials, start.Add(at))
		}
		current := credentials
		if c.hasReloaded {
			current = new(Authenticator)
		}
		if c.hasSucceeded {
			l.forget(1)
		}
		if got, other := l.bars(1, current, start.Add(c.askedAt)), l.bars(2, current, start.Add(c.askedAt)); got != c.want || other {
			t.Errorf("%s: barred = %t, and %t for another session; want %t and false", name, got, other, c.want)
		}
	}
}

// Any client can add a digest identity, so that ends a series of refusals only where it is what the server requires.
func TestRefusedLogins_EndWithARequiredDigest(t *testing.T) {
	for required, wantBarred := range map[string]bool{"digest": false, "sasl": true} {
		s, now := attached(t, new(Authenticator)), time.Now()
		s.o.Limits.RequiredAuthSchemes = []string{required}
		id, by := s.conn.Session(), s.o.Auth.current()
		s.o.refusedLogins.add(id, time.Second, by, now.Add(-time.Second))
		s.Authenticate(&wire.Auth{Scheme: "digest", Auth: []byte("user:password")})
		s.o.refusedLogins.add(id, time.Second, by, now)
		if got := s.o.refusedLogins.bars(id, by, now); got != wantBarred {
			t.Errorf("%s is required: barred = %t, want %t", required, got, wantBarred)
		}
	}
}

func TestRefusedLogins_AreBounded(t *testing.T) {
	var l refusedLogins
	for id := range wire.SessionID(2 * maxRefusedSessions) {
		l.add(id, time.Second, nil, time.Unix(0, 0))
	}
	if len(l.sessions) != maxRefusedSessions {
		t.Errorf("%d sessions are recorded, want %d", len(l.sessions), maxRefusedSessions)
	}
}
