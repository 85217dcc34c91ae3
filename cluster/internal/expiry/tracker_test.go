package expiry

import (
	"math/rand"
	"slices"
	"testing"
	"time"

	"troupe/wire"
)

const tick = 100 * time.Millisecond

// run ticks from one time to another, and returns when each session expired.
func run(t *Tracker, from, to time.Duration, touch func(now time.Duration)) map[wire.SessionID]time.Duration {
	over := map[wire.SessionID]time.Duration{}
	for now := from; now <= to; now += tick / 2 {
		for _, id := range t.Tick(now) {
			over[id] = now
		}
		if touch != nil {
			touch(now)
		}
	}
	return over
}

func TestTracker_ExpiresSessionWithinTwoTicksOfItsTimeout(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	for range 200 {
		start := time.Duration(rnd.Intn(1000)) * time.Millisecond
		timeout := time.Duration(1+rnd.Intn(2000)) * time.Millisecond
		tr := NewTracker(tick, start)
		tr.Add(1, timeout, start)
		at, ok := run(tr, start, start+timeout+3*tick, nil)[1]
		if !ok || at < start+timeout || at > start+timeout+2*tick {
			t.Fatalf("session added at %v with timeout %v expired at %v (%v), want within two ticks of its timeout", start, timeout, at, ok)
		}
	}
}

// TestTracker_ReportsRemainingTime: a session expires at the first tick after the time that EachTimeToExpiry gives.
func TestTracker_ReportsRemainingTime(t *testing.T) {
	tr := NewTracker(tick, 0)
	timeouts := map[wire.SessionID]time.Duration{1: 250 * time.Millisecond, 2: 700 * time.Millisecond, 3: 700 * time.Millisecond}
	for id, timeout := range timeouts {
		tr.Add(id, timeout, 0)
	}
	tr.Tick(tick)
	tr.Touch(3, tick)
	told := map[wire.SessionID]time.Duration{}
	tr.EachTimeToExpiry(tick, func(id wire.SessionID, left time.Duration) { told[id] = tick + left })
	over := run(tr, tick, 2*time.Second, nil)
	if len(told) != 3 || told[3] != told[2]+tick {
		t.Errorf("expiry times = %v, want three, the last two one tick apart", told)
	}
	for id, at := range over {
		if at < told[id] || at > told[id]+tick {
			t.Errorf("session %v expired at %v, want within a tick after %v", id, at, told[id])
		}
	}
}

func TestTracker_TouchKeepsAlive(t *testing.T) {
	tr := NewTracker(tick, 0)
	tr.Add(1, 300*time.Millisecond, 0)
	tr.Add(2, 300*time.Millisecond, 0)
	over := run(tr, 0, 5*time.Second, func(now time.Duration) { tr.Touch(1, now) })
	if _, ok := over[1]; ok {
		t.Error("an active session expired")
	}
	if _, ok := over[2]; !ok {
		t.Error("a silent session did not expire")
	}
	if tr.Touch(2, 6*time.Second) || tr.Len() != 1 {
		t.Error("an expired session is still tracked")
	}
}

func TestTracker_Pause_ExpiresNoSession(t *testing.T) {
	tr := NewTracker(tick, 0)
	tr.Add(1, 300*time.Millisecond, 0)
	if over := tr.Tick(time.Minute); len(over) != 0 {
		t.Fatalf("sessions %v expired right after a pause, want none", over)
	}
	at, ok := run(tr, time.Minute, time.Minute+time.Second, nil)[1]
	if !ok || at < time.Minute+300*time.Millisecond {
		t.Errorf("the session expired at %v (%v), want 1m0.3s or later", at, ok)
	}
}

// TestTracker_TimeoutCountsFromTouchNotTick: a timeout counts from the client's last activity, not from the last tick.
func TestTracker_TimeoutCountsFromTouchNotTick(t *testing.T) {
	for _, at := range []time.Duration{1, tick / 2, tick - 1} {
		tr := NewTracker(tick, 0)
		tr.Add(1, tick, 0)
		tr.Add(2, 3*tick, at)
		tr.Touch(1, at)
		over := run(tr, 0, 10*tick, nil)
		if over[1] < at+tick || over[2] < at+3*tick || over[1] > at+3*tick || over[2] > at+5*tick {
			t.Errorf("sessions touched at %v expired at %v and %v, want their timeouts to count from the touch", at, over[1], over[2])
		}
	}
}

// TestTracker_LateTickExpiresNothing: a late tick expires nothing, so that queued heartbeats are handled first.
func TestTracker_LateTickExpiresNothing(t *testing.T) {
	tr := NewTracker(tick, 0)
	tr.Add(1, tick, 0)
	if over := tr.Tick(tick + tick/2); len(over) != 0 {
		t.Fatalf("sessions %v expired at a late tick, want none", over)
	}
	tr.Touch(1, tick+tick/2)
	if over := tr.Tick(2*tick + tick/2); len(over) != 0 {
		t.Fatalf("sessions %v expired although they were touched", over)
	}
	if over := append(tr.Tick(3*tick+tick/2), tr.Tick(4*tick+tick/2)...); len(over) != 1 {
		t.Fatalf("expired sessions = %v, want one", over)
	}
}

// TestTracker_ExpiresEvenIfEveryTickIsLate: sessions also expire on a machine that is so busy that every tick is late.
func TestTracker_ExpiresEvenIfEveryTickIsLate(t *testing.T) {
	const timeout = 2 * time.Second
	tr := NewTracker(tick, 0)
	tr.Add(1, timeout, 0)
	ticks := 0
	for clock := time.Duration(0); tr.Len() > 0; clock += 3 * tick {
		tr.Tick(clock)
		ticks++
		if ticks > int(timeout/tick)+3 {
			t.Fatalf("the session has not expired after %d ticks, %v", ticks, clock)
		}
	}
}

// TestTracker_ExpiresDespiteRepeatedPauses: a server pause restarts a session's timeout only if its client has been
// active since the last pause. So a server that pauses often still expires the sessions of dead clients.
func TestTracker_ExpiresDespiteRepeatedPauses(t *testing.T) {
	const timeout = 50 * tick
	tr := NewTracker(tick, 0)
	tr.Add(1, timeout, 0)
	tr.Add(2, timeout, 0)
	for n, clock := 0, time.Duration(0); n < 200; n++ {
		clock += tick
		if n%20 == 19 {
			clock += 2 * longPause
			tr.Touch(2, clock)
		}
		tr.Tick(clock)
	}
	if tr.Has(1) || !tr.Has(2) {
		t.Errorf("silent session tracked = %v, active session tracked = %v; want false, true", tr.Has(1), tr.Has(2))
	}
}

// TestTracker_ShortPauseDelaysExpiryByItsLength: a pause that is short compared with a session's timeout delays the
// expiry only by its own length.
func TestTracker_ShortPauseDelaysExpiryByItsLength(t *testing.T) {
	const timeout, pause = 15 * time.Second, 3 * longPause / 2
	tr := NewTracker(tick, 0)
	tr.Add(1, timeout, 0)
	run(tr, 0, timeout-2*time.Second, nil)
	at, ok := run(tr, timeout-2*time.Second+pause, 3*timeout, nil)[1]
	if !ok || at < timeout+pause-tick || at > timeout+pause+3*tick {
		t.Errorf("after a pause of %v, a session with timeout %v expired at %v (%v), want a delay of about the pause", pause, timeout, at, ok)
	}
}

// TestTracker_ResumeMayShortenTheTimeout: a session that is resumed with a shorter timeout expires after the new
// timeout.
func TestTracker_ResumeMayShortenTheTimeout(t *testing.T) {
	tr := NewTracker(tick, 0)
	tr.Add(1, time.Hour, 0)
	tr.Add(1, 3*tick, tick)
	if at := run(tr, 0, 20*tick, nil)[1]; at < 4*tick || at > 6*tick {
		t.Errorf("the session expired at %v, want after 4 to 6 ticks", at)
	}
	if tr.Len() != 0 || len(tr.buckets) != 0 {
		t.Errorf("%d sessions and %d buckets are left, want none", tr.Len(), len(tr.buckets))
	}
}

// TestTracker_SuccessiveClockSkipsAddUp: calls of Advance add up, a session that is touched in between gets its full
// timeout again, and later ticks expire sessions as usual.
func TestTracker_SuccessiveClockSkipsAddUp(t *testing.T) {
	tr := NewTracker(tick, 0)
	for id, timeout := range map[wire.SessionID]time.Duration{1: time.Minute, 2: time.Hour, 3: time.Minute, 4: 2 * time.Hour} {
		tr.Add(id, timeout, 0)
	}
	if over := tr.Advance(40*time.Second, 0); len(over) != 0 {
		t.Errorf("sessions %v expired after 40 s, want none", over)
	}
	tr.Touch(3, 0)
	if over := tr.Advance(40*time.Second, 0); !slices.Equal(over, []wire.SessionID{1}) {
		t.Errorf("sessions %v expired after 80 s, want session 1", over)
	}
	if over := tr.Advance(58*time.Minute, time.Minute); !slices.Equal(over, []wire.SessionID{2, 3}) {
		t.Errorf("sessions %v expired within a minute of 59 minutes, want 2 and 3", over)
	}
	tr.Add(5, 300*time.Millisecond, 0)
	over := run(tr, tick, 3*time.Minute, nil)
	if at, ok := over[5]; !ok || at < 300*time.Millisecond || tr.Len() != 1 {
		t.Errorf("later ticks expired %v and left %d sessions, want session 5 expired and 1 left", over, tr.Len())
	}
}

func TestTracker_EveryLongPauseRestartsTheTimeoutOfAnActiveClient(t *testing.T) {
	const timeout = 4 * time.Second
	tr := NewTracker(tick, 0)
	tr.Add(1, timeout, 0)
	tr.Add(2, timeout, 0)
	tr.Tick(time.Minute)
	tr.Touch(1, time.Minute)
	tr.Add(2, timeout, time.Minute)
	run(tr, time.Minute, time.Minute+timeout/2, nil)
	if over := run(tr, time.Hour, time.Hour+timeout-tick, nil); tr.Len() != 2 {
		t.Errorf("expired: %v; want a full timeout after the second pause, which ends at 1h", over)
	}
}

func TestTracker_PunctualTicksExpireEachOpenSessionOnTime(t *testing.T) {
	tr := NewTracker(tick, 0)
	for id := range wire.SessionID(3) {
		tr.Add(id, time.Duration(id+1)*tick, 0)
	}
	tr.Remove(1)
	for i, want := range [][]wire.SessionID{{0}, nil, {2}} {
		if got := tr.Tick(time.Duration(i+1) * tick); !slices.Equal(got, want) {
			t.Errorf("tick %d expires %v, want %v", i+1, got, want)
		}
	}
}
