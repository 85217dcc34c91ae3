package metrics

import (
	"testing"
	"time"
)

func TestSlowRequests_LoggingIsRateLimited(t *testing.T) {
	var s SlowRequests
	if s.IsSlow(time.Hour) {
		t.Error("IsSlow = true without a threshold, want false")
	}
	s.ThresholdNanos.Store(int64(time.Second))
	s.MaxLogsPerMinute.Store(2)
	if s.IsSlow(time.Second-1) || !s.IsSlow(time.Second) {
		t.Error("IsSlow must be true from exactly one second on")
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
		t.Errorf("ShouldLog a minute later = %v with %d suppressed, want true and 2", tell, left)
	}
}
