package metrics

import (
	"testing"
	"time"
)

func TestSlowRequests_LoggingIsRateLimited(t *testing.T) {
	var s SlowRequests
	if s.IsSlow(time.Hour) {
		t.Error("a request counts as slow though there is no limit")
	}
	s.ThresholdNanos.Store(int64(time.Second))
	s.MaxLogsPerMinute.Store(2)
	if s.IsSlow(time.Second-1) || !s.IsSlow(time.Second) {
		t.Error("the limit is not a second")
	}
	now := time.Now()
	for i, want := range []struct {
		tell bool
		left int
	}{{true, 0}, {true, 0}, {false, 0}, {false, 0}} {
		if tell, left := s.ShouldLog(now); tell != want.tell || left != want.left {
			t.Errorf("request %d: logged %v with %d suppressed, want %v with %d", i, tell, left, want.tell, want.left)
		}
	}
	if tell, left := s.ShouldLog(now.Add(time.Minute)); !tell || left != 2 {
		t.Errorf("a minute later: %v, %d left out", tell, left)
	}
}
