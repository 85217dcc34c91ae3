package monitor

import (
	"os"
	"strings"
	"testing"
)

// TestMetricTable_HasAllZooKeeperMetrics: the table has every metric of Apache ZooKeeper 3.9.6, with the same name, kind and label.
func TestMetricTable_HasAllZooKeeperMetrics(t *testing.T) {
	data, err := os.ReadFile("testdata/apache-metrics.tsv")
	if err != nil {
		t.Fatal(err)
	}
	ours := map[string]Metric{}
	for _, m := range allMetrics {
		if _, twice := ours[m.Name]; twice {
			t.Errorf("%s is in the table twice", m.Name)
		}
		if m.Help == "" || strings.HasSuffix(m.Help, ".") {
			t.Errorf("help of %s = %q, want a text without a final period", m.Name, m.Help)
		}
		ours[m.Name] = m
	}
	n := 0
	for line := range strings.Lines(string(data)) {
		f := strings.Split(strings.TrimRight(line, "\n"), "\t")
		if f[0] == "name" {
			continue
		}
		n++
		want := map[string]Kind{"gauge": Gauge, "counter": Counter, "summary": Summary}[f[1]]
		if f[3] == "0.5 0.9 0.99" {
			want = QuantileSummary
		}
		m, there := ours[f[0]]
		if !there || m.Kind != want || m.LabelName != f[2] {
			t.Errorf("%s: %+v, want kind %d and key %q", f[0], m, want, f[2])
		}
	}
	if n < 140 {
		t.Errorf("only %d metrics were compared, want at least 140", n)
	}
}
