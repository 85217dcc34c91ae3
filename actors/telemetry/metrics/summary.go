package metrics

import (
	"math"
	"math/bits"
	"sync"
	"sync/atomic"
	"time"
)

// Summary tracks the count, sum, minimum and maximum of values and, after EnableQuantiles, their distribution. It is safe for
// concurrent use.
type Summary struct {
	count, sum, minimum, maximum atomic.Int64 // the minimum is stored plus 1, so that 0 means no value
	histogram                    atomic.Pointer[histogram]
}

// Timer is a Summary of durations.
type Timer struct{ Summary } // in microseconds

// Observe adds n durations of d each.
func (t *Timer) Observe(d time.Duration, n int) { t.Add(d.Microseconds(), n) }

// Add adds n values of v each.
func (s *Summary) Add(v int64, n int) {
	v = max(v, 0) // negative if a clock was set back
	s.count.Add(int64(n))
	s.sum.Add(v * int64(n))
	for old := s.minimum.Load(); (old == 0 || v+1 < old) && !s.minimum.CompareAndSwap(old, v+1); old = s.minimum.Load() {
	}
	for old := s.maximum.Load(); v > old && !s.maximum.CompareAndSwap(old, v); old = s.maximum.Load() {
	}
	if p := s.histogram.Load(); p != nil {
		p.current.Load()[bucketIndex(v)].Add(uint32(n))
	}
}

// EnableQuantiles enables the histogram that Quantiles needs.
func (s *Summary) EnableQuantiles() { s.histogram.CompareAndSwap(nil, newHistogram()) }

// Totals are the count, sum, minimum and maximum of a Summary.
type Totals struct{ Count, Sum, Min, Max int64 }

// Totals returns a snapshot of s.
func (s *Summary) Totals() Totals {
	return Totals{s.count.Load(), s.sum.Load(), max(s.minimum.Load()-1, 0), s.maximum.Load()}
}

// Quantiles returns the given quantiles (0 to 1) over the last five to ten minutes. They are NaN without values, or
// without EnableQuantiles.
func (s *Summary) Quantiles(shares ...float64) []float64 {
	out := make([]float64, len(shares))
	p := s.histogram.Load()
	for i := range out {
		out[i] = math.NaN()
	}
	if p != nil {
		p.quantiles(shares, out, time.Now())
	}
	return out
}

// Reset resets all statistics.
func (s *Summary) Reset() {
	for _, v := range []*atomic.Int64{&s.count, &s.sum, &s.minimum, &s.maximum} {
		v.Store(0)
	}
	if p := s.histogram.Load(); p != nil {
		s.histogram.CompareAndSwap(p, newHistogram())
	}
}

const (
	// bucketsPerDoubling is the number of histogram buckets per power of two. With 16, a quantile's relative error is at most 1/16.
	bucketsPerDoubling = 16
	// histogramWindow is the length of a histogram window. A value counts for one to two windows, if quantiles are read
	// regularly.
	histogramWindow = 5 * time.Minute
)

// buckets holds a histogram's counts. In microseconds, its range is about twelve days.
type buckets [bucketsPerDoubling * 38]atomic.Uint32

// histogram is a histogram over two windows, which rotate when it is read.
type histogram struct {
	current     atomic.Pointer[buckets] // values of the present window
	mu          sync.Mutex
	previous    *buckets // values of the window before
	windowStart time.Time
}

func newHistogram() *histogram {
	p := &histogram{windowStart: time.Now(), previous: new(buckets)}
	p.current.Store(new(buckets))
	return p
}

// bucketIndex returns the index of the bucket for a value.
func bucketIndex(v int64) int {
	if v < bucketsPerDoubling {
		return int(v)
	}
	shift := bits.Len64(uint64(v)) - 5 // keep the top 5 bits, which lie in [steps, 2*steps)
	return min(shift*bucketsPerDoubling+int(v>>shift), len(buckets{})-1)
}

// bucketMidpoint returns the value in the middle of a bucket.
func bucketMidpoint(i int) float64 {
	if i < 2*bucketsPerDoubling {
		return float64(i)
	}
	shift := i/bucketsPerDoubling - 1
	return (float64(i-shift*bucketsPerDoubling) + 0.5) * float64(int64(1)<<shift)
}

// quantiles computes the requested quantiles over the current and the previous time window, and stores them in out. It
// first starts a new window if the current one is over.
func (p *histogram) quantiles(shares, out []float64, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.windowStart) >= histogramWindow {
		p.previous, p.windowStart = p.current.Swap(new(buckets)), now
	}
	var counts [len(buckets{})]uint64
	latest := p.current.Load()
	for i := range counts {
		counts[i] = uint64(latest[i].Load()) + uint64(p.previous[i].Load())
	}
	quantilesOf(&counts, shares, out)
}

// quantilesOf computes quantiles from a histogram's bucket counts: out[i] becomes the quantile shares[i], such as 0.99.
// It does not modify the output slice if the histogram is empty.
func quantilesOf(counts *[len(buckets{})]uint64, shares, out []float64) {
	total := uint64(0)
	for _, n := range counts {
		total += n
	}
	if total == 0 {
		return
	}
	for i, share := range shares {
		rank, seen := uint64(math.Ceil(share*float64(total))), uint64(0)
		for b, n := range counts {
			seen += n
			if seen >= max(rank, 1) {
				out[i] = bucketMidpoint(b)
				break
			}
		}
	}
}
