package load

import (
	"cmp"
	"slices"
	"strings"

	"troupe/bench/internal/report"
)

// Report holds the results of a load benchmark.
type Report struct {
	report.Header
	Settings  Settings          `json:"settings"`
	Ensemble  Ensemble          `json:"ensemble,omitzero"`
	Errors    int64             `json:"errors"` // on external servers, including the warm-up
	Rows      []WorkloadResults `json:"rows"`
	Footprint *Footprint        `json:"footprint,omitempty"`
}

// Settings are the options that affect the results.
type Settings struct {
	Servers                   int     `json:"servers"` // number of servers per target
	Rounds                    int     `json:"rounds"`
	Seconds                   float64 `json:"seconds"`
	WarmupSeconds             float64 `json:"leadSeconds"`
	InitialWarmupSeconds      float64 `json:"warmSeconds"`
	AutoWarmup                bool    `json:"autoWarm,omitempty"`
	ValueBytes                int     `json:"valueBytes"`
	Keys                      int     `json:"keys"`
	ZipfExponent              float64 `json:"skew"`                   // Zipf exponent of the key distribution; 0 is uniform
	Rate                      float64 `json:"rate"`                   // requests per second in an open loop; 0 is a closed loop
	BurstSeconds              float64 `json:"burstSeconds,omitempty"` // interval between bursts; 0 for a steady load
	CPUs                      float64 `json:"processors,omitempty"`   // CPUs that a target's servers share; 0 is all
	ClickHouseProductionScale float64 `json:"scale,omitempty"`        // scale of the ClickHouseProduction workload
	JVMHeap                   string  `json:"heap"`
	GOMAXPROCS                int     `json:"procs"` // cores that a troupe server uses; 0 is all
	TLS                       bool    `json:"tls,omitempty"`
	QuorumTLS                 bool    `json:"quorumTLS,omitempty"`
	CPUQuota                  float64 `json:"quota,omitempty"`           // CPUs of each server; 0 is no limit
	RoundTripMillis           float64 `json:"roundTripMillis,omitempty"` // added between the servers
	ClientsOn                 string  `json:"clientsOn,omitempty"`       // see Options.ClientsOn
	External                  bool    `json:"connect,omitempty"`         // the servers ran already, so their configuration is unknown
	BatchesWrites             bool    `json:"batchesWrites,omitempty"`   // see external.overfillsLog
	ForceSync                 string  `json:"forceSync,omitempty"`       // the line of Options.ExtraConfig that sets forceSync
}

func settings(o *Options) Settings {
	s := Settings{
		Servers: o.Servers, Rounds: o.Rounds, JVMHeap: o.JVMHeap, GOMAXPROCS: o.GOMAXPROCS, CPUs: o.CPUs, TLS: o.TLS,
		Seconds: o.Duration.Seconds(), WarmupSeconds: o.Warmup.Seconds(), InitialWarmupSeconds: o.InitialWarmup.Seconds(),
		AutoWarmup: o.AutoWarmup, ValueBytes: o.ValueBytes, Keys: o.Keys, ZipfExponent: o.ZipfExponent, Rate: o.Rate, BurstSeconds: o.BurstInterval.Seconds(),
		ClickHouseProductionScale: o.ClickHouseProductionScale, RoundTripMillis: report.Millis(o.RoundTrip), ClientsOn: o.ClientsOn,
		QuorumTLS: o.QuorumRSABits > 0, CPUQuota: o.CPUQuota,
	}
	if o.ExternalServers != "" {
		s.External = true
		s.GOMAXPROCS = 0
		return s
	}
	for _, line := range o.ExtraConfig {
		if key, _, _ := strings.Cut(line, "="); strings.Contains(key, "forceSync") {
			s.ForceSync = line
		}
	}
	return s
}

// WorkloadResults holds the results of one workload at one concurrency, for every target.
type WorkloadResults struct {
	Workload    Workload        `json:"workload"`
	Concurrency Concurrency     `json:"shape"`
	Targets     []TargetSamples `json:"targets"`
}

// TargetSamples holds the repeated runs of one workload on one target. Each field of Median is the median of that field over
// all samples.
type TargetSamples struct {
	Target  string   `json:"target"`
	Samples []Sample `json:"samples"`
	Median  Sample   `json:"median"`
	MinRate float64  `json:"minRate"`
	MaxRate float64  `json:"maxRate"`

	ClientOn      string  `json:"clientOn,omitempty"`    // for a lone client of an ensemble: "leader" or "follower"
	WarmupSeconds float64 `json:"warmSeconds,omitempty"` // duration of the automatic warm-up with this row's load
	Drifts        bool    `json:"drifts,omitempty"`      // the cost per operation had not levelled off
}

// Add adds runs, and updates the statistics.
func (s *TargetSamples) Add(samples ...Sample) {
	s.Samples = append(s.Samples, samples...)
	s.summarize()
}

// Spread summarizes one metric of the runs.
func (s *TargetSamples) Spread(metric func(*Sample) float64) report.Spread {
	return report.SpreadOf(report.Collect(s.Samples, metric))
}

// Errors returns the number of errors in all runs.
func (s *TargetSamples) Errors() (n int64) {
	for i := range s.Samples {
		n += s.Samples[i].Errors
	}
	return n
}

func (s *TargetSamples) summarize() {
	of := func(field func(*Sample) float64) float64 { return report.Median(report.Collect(s.Samples, field)) }
	s.Median = Sample{
		Seconds:      of(func(s *Sample) float64 { return s.Seconds }),
		Ops:          uint64(of(func(s *Sample) float64 { return float64(s.Ops) })),
		Errors:       int64(of(func(s *Sample) float64 { return float64(s.Errors) })),
		OpsPerSecond: of(func(s *Sample) float64 { return s.OpsPerSecond }),
		P50:          of(func(s *Sample) float64 { return s.P50 }), P90: of(func(s *Sample) float64 { return s.P90 }),
		P99:  of(func(s *Sample) float64 { return s.P99 }),
		P999: of(func(s *Sample) float64 { return s.P999 }), Max: of(func(s *Sample) float64 { return s.Max }),
		ReadP99:           of(func(s *Sample) float64 { return s.ReadP99 }),
		WriteP99:          of(func(s *Sample) float64 { return s.WriteP99 }),
		ServerCPU:         of(func(s *Sample) float64 { return s.ServerCPU }),
		LeaderCPU:         of(func(s *Sample) float64 { return s.LeaderCPU }),
		BusiestCPU:        of(func(s *Sample) float64 { return s.BusiestCPU }),
		CPUBusy:           of(func(s *Sample) float64 { return s.CPUBusy }),
		ForeignCPU:        of(func(s *Sample) float64 { return s.ForeignCPU }),
		DiskBusy:          of(func(s *Sample) float64 { return s.DiskBusy }),
		CompilerCPU:       of(func(s *Sample) float64 { return s.CompilerCPU }),
		NetworkBytesPerOp: of(func(s *Sample) float64 { return s.NetworkBytesPerOp }),
		DiskFlushesPerOp:  of(func(s *Sample) float64 { return s.DiskFlushesPerOp }),
		DiskBytesPerOp:    of(func(s *Sample) float64 { return s.DiskBytesPerOp }),
		ClientCPU:         of(func(s *Sample) float64 { return s.ClientCPU }),
		ClientCores:       of(func(s *Sample) float64 { return s.ClientCores }),
	}
	s.Drifts = s.Drifts || drifts(s.Samples)
	byRate := func(a, b Sample) int { return cmp.Compare(a.OpsPerSecond, b.OpsPerSecond) }
	s.MinRate, s.MaxRate = slices.MinFunc(s.Samples, byRate).OpsPerSecond, slices.MaxFunc(s.Samples, byRate).OpsPerSecond
}

// SamplesOf returns the row's runs against the named target, or nil if there are none.
func (r *WorkloadResults) SamplesOf(target string) *TargetSamples {
	for i := range r.Targets {
		if r.Targets[i].Target == target {
			return &r.Targets[i]
		}
	}
	return nil
}

// FastestZooKeeper returns the target with which Troupe is compared in this row: Apache, unless ApacheNetty was faster.
func (r *WorkloadResults) FastestZooKeeper() string {
	nio := r.SamplesOf(Apache)
	netty := r.SamplesOf(ApacheNetty)
	if netty == nil {
		return Apache
	}
	if nio == nil || netty.Median.OpsPerSecond > nio.Median.OpsPerSecond {
		return ApacheNetty
	}
	return Apache
}

// ThroughputRatio is the median rate of one target divided by that of another; 0 if either was not measured.
func (r *WorkloadResults) ThroughputRatio(numerator, denominator string) float64 {
	a, b := r.SamplesOf(numerator), r.SamplesOf(denominator)
	if a == nil || b == nil || b.Median.OpsPerSecond == 0 {
		return 0
	}
	return a.Median.OpsPerSecond / b.Median.OpsPerSecond
}

// ratioSpread returns the lowest and the highest ratio of two targets' rates within a round; 0 if either was not measured.
func (r *WorkloadResults) ratioSpread(numerator, denominator string) (lowest, highest float64) {
	ratios := r.RatiosByRound(numerator, denominator)
	if len(ratios) == 0 {
		return 0, 0
	}
	return slices.Min(ratios), slices.Max(ratios)
}

// RatiosByRound returns the ratio of two targets' rates in each round; nil if either was not measured.
func (r *WorkloadResults) RatiosByRound(numerator, denominator string) (ratios []float64) {
	a, b := r.SamplesOf(numerator), r.SamplesOf(denominator)
	if a == nil || b == nil {
		return nil
	}
	for round := range min(len(a.Samples), len(b.Samples)) {
		if rate := b.Samples[round].OpsPerSecond; rate > 0 {
			ratios = append(ratios, a.Samples[round].OpsPerSecond/rate)
		}
	}
	return ratios
}
