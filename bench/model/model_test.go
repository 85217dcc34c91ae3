package model

import (
	"bytes"
	"math"
	"strings"
	"testing"
	"time"

	"troupe/bench/load"
	"troupe/bench/report"
	"troupe/bench/sweep"
)

// truth holds the per-operation costs from which the tests generate synthetic benchmark results.
var truth = OperationCosts{Target: load.Troupe, ReadCPU: 10, LeaderWriteCPU: 40, LeaderCPUPerFollower: 8, FollowerWriteCPU: 20, ForwardingCPU: 15,
	ReadBytes: 1200, WriteBytes: 1300, PeerBytes: 1500}

// syntheticSweep returns a synthetic sweep on two cores that follows the costs exactly, with 5 us of client CPU time per
// operation.
func syntheticSweep(c OperationCosts, sizes ...int) *sweep.Report {
	r := &sweep.Report{Header: report.Header{Machine: report.Machine{Cores: 2}}}
	for _, n := range sizes {
		size := sweep.EnsembleSizeResult{Servers: n}
		for _, percent := range []int{0, 50, 100} {
			w, others := 1-float64(percent)/100, float64(n-1)
			m := load.Sample{ServerCPU: c.TotalCPU(n, 1-w), ClientCPU: 5, NetworkBytesPerOp: w*(c.WriteBytes+c.PeerBytes*others) + (1-w)*c.ReadBytes}
			m.OpsPerSecond = 2e6 / (m.ServerCPU + 5)
			if n > 1 {
				m.LeaderCPU = w*(c.LeaderWriteCPU+c.LeaderCPUPerFollower*others) + (1-w)/float64(n)*c.ReadCPU
			}
			size.Rows = append(size.Rows,
				load.WorkloadResults{Workload: load.MixedWorkload(percent), Targets: []load.TargetSamples{{Target: c.Target, Median: m}}})
		}
		r.Sizes = append(r.Sizes, size)
	}
	return r
}

func near(a, b float64) bool { return math.Abs(a-b) <= 1e-6*math.Max(math.Abs(a), math.Abs(b)) }

func TestFit_RecoversPerOperationCosts(t *testing.T) {
	r := syntheticSweep(truth, 1, 3, 5, 7)
	c, err := FitCosts(r, load.Troupe, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, pair := range [][2]float64{{c.ReadCPU, truth.ReadCPU}, {c.LeaderWriteCPU, truth.LeaderWriteCPU},
		{c.LeaderCPUPerFollower, truth.LeaderCPUPerFollower}, {c.FollowerWriteCPU, truth.FollowerWriteCPU},
		{c.ForwardingCPU, truth.ForwardingCPU}, {c.ReadBytes, truth.ReadBytes}, {c.WriteBytes, truth.WriteBytes}, {c.PeerBytes, truth.PeerBytes}} {
		if !near(pair[0], pair[1]) {
			t.Errorf("got %+v, not %+v; want the fit to recover the true costs", c, truth)
		}
	}
	if half, err := FitCosts(r, load.Troupe, 50); err != nil || !near(half.LeaderWriteCPU, truth.LeaderWriteCPU) ||
		!near(half.FollowerWriteCPU, truth.FollowerWriteCPU) || !near(half.PeerBytes, truth.PeerBytes) {
		t.Errorf("Fit at 50 percent reads = %+v, %v; want the costs that generated the sweep", half, err)
	}
	all := CompareWithSweep(r, load.Troupe)
	if len(all) != 12 || MedianError(all) > 1e-6 {
		t.Errorf("got %+v; want 12 predictions without error", all)
	}
	all[3].PredictedRate *= 2
	if !near(all[3].RelativeError(), 1) {
		t.Errorf("RelativeError() = %v, want 1", all[3].RelativeError())
	}
}

func TestFit_RefusesIncompleteBenchmarkResults(t *testing.T) {
	for name, r := range map[string]*sweep.Report{"one size": syntheticSweep(truth, 3), "no leader": syntheticSweep(truth, 1, 3),
		"no ensemble": syntheticSweep(truth, 1)} {
		if name == "no leader" {
			r.Sizes[1].Rows[0].Targets[0].Median.LeaderCPU = 0
		}
		if c, err := FitCosts(r, load.Troupe, 0); err == nil {
			t.Errorf("%s: got %+v; want an error", name, c)
		}
	}
	if _, err := FitCosts(syntheticSweep(truth, 1, 3), load.Apache, 0); err == nil {
		t.Error("Fit succeeded for a target that was not measured, want an error")
	}
}

func TestLinearFit_NeverReturnsNegativeSlopeOrIntercept(t *testing.T) {
	for name, l := range map[string]line{"falling": {[]float64{1, 2}, []float64{4, 2}},
		"from below 0": {[]float64{1, 2}, []float64{1, 4}}, "one point": {[]float64{1}, []float64{7}}} {
		if at0, slope := l.fit(); at0 < 0 || slope < 0 || at0+slope == 0 {
			t.Errorf("%s: got %v, %v; want a non-negative, non-zero line", name, at0, slope)
		}
	}
}

func TestPredict_FindsEachBottleneck(t *testing.T) {
	fast := Machine{Cores: 2, BytesPerSecond: 1e12}
	for name, x := range map[string]struct {
		e    Ensemble
		m    Machine
		rate float64
		by   Bottleneck
	}{
		"a server alone":        {Ensemble{Voters: 1, Outstanding: 1e6}, fast, 2e6 / 40, LeaderBound},
		"writes":                {Ensemble{Voters: 3, Outstanding: 1e6}, fast, 2e6 / 56, LeaderBound},
		"observers weigh alike": {Ensemble{Voters: 3, Observers: 10, Outstanding: 1e6}, fast, 2e6 / (40 + 8*12), LeaderBound},
		"reads":                 {Ensemble{Voters: 5, ReadFraction: 1, Outstanding: 1}, fast, 5 * 2e6 / 10, LeaderBound},
		"network":               {Ensemble{Voters: 3, Outstanding: 1e6}, Machine{Cores: 2, BytesPerSecond: 1e6}, 1e6 / (1300.0/3 + 3000), NetworkBound},
		"few outstanding":       {Ensemble{Voters: 3, Outstanding: 4}, Machine{2, 1e12, time.Millisecond, time.Millisecond / 2}, 4 / 2e-3, LatencyBound},
		"alone, a sync":         {Ensemble{Voters: 1, Outstanding: 4}, Machine{2, 1e12, time.Millisecond, time.Second}, 4 / 1e-3, LatencyBound},
	} {
		if rate, by := truth.Predict(x.e, x.m); !near(rate, x.rate) || by != x.by {
			t.Errorf("%s: %v by %s, want %v by %s", name, rate, by, x.rate, x.by)
		}
	}
	heavy := truth
	heavy.FollowerWriteCPU = 500
	if rate, by := heavy.Predict(Ensemble{Voters: 3, Outstanding: 1e6}, fast); by != FollowerBound || !near(rate, 2e6/505) {
		t.Errorf("with costly followers, Predict = %v, %s; want 2e6/505, FollowerBound", rate, by)
	}
}

func TestWriteMarkdown_IncludesZooKeeperPaperResults(t *testing.T) {
	r := syntheticSweep(truth, 1, 3, 5)
	var b bytes.Buffer
	fitted, err := NewReport(r, Machine{Cores: 2, BytesPerSecond: 125e6, FsyncTime: time.Millisecond}, 2000)
	if err == nil {
		err = fitted.Document().WriteMarkdown(&b)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"| 13 |", "| 460000 | 8000 |", "| 100 |", "off by 0 %", "| write, the leader, us | 40.0 |"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("no %q in\n%s", want, &b)
		}
	}
}

func TestCompareWithQuota_PredictsFromTheBusiestServer(t *testing.T) {
	limited := syntheticSweep(truth, 3)
	limited.Settings.CPUQuota = 0.2
	all, err := CompareWithQuota(syntheticSweep(truth, 1, 3, 5), limited, load.Troupe)
	if err != nil || len(all) != 3 || !near(all[0].PredictedRate, 0.2e6/56) || !near(all[2].PredictedRate, 3*0.2e6/10) {
		t.Errorf("got %+v, %v; want writes bound by the leader's 56 µs, and reads by three quotas", all, err)
	}
}
