package gateway

import (
	"net/netip"
	"testing"
	"time"

	"troupe/actors/telemetry/metrics"
)

// TestSilentConnections_OldestIsEvictedFirst: the oldest silent connection is evicted first. Connections that are new or have sent data are
// never evicted.
func TestSilentConnections_OldestIsEvictedFirst(t *testing.T) {
	a, b := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	s, now := silentConns{byIP: make(map[netip.Addr][]*client)}, time.Now()
	come := func(ip netip.Addr, ago time.Duration) *client {
		c := &client{remote: ip, acceptedAt: now.Add(-ago), stats: &metrics.Connection{}}
		s.add(c)
		return c
	}
	spoken, first, other, gone, second := come(a, 9*time.Second), come(a, 4*time.Second), come(b, 5*time.Second), come(a, 3*time.Second), come(a, 2*time.Second)
	come(a, silenceGrace/2)
	spoken.stats.Received.Add(1)
	gone.slot.Store(slotReleased)
	for _, c := range []struct {
		ip    netip.Addr
		ofAll bool
		want  *client
	}{{a, false, first}, {a, true, other}, {a, false, second}, {a, false, nil}, {b, false, nil}, {b, true, nil}} {
		got := s.oldest(c.ip, c.ofAll, now)
		if got != c.want {
			t.Errorf("of %v, of all %v: %+v, want %+v", c.ip, c.ofAll, got, c.want)
		}
		if got != nil {
			got.slot.Store(slotReleased)
		}
	}
	for _, list := range s.byIP {
		for _, c := range list {
			c.slot.Store(slotReleased)
		}
	}
	for _, ip := range []netip.Addr{a, b} {
		s.prune(ip)
		if len(s.byIP[ip]) > 0 {
			t.Errorf("connections of %v that have ended are not forgotten", ip)
		}
	}
}
