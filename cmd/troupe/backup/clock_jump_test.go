package backup

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// Each case lists transaction timestamps in minutes. The nth transaction has zxid n.
func TestTimeSearch_ToleratesClockJumps(t *testing.T) {
	for name, c := range map[string]struct {
		times string
		next  int64 // when the backup was taken
		until int64
		want  Zxid
		later bool
		jump  string // the transactions that must be reported as having wrong timestamps
	}{
		"no jump":                       {"10 11 12 13 14", 15, 12, 3, true, ""},
		"up to the end":                 {"10 11 12 13 14", 15, 14, 5, false, ""},
		"the first one is too late":     {"10 11 12", 15, 9, 0, true, ""},
		"a day ahead":                   {"10 11 1452 13 14 15", 16, 16, 6, false, "0x3-0x3 ahead"},
		"a day ahead, in the middle":    {"10 11 1452 13 14 15", 16, 14, 5, true, "0x3-0x3 ahead"},
		"a day ahead, time before it":   {"10 11 1452 13 14 15", 16, 11, 2, true, ""},
		"ahead for longer than it was":  {"10 1451 1452 1453 1454 15 16", 17, 17, 7, false, "0x2-0x5 ahead"},
		"ten minutes ahead, then idle":  {"10 11 22 13 14", 500, 15, 5, false, "0x3-0x3 ahead"},
		"ahead twice":                   {"10 1451 12 13 1454 15 16", 17, 15, 6, true, "0x2-0x2 ahead"},
		"ahead at the end":              {"10 11 12 1453", 14, 15, 3, true, "uncertain"},
		"ahead in the snapshot":         {"1450 11 12 13", 14, 12, 3, true, "0x1-0x1 ahead"},
		"a day behind":                  {"1510 1511 1512 1513 74 1515 1516", 1517, 1512, 3, true, "0x5-0x5 behind"},
		"a day behind, at the end":      {"1510 1511 1512 1513 74", 1517, 1512, 3, true, "0x5-0x5 behind"},
		"behind for a while":            {"1510 1511 1512 1513 74 75 76 1517 1518", 1519, 1511, 2, true, "0x5-0x7 behind"},
		"behind, time after it":         {"1510 1511 72 1513 1514", 1515, 1513, 4, true, ""},
		"two leaders' clocks differ":    {"10 11 12 13 12 13 14", 15, 12, 5, true, "0x4-0x4 ahead"},
		"after the backup":              {"10 11 12 13", 12, 200, 4, false, ""},
		"behind, and ahead of the rest": {"1510 1511 74 1513 2953 1515", 1516, 1515, 6, false, "0x5-0x5 ahead"},
	} {
		f := timeSearch{until: c.until * 60_000}
		for i, text := range strings.Fields(c.times) {
			var minute int64
			if _, err := fmt.Sscan(text, &minute); err != nil {
				t.Fatal(err)
			}
			if p := (logPoint{Zxid(i + 1), minute * 60_000}); i == 0 {
				f.begin(p)
			} else {
				f.add(p)
			}
		}
		later, uncertain := f.finish(c.next * 60_000)
		jump := map[bool]string{true: "uncertain"}[uncertain]
		if f.jump.jumpMillis > 0 {
			jump = fmt.Sprintf("%v-%v %s", f.jump.FirstZxid, f.jump.LastZxid, map[bool]string{true: "ahead", false: "behind"}[f.jump.ClockWasAhead])
		}
		if f.lastBeforeTarget.zxid != c.want || later != c.later || jump != c.jump {
			t.Errorf("%s: got zxid %v, later %t, jump %q; want %v, %t, %q", name, f.lastBeforeTarget.zxid, later, jump, c.want, c.later, c.jump)
		}
	}
}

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
