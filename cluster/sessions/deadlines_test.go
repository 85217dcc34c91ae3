package sessions

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// quorumOfOne is a leader's view of an ensemble without learners.
type quorumOfOne struct{ Learners }

func (quorumOfOne) QuorumIsServing() bool                           { return true }
func (quorumOfOne) HasSilentLearner() bool                          { return false }
func (quorumOfOne) HasAbsentMember() bool                           { return false }
func (quorumOfOne) Each(func(wire.ServerID, peermsg.JoinAttemptID)) {}

// silentLinks is a leader's view of learners whose links are silent while the flag is set.
type silentLinks struct {
	quorumOfOne
	areSilent *bool
}

func (l silentLinks) HasSilentLearner() bool { return *l.areSilent }

// leadership is a period in which the server leads, after an outage.
type leadership struct {
	epoch         wire.Epoch
	outage, lasts time.Duration
	touchAt       time.Duration // 0 for no touch
	losesClose    bool          // an expiry is not committed
}

// expiryOf returns for how long a leader has existed when a session with a timeout of 30 s is closed, or 0. The client's
// connection stays open.
func expiryOf(periods []leadership) time.Duration {
	const tick = 100 * time.Millisecond
	var previous *Deadlines
	var led time.Duration
	for _, p := range periods {
		l := NewLeader(1, quorumOfOne{})
		l.Initialize(SessionList{Epoch: p.epoch, Sessions: map[wire.SessionID]int32{7: 30_000}, TickInterval: tick, Previous: previous, Outage: p.outage,
			AttachedSessions: []peermsg.AttachedSession{{Session: 7, Generation: 1, Timeout: 30_000}}}, 0, nil)
		for now := tick; now <= p.lasts; now += tick {
			if now == p.touchAt {
				l.Touch(7, now)
			}
			if len(l.Tick(now)) > 0 && !p.losesClose {
				return led + now
			}
		}
		led += p.lasts
		previous = l.Deadlines(p.lasts)
	}
	return 0
}

func TestDeadlines_ContinueOnlyIfNoOtherServerCanHaveLed(t *testing.T) {
	const s = time.Second
	whole := 30*s + TimeoutSlack(30*s)
	for name, c := range map[string]struct {
		periods []leadership
		want    time.Duration
	}{
		"short outages do not count, and restart nothing": {want: whole,
			periods: []leadership{{epoch: 1, lasts: 4 * s}, {epoch: 2, outage: 2 * s, lasts: 4 * s}, {epoch: 3, outage: 9 * s, lasts: 60 * s}}},
		"the client may have had a reply during the last outage": {want: 50*s - 11*s,
			periods: []leadership{{epoch: 1, lasts: 12 * s}, {epoch: 2, outage: 2 * s, lasts: 12 * s}, {epoch: 3, outage: 9 * s, lasts: 60 * s}}},
		"a touch is kept": {want: 10*s + whole,
			periods: []leadership{{epoch: 1, lasts: 12 * s, touchAt: 10 * s}, {epoch: 2, outage: 2 * s, lasts: 60 * s}}},
		"another server may have led in the missing epoch": {want: 12*s + whole,
			periods: []leadership{{epoch: 1, lasts: 12 * s}, {epoch: 3, outage: 2 * s, lasts: 60 * s}}},
		"a long outage restarts the timeout once": {want: 12*s + whole,
			periods: []leadership{{epoch: 1, lasts: 12 * s}, {epoch: 2, outage: 20 * s, lasts: 12 * s}, {epoch: 3, outage: 20 * s, lasts: 60 * s}}},
		"an expiry that was not committed is repeated at once": {want: 31*s + 100*time.Millisecond,
			periods: []leadership{{epoch: 1, lasts: 31 * s, losesClose: true}, {epoch: 2, outage: 2 * s, lasts: 60 * s}}},
	} {
		if got := expiryOf(c.periods); got != c.want {
			t.Errorf("%s: the session is closed after %v, want %v", name, got, c.want)
		}
	}
}

func TestTick_TimeWithSilentLinksDoesNotCountAgainstASession(t *testing.T) {
	const tick, timeout, silence = 100 * time.Millisecond, 30 * time.Second, 5 * time.Second
	var areSilent bool
	l := NewLeader(1, silentLinks{areSilent: &areSilent})
	l.Initialize(SessionList{Epoch: 1, Sessions: map[wire.SessionID]int32{7: 30_000}, TickInterval: tick}, 0, nil)
	now := tick
	for ; now < time.Minute && len(l.Tick(now)) == 0; now += tick {
		areSilent = now >= 28*time.Second && now < 28*time.Second+silence
	}
	if want := timeout + silence; now < want || now > want+TimeoutSlack(timeout)+tick {
		t.Errorf("the session expires after %v, want %v", now, want)
	}
}
