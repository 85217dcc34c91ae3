package zab

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"troupe/wire"
)

// writerModel describes clients of a leader whose log takes modelLatency for each batch, one batch at a time.
type writerModel struct {
	writers int
	// pause returns the time from a writer's reply to its next write. If isOpenLoop, it counts from the previous write.
	pause      func(writer int, r *rand.Rand) time.Duration
	isOpenLoop bool
}

const (
	modelLatency = 400 * time.Microsecond
	// modelTimerDelay is how late a timer expires. An idle Go process sleeps for whole milliseconds.
	modelTimerDelay = time.Millisecond
)

type modelResult struct {
	writes, batches int
	meanLatency     time.Duration
}

// run drives a standalone leader for two seconds. It flushes only as the leader's actor would, so a missing timer stalls it.
func (m writerModel) run(t *testing.T, hasLockstep bool) (result modelResult) {
	const step, never = 10 * time.Microsecond, time.Hour
	type logWrite struct {
		last   wire.Zxid
		doneAt time.Duration
	}
	r := lead(t, 1, history(5, 5))
	r.l.pipeline.lockstep.suspendedRecords = 0
	if !hasLockstep {
		r.l.pipeline.lockstep.suspendedRecords = 1 << 30
	}
	random := rand.New(rand.NewPCG(1, 2))
	due := make([]time.Duration, m.writers)
	for i := range due {
		due[i] = time.Duration(i) * modelLatency / 2
	}
	var log []logWrite
	var unanswered []int
	var arrivals []time.Duration
	var totalLatency, logFreeAt time.Duration
	timerAt := never
	for now := time.Duration(0); now < 2*time.Second; now += step {
		needsFlush := now >= timerAt
		if needsFlush {
			timerAt = never
		}
		if len(log) > 0 && now >= log[0].doneAt {
			before := len(unanswered)
			r.step(Logged{log[0].last})
			answered := before - int(r.l.LastProposed()-log[0].last)
			for i, writer := range unanswered[:answered] {
				totalLatency += now - arrivals[i]
				if !m.isOpenLoop {
					due[writer] = now + m.pause(writer, random)
				}
			}
			result.writes += answered
			result.batches++
			unanswered = unanswered[answered:]
			arrivals = arrivals[answered:]
			log = log[1:]
			needsFlush = true
		}
		if writer := slices.IndexFunc(due, func(at time.Duration) bool { return at <= now }); writer >= 0 {
			due[writer] = never
			if m.isOpenLoop {
				due[writer] = now + m.pause(writer, random)
			}
			unanswered = append(unanswered, writer)
			arrivals = append(arrivals, now)
			r.step(submit(1))
			needsFlush = true
		}
		if !needsFlush {
			continue
		}
		r.step(Flush{now})
		if a := firstEffect[Append](r.out); a != nil {
			logFreeAt = max(logFreeAt, now) + modelLatency
			log = append(log, logWrite{last: a.Batch.Last(), doneAt: logFreeAt})
		}
		if f := firstEffect[FlushWithin](r.out); f != nil {
			timerAt = now + f.Delay + modelTimerDelay
		}
	}
	result.meanLatency = totalLatency / time.Duration(result.writes)
	return result
}

func aboutHalfALatency(_ int, r *rand.Rand) time.Duration {
	return modelLatency*4/10 + time.Duration(r.Int64N(int64(modelLatency/5)))
}

func exponential(mean time.Duration) func(int, *rand.Rand) time.Duration {
	return func(_ int, r *rand.Rand) time.Duration { return time.Duration(r.ExpFloat64() * float64(mean)) }
}

func TestLockstep_FewSynchronousWritersShareTheirBatches(t *testing.T) {
	longerThanALatency := func(writer int, r *rand.Rand) time.Duration { return modelLatency*3/4 + aboutHalfALatency(writer, r) }
	for _, m := range []writerModel{
		{writers: 2, pause: aboutHalfALatency},
		{writers: 3, pause: aboutHalfALatency},
		{writers: 8, pause: aboutHalfALatency},
		{writers: 4, pause: longerThanALatency},
	} {
		with, without := m.run(t, true), m.run(t, false)
		if 10*with.writes < 9*m.writers*with.batches || 10*with.writes < 12*without.writes {
			t.Errorf("%d writers: %+v, and without lockstep %+v; want nearly all writers in each batch, and a fifth more writes",
				m.writers, with, without)
		}
	}
}

// While the first writer is alone, lockstep is suspended.
func TestLockstep_ResumesWhenASecondWriterReturns(t *testing.T) {
	hasPaused := false
	m := writerModel{writers: 2, pause: func(writer int, r *rand.Rand) time.Duration {
		if writer == 1 && !hasPaused {
			hasPaused = true
			return 200 * modelLatency
		}
		return aboutHalfALatency(writer, r)
	}}
	if got := m.run(t, true); 10*got.writes < 17*got.batches {
		t.Errorf("%+v; want both writers in most batches", got)
	}
}

func TestLockstep_DoesNotSlowDownOtherWriters(t *testing.T) {
	secondPauses := func(pause time.Duration, oneIn int) func(int, *rand.Rand) time.Duration {
		return func(writer int, r *rand.Rand) time.Duration {
			if writer == 1 && r.IntN(oneIn) == 0 {
				return pause
			}
			return aboutHalfALatency(writer, r)
		}
	}
	for name, m := range map[string]writerModel{
		"a lone writer":                 {writers: 1, pause: aboutHalfALatency},
		"the second is slower":          {writers: 2, pause: secondPauses(3*modelLatency/2, 1)},
		"the second writes rarely":      {writers: 2, pause: secondPauses(20*modelLatency, 1)},
		"the second often pauses":       {writers: 2, pause: secondPauses(10*modelLatency, 4)},
		"the second sometimes pauses":   {writers: 2, pause: secondPauses(10*modelLatency, 16)},
		"four pause at random":          {writers: 4, pause: exponential(2 * modelLatency)},
		"independent writes, rare":      {writers: 1, pause: exponential(4 * modelLatency), isOpenLoop: true},
		"independent writes, frequent":  {writers: 1, pause: exponential(modelLatency), isOpenLoop: true},
		"independent writes, in excess": {writers: 1, pause: exponential(modelLatency / 4), isOpenLoop: true},
	} {
		with, without := m.run(t, true), m.run(t, false)
		if 100*with.writes < 97*without.writes || 100*with.meanLatency > 103*without.meanLatency {
			t.Errorf("%s: %+v, and without lockstep %+v; want a loss of at most 3 %%", name, with, without)
		}
	}
}
