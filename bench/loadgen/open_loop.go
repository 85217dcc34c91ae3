package loadgen

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// sendSchedule is a session's schedule in an open loop: requests are due at fixed times, whether or not earlier ones have been
// answered. A due request waits for a free slot, and its latency counts from when it was due, which avoids coordinated
// omission.
type sendSchedule struct {
	interval        time.Duration // interval between due times
	requestsPerTick int           // number of requests that become due at each scheduled time

	mu        sync.Mutex     // guards the fields below and the session's script
	nextDue   time.Time      // when the first request that has not been sent was due
	arrivals  []time.Time    // with Poisson arrivals, when each overdue request was due; it replaces nextDue
	sent      int            // number of requests that have been sent
	overdue   int            // number of requests that are due and not sent
	idleSlots []*requestSlot // request slots that have no request in flight
	slots     int            // total number of request slots, which is the maximum in flight
	closed    bool           // no more requests become due
	ended     bool           // the session's end has been sent to workers.ended
}

// pacer controls the goroutine that schedules the requests of an open loop, round robin over the sessions.
type pacer struct {
	quit atomic.Bool
	done chan struct{}
}

// maxPacerSleep bounds how long the pacer sleeps before it checks quit.
const maxPacerSleep = 20 * time.Millisecond

// beginPaced starts the workers. The rate is in requests a second of all sessions together.
func (c *workers) beginPaced(rate float64, outstanding int) {
	interval := time.Duration(float64(time.Second) / rate)
	start := time.Now()
	for i, s := range c.sessions {
		s.schedule(&sendSchedule{nextDue: start.Add(time.Duration(i) * interval), interval: time.Duration(len(c.sessions)) * interval,
			requestsPerTick: 1, slots: outstanding})
	}
	c.pacer = &pacer{done: make(chan struct{})}
	go c.runPacer(start, func(k int, _ time.Time) time.Duration {
		c.sessions[k%len(c.sessions)].tick()
		return interval
	})
}

// beginPoisson is beginPaced with exponentially distributed gaps, and a random session for each request.
func (c *workers) beginPoisson(rate float64, outstanding int, rng *rand.Rand) {
	for _, s := range c.sessions {
		s.schedule(&sendSchedule{requestsPerTick: 1, slots: outstanding})
	}
	c.pacer = &pacer{done: make(chan struct{})}
	go c.runPacer(time.Now(), func(_ int, due time.Time) time.Duration {
		c.sessions[rng.IntN(len(c.sessions))].advance(func(p *sendSchedule) {
			p.arrivals = append(p.arrivals, due)
			p.overdue++
		})
		return time.Duration(rng.ExpFloat64() / rate * float64(time.Second))
	})
}

// beginBursts starts a bursty load: at each interval, every session sends the given number of requests at once.
func (c *workers) beginBursts(interval time.Duration, requests int) {
	start := time.Now()
	for _, s := range c.sessions {
		s.schedule(&sendSchedule{nextDue: start, interval: interval, requestsPerTick: requests, slots: requests})
	}
	c.pacer = &pacer{done: make(chan struct{})}
	go c.runPacer(start, func(int, time.Time) time.Duration {
		for _, s := range c.sessions {
			for range requests {
				s.tick()
			}
		}
		return interval
	})
}

func (s *session) schedule(p *sendSchedule) {
	s.openLoop = p
	for range p.slots {
		p.idleSlots = append(p.idleSlots, newPacedSlot(s))
	}
}

func newPacedSlot(s *session) *requestSlot {
	slot := &requestSlot{session: s}
	slot.replied = slot.onOpenLoopReply
	return slot
}

// runPacer is the pacer's goroutine. Until the pacer is stopped, it calls onDue with the number of earlier calls and the
// time at which this one was due. onDue returns how much later the next one is due.
func (c *workers) runPacer(due time.Time, onDue func(k int, due time.Time) time.Duration) {
	defer close(c.pacer.done)
	usePreciseTimers()
	for k := 0; !c.pacer.quit.Load(); {
		if wait := time.Until(due); wait > 0 {
			preciseSleep(min(wait, maxPacerSleep))
			continue
		}
		due = due.Add(onDue(k, due))
		k++
	}
}

// stop stops scheduling new requests. Requests that are already due are still sent.
func (c *workers) stop() {
	if c.pacer == nil {
		return
	}
	c.pacer.quit.Store(true)
	<-c.pacer.done
	c.pacer = nil
	for _, s := range c.sessions {
		s.advance(func(p *sendSchedule) { p.closed = true })
	}
}

// tick makes the session's next request due.
func (s *session) tick() { s.advance(func(p *sendSchedule) { p.overdue++ }) }

// advance updates the schedule, and then sends a request or reports the session's end if that has become possible.
func (s *session) advance(change func(*sendSchedule)) {
	s.openLoop.mu.Lock()
	change(s.openLoop)
	slot, req := s.nextDueRequest()
	over := s.reportEndOnce()
	conn := s.conn
	s.openLoop.mu.Unlock()
	if over {
		s.end(nil)
	}
	if slot == nil {
		return
	}
	if err := conn.Go(req, slot.replied); err != nil {
		s.fail(err)
	}
}

// nextDueRequest returns the session's next due request, and a free slot to send it in. It returns nil if no request is due or no
// slot is free.
func (s *session) nextDueRequest() (*requestSlot, wire.Request) {
	p := s.openLoop
	if p.overdue == 0 || len(p.idleSlots) == 0 || p.ended {
		return nil, nil
	}
	req := s.next()
	if req == nil {
		p.overdue, p.closed = 0, true
		return nil, nil
	}
	last := len(p.idleSlots) - 1
	slot := p.idleSlots[last]
	p.idleSlots = p.idleSlots[:last]
	if len(p.arrivals) > 0 {
		p.nextDue = p.arrivals[0]
		p.arrivals = p.arrivals[1:]
	}
	slot.sentAt, slot.multi = p.nextDue, req.Op() == wire.OpMulti
	slot.isWrite = req.Op().IsWrite()
	p.sent++
	if p.sent%p.requestsPerTick == 0 {
		p.nextDue = p.nextDue.Add(p.interval)
	}
	p.overdue--
	return slot, req
}

// reportEndOnce reports, exactly once, that the session has ended: nothing is outstanding or due, and nothing will be.
func (s *session) reportEndOnce() bool {
	p := s.openLoop
	if p.ended || !p.closed || p.overdue > 0 || len(p.idleSlots) < p.slots {
		return false
	}
	p.ended = true
	return true
}

// fail ends the session with an error, unless it has ended already.
func (s *session) fail(err error) {
	s.openLoop.mu.Lock()
	ended := s.openLoop.ended
	s.openLoop.ended = true
	s.openLoop.mu.Unlock()
	if !ended {
		s.end(err)
	}
}

// onOpenLoopReply handles a reply in an open-loop run. It records the latency of every request that was scheduled during the
// measurement period, however late its reply is.
func (s *requestSlot) onOpenLoopReply(r client.Reply) {
	ok, err := s.succeeded(&r)
	if err != nil {
		s.session.fail(err)
		return
	}
	if c := s.session.workers; ok && c.phase.Load() == phaseMeasuring && !s.sentAt.Before(c.measuringSince) {
		latency := time.Since(s.sentAt)
		s.session.latency.Record(latency)
		if c.byKind != nil {
			c.byKind.record(s.isWrite, latency)
		}
	}
	s.session.advance(func(p *sendSchedule) { p.idleSlots = append(p.idleSlots, s) })
}
