//go:build integration

package sweep

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

// sweepOf returns a sweep of one size, whose runs are like the template, with the given rates.
func sweepOf(target string, voters int, template load.Sample, rates ...float64) *Report {
	runs := load.TargetSamples{Target: target}
	for _, template.OpsPerSecond = range rates {
		runs.Add(template)
	}
	row := load.WorkloadResults{Workload: load.MixedWorkload(100), Targets: []load.TargetSamples{runs}}
	return &Report{Sizes: []EnsembleSizeResult{{Servers: voters, Rows: []load.WorkloadResults{row}}}}
}

func combine(t *testing.T, sweeps ...*Report) (*Report, error) {
	var files []string
	for _, r := range sweeps {
		var b bytes.Buffer
		file := filepath.Join(t.TempDir(), "sweep.json")
		require.NoError(t, report.WriteJSON(&b, r))
		require.NoError(t, os.WriteFile(file, b.Bytes(), 0o600))
		files = append(files, file)
	}
	return ReadFiles(files...)
}

func TestWriteMarkdown_SaysWhatTheRunsSupport(t *testing.T) {
	faster := []float64{111, 120, 150}
	for name, c := range map[string]struct {
		run            load.Sample
		rates          []float64
		want, unwanted string
	}{
		"noisy":          {rates: []float64{57, 130, 164}, want: "100 % reads: a tie", unwanted: "highest with"},
		"ranges touch":   {rates: []float64{110, 130, 164}, want: "100 % reads: a tie", unwanted: "highest with"},
		"faster":         {rates: faster, want: "highest with 5 servers", unwanted: "was the limit"},
		"two runs":       {rates: faster[:2], want: "not ranked", unwanted: "highest with"},
		"bar":            {rates: faster, want: "1 server   " + strings.Repeat("█", 18) + "░░░░ 100 (90.0 to 110)", unwanted: "Errors"},
		"row":            {load.Sample{P99: 2000, BusiestCPU: 7}, faster, "| 5 servers | 2 | 120 (111 to 150) | none | 2.00 (2.00 to 2.00) | 7.00 (", "busy |"},
		"saturated CPUs": {load.Sample{CPUBusy: 0.95}, faster, "This machine was the limit in 1 of 2 results: its CPUs", "Other work"},
		"busy disk":      {load.Sample{DiskBusy: 0.95}, faster, "highest with 5 servers", "was the limit"},
		"busy machine":   {load.Sample{ForeignCPU: 0.5}, faster, "Other work", "was the limit"},
	} {
		r, err := combine(t, sweepOf(load.Troupe, 5, c.run, c.rates...), sweepOf(load.Troupe, 1, load.Sample{}, 90, 100, 110))
		require.NoError(t, err)
		var out strings.Builder
		require.NoError(t, r.Document().WriteMarkdown(&out))
		if !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), c.unwanted) {
			t.Errorf("%s: want %q and no %q in\n%s", name, c.want, c.unwanted, &out)
		}
	}
}

func connected(voters int) *Report {
	return sweepOf(load.ExternalTarget, voters, load.Sample{}, 1, 2, 3)
}

func TestWriteHTML_CombinesRunsOnRealMachines(t *testing.T) {
	three, five := connected(3), connected(5)
	three.Command = "troupe <three>"
	five.Machine.CPUModel = "<five>"
	r, err := combine(t, three, five)
	require.NoError(t, err)
	var page strings.Builder
	require.NoError(t, r.WriteHTML(&page))
	for _, want := range []string{"troupe &lt;three&gt;", "&lt;five&gt;", "<td>3 servers", "5 servers</text>", "by share of reads", "latency by"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(page.String(), "All servers share") {
		t.Error("the page says that running servers share this machine")
	}
}

func TestReadFiles_RefusesWhatIsNotComparable(t *testing.T) {
	otherLoad := connected(5)
	otherLoad.Settings.ValueBytes = 7
	for want, second := range map[string]*Report{
		"one file for each size": connected(3),
		"--value 7":              otherLoad,
		"without --connect":      sweepOf(load.Troupe, 5, load.Sample{}, 1),
		"invalid":                sweepOf(load.ExternalTarget, 5, load.Sample{}, -1),
		"bench sweep --json":     {},
	} {
		if _, err := combine(t, connected(3), second); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestWriteMarkdown_ClaimsNothingAboutServersThatItHasNotSeen(t *testing.T) {
	partial := connected(3)
	partial.Sizes[0].Named = 2
	r, err := combine(t, partial)
	require.NoError(t, err)
	var out strings.Builder
	require.NoError(t, r.Document().WriteMarkdown(&out))
	if got := out.String(); !strings.Contains(got, "| 2 of 3 servers | 1 |") || strings.Contains(got, "| 3 servers") || strings.Contains(got, "fsync") {
		t.Errorf("want two of three servers, and no word of fsync, in\n%s", got)
	}
}
