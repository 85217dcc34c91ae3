package model

import (
	"math"

	"troupe/bench/report"
	"troupe/bench/sweep"
)

// Comparison compares the model's prediction with a measurement on the sweep's own machine, where servers and clients
// share the cores.
type Comparison struct {
	Servers, ReadPercent int     // ensemble size, and percentage of reads
	CPU, MeasuredCPU     float64 // predicted and measured CPU time of all servers per operation, in microseconds
	Rate, MeasuredRate   float64 // predicted and measured operations per second, with all cores busy
}

// RelativeError returns the predicted throughput's deviation, as a fraction of the measured one.
func (c Comparison) RelativeError() float64 { return c.Rate/c.MeasuredRate - 1 }

// CompareWithSweep compares the model's predictions with the sweep's measurements, for each ensemble size and read
// percentage. The predicted rate is the one that keeps all cores busy, given the servers' modelled CPU time and the
// clients' measured CPU time per operation.
func CompareWithSweep(r *sweep.Report, target string) (all []Comparison) {
	for _, percent := range r.ReadPercents() {
		c, err := Fit(r, target, min(percent, most(r)))
		if err != nil {
			continue // too few ensemble sizes were measured at this read percentage
		}
		for i := range r.Sizes {
			size := &r.Sizes[i]
			s := size.Series(percent, target)
			if s == nil {
				continue
			}
			cpu := c.TotalCPU(size.Servers, float64(percent)/100)
			all = append(all, Comparison{Servers: size.Servers, ReadPercent: percent, CPU: cpu, MeasuredCPU: s.Median.ServerCPU,
				Rate: float64(r.Machine.Cores) * 1e6 / (cpu + s.Median.ClientCPU), MeasuredRate: s.Median.Rate})
		}
	}
	return all
}

// most returns the highest percentage of reads, below 100, that the sweep has measured.
func most(r *sweep.Report) (percent int) {
	for _, p := range r.ReadPercents() {
		if p < 100 {
			percent = p
		}
	}
	return percent
}

// MedianError returns the median absolute relative error of the predicted throughputs.
func MedianError(all []Comparison) float64 {
	var off []float64
	for _, c := range all {
		off = append(off, math.Abs(c.RelativeError()))
	}
	return report.Median(off)
}
