package httpapi

import (
	"strings"
	"sync"
	"testing"
	"time"
)

// A new disk probe starts while another request reports that the previous probe hangs. The race detector checks their
// access to the probe's start time.
func TestDiskProbe_HasNoDataRaceOnRestart(t *testing.T) {
	long := time.Now().Add(-2 * diskProbeTimeout)
	d := &diskProbe{dir: "/data", inFlight: make(chan struct{}), startedAt: long}
	var requests sync.WaitGroup
	for range 100 {
		requests.Go(func() {
			err := d.check()
			for hung := 2 * diskProbeTimeout; err != nil && hung <= time.Since(long).Round(time.Second); hung += time.Second {
				if strings.Contains(err.Error(), "/data: a write has hung for "+hung.String()) {
					return
				}
			}
			t.Errorf("writes() = %v, want an error saying how long the write has hung", err)
		})
	}
	done := make(chan struct{})
	go func() {
		requests.Wait()
		close(done)
	}()
	for {
		select {
		case <-done:
			return
		default:
			d.mu.Lock()
			d.startedAt = long
			d.mu.Unlock()
		}
	}
}
