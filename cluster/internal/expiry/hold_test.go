package expiry

import (
	"testing"
	"time"
)

func TestTracker_HeldTimeDoesNotCount(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct{ timeout, touchedAt, want time.Duration }{
		"a silent client":                     {timeout: 30 * s, want: 33 * s},
		"a client that is heard meanwhile":    {timeout: 30 * s, touchedAt: 4 * s, want: 35 * s},
		"a client that has had to disconnect": {timeout: 6 * s, want: 11 * s},
	} {
		tracker := NewTracker(tick, 0)
		tracker.Add(1, c.timeout, 0)
		run(tracker, 0, 2*s, nil)
		for now := 2 * s; now <= 5*s; now += tick {
			tracker.Hold(now)
			if now == c.touchedAt {
				tracker.Touch(1, now)
			}
		}
		if got := run(tracker, 5*s, time.Minute, nil)[1]; got < c.want || got > c.want+2*tick {
			t.Errorf("%s: the session expires at %v, want %v", name, got, c.want)
		}
	}
}

func TestTracker_HoldRestartsTheTimeoutOfASessionFromAfterAnEarlierHold(t *testing.T) {
	const s = time.Second
	tracker := NewTracker(tick, 0)
	tracker.Hold(5 * s)
	run(tracker, 5*s, 6*s, nil)
	tracker.Add(1, 6*s, 6*s)
	run(tracker, 6*s, 8*s, nil)
	tracker.Hold(11 * s)
	if got, want := run(tracker, 11*s, time.Minute, nil)[1], 17*s; got < want || got > want+2*tick {
		t.Errorf("the session expires at %v, want %v", got, want)
	}
}
