package model

import "troupe/bench/sweep"

// Report has the costs per operation that a sweep implies, and the estimates for larger ensembles.
type Report struct {
	Machine          Machine          `json:"machine"`
	Outstanding      int              `json:"outstanding"`
	MixedReadPercent int              `json:"mixedReadPercent"`
	WriteCosts       []OperationCosts `json:"writeCosts"` // of each target, without reads
	MixedCosts       []OperationCosts `json:"mixedCosts"` // of each target, at MixedReadPercent
	ByVoters         []Estimate       `json:"byVoters"`
	ByObservers      []Estimate       `json:"byObservers"`

	sweep *sweep.Report
}

// Estimate is the throughput of one ensemble, in operations per second.
type Estimate struct {
	Target          string     `json:"target"`
	Voters          int        `json:"voters"`
	Observers       int        `json:"observers"`
	Reads           float64    `json:"reads"`
	Mixed           float64    `json:"mixed"`
	Writes          float64    `json:"writes"`
	WritesLimitedBy Bottleneck `json:"writesLimitedBy"`
}

// NewReport fits the model to a sweep.
func NewReport(s *sweep.Report, m Machine, outstanding int) (r *Report, err error) {
	r = &Report{Machine: m, Outstanding: outstanding, MixedReadPercent: highestMixedReadPercent(s), sweep: s}
	if r.WriteCosts, err = fitAll(s, 0); err != nil {
		return nil, err
	}
	if r.MixedCosts, err = fitAll(s, r.MixedReadPercent); err != nil {
		return nil, err
	}
	for _, n := range VoterCounts {
		r.ByVoters = append(r.ByVoters, r.estimate(n, 0)...)
	}
	for _, n := range ObserverCounts {
		r.ByObservers = append(r.ByObservers, r.estimate(VotersInObserverEnsembles, n)...)
	}
	return r, nil
}

// Warnings returns those of the sweep.
func (r *Report) Warnings() []string { return r.sweep.Warnings() }

// estimate returns an Estimate for each target.
func (r *Report) estimate(voters, observers int) (all []Estimate) {
	withReads := func(percent int) Ensemble {
		return Ensemble{Voters: voters, Observers: observers, ReadFraction: float64(percent) / 100, Outstanding: r.Outstanding}
	}
	for i, costs := range r.WriteCosts {
		e := Estimate{Target: costs.Target, Voters: voters, Observers: observers}
		e.Reads, _ = costs.Predict(withReads(100), r.Machine)
		e.Mixed, _ = r.MixedCosts[i].Predict(withReads(r.MixedReadPercent), r.Machine)
		e.Writes, e.WritesLimitedBy = costs.Predict(withReads(0), r.Machine)
		all = append(all, e)
	}
	return all
}

// fitAll derives the per-operation costs of each benchmarked server at the given percentage of reads.
func fitAll(r *sweep.Report, percent int) (all []OperationCosts, err error) {
	for _, target := range r.Targets() {
		c, err := FitCosts(r, target, percent)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}
