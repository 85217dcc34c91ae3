package monitor

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestCachedStatistic_TTLScalesWithComputeTime: calls in quick succession share one cached result, and a result that
// was faster to compute expires sooner.
func TestCachedStatistic_TTLScalesWithComputeTime(t *testing.T) {
	for _, takes := range []time.Duration{time.Microsecond, 50 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			counts := uint64(0)
			count := cached(0, func() uint64 {
				time.Sleep(takes)
				counts++
				return counts
			})
			for _, want := range []uint64{1, 1, 2} {
				if n := count(); n != want {
					t.Errorf("a count takes %v: the result is that of count %d, want %d", takes, n, want)
				}
				time.Sleep(cacheFactor * takes / 2)
			}
		})
	}
}
