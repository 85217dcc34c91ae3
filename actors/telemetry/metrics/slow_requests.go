package metrics

import (
	"sync"
	"sync/atomic"
	"time"
)

// SlowRequests has the threshold for slow requests, and rate-limits their logging.
type SlowRequests struct {
	After     atomic.Int64 // threshold in nanoseconds; 0 disables slow request logging
	PerMinute atomic.Int64

	mu    sync.Mutex
	since time.Time // start of the current one-minute window
	told  int64     // number of slow requests logged in the current window
	left  int       // number of slow requests suppressed since the last log line
}

// IsSlow reports whether a request that took this long is slow.
func (s *SlowRequests) IsSlow(took time.Duration) bool {
	after := s.After.Load()
	return after > 0 && took >= time.Duration(after)
}

// ShouldLog reports whether a slow request should be logged. leftOut is how many were suppressed since the last one.
func (s *SlowRequests) ShouldLog(now time.Time) (tell bool, leftOut int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(s.since) >= time.Minute {
		s.since, s.told = now, 0
	}
	if s.told >= s.PerMinute.Load() {
		s.left++
		return false, 0
	}
	s.told++
	leftOut, s.left = s.left, 0
	return true, leftOut
}
