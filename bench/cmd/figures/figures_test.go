package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

const (
	repository = "../../.."
	published  = results(repository + "/" + resultsDir)
)

func TestPages_MatchThePublishedResults(t *testing.T) {
	files, err := generate(repository, published)
	require.NoError(t, err)
	for name, want := range files {
		if filepath.Ext(name) == ".svg" && runtime.GOARCH != "amd64" {
			continue // fused multiply-adds may move a point by a pixel
		}
		if got, err := os.ReadFile(filepath.Join(repository, name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s differs from the results (%v): go run ./bench/cmd/figures", name, err)
		}
	}
}

func TestPublishedResults_NameTheirCommitAndHaveATable(t *testing.T) {
	files, err := filepath.Glob(published.file("*"))
	if len(files) == 0 {
		t.Fatalf("there are no results (%v)", err)
	}
	commit := regexp.MustCompile(`^[0-9a-f]{8}`)
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".json")
		if _, err := selectParts([]string{name}); err != nil {
			t.Errorf("no table uses %s: delete it", file)
		}
		if h, err := read[report.Header](published, name); err != nil || !commit.MatchString(h.Machine.Revision) {
			t.Errorf("%s names no commit (%v): measure in a checkout", file, err)
		}
	}
}

func TestGenerate_KeepsOnlyTheMethodWithoutResults(t *testing.T) {
	files, err := generate(repository, results(t.TempDir()))
	require.NoError(t, err)
	page, _, _ := strings.Cut(string(files[performancePage]), "\n## Benchmark an ensemble") // the commands have a table of their own
	if strings.Contains(page, "\n|") || strings.Count(page+string(files[methodsPage])+string(files[resultsPage]), "No result is published") != len(parts) {
		t.Errorf("got this page, want a command in place of every table:\n%s", page)
	}
}

func TestSplitByTLS_GivesEachTableItsTargets(t *testing.T) {
	var row load.WorkloadResults
	for i, name := range []string{load.Troupe, load.Apache, load.ApacheNetty, load.TroupeTLS, load.ApacheTLS} {
		row.Targets = append(row.Targets, load.TargetSamples{Target: name})
		row.Targets[i].Add(load.Sample{OpsPerSecond: float64(100 * (i + 1))})
	}
	text, err := json.Marshal(load.Report{Rows: []load.WorkloadResults{row}})
	require.NoError(t, err)
	plaintext, withTLS, err := splitByTLS(text)
	require.NoError(t, err)
	for _, c := range []struct {
		file           []byte
		heading, rates string
	}{
		{file: plaintext, heading: "| plaintext |", rates: "| 100 / 300 |"},
		{file: withTLS, heading: "| TLS for clients and between servers |", rates: "| 400 / 500 |"},
	} {
		r, err := report.ReadJSON[load.Report](bytes.NewReader(c.file))
		require.NoError(t, err)
		var b report.Document
		writeThroughput(&b, r)
		if table := b.Markdown(); !strings.Contains(table, c.heading) || !strings.Contains(table, c.rates) {
			t.Errorf("got this table, want %q and %q in it:\n%s", c.heading, c.rates, table)
		}
	}
}

func TestPages_NameEachReleaseAndMachine(t *testing.T) {
	mixed := results(t.TempDir())
	for name, release := range map[string]string{"throughput": "1.0.0", "failover": "2.0.0", "footprint": "1.0.0"} {
		r, err := read[map[string]any](published, name)
		require.NoError(t, err)
		machine := (*r)["machine"].(map[string]any)
		machine["version"] = release
		machine["processor"] = "CPU " + release
		text, err := json.Marshal(r)
		require.NoError(t, err)
		require.NoError(t, writeFile(mixed.file(name), text))
	}
	var b report.Document
	require.NoError(t, writeSummary(&b, mixed, ""))
	require.NoError(t, writeMachine(&b, mixed, ""))
	for _, want := range []string{"Troupe 1.0.0 or 2.0.0 and ZooKeeper", "a lone writer", "(CPU 1.0.0) for throughput and footprint", "(CPU 2.0.0) for failover"} {
		if !strings.Contains(b.Markdown(), want) {
			t.Errorf("got this text, want %q in it:\n%s", want, b.Markdown())
		}
	}
}
