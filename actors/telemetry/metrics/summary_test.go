package metrics

import (
	"math"
	"testing"
	"time"
)

func TestSummary_ComputesTotalsAndQuantiles(t *testing.T) {
	var s Summary
	if got := s.Totals(); got != (Totals{}) || !math.IsNaN(s.Quantiles(0.5)[0]) {
		t.Errorf("Totals() without samples = %+v, want zero and NaN quantiles", got)
	}
	s.EnableQuantiles()
	for v := range int64(1000) {
		s.Add(v*1000, 2)
	}
	if got, want := s.Totals(), (Totals{2000, 999_000_000, 0, 999_000}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for i, got := range s.Quantiles(0.5, 0.9, 0.99) {
		if want := []float64{500_000, 900_000, 990_000}[i]; math.Abs(got-want) > want/bucketsPerDoubling {
			t.Errorf("quantile %d: %v, want about %v", i, got, want)
		}
	}
	s.Reset()
	if s.Totals() != (Totals{}) || !math.IsNaN(s.Quantiles(0.5)[0]) {
		t.Errorf("after Reset: got %+v, %v; want zero and NaN quantiles", s.Totals(), s.Quantiles(0.5))
	}
}

// TestBucket_IsMonotonicWithBoundedError: the middle of a value's bucket is near the value, and buckets are in order.
func TestBucket_IsMonotonicWithBoundedError(t *testing.T) {
	last := 0
	for v := int64(0); v < 1<<40; v += 1 + v/7 {
		b := bucketIndex(v)
		if b < last || math.Abs(bucketMidpoint(b)-float64(v)) > float64(v)/bucketsPerDoubling {
			t.Fatalf("value %d is in bucket %d with midpoint %v, want a midpoint near the value and a bucket from %d on", v, b, bucketMidpoint(b), last)
		}
		last = b
	}
	if b := bucketIndex(math.MaxInt64); b != len(buckets{})-1 {
		t.Errorf("MaxInt64 is in bucket %d, want the last one", b)
	}
}

// TestQuantiles_IgnoreValuesOlderThanTwoTimeWindows checks that quantiles ignore values older than two histogram
// windows.
func TestQuantiles_IgnoreValuesOlderThanTwoTimeWindows(t *testing.T) {
	p, out := newHistogram(), []float64{0}
	at := func(later time.Duration) float64 {
		out[0] = math.NaN()
		p.quantiles([]float64{1}, out, p.windowStart.Add(later))
		return out[0]
	}
	p.current.Load()[bucketIndex(9)].Add(1)
	if at(0) != 9 || at(histogramWindow) != 9 || at(histogramWindow-1) != 9 {
		t.Error("a value was dropped from the quantiles before two windows had passed")
	}
	if got := at(histogramWindow); !math.IsNaN(got) {
		t.Errorf("quantile after two windows = %v, want NaN", got)
	}
}
