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
	minFastRate  = 64 << 10        // minimum rate of the quick pool, in bytes per second
	minSlowRate  = 16 << 10        // minimum rate of the slow pool, in bytes per second
	stallTimeout = 3 * time.Second // how long a client may send nothing
)

// rateSampleBytes is how many bytes of a large request are read to measure its transfer rate, before memory is reserved for it.
const rateSampleBytes = 16 << 10

// uploads tracks the large requests that are partially received.
type uploads struct {
	mu         sync.Mutex
	fast, slow uploadPool
}

// uploadPool is a memory budget for partly received large requests, with the minimum transfer rate that they must keep.
type uploadPool struct {
	lane    admission.Lane
	minRate int // minimum rate, in bytes per second
	uploads map[*upload]bool
}

// upload is a partially received large request.
type upload struct {
	pool          *uploadPool
	conn          *admission.Conn
	grant         admission.Grant // the memory reserved for the request in its pool
	size          int
	bytesReceived int       // bytes that have arrived
	lastReceived  time.Time // when the last bytes arrived
	deadline      time.Time // when the request is overdue unless more bytes arrive
	disconnect    func()    // disconnects the client
}

func newArrivals() *uploads {
	return &uploads{fast: uploadPool{admission.LaneFastUploads, minFastRate, make(map[*upload]bool)},
		slow: uploadPool{admission.LaneSlowUploads, minSlowRate, make(map[*upload]bool)}}
}

// poolFor chooses the quick or the slow pool for a large request, by how long its first 16 KiB took to arrive.
func (s *uploads) poolFor(took time.Duration) *uploadPool {
	if took > rateSampleBytes*time.Second/minFastRate {
		return &s.slow
	}
	return &s.fast
}

// track starts tracking a partly received request, after its memory has been reserved in pool p.
func (s *uploads) track(p *uploadPool, a *upload, now time.Time) *upload {
	s.mu.Lock()
	defer s.mu.Unlock()
	a.pool, a.lastReceived, a.deadline = p, now, now.Add(stallTimeout)
	p.uploads[a] = true
	return a
}

// progress records the total number of bytes received of a request, and extends its deadline according to its pool's
// minimum rate.
func (s *uploads) progress(a *upload, got int, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a.deadline.Before(now) {
		a.deadline = now
	}
	a.deadline = a.deadline.Add(time.Duration(got-a.bytesReceived) * time.Second / time.Duration(a.pool.minRate))
	if latest := now.Add(stallTimeout); a.deadline.After(latest) {
		a.deadline = latest
	}
	a.bytesReceived, a.lastReceived = got, now
}

// untrack stops tracking a partly received request, so that relieve no longer moves or disconnects it. The caller releases
// the request's memory.
func (s *uploads) untrack(a *upload) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(a.pool.uploads, a)
}

// reclaimMemory frees memory in a pool for a waiting request. It takes the upload that is furthest behind the pool's minimum
// rate, if any, and moves it to the slow pool or disconnects its client.
func (s *uploads) reclaimMemory(p *uploadPool, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last := p.mostOverdue(now)
	switch {
	case last == nil:
	case p == &s.fast && s.demote(last, now):
	case p == &s.slow || now.Sub(last.lastReceived) > stallTimeout:
		delete(p.uploads, last)
		last.disconnect()
	default: // the slow pool is full: make room there, so that the request can be moved later
		if slowest := s.slow.mostOverdue(now); slowest != nil {
			delete(s.slow.uploads, slowest)
			slowest.disconnect()
		}
	}
}

// demote moves a request to the slow pool, and reports whether there was room.
func (s *uploads) demote(a *upload, now time.Time) bool {
	grant, ok := a.conn.TryAcquire(s.slow.lane, a.size)
	if ok {
		delete(a.pool.uploads, a)
		a.conn.Release(a.grant)
		a.pool, a.grant, a.deadline = &s.slow, grant, now.Add(stallTimeout)
		s.slow.uploads[a] = true
	}
	return ok
}

// mostOverdue returns the request that has been overdue for the longest time, nil if none is.
func (p *uploadPool) mostOverdue(now time.Time) (last *upload) {
	for a := range p.uploads {
		if a.deadline.Before(now) && (last == nil || a.deadline.Before(last.deadline)) {
			last = a
		}
	}
	return last
}
