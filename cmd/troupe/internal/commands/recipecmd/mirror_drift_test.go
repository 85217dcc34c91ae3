package recipecmd

import (
	"slices"
	"testing"
	"time"
)

// undoTimes returns when a file is restored within a duration, if another program changes it that long after each write.
func undoTimes(changeAfter, within time.Duration) (undos []time.Duration) {
	var d drift
	ours := []byte("ours")
	start := time.Now()
	d.setCurrent(ours, start)
	for at, written := recheckInterval, time.Duration(0); at <= within; at += recheckInterval {
		content := ours
		if at >= written+changeAfter {
			content = []byte("theirs")
		}
		d.observe(true, content, start.Add(at))
		if d.delays(ours, start.Add(at)) {
			continue
		}
		if d.detected {
			undos = append(undos, at)
			written = at
		}
		d.setCurrent(ours, start.Add(at))
	}
	return undos
}

func TestDrift_ConstantChangesAreUndoneLessAndLessOften(t *testing.T) {
	if got := undoTimes(0, 24*time.Hour); len(got) > 32 || got[0] != recheckInterval || got[len(got)-1] < 22*time.Hour {
		t.Errorf("undos at %v; want the first at once, and then about one per hour", got)
	}
}

func TestDrift_OccasionalChangesAreUndoneAtOnce(t *testing.T) {
	const interval = 2 * time.Minute
	if got, want := undoTimes(interval, 4*interval), []time.Duration{interval, 2 * interval, 3 * interval, 4 * interval}; !slices.Equal(got, want) {
		t.Errorf("undos at %v, want %v", got, want)
	}
}
