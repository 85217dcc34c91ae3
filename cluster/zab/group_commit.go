package zab

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// groupCommit decides when the pending batch is sent. There is one rule:
//
//	A batch is sent as soon as the leader's log is free, unless waiting for the writers that are known to be coming costs the
//	pending writes less than it saves those writers.
//
// A session is known to be coming if it writes in a loop: each of its recent commits was followed by its next write, after
// about the same short pause. If it just misses a batch, it loses a disk write. So n pending writes wait for m writes that are
// due in w if
//
//	n × w < m × (disk write − w)
//
// With a disk write of 8 ms, a round trip of 1 ms, and writers that pause for 1 ms:
//
//	 0  A's write is sent
//	 3  B's write arrives, and waits for the log
//	 8  the log is free, but A is due in 2 ms, which costs B 2 ms and saves A 6 ms
//	10  A writes again, and both writes are sent. From now on, they share each disk write.
//
// Four pending writes would not have waited for A, and none waits for a session that writes at times of its own.
type groupCommit struct {
	writers  map[wire.SessionID]*writer
	writes   []writeRun // not committed, in zxid order
	unsent   int        // how many of the last writes are in the pending batch
	arrived  int        // how many of those have come since the last Flush
	answered []*writer  // the writers that have just had a commit, and have not written again

	logWrite, commit stopwatch     // from sending a batch until the log is free, and until the batch is committed
	concurrency      int           // the number of writes and answered writers when the last batch was sent
	timerAt          time.Duration // when the timer for the pending batch expires; 0 if it has none
}

const (
	// A batch also costs every server CPU time, which limits the throughput if disks and network are fast. That counts as twice
	// the commit latency, within these bounds. The lower one is also the resolution of Go's timers.
	minBatchCost, maxCPUCost = time.Millisecond, 2 * time.Millisecond
	// Busy CPUs add to that, in proportion to the time that a commit waits for them.
	queueingWeight = 2
	// A latency's floor rises by 1/floorBatches with each batch, so that it follows a disk or network that has become slower.
	floorBatches = 32
	// Writers are answered one by one, so each concurrent one adds replyCost, up to maxConcurrency.
	replyCost, maxConcurrency = 80 * time.Microsecond, 64
	// A full batch waits for no writer. Its time goes into its records, which another batch would not share.
	fullBatchRecords, fullBatchBytes = 256, 512 << 10
	// maxWriterIdle is how long the leader remembers how a session writes.
	maxWriterIdle = time.Second
)

// writer is what the leader knows about a session's writes.
type writer struct {
	pause, deviation time.Duration // moving averages of the time from a commit until as many writes have followed
	answeredAt       time.Duration // of its last commit
	owed             int           // how many records of that commit no write has followed yet
	isListed         bool          // in groupCommit.answered
	lastWrite        wire.Zxid
}

func (w *writer) notePause(d time.Duration) {
	w.deviation += ((d - w.pause).Abs() - w.deviation) / 4
	w.pause += (d - w.pause) / 4
}

// writeRun is consecutive records of one session.
type writeRun struct {
	*writer
	records int
	last    wire.Zxid
	sentAt  time.Duration
}

// stopwatch keeps the moving average and the floor of a batch's latency, by timing one batch at a time.
type stopwatch struct {
	mean      time.Duration
	floor     time.Duration // about the lowest of the recent latencies
	batch     wire.Zxid     // the last record of the batch that is being timed; 0 if there is none
	startedAt time.Duration
}

func (s *stopwatch) start(batch wire.Zxid, now time.Duration) {
	if s.batch == 0 {
		s.batch = batch
		s.startedAt = now
	}
}

func (s *stopwatch) stopIfReached(z wire.Zxid, now time.Duration) {
	if s.batch == 0 || z < s.batch {
		return
	}
	s.batch = 0
	latency := now - s.startedAt
	sample := min(latency, 2*s.mean+minBatchCost) // one stall must not lengthen the next waits
	s.mean += (sample - s.mean) / 8
	s.floor = min(latency, cmp.Or(s.floor+s.floor/floorBatches, latency))
}

// batchCost returns what a write loses if it just misses a batch.
func (g *groupCommit) batchCost() time.Duration {
	// Disks and network take about the same time for each batch. What a commit takes above its floor, it waits for busy CPUs.
	if restsForNetwork := g.commit.floor > 2*g.logWrite.mean+minBatchCost/2; restsForNetwork {
		return g.logWrite.mean // the CPUs have time to spare
	}
	queueing := max(g.commit.mean-g.commit.floor, 0)
	cpuCost := min(max(2*g.commit.mean, minBatchCost), maxCPUCost) + queueingWeight*queueing
	return max(g.logWrite.mean, cpuCost) + replyCost*time.Duration(min(g.concurrency, maxConcurrency))
}

// longPause is the most that a pause counts. It also stands for a write that has not followed a commit, and the reverse.
func (g *groupCommit) longPause() time.Duration { return 2 * g.batchCost() }

// onProposed notes that a record has joined the pending batch.
func (g *groupCommit) onProposed(r *schema.Record) {
	if r.Op == wire.OpCloseSession { // no write follows, and very many sessions may expire at once
		return
	}
	w := g.writers[r.Session]
	if w == nil {
		w = &writer{pause: g.longPause()}
		g.writers[r.Session] = w
	}
	w.lastWrite = r.Zxid
	if g.arrived == 0 || g.writes[len(g.writes)-1].writer != w {
		g.writes = append(g.writes, writeRun{writer: w})
		g.arrived++
		g.unsent++
	}
	run := &g.writes[len(g.writes)-1]
	run.records++
	run.last = r.Zxid
}

// onSent notes that the pending batch, which ends with last, was sent.
func (g *groupCommit) onSent(last wire.Zxid, now time.Duration) {
	g.noteArrivals(now)
	for ; g.unsent > 0; g.unsent-- {
		g.writes[len(g.writes)-g.unsent].sentAt = now
	}
	g.pruneAnswered(now)
	g.concurrency = len(g.writes) + len(g.answered)
	g.logWrite.start(last, now)
	g.commit.start(last, now)
	g.timerAt = 0
}

// observe takes the pipeline's zxids at each Flush. Other events do not carry the time.
func (g *groupCommit) observe(logged, committed wire.Zxid, now time.Duration) {
	g.logWrite.stopIfReached(logged, now)
	g.commit.stopIfReached(committed, now)
	for len(g.writes) > g.unsent && g.writes[0].last <= committed {
		g.noteCommit(g.writes[0], now)
		g.writes = dropFirst(g.writes)
	}
	g.noteArrivals(now)
}

func (g *groupCommit) noteCommit(run writeRun, now time.Duration) {
	if run.owed > 0 && run.answeredAt < now {
		run.owed = 0
		run.notePause(g.longPause())
	}
	run.owed += run.records
	run.answeredAt = now
	if !run.isListed {
		run.isListed = true
		g.answered = append(g.answered, run.writer)
	}
}

func (g *groupCommit) noteArrivals(now time.Duration) {
	for _, run := range g.writes[len(g.writes)-g.arrived:] {
		switch run.owed -= run.records; {
		case run.owed == 0:
			run.notePause(min(now-run.answeredAt, g.longPause()))
		case run.owed < 0:
			run.owed = 0
			run.notePause(g.longPause())
		}
	}
	g.arrived = 0
}

func (g *groupCommit) pruneAnswered(now time.Duration) {
	since := now - g.longPause()
	g.answered = slices.DeleteFunc(g.answered, func(w *writer) bool {
		w.isListed = w.owed > 0 && w.answeredAt > since
		return !w.isListed
	})
}

// delay returns how much longer some pending writes wait if no other write arrives, or 0 if they are sent now.
func (g *groupCommit) delay(pending int, now time.Duration) time.Duration {
	cost := g.batchCost()
	coming := 0
	var totalWait, lastDue time.Duration
	expect := func(w *writer, records int, answeredAt time.Duration) {
		due := answeredAt + w.pause
		wait := (due - now).Abs() // a late writer is expected to take as long again
		if isLooping := w.pause+w.deviation < cost; isLooping && wait < cost {
			coming += records
			totalWait += time.Duration(records) * wait
			lastDue = max(lastDue, due)
		}
	}
	g.pruneAnswered(now)
	for _, w := range g.answered {
		expect(w, w.owed, w.answeredAt)
	}
	for _, run := range g.writes[:len(g.writes)-g.unsent] {
		committedAt := run.sentAt + g.commit.mean
		if committedAt > now+cost {
			break
		}
		expect(run.writer, run.records, committedAt)
	}
	if coming == 0 {
		return 0
	}
	wait := totalWait / time.Duration(coming)
	breakEven := cost * time.Duration(coming) / time.Duration(coming+pending)
	if wait >= breakEven {
		return 0
	}
	return max(lastDue-now, 0) + breakEven - wait
}

// needsTimer reports whether a delay needs a new timer. One that is late by less than its resolution is kept.
func (g *groupCommit) needsTimer(delay, now time.Duration) bool {
	if now < g.timerAt && g.timerAt < now+delay+minBatchCost {
		return false
	}
	g.timerAt = now + delay
	return true
}

func (g *groupCommit) forgetIdleWriters(committed wire.Zxid, now time.Duration) {
	maps.DeleteFunc(g.writers, func(_ wire.SessionID, w *writer) bool {
		return w.lastWrite <= committed && now-w.answeredAt > maxWriterIdle
	})
	g.pruneAnswered(now)
}
