//go:build integration

package load

import "testing"

func runsCosting(micros ...float64) (runs []Sample) {
	for _, cpu := range micros {
		runs = append(runs, Sample{ServerCPU: cpu})
	}
	return runs
}

func TestWarmup_EndsOnlyWhenTheCostIsLevel(t *testing.T) {
	compiling := runsCosting(100, 100, 100, 100, 100, 100)
	compiling[5].CompilerCPU = 20
	for name, c := range map[string]struct {
		steps []Sample
		want  bool
	}{
		"too short":       {runsCosting(100, 100, 100), false},
		"falling":         {runsCosting(5400, 4000, 3100, 2400, 1900, 1600), false},
		"falling slowly":  {runsCosting(100, 98, 96, 94, 92, 90, 88, 86, 84, 82, 80, 78), false},
		"level and noisy": {runsCosting(5400, 2000, 1500, 1700, 1650, 1550), true},
		"still compiling": {compiling, false},
	} {
		if got := hasLevelledOff(c.steps); got != c.want {
			t.Errorf("%s: levelled off = %v, want %v", name, got, c.want)
		}
	}
}

func TestDrifts_TellsATrendFromNoise(t *testing.T) {
	for _, c := range []struct {
		runs []Sample
		want bool
	}{
		{runsCosting(5400, 4000, 3000, 2000, 1600), true},
		{runsCosting(100, 105, 120, 130, 140), true},
		{runsCosting(130, 100, 125, 95, 120), false},
		{[]Sample{{OpsPerSecond: 300}, {OpsPerSecond: 400}, {OpsPerSecond: 500}}, true},
	} {
		if got := drifts(c.runs); got != c.want {
			t.Errorf("drifts(%v) = %v, want %v", costs(c.runs), got, c.want)
		}
	}
}
