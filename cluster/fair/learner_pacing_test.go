package fair

import (
	"testing"
	"time"

	"troupe/wire"
)

func TestWriteScheduler_PacesHeavyWritesByTheSlowestLearner(t *testing.T) {
	const ms, leaderLatency = time.Millisecond, 20 * time.Millisecond
	for name, c := range map[string]struct {
		cost      int
		reports   []time.Duration
		reportAge time.Duration
		want      time.Duration
	}{
		"no learners":       {heavyWrite, nil, 0, 0},
		"faster learners":   {heavyWrite, []time.Duration{10 * ms, 16 * ms}, 0, 0},
		"a slower learner":  {heavyWrite, []time.Duration{32 * ms, 15 * ms}, 0, 20 * ms},
		"a stalled learner": {heavyWrite, []time.Duration{time.Minute}, 0, maxPauseFactor * leaderLatency},
		"an old report":     {heavyWrite, []time.Duration{35 * ms}, 2 * reportLifetime, 0},
		"a smaller write":   {heavyWrite - 1, []time.Duration{35 * ms}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s, p, now := NewWriteScheduler[string](), &Policy{}, c.reportAge
			submit := func(session wire.SessionID, client string, cost int) bool {
				return s.Submit(Write{Session: session, Auth: from(client), Cost: cost, Contended: true}, client, p, now)
			}
			for id, latency := range c.reports {
				s.LearnerApplied(wire.ServerID(id), latency, 0)
			}
			s.Tick(now)
			for _, cost := range []int{1, c.cost, c.cost} { // the last write has to wait
				submit(1, "heavy", cost)
				s.OnProposed(1)
			}
			now += leaderLatency
			pause := s.OnApplied(1, now)
			if pause != c.want {
				t.Fatalf("pause = %v, want %v", pause, c.want)
			}
			if pause > 0 {
				if _, admitted := s.Next(now); admitted {
					t.Fatal("the next heavy write was admitted during the pause, want it to wait")
				}
				if !submit(2, "light", 1) {
					t.Error("a light write waits for the pause, want it admitted")
				}
				s.OnProposed(2)
				now += pause
				s.OnApplied(1, now)
			}
			if item, _ := s.Next(now); item != "heavy" {
				t.Errorf("Next = %q, want heavy", item)
			}
		})
	}
}
