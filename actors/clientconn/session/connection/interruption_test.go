package connection

import (
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// The harness has a syncLimit of 5 s.
const outOfTouch = "stop: this server has been frozen or without a leader for longer than syncLimit"

func TestInterruption_NoWriteIsSentAfterSyncLimit(t *testing.T) {
	for name, c := range map[string]struct {
		before, after []Frame // the loss of the leader
		inTime        string
	}{
		"in flight":    {before: []Frame{write}, inTime: "order 1"},
		"queued":       {after: []Frame{write}, inTime: "order 1"},
		"in a dry run": {before: []Frame{large}, inTime: "try 1"},
	} {
		for outage, want := range map[time.Duration]string{5 * time.Second: c.inTime, 5*time.Second + 1: outOfTouch} {
			t.Run(name, func(t *testing.T) {
				r := serving(t)
				r.ask(1, c.before...)
				r.NoteInterruption(r.now.Add(-time.Second))
				r.loseLeader()
				r.ask(1, c.after...)
				r.now = r.now.Add(outage - time.Second)
				r.findLeader(0)
				r.expect(want)
			})
		}
	}
}

func TestInterruption_AFreezeCountsAgainstTheWait(t *testing.T) {
	for frozen, want := range map[time.Duration]string{
		time.Second:      "WaitForLeader {1 2s}",
		4 * time.Second:  "WaitForLeader {1 1s}",
		5 * time.Second:  "WaitForLeader {1 0s}",
		20 * time.Second: outOfTouch,
	} {
		r := serving(t)
		r.NoteInterruption(r.now)
		r.NoteInterruption(r.now.Add(-frozen))
		r.do = r.LeaderLost(r.now, nil)
		r.expect(want)
	}
}

func TestInterruption_EndsOnlyWhenALeaderTakesTheWrites(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*harness)
		want      string
	}{
		"the next leader answers nothing": {func(r *harness) { r.findLeader(0) }, outOfTouch},
		"its history has a write":         {func(r *harness) { r.findLeader(1) }, outOfTouch},
		"it answers a write":              {func(r *harness) { r.findLeader(0); r.OnWritesAnswered(1) }, "order 2"},
		"its history has all writes":      {func(r *harness) { r.findLeader(2); r.ask(3, write) }, "order 3"},
	} {
		t.Run(name, func(t *testing.T) {
			r := serving(t)
			r.ask(1, write, write)
			r.loseLeader()
			r.now = r.now.Add(3 * time.Second)
			c.meanwhile(r)
			r.loseLeader()
			r.now = r.now.Add(3 * time.Second)
			r.findLeader(0)
			r.expect(c.want)
		})
	}
}

func TestInterruption_BeforeTheConnectRequestDoesNotCount(t *testing.T) {
	r := newHarness(t)
	r.NoteInterruption(r.now)
	r.now = r.now.Add(time.Hour)
	r.Connect(&wire.ConnectRequest{}, ServeAll, r.now, nil)
	r.OnSessionVerified(&responder.ConnectResult{}, nil)
	r.AttachSession(&responder.Attached{Session: 7}, nil)
	r.do = r.LeaderLost(r.now, nil)
	r.expect("WaitForLeader {1 2s}")
}

func TestFreezeMeter_AddsUpTheRecentFreezes(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		gaps []time.Duration // between the ticks
		want time.Duration
	}{
		"a busy machine":              {gaps: []time.Duration{s, s, s}},
		"a freeze until now":          {gaps: []time.Duration{20 * s}, want: 20 * s},
		"two freezes":                 {gaps: []time.Duration{8 * s, s, 9 * s, s}, want: 17 * s},
		"one that has cost no leader": {gaps: []time.Duration{8 * s, s, s, s, s, 2 * s}, want: 2 * s},
	} {
		m, now := FreezeMeter{Limits: &Limits{SyncLimit: 3 * s, PeerTimeout: s}}, time.Unix(1, 0)
		for _, gap := range c.gaps {
			m.Tick(now)
			now = now.Add(gap)
		}
		if got, again := m.Take(now), m.Take(now); got != c.want || again != 0 {
			t.Errorf("%s: frozen for %v and then %v, want %v and 0", name, got, again, c.want)
		}
	}
}

func TestFreezeMeter_OnlyContactAfterTheLastFreezeEndsTheSum(t *testing.T) {
	const freeze = 2 * time.Second
	for name, c := range map[string]struct {
		events string // f: a freeze; t: a tick; c: the first unanswered check is confirmed
		want   time.Duration
	}{
		"no confirmation":                         {events: "ftft", want: 2 * freeze},
		"one after each freeze":                   {events: "ftcftc"},
		"the second freeze is the present one":    {events: "ftcf", want: freeze},
		"one has waited in the socket":            {events: "ftftc", want: 2 * freeze},
		"it is read before the freeze is noticed": {events: "ftfc", want: freeze},
		"the next one follows":                    {events: "ftftcc"},
	} {
		m, now := FreezeMeter{Limits: &Limits{SyncLimit: time.Minute, PeerTimeout: time.Second}}, time.Unix(1, 0)
		m.Tick(now)
		var checks []time.Time
		for _, e := range c.events {
			switch {
			case e == 'f':
				now = now.Add(freeze)
			case e == 'c':
				m.OnContact(checks[0])
				checks = checks[1:]
			case m.Tick(now):
				checks = append(checks, now)
			}
		}
		if got := m.Take(now); got != c.want {
			t.Errorf("%s: frozen for %v, want %v", name, got, c.want)
		}
	}
}
