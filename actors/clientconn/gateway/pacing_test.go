package gateway

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPacing_PauseEndsWithTheBacklogOrAtItsLimit(t *testing.T) {
	for busyFor, want := range map[time.Duration]time.Duration{0: time.Millisecond, 3 * time.Millisecond: 3 * time.Millisecond, time.Hour: maxAcceptPause} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			pauseWhile(func() bool { return time.Since(began) < busyFor })
			if got := time.Since(began); got != want {
				t.Errorf("busy for %v: paused for %v, want %v", busyFor, got, want)
			}
		})
	}
}
