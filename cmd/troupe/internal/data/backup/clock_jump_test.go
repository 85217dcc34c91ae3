//go:build integration

package backup

import (
	"testing"
	"time"
)

// A clock jump must not make a snapshot look older than it is, or retention would delete it early.
func TestRetention_ClockJumpDoesNotExpireSnapshots(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2026, 3, 30, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		taken []int // when each snapshot was taken, in days before now
		want  []int
	}{
		"a backup a day":              {[]int{4, 3, 2, 1}, []int{4, 3, 2, 1}},
		"one with a clock ahead":      {[]int{4, 3, -300, 1}, []int{4, 3, 1, 1}},
		"the clock is ahead now":      {[]int{304, 303, 302}, []int{2, 1, 0}},
		"it has been for some time":   {[]int{304, 303, 2, 1}, []int{3, 2, 2, 1}},
		"one with a clock far behind": {[]int{4, 300, 2, 1}, []int{2, 2, 2, 1}},
	} {
		m := new(Manifest)
		for i, days := range c.taken {
			m.Snapshots = append(m.Snapshots, SnapshotFile{Zxid: Zxid(10 * i), Time: now.Add(-time.Duration(days) * day)})
		}
		for i, age := range m.snapshotAges(now, 30*day) {
			if want := time.Duration(c.want[i]) * day; age != want {
				t.Errorf("%s: snapshot %d is %v old, not %v", name, i, age, want)
			}
		}
	}
}
