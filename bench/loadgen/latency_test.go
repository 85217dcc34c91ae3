//go:build integration

package loadgen

import (
	"math"
	"testing"
	"time"
)

func TestLatencies_RecordsOutOfRangeValues(t *testing.T) {
	l := NewLatencies()
	if l.PercentileMicros(50) != 0 {
		t.Error("the median of an empty histogram is not 0")
	}
	for _, d := range []time.Duration{-time.Second, 100 * time.Microsecond, math.MaxInt64} {
		l.Record(d)
	}
	if low, middle, high := l.PercentileMicros(0), l.PercentileMicros(50), l.PercentileMicros(100); low != 0 ||
		math.Abs(middle-100) > 1 || math.Abs(high-60e6) > 60e6/100 {
		t.Errorf("got %v, %v, %v; want quantiles within one percent", low, middle, high)
	}
}
