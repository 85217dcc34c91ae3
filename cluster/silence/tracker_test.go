package silence

import (
	"slices"
	"testing"
	"time"
)

var defaults = Options{PeerTimeout: time.Second, MaxSilence: 10 * time.Second}

// reconnectsAt returns the ticks of the first 10 s at which a link that hears nothing asks for a new connection, if each succeeds.
func reconnectsAt(tracker Tracker) (at []time.Duration) {
	for now := heartbeat; now <= 10*time.Second; now += heartbeat {
		if tracker.OnTick(now, false, false).Reconnect {
			at = append(at, now)
			tracker.OnReconnected(now)
		}
	}
	return at
}

func TestTracker_ReconnectsBeforeTheTimeoutAndThenEverLessOften(t *testing.T) {
	want := []time.Duration{750 * ms, 1375 * ms, 2625 * ms, 5125 * ms}
	if got := reconnectsAt(NewTracker(defaults, 0)); !slices.Equal(got, want) {
		t.Errorf("new connections at %v, want %v", got, want)
	}
}

func TestTracker_DoesNotReconnectToAReplacedProcess(t *testing.T) {
	tracker := NewTracker(defaults, 0)
	tracker.OnReplaced(time.Second)
	if tracker.OnTick(2*time.Second, false, false).Reconnect {
		t.Error("the tracker asks for a new connection to a process that does not know the link")
	}
}

func TestTracker_ForgetsAnOutageOnceTheLinkIsHeard(t *testing.T) {
	tracker := NewTracker(defaults, 0)
	for range 4 {
		tracker.OnReconnected(time.Second)
	}
	tracker.OnReplaced(time.Second)
	if !tracker.Observe(time.Second, false, 0).IsReplaced {
		t.Error("a refusal does not count")
	}
	tracker.OnHeard(time.Second)
	tracker.OnReplaced(time.Second) // a late result
	tracker.OnTick(time.Second, false, false)
	if tracker.Observe(2*time.Second, false, 0).IsReplaced || !tracker.OnTick(2*time.Second, false, false).Reconnect {
		t.Error("an earlier outage affects the next one")
	}
}

func TestTracker_ReconnectsIfOnlyThePeerHearsNothing(t *testing.T) {
	tracker := NewTracker(defaults, time.Minute)
	tracker.OnHeartbeat(Heartbeat{Received: 3, SilentMillis: 125})
	tracker.OnHeartbeat(Heartbeat{Received: 3, SilentMillis: 875})
	if due := tracker.OnTick(time.Minute, false, false); due != (Due{Heartbeat: true, WantsReply: true, Reconnect: true}) {
		t.Errorf("got %+v, want everything due", due)
	}
}

func TestTracker_AsksForAReplyBeforeItReconnectsOnStandby(t *testing.T) {
	tracker := NewTracker(defaults, 0)
	if due := tracker.OnTick(750*ms, true, false); !due.WantsReply || due.Reconnect {
		t.Errorf("after one late heartbeat: got %+v, want only a request for a reply", due)
	}
	if !tracker.OnTick(1125*ms, true, false).Reconnect {
		t.Error("the link does not reconnect before its timeout")
	}
}

func TestTracker_AllowsForStandbyAndSlowPaths(t *testing.T) {
	for _, c := range []struct {
		isStandby, reconnects bool
		roundTrip, timeout    time.Duration
	}{
		{roundTrip: ms, timeout: time.Second, reconnects: true},
		{isStandby: true, timeout: 1375 * ms, reconnects: true},
		{roundTrip: 900 * ms, timeout: time.Second},
		{roundTrip: 2 * time.Second, timeout: 4 * time.Second},
		{roundTrip: time.Minute, timeout: defaults.MaxSilence},
	} {
		tracker := NewTracker(defaults, 0)
		if got := tracker.Observe(0, c.isStandby, c.roundTrip); got.Timeout != c.timeout || got.Reconnects != c.reconnects {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
