package metrics

import (
	"sync"
	"sync/atomic"
	"time"
)

// SlowRequests has the threshold for slow requests, and rate-limits their logging.
type SlowRequests struct {
	ThresholdNanos   atomic.Int64 // threshold in nanoseconds; 0 disables slow request logging
	MaxLogsPerMinute atomic.Int64

	mu          sync.Mutex
	windowStart time.Time // start of the current one-minute window
	logged      int64     // number of slow requests logged in the current window
	suppressed  int       // number of slow requests suppressed since the last log line
}

// IsSlow reports whether a request that took this long is slow.
func (s *SlowRequests) IsSlow(took time.Duration) bool {
	after := s.ThresholdNanos.Load()
	return after > 0 && took >= time.Duration(after)
}

// ShouldLog reports whether a slow request should be logged, and how many were suppressed since the last logged one.
func (s *SlowRequests) ShouldLog(now time.Time) (tell bool, leftOut int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(s.windowStart) >= time.Minute {
		s.windowStart, s.logged = now, 0
	}
	if s.logged >= s.MaxLogsPerMinute.Load() {
		s.suppressed++
		return false, 0
	}
	s.logged++
	leftOut, s.suppressed = s.suppressed, 0
	return true, leftOut
}
