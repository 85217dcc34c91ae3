//go:build !linux

package loadgen

import "time"

func usePreciseTimers() {}

func preciseSleep(d time.Duration) { time.Sleep(d) }
