package chart

import (
	"encoding/xml"
	"math"
	"slices"
	"strings"
	"testing"
)

type svg struct {
	Texts []string `xml:"text"`
	Dots  []struct {
		X int `xml:"cx,attr"`
		Y int `xml:"cy,attr"`
	} `xml:"circle"`
}

func render(t *testing.T, c Chart) (parsed svg) {
	t.Helper()
	var out strings.Builder
	if err := c.Render(&out); err != nil {
		t.Fatal(err)
	}
	if err := xml.Unmarshal([]byte(out.String()), &parsed); err != nil {
		t.Fatalf("%v in %s", err, &out)
	}
	return parsed
}

func TestRender_LabelsAxesSpansAndLegend(t *testing.T) {
	got := render(t, Chart{
		Title:  "title",
		X:      Axis{Label: "time, s", Max: 60},
		Y:      Axis{Label: "writes"},
		Series: []Series{{Name: "server 1", Points: []Point{{X: 1, Y: 20000}}}, {Name: "server 1"}},
		Spans:  []Span{{From: 3, To: 9, Label: "kill", Name: "fault"}},
	}).Texts
	for _, want := range []string{"title", "time, s", "60", "writes", "20,000", "server 1", "kill", "fault"} {
		if i := slices.Index(got, want); i < 0 || slices.Contains(got[i+1:], want) {
			t.Errorf("got texts %q, want %q once", got, want)
		}
	}
}

func TestRender_LogAxisSpacesDecadesEvenly(t *testing.T) {
	points := []Point{{X: 1, Y: 0.03}, {X: 2, Y: 0.3}, {X: 3, Y: 0}, {X: 4, Y: 3}}
	dots := render(t, Chart{Y: Axis{Log: true}, Series: []Series{{Markers: true, Points: points}}}).Dots
	if len(dots) != 3 {
		t.Fatalf("got %d dots, want the 3 positive values", len(dots))
	}
	lower := dots[0].Y - dots[1].Y
	upper := dots[1].Y - dots[2].Y
	if lower < 50 || math.Abs(float64(lower-upper)) > 1 {
		t.Errorf("got decades of %d and %d pixels, want equal ones", lower, upper)
	}
}

func TestRender_KeepsOddValuesInsideThePlot(t *testing.T) {
	for _, axis := range []Axis{{}, {Log: true}, {Max: 0.5}, {Ticks: []Tick{{1, "one"}}}} {
		for _, v := range []float64{0, -1, 1, 1e-9, 1e15, math.NaN(), math.Inf(1)} {
			for _, dot := range render(t, Chart{X: axis, Y: axis, Series: []Series{{Points: []Point{{X: v, Y: v}}}}}).Dots {
				if dot.X < leftMargin || dot.X > defaultWidth-rightMargin || dot.Y < topMargin || dot.Y > defaultHeight-bottomMargin {
					t.Errorf("axis %+v, value %v: got a dot at %v, want it inside the plot", axis, v, dot)
				}
			}
		}
	}
}

func TestWritePage_TextStaysText(t *testing.T) {
	const text = `"></text></title><script>`
	axis := Axis{Label: text, Ticks: []Tick{{1, text}}}
	c := Chart{Title: text, X: axis, Y: axis, Series: []Series{{Name: text}}, Spans: []Span{{Label: text}}}
	var out strings.Builder
	if err := WritePage(&out, text, "", Figure(c), Table([]string{text}, [][]string{{text}})); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(out.String(), "&lt;script&gt;"); got != 11 || strings.Contains(out.String(), "<script") {
		t.Errorf("got the text escaped %d times, want 11 and no script: %s", got, &out)
	}
}
