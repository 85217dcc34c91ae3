package metrics

import "math"

// IntervalQuantiles computes quantiles over only the values that were added to some Summaries since its previous call.
// It is not safe for concurrent use.
type IntervalQuantiles struct {
	last map[*Summary]*bucketBaseline
}

// bucketBaseline is a copy of a histogram's bucket counts at the previous call, from which the new values are derived.
type bucketBaseline struct {
	window *buckets
	counts [len(buckets{})]uint32
}

// Quantiles returns the given quantiles (0 to 1) of the values added to the summaries since the last call. They are NaN
// without values, and on the first call.
func (in *IntervalQuantiles) Quantiles(shares []float64, summaries ...*Summary) []float64 {
	var counts [len(buckets{})]uint64
	for _, s := range summaries {
		in.addNew(s, &counts)
	}
	out := make([]float64, len(shares))
	for i := range out {
		out[i] = math.NaN()
	}
	quantilesOf(&counts, shares, out)
	return out
}

func (in *IntervalQuantiles) addNew(s *Summary, counts *[len(buckets{})]uint64) {
	p := s.histogram.Load()
	if p == nil {
		return
	}
	if in.last == nil {
		in.last = make(map[*Summary]*bucketBaseline)
	}
	last, now := in.last[s], &bucketBaseline{window: p.current.Load()}
	in.last[s] = now
	for i := range now.counts {
		now.counts[i] = now.window[i].Load()
		if last == nil {
			continue
		}
		if now.window == last.window {
			counts[i] += uint64(now.counts[i] - last.counts[i])
		} else { // the histogram has rotated to a new window since the last call
			counts[i] += uint64(last.window[i].Load()-last.counts[i]) + uint64(now.counts[i])
		}
	}
}
