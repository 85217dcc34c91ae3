package load

import (
	"cmp"
	"slices"

	"troupe/bench/report"
)

// Report holds the results of a load benchmark.
type Report struct {
	report.Header
	Settings  Settings   `json:"settings"`
	Rows      []Row      `json:"rows"`
	Footprint *Footprint `json:"footprint,omitempty"`
}

// Settings are the options that affect the results.
type Settings struct {
	Servers              int     `json:"servers"` // number of servers per target
	Rounds               int     `json:"rounds"`
	Seconds              float64 `json:"seconds"`
	WarmupSeconds        float64 `json:"leadSeconds"`
	InitialWarmupSeconds float64 `json:"warmSeconds"`
	ValueBytes           int     `json:"valueBytes"`
	Keys                 int     `json:"keys"`
	ZipfExponent         float64 `json:"skew"`                   // Zipf exponent of the key distribution; 0 is uniform
	Rate                 float64 `json:"rate"`                   // requests per second in an open loop; 0 is a closed loop
	BurstSeconds         float64 `json:"burstSeconds,omitempty"` // interval between bursts; 0 for a steady load
	CPUs                 float64 `json:"processors,omitempty"`   // CPUs that a target's servers share; 0 is all
	ProductionScale      float64 `json:"scale,omitempty"`        // scale of the ClickHouseProduction workload
	JVMHeap              string  `json:"heap"`
	Procs                int     `json:"procs"` // cores that a troupe server uses; 0 is all
	TLS                  bool    `json:"tls,omitempty"`
}

func settings(o *Options) Settings {
	return Settings{Servers: o.Servers, ZipfExponent: o.ZipfExponent, Rate: o.Rate, Rounds: o.Rounds, Seconds: o.Duration.Seconds(), WarmupSeconds: o.Warmup.Seconds(),
		InitialWarmupSeconds: o.InitialWarmup.Seconds(), ValueBytes: o.ValueBytes, Keys: o.Keys, JVMHeap: o.JVMHeap, Procs: o.GOMAXPROCS, TLS: o.TLS,
		BurstSeconds: o.BurstInterval.Seconds(), CPUs: o.CPUs, ProductionScale: o.ProductionScale}
}

// Row holds the results of one workload at one concurrency, for every target.
type Row struct {
	Workload    Workload    `json:"workload"`
	Concurrency Concurrency `json:"shape"`
	Targets     []Series    `json:"targets"`
}

// Series holds the repeated runs of one workload on one target. Each field of Median is the median of that field over
// all samples.
type Series struct {
	Target  string   `json:"target"`
	Samples []Sample `json:"samples"`
	Median  Sample   `json:"median"`
	MinRate float64  `json:"minRate"`
	MaxRate float64  `json:"maxRate"`
}

func (s *Series) summarize() {
	of := func(field func(*Sample) float64) float64 { return report.Median(report.Collect(s.Samples, field)) }
	s.Median = Sample{
		Seconds: of(func(s *Sample) float64 { return s.Seconds }),
		Ops:     uint64(of(func(s *Sample) float64 { return float64(s.Ops) })),
		Rate:    of(func(s *Sample) float64 { return s.Rate }),
		P50:     of(func(s *Sample) float64 { return s.P50 }), P90: of(func(s *Sample) float64 { return s.P90 }), P99: of(func(s *Sample) float64 { return s.P99 }),
		P999: of(func(s *Sample) float64 { return s.P999 }), Max: of(func(s *Sample) float64 { return s.Max }),
		ServerCPU:   of(func(s *Sample) float64 { return s.ServerCPU }),
		LeaderCPU:   of(func(s *Sample) float64 { return s.LeaderCPU }),
		WireBytes:   of(func(s *Sample) float64 { return s.WireBytes }),
		Flushes:     of(func(s *Sample) float64 { return s.Flushes }),
		ClientCPU:   of(func(s *Sample) float64 { return s.ClientCPU }),
		ClientCores: of(func(s *Sample) float64 { return s.ClientCores }),
	}
	byRate := func(a, b Sample) int { return cmp.Compare(a.Rate, b.Rate) }
	s.MinRate, s.MaxRate = slices.MinFunc(s.Samples, byRate).Rate, slices.MaxFunc(s.Samples, byRate).Rate
}

// Series returns the row's runs against the named target, or nil if there are none.
func (r *Row) Series(target string) *Series {
	for i := range r.Targets {
		if r.Targets[i].Target == target {
			return &r.Targets[i]
		}
	}
	return nil
}

// Ratio is the median rate of one target divided by that of another; 0 if either was not measured.
func (r *Row) Ratio(of, to string) float64 {
	a, b := r.Series(of), r.Series(to)
	if a == nil || b == nil || b.Median.Rate == 0 {
		return 0
	}
	return a.Median.Rate / b.Median.Rate
}
