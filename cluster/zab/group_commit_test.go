package zab

import (
	"math"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

const (
	slowDisk    = 8 * time.Millisecond
	quickPause  = 100 * time.Microsecond
	nearbyTrip  = time.Millisecond
	modelLimits = 100
)

func looping(sessions int, pause time.Duration) modelClients {
	return modelClients{sessions: sessions, window: 1, pause: about(pause)}
}

// independent returns sessions that together write once per gap, at random times.
func independent(sessions int, gap time.Duration) modelClients {
	return modelClients{sessions: sessions, pause: exponential(time.Duration(sessions) * gap)}
}

// multipleOfLimit returns the mean latency as a multiple of one round trip plus one disk write.
func (m latencyModel) multipleOfLimit() float64 {
	r := m.run(modelLimits)
	if r.writes == 0 {
		return math.Inf(1)
	}
	return float64(r.mean) / float64(m.disk+m.roundTrip)
}

// Writers that took turns at the disk would need nearly twice the limit.
func TestGroupCommit_LoopingWritersShareEachDiskWrite(t *testing.T) {
	for name, clients := range map[string]modelClients{
		"one":               looping(1, quickPause),
		"two":               looping(2, quickPause),
		"six that are slow": looping(6, 2*time.Millisecond),
		"24":                looping(24, quickPause),
		"pipelined":         {sessions: 2, window: 10, pause: about(quickPause)},
	} {
		for voters, want := range map[int]float64{3: 1.1, 5: 1.25} { // of five, a follower's client needs two round trips
			m := latencyModel{voters: voters, disk: slowDisk, roundTrip: nearbyTrip, clients: []modelClients{clients}}
			if got := m.multipleOfLimit(); got > want {
				t.Errorf("%s on %d voters: %.2f times the limit, want at most %.2f", name, voters, got, want)
			}
		}
	}
}

// The oracle is queueing theory. A disk that starts whenever it has work is busy for load/(load+e^-load) of the time, and a
// write that finds it busy waits for half a disk write on average.
func TestGroupCommit_IndependentWritersWaitOnlyForTheDisk(t *testing.T) {
	for _, disk := range []time.Duration{2 * time.Millisecond, slowDisk} {
		for _, load := range []float64{0.5, 1, 4} {
			for _, sessions := range []int{1, 12} {
				m := latencyModel{voters: 3, disk: disk, roundTrip: 2 * time.Millisecond,
					clients: []modelClients{independent(sessions, time.Duration(float64(disk)/load))}}
				want := 1 + load/(load+math.Exp(-load))*float64(disk/2)/float64(disk+m.roundTrip)
				if got := m.multipleOfLimit(); got > 1.1*want {
					t.Errorf("disk of %v, load %v, %d sessions: %.2f times the limit, want about %.2f", disk, load, sessions, got, want)
				}
			}
		}
	}
}

func TestGroupCommit_KeepsCloseToTheLimit(t *testing.T) {
	for name, c := range map[string]struct {
		model latencyModel
		want  float64
	}{
		"loops stay together among independent writes": {want: 1.25, model: latencyModel{disk: slowDisk, roundTrip: nearbyTrip,
			clients: []modelClients{looping(4, quickPause), independent(12, 9*time.Millisecond)}}},
		"six do not wait for one that pauses": {want: 1.2, model: latencyModel{disk: slowDisk, roundTrip: nearbyTrip,
			clients: []modelClients{looping(6, quickPause), looping(1, 6*time.Millisecond)}}},
		"nobody waits for a distant commit": {want: 1.1, model: latencyModel{disk: 2 * time.Millisecond, roundTrip: 20 * time.Millisecond,
			clients: []modelClients{looping(6, quickPause)}}},
		"the disks vary": {want: 1.25, model: latencyModel{disk: slowDisk, roundTrip: nearbyTrip, hasJitter: true, clientsOn: []wire.ServerID{1},
			clients: []modelClients{looping(6, quickPause)}}},
	} {
		c.model.voters = 3
		if got := c.model.multipleOfLimit(); got > c.want {
			t.Errorf("%s: %.2f times the limit, want at most %.2f", name, got, c.want)
		}
	}
}

// loopFixture is a standalone leader with a slow disk, whose sessions 1 and 2 have just been answered in their loops.
type loopFixture struct {
	*leaderFixture
	now time.Duration
}

func twoLoopingWriters(t *testing.T) *loopFixture {
	r := &loopFixture{leaderFixture: lead(t, 1, history(5, 5))}
	for range 40 {
		r.now += quickPause
		r.step(writesOf(1, 1)).step(writesOf(2, 1)).step(Flush{r.now})
		r.now += slowDisk
		r.step(Logged{r.l.LastProposed()}).step(Flush{r.now})
	}
	r.now += quickPause
	return r
}

func writesOf(session wire.SessionID, n int) Submit {
	s := submit(n)
	for i := range s.Requests {
		s.Requests[i] = schema.Record{Op: wire.OpSetData, Session: session}
	}
	return s
}

func (r *loopFixture) sendsAfter(e Event) bool {
	out := r.step(e).out
	return firstEffect[Append](append(out, r.step(Flush{r.now}).out...)) != nil
}

func TestGroupCommit_AWaitEnds(t *testing.T) {
	large := writesOf(3, 1)
	large.Requests[0].Body = make([]byte, fullBatchBytes)
	for name, e := range map[string]Event{
		"the writer comes":       writesOf(2, 1),
		"the batch has its size": large,
		"it has many records":    writesOf(3, fullBatchRecords),
		"the leader steps down":  Shutdown{},
	} {
		r := twoLoopingWriters(t)
		if r.sendsAfter(writesOf(1, 1)) {
			t.Fatal("the first writer has not waited for the second")
		}
		if !r.sendsAfter(e) {
			t.Errorf("%s, and the batch still waits", name)
		}
	}
}

func TestGroupCommit_WaitsAgainAfterAFullBatch(t *testing.T) {
	r := twoLoopingWriters(t)
	large := writesOf(1, 1)
	large.Requests[0].Body = make([]byte, fullBatchBytes)
	large.Requests = append(large.Requests, writesOf(2, 1).Requests...)
	if !r.sendsAfter(large) {
		t.Fatal("a full batch waits")
	}
	r.now += slowDisk
	r.step(Logged{r.l.LastProposed()}).step(Flush{r.now})
	r.now += quickPause
	if r.sendsAfter(writesOf(1, 1)) {
		t.Error("the first writer has not waited for the second")
	}
}

// Without a timer, the write would wait for the next tick.
func TestGroupCommit_WaitsOnlyOnceForAWriterThatHasStopped(t *testing.T) {
	r := twoLoopingWriters(t)
	began := r.now
	for isSent := r.sendsAfter(writesOf(1, 1)); !isSent; isSent = firstEffect[Append](r.step(Flush{r.now}).out) != nil {
		timer := firstEffect[FlushWithin](r.out)
		if timer == nil {
			t.Fatalf("the batch waits without a timer after %v", r.now-began)
		}
		r.now += timer.Delay
	}
	if waited := r.now - began; waited == 0 || waited > slowDisk*6/10 {
		t.Errorf("one write has waited %v for another, want about half a disk write", waited)
	}
	r.now += slowDisk
	r.step(Logged{r.l.LastProposed()}).step(Flush{r.now})
	if !r.sendsAfter(writesOf(1, 1)) {
		t.Error("the next write waits again")
	}
}

// Busy CPUs lengthen the writers' pauses too. If the writers then took turns, their batches would keep the CPUs busy.
func TestGroupCommit_BusyCPUsMakeABatchWorthALongerWait(t *testing.T) {
	const pause = 3500 * time.Microsecond
	for name, c := range map[string]struct {
		commits  [2]time.Duration // in turn
		wantWait bool
	}{
		"commits queue":             {commits: [2]time.Duration{time.Millisecond, 4 * time.Millisecond}, wantWait: true},
		"commits take a fixed time": {commits: [2]time.Duration{2500 * time.Microsecond, 2500 * time.Microsecond}},
	} {
		r := &loopFixture{leaderFixture: lead(t, 1, history(5, 5))}
		for i := range 60 {
			r.step(writesOf(1, 1)).step(writesOf(2, 1)).step(Flush{r.now})
			r.now += c.commits[i%2]
			r.step(Logged{r.l.LastProposed()}).step(Flush{r.now})
			r.now += pause
		}
		if waits := !r.sendsAfter(writesOf(1, 1)); waits != c.wantWait {
			t.Errorf("%s: the first writer waits for the second = %v, want %v", name, waits, c.wantWait)
		}
	}
}

func TestGroupCommit_AStallOfTheDiskDoesNotLengthenTheWaits(t *testing.T) {
	r := twoLoopingWriters(t)
	r.step(writesOf(1, 1)).step(writesOf(2, 1)).step(Flush{r.now})
	r.now += time.Second / 2
	r.step(Logged{r.l.LastProposed()}).step(Flush{r.now}).step(writesOf(1, 1)).step(Flush{r.now})
	wantEffect[Append](t, r.step(Flush{r.now + slowDisk}).out, true)
}

func TestGroupCommit_ForgetsIdleSessions(t *testing.T) {
	r := twoLoopingWriters(t)
	r.step(Tick{r.now + 2*maxWriterIdle})
	if g := &r.l.pipeline.group; len(g.writers)+len(g.writes)+len(g.answered) > 0 {
		t.Errorf("an idle leader keeps %+v", g)
	}
}

func TestGroupCommit_RemembersActiveSessions(t *testing.T) {
	r := twoLoopingWriters(t)
	r.step(Tick{r.now})
	wantEqual(t, "writers that have just had a commit", len(r.l.pipeline.group.writers), 2)
	r.step(writesOf(1, 1)).step(Tick{r.now + 2*maxWriterIdle})
	if r.l.pipeline.group.writers[1] == nil {
		t.Error("a session is forgotten while its write is not committed")
	}
}

func TestGroupCommit_KeepsNothingForAMassExpiry(t *testing.T) {
	r := lead(t, 1, history(5, 5))
	closes := submit(100)
	for i := range closes.Requests {
		closes.Requests[i] = schema.Record{Op: wire.OpCloseSession, Session: wire.SessionID(i + 1)}
	}
	wantEqual(t, "writers", len(r.step(closes).l.pipeline.group.writers), 0)
}

// One commit answers two writes of session 2, which were not adjacent in the batch.
func TestGroupCommit_CountsEachComingWriteOnce(t *testing.T) {
	r := twoLoopingWriters(t)
	r.step(writesOf(2, 1)).step(writesOf(1, 1)).step(writesOf(2, 1)).step(Flush{r.now})
	r.step(Logged{r.l.LastProposed()}).step(Flush{r.now + slowDisk})
	coming := 0
	for _, w := range r.l.pipeline.group.answered {
		coming += w.owed
	}
	wantEqual(t, "coming writes", coming, 3)
}

func TestGroupCommit_DoesNotWaitForAWriterWhosePausesVary(t *testing.T) {
	for name, c := range map[string]struct {
		pauses   [2]time.Duration // in turn
		wantWait bool
	}{
		"steady":  {pauses: [2]time.Duration{slowDisk * 3 / 4, slowDisk * 3 / 4}, wantWait: true},
		"varying": {pauses: [2]time.Duration{0, slowDisk * 3 / 2}},
	} {
		w := &writer{owed: 1}
		for i := range 40 {
			w.notePause(c.pauses[i%2])
		}
		g := groupCommit{answered: []*writer{w}, logWrite: stopwatch{mean: slowDisk}}
		if waits := g.delay(1, w.pause) > 0; waits != c.wantWait {
			t.Errorf("%s: a write waits for the writer that is due = %v, want %v", name, waits, c.wantWait)
		}
	}
}

func TestGroupCommit_ADistantQuorumDoesNotCountAsBusyCPUs(t *testing.T) {
	const disk = 100 * time.Microsecond
	g := groupCommit{logWrite: stopwatch{mean: disk}, commit: stopwatch{mean: 25 * time.Millisecond, floor: 20 * time.Millisecond}}
	wantEqual(t, "cost of a batch", g.batchCost(), disk)
}

func TestGroupCommit_ReplacesATimerOnlyIfItIsLateOrHasExpired(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		now, delay time.Duration
		wantTimer  bool
	}{
		"the same end":           {now: 1 * ms, delay: 4 * ms},
		"a later end":            {now: 1 * ms, delay: 6 * ms},
		"a slightly earlier end": {now: 1 * ms, delay: 4*ms - minBatchCost/2},
		"a much earlier end":     {now: 1 * ms, delay: 1 * ms, wantTimer: true},
		"the timer has expired":  {now: 5 * ms, delay: 1 * ms, wantTimer: true},
	} {
		var g groupCommit
		g.needsTimer(5*ms, 0)
		wantEqual(t, name, g.needsTimer(c.delay, c.now), c.wantTimer)
	}
}
