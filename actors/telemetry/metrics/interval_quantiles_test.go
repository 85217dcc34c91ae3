package metrics

import (
	"math"
	"testing"
	"time"
)

func TestQuantileInterval_CountsOnlyValuesSinceLastCall(t *testing.T) {
	var s Summary
	var in IntervalQuantiles
	s.EnableQuantiles()
	median := func() float64 { return in.Quantiles([]float64{0.5}, &s)[0] }
	s.Add(30, 100)
	if got := median(); !math.IsNaN(got) {
		t.Errorf("first call = %v, want NaN", got)
	}
	s.Add(5, 3)
	if got := median(); got != 5 {
		t.Errorf("median = %v, want 5", got)
	}
	s.Add(7, 3)
	s.histogram.Load().quantiles(nil, nil, time.Now().Add(histogramWindow)) // reading the quantiles one window later rotates the histogram
	s.Add(9, 1)
	if got := median(); got != 7 {
		t.Errorf("median across windows = %v, want 7", got)
	}
}
