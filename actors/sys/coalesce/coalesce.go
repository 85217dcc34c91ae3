// Package coalesce aligns periodic timers, so that they expire together. An idle server spends more CPU time on waking
// up than on its periodic checks.
package coalesce

import "time"

var origin = time.Now()

// Next returns the time until the next multiple of the interval, counted from the start of the process. It is positive,
// and at most the interval.
func Next(interval time.Duration) time.Duration { return interval - time.Since(origin)%interval }

// Grid is the interval of the links' heartbeats by default, at which a server wakes up anyway.
const Grid = 125 * time.Millisecond

// Round is like Next for a timer that must not expire much too early. It changes a multiple of 125 ms by at most half of
// that, and returns any other interval unchanged.
func Round(interval time.Duration) time.Duration {
	if interval%Grid != 0 {
		return interval
	}
	now := time.Since(origin)
	return (now + interval).Round(Grid) - now
}
