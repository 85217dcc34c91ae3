package fair

import (
	"math"
	"time"

	"troupe/wire"
	"troupe/wire/schema"
)

// WriteScheduler decides in which order the leader proposes the writes of all servers' clients. Each server divides
// only its own capacity; without a WriteScheduler, a client connected to three servers would get three times the share
// of a client connected to one.
//
// It guarantees:
//
//   - The writes of a session keep their order, even if the session authenticates as another client meanwhile.
//   - A barrier (a sync) follows all writes that arrived earlier from the same server. Syncs do not name their session.
//   - Without contention or a backlog from it, nothing waits and no write is tracked.
//
// After a write has been admitted, by Submit or Next, the caller proposes it and reports its zxid. After reporting
// applied records or lifting the limit, it calls Next until that returns false.
type WriteScheduler[T any] struct {
	queue          *Queue[*queuedWrite[T]]
	window         pipelineWindow
	contention     ContentionDetector
	clients        map[Client]*clientWriter[T]
	sessions       map[wire.SessionID]*writingSession[T]
	queuesByServer map[wire.ServerID][]*queuedWrite[T] // queued writes and barriers per server, in arrival order
	readyBarriers  []T                                 // barriers that are ready for Next
	justAdmitted   proposal[T]                         // the write just admitted, until the caller reports its zxid
	pipeline       []proposal[T]                       // proposed and not applied, in zxid order
	lingeringWrite proposal[T]                         // a large write that still occupies the window after it was applied
	restUntil      time.Duration
	applyLatencies applyLatencies
	flushing       bool
}

// Write describes consecutive writes of one session.
type Write struct {
	Origin  wire.ServerID // the server that the session is connected to
	Session wire.SessionID
	Auth    []wire.ID
	Cost    int
	// Contended says that the caller knows of other active clients, such as readers.
	Contended bool
}

type clientWriter[T any] struct {
	flow       Flow[*queuedWrite[T]]
	policy     *Policy // the policy that set the flow's weight
	lastSeenAt time.Duration
}

// writingSession is a session that has written recently.
type writingSession[T any] struct {
	usage             Usage
	queued            int                    // number of the session's waiting writes
	flow              *Flow[*queuedWrite[T]] // the flow in which those writes wait; nil if there are none
	lastVirtualFinish VirtualTime            // virtual finish time of the last waiting write; 0 if there is none
}

type queuedWrite[T any] struct {
	item     T
	flow     *Flow[*queuedWrite[T]] // nil for a barrier
	origin   wire.ServerID
	session  *writingSession[T]
	cost     int
	admitted bool
}

type proposal[T any] struct {
	flow         *Flow[*queuedWrite[T]]
	cost         int
	pipelineCost int // total cost in the pipeline when this write was proposed, including its own
	start        time.Duration
	zxid         wire.Zxid
}

// NewWriteScheduler returns the scheduler for one leadership.
func NewWriteScheduler[T any]() *WriteScheduler[T] {
	return &WriteScheduler[T]{queue: NewQueue[*queuedWrite[T]](Options{Limit: minWindow, Overcommit: true, Burst: 4 * minWindow}),
		window: pipelineWindow{size: minWindow}, applyLatencies: make(applyLatencies), clients: make(map[Client]*clientWriter[T]),
		sessions: make(map[wire.SessionID]*writingSession[T]), queuesByServer: make(map[wire.ServerID][]*queuedWrite[T])}
}

// WriteCost returns the cost of records: one unit for each operation, also inside a multi, and one for each UnitBytes.
func WriteCost(records []schema.Record) int {
	operations := 0
	bytes := 0
	for i := range records {
		operations += countOperations(&records[i])
		bytes += len(records[i].Body)
	}
	return operations + bytes/UnitBytes
}

// countOperations decodes a multi, because its size does not tell many operations from a few large values.
func countOperations(r *schema.Record) int {
	if r.Op != wire.OpMulti {
		return 1
	}
	multi, _ := r.DecodedRequest() // a malformed multi counts as one operation
	return max(1, wire.Cost(multi))
}

// Submit reports whether a write may be proposed now. Otherwise Next returns the item later.
func (s *WriteScheduler[T]) Submit(w Write, item T, p *Policy, now time.Duration) bool {
	client := p.ClientOf(w.Auth)
	session := s.sessions[w.Session]
	if session == nil {
		session = new(writingSession[T])
		s.sessions[w.Session] = session
	}
	s.contention.Observe(client, &session.usage, float64(w.Cost), now)
	if !s.queue.Backlogged() {
		if p.Disabled || s.flushing {
			return true
		}
		if !w.Contended && !s.contention.Contended(now) {
			return true
		}
	}
	flow := s.flowOf(client, p, now)
	if session.queued > 0 {
		flow = session.flow
	}
	if s.queue.TryAcquire(flow, w.Cost) {
		s.justAdmitted = proposal[T]{flow: flow, cost: w.Cost, pipelineCost: s.queue.InFlight(), start: now}
		return true
	}
	q := &queuedWrite[T]{item: item, flow: flow, origin: w.Origin, session: session, cost: w.Cost}
	s.queuesByServer[w.Origin] = append(s.queuesByServer[w.Origin], q)
	session.queued++
	session.flow = flow
	session.lastVirtualFinish = s.queue.Enqueue(flow, w.Cost, session.lastVirtualFinish, q)
	return false
}

func (s *WriteScheduler[T]) flowOf(client Client, p *Policy, now time.Duration) *Flow[*queuedWrite[T]] {
	w := s.clients[client]
	if w == nil {
		w = new(clientWriter[T])
		s.clients[client] = w
	}
	w.lastSeenAt = now
	if w.policy != p {
		w.policy = p
		s.queue.SetWeight(&w.flow, p.Weight(client))
	}
	return &w.flow
}

// Barrier reports whether a sync from a server may proceed now. Otherwise Next returns the item later.
func (s *WriteScheduler[T]) Barrier(origin wire.ServerID, item T) bool {
	earlier := s.queuesByServer[origin]
	if len(earlier) == 0 {
		return true
	}
	s.queuesByServer[origin] = append(earlier, &queuedWrite[T]{item: item})
	return false
}

// HasQueued reports whether any write or barrier is queued.
func (s *WriteScheduler[T]) HasQueued() bool { return len(s.readyBarriers) > 0 || s.queue.Backlogged() }

// Next returns the next write or barrier that may proceed.
func (s *WriteScheduler[T]) Next(now time.Duration) (item T, ok bool) {
	if len(s.readyBarriers) > 0 {
		item = s.readyBarriers[0]
		s.readyBarriers = s.readyBarriers[1:]
		if len(s.readyBarriers) == 0 {
			s.readyBarriers = nil
		}
		return item, true
	}
	q, ok := s.queue.Next()
	if !ok {
		return item, false
	}
	s.justAdmitted = proposal[T]{flow: q.flow, cost: q.cost, pipelineCost: s.queue.InFlight(), start: now}
	q.session.queued--
	if q.session.queued == 0 {
		q.session.flow = nil
		q.session.lastVirtualFinish = 0
	}
	item, q.item = q.item, item
	q.admitted = true
	s.releaseBarriers(q.origin)
	return item, true
}

func (s *WriteScheduler[T]) releaseBarriers(origin wire.ServerID) {
	list := s.queuesByServer[origin]
	for ; len(list) > 0; list = list[1:] {
		isBarrier := list[0].flow == nil
		if !isBarrier && !list[0].admitted {
			break
		}
		if isBarrier {
			s.readyBarriers = append(s.readyBarriers, list[0].item)
		}
		list[0] = nil
	}
	s.queuesByServer[origin] = list
	if len(list) == 0 {
		delete(s.queuesByServer, origin)
	}
}

// OnProposed records the last zxid of the write that has just been admitted, or 0 if it got none. It has no effect after
// a barrier, or after a write that is not tracked.
func (s *WriteScheduler[T]) OnProposed(zxid wire.Zxid) {
	p := s.justAdmitted
	s.justAdmitted = proposal[T]{}
	switch {
	case p.flow == nil:
	case zxid == 0:
		s.queue.Release(p.flow, p.cost)
	default:
		p.zxid = zxid
		s.pipeline = append(s.pipeline, p)
	}
}

// HasWritesInFlight reports whether any admitted write is still in flight. Only then does the caller have to report applied
// zxids.
func (s *WriteScheduler[T]) HasWritesInFlight() bool {
	return len(s.pipeline) > 0 || s.lingeringWrite.flow != nil
}

// OnApplied records that the leader's tree has applied all records up to zxid. If it returns a positive duration, the
// caller must call it again after that time.
func (s *WriteScheduler[T]) OnApplied(zxid wire.Zxid, now time.Duration) (retryAfter time.Duration) {
	if s.lingeringWrite.flow != nil && now >= s.restUntil {
		s.queue.Release(s.lingeringWrite.flow, s.lingeringWrite.cost)
		s.lingeringWrite = proposal[T]{}
	}
	n := 0
	for ; n < len(s.pipeline) && s.pipeline[n].zxid <= zxid; n++ {
		p := s.pipeline[n]
		if pause := s.applyLatencies.lingerTime(p.cost, now-p.start); pause > 0 && s.lingeringWrite.flow == nil {
			retryAfter = pause
			s.lingeringWrite = p
			s.restUntil = now + retryAfter
		} else {
			s.queue.Release(p.flow, p.cost)
		}
	}
	if n == 0 {
		return 0
	}
	last := s.pipeline[n-1]
	s.pipeline = append(s.pipeline[:0], s.pipeline[n:]...)
	s.window.observe(last.start, now, last.pipelineCost, s.queue.Backlogged())
	if !s.flushing {
		s.queue.SetLimit(s.window.size)
	}
	return retryAfter
}

// LearnerApplied records how long a learner took to apply a commit for which IsHeavy is true.
func (s *WriteScheduler[T]) LearnerApplied(id wire.ServerID, latency, now time.Duration) {
	s.applyLatencies[id] = applyLatency{latency, now}
}

// DisableLimit permanently lifts the limit on writes in flight. A leader that steps down calls it, so that it proposes all
// writes that it has accepted.
func (s *WriteScheduler[T]) DisableLimit() {
	s.flushing = true
	s.queue.SetLimit(math.MaxInt32)
}

// Tick forgets clients and sessions that are no longer active.
func (s *WriteScheduler[T]) Tick(now time.Duration) {
	s.applyLatencies.expire(now)
	for id, session := range s.sessions {
		if session.queued == 0 && session.usage.decayedAt(now) < 1 {
			delete(s.sessions, id)
		}
	}
	for client, w := range s.clients {
		if w.flow.Idle() && now-w.lastSeenAt > contentionMemory {
			delete(s.clients, client)
		}
	}
}
