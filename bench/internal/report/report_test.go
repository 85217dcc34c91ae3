package report

import (
	"bytes"
	"strings"
	"testing"
)

func TestMedian_HandlesOddEvenAndEmptyInput(t *testing.T) {
	for _, c := range []struct {
		want   float64
		values []float64
	}{{0, nil}, {3, []float64{3}}, {2, []float64{3, 1}}, {4, []float64{9, 1, 4}}, {3, []float64{9, 2, 4, 1}}} {
		if got := Median(c.values); got != c.want {
			t.Errorf("%v: got %v; want the median of the test case", c.values, got)
		}
	}
}

func TestMarkdown_WritesTables(t *testing.T) {
	var x Document
	x.Header("a", "b")
	x.Row(FormatRatio(0.5), FormatPercent(0.25))
	x.Row(FormatRatio(0), FormatPercent(0))
	var b bytes.Buffer
	if err := x.WriteMarkdown(&b); err != nil || b.String() != "| a | b |\n|---|---|\n| 0.50 | 25 % |\n| - | - |\n" {
		t.Errorf("%v:\n%s; want a Markdown table with two rows", err, &b)
	}
}

func TestHeader_DescribesTheMachineAndSurvivesJSON(t *testing.T) {
	h, err := NewHeader(t.Context(), "", t.TempDir(), false)
	if err != nil {
		t.Fatal(err)
	}
	h.Machine.RecordVersion("troupe", "Zookeeper version: 3.9.0-x, built on a day\nLatency")
	h.End()
	var b bytes.Buffer
	if err := WriteJSON(&b, h); err != nil {
		t.Fatal(err)
	}
	back, err := ReadJSON[Header](&b)
	if err != nil || back.Machine.ServerVersions["troupe"] != "3.9.0-x" || back.Machine.Cores < 1 || back.Seconds <= 0 {
		t.Errorf("got %+v, %v; want the machine, version and duration to survive JSON", back, err)
	}
	if s := back.Summary(""); !strings.Contains(s, "troupe version: 3.9.0-x.") {
		t.Errorf("got %v; want the server's version in the description", s)
	}
	if _, err := ReadJSON[Header](strings.NewReader("{")); err == nil {
		t.Error("ReadJSON accepted malformed JSON, want an error")
	}
}

func TestPercentile_ReturnsValueAtRank(t *testing.T) {
	for percent, want := range map[int]float64{0: 1, 49: 2, 50: 3, 99: 4, 100: 4} {
		if got := Percentile([]float64{4, 1, 3, 2}, percent); got != want {
			t.Errorf("%d %%: %v, want %v", percent, got, want)
		}
	}
	if got := Percentile(nil, 50); got != 0 {
		t.Errorf("Percentile of no values = %v, want 0", got)
	}
}
