package model

import (
	"math"

	"troupe/bench/report"
	"troupe/bench/sweep"
)

// PredictionCheck compares the model's prediction with a measurement on the sweep's own machine, where servers and clients
// share the cores.
type PredictionCheck struct {
	Servers, ReadPercent        int     // ensemble size, and percentage of reads
	PredictedCPU, MeasuredCPU   float64 // predicted and measured CPU time of all servers per operation, in microseconds
	PredictedRate, MeasuredRate float64 // predicted and measured operations per second, with all cores busy
}

// RelativeError returns the predicted throughput's deviation, as a fraction of the measured one.
func (c PredictionCheck) RelativeError() float64 { return c.PredictedRate/c.MeasuredRate - 1 }

// CompareWithSweep compares the model's predictions with the sweep's measurements, for each ensemble size and read
// percentage. The predicted rate is the one that keeps all cores busy, given the servers' modelled CPU time and the
// clients' measured CPU time per operation.
func CompareWithSweep(r *sweep.Report, target string) (all []PredictionCheck) {
	for _, percent := range r.ReadPercents() {
		c, err := FitCosts(r, target, min(percent, highestMixedReadPercent(r)))
		if err != nil {
			continue // too few ensemble sizes were measured at this read percentage
		}
		for i := range r.Sizes {
			size := &r.Sizes[i]
			s := size.SamplesOf(percent, target)
			if s == nil {
				continue
			}
			cpu := c.TotalCPU(size.Servers, float64(percent)/100)
			all = append(all, PredictionCheck{Servers: size.Servers, ReadPercent: percent, PredictedCPU: cpu, MeasuredCPU: s.Median.ServerCPU,
				PredictedRate: float64(r.Machine.Cores) * 1e6 / (cpu + s.Median.ClientCPU), MeasuredRate: s.Median.OpsPerSecond})
		}
	}
	return all
}

// highestMixedReadPercent returns the highest percentage of reads, below 100, that the sweep has measured.
func highestMixedReadPercent(r *sweep.Report) (percent int) {
	for _, p := range r.ReadPercents() {
		if p < 100 {
			percent = p
		}
	}
	return percent
}

// MedianError returns the median absolute relative error of the predicted throughputs.
func MedianError(all []PredictionCheck) float64 {
	var off []float64
	for _, c := range all {
		off = append(off, math.Abs(c.RelativeError()))
	}
	return report.Median(off)
}
