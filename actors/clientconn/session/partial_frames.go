package session

import (
	"sync"
	"time"

	"troupe/actors/admission"
)

// A large request occupies memory while it is being received, which can take long on a slow network. Partially received
// requests therefore have their own memory budget, split into a quick and a slow pool, so that slow clients only wait
// for each other. While a pool has capacity, its clients may send at any rate. Once others wait, a request below the
// pool's minimum rate is moved from the quick pool to the slow pool, or disconnected from the slow pool.
const (
	minQuickRate = 64 << 10        // minimum rate of the quick pool, in bytes per second
	minSlowRate  = 16 << 10        // minimum rate of the slow pool, in bytes per second
	stallTimeout = 3 * time.Second // how long a client may send nothing
)

// sample is the number of bytes of a request over which its transfer rate is first measured.
const sample = 16 << 10

// arrivals tracks the large requests that are partially received.
type arrivals struct {
	mu          sync.Mutex
	quick, slow pool
}

// pool is the memory budget for requests that arrive at some minimum rate.
type pool struct {
	lane admission.Lane
	pace int // minimum rate, in bytes per second
	all  map[*arrival]bool
}

// arrival is a partially received large request.
type arrival struct {
	in    *pool
	conn  *admission.Conn
	grant admission.Grant // the request's memory grant in its pool's lane
	size  int
	got   int       // bytes that have arrived
	heard time.Time // when the last bytes arrived
	due   time.Time // when the request is overdue unless more bytes arrive
	cut   func()    // disconnects the client
}

func newArrivals() *arrivals {
	return &arrivals{quick: pool{admission.LaneFastUploads, minQuickRate, make(map[*arrival]bool)},
		slow: pool{admission.LaneSlowUploads, minSlowRate, make(map[*arrival]bool)}}
}

// poolFor returns the pool for a request whose first sample bytes took this long.
func (s *arrivals) poolFor(took time.Duration) *pool {
	if took > sample*time.Second/minQuickRate {
		return &s.slow
	}
	return &s.quick
}

// begin adds a request whose memory has been granted to a pool.
func (s *arrivals) begin(p *pool, a *arrival, now time.Time) *arrival {
	s.mu.Lock()
	defer s.mu.Unlock()
	a.in, a.heard, a.due = p, now, now.Add(stallTimeout)
	p.all[a] = true
	return a
}

// progress notes that got bytes of a request have arrived by now.
func (s *arrivals) progress(a *arrival, got int, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a.due.Before(now) {
		a.due = now
	}
	a.due = a.due.Add(time.Duration(got-a.got) * time.Second / time.Duration(a.in.pace))
	if latest := now.Add(stallTimeout); a.due.After(latest) {
		a.due = latest
	}
	a.got, a.heard = got, now
}

// end removes a request, so that it can no longer be moved or disconnected. The caller releases its grant.
func (s *arrivals) end(a *arrival) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(a.in.all, a)
}

// relieve frees capacity in a pool by moving or disconnecting its most overdue request, if there is one.
func (s *arrivals) relieve(p *pool, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := p.mostOverdue(now)
	switch {
	case last == nil:
	case p == &s.quick && s.demote(last, now):
	case p == &s.slow || now.Sub(last.heard) > stallTimeout:
		delete(p.all, last)
		last.cut()
	default: // the request is still arriving, and can move once the slow pool has room
		if slowest := s.slow.mostOverdue(now); slowest != nil {
			delete(s.slow.all, slowest)
			slowest.cut()
		}
	}
}

// demote moves a request to the slow pool, and reports whether there was room.
func (s *arrivals) demote(a *arrival, now time.Time) bool {
	grant, ok := a.conn.TryAcquire(s.slow.lane, a.size)
	if ok {
		delete(a.in.all, a)
		a.conn.Release(a.grant)
		a.in, a.grant, a.due = &s.slow, grant, now.Add(stallTimeout)
		s.slow.all[a] = true
	}
	return ok
}

// mostOverdue returns the request that has been overdue for the longest time, nil if none is.
func (p *pool) mostOverdue(now time.Time) (last *arrival) {
	for a := range p.all {
		if a.due.Before(now) && (last == nil || a.due.Before(last.due)) {
			last = a
		}
	}
	return last
}
