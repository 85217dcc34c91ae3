package report

import (
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

func TestTerminal_FitsATableWithoutLosingANumber(t *testing.T) {
	var m Document
	m.Table([]string{"row", "target", "ops/s", "ratio", "CPU, µs/op", "notes"}, [][]string{
		{"get", "troupe", "1,200 (1,100 to 1,450)", "-", "7.5", ""},
		{"get", "apache", "9 (8 to 10)", "- / -", "-", ""},
	})
	for width, want := range map[int]string{47: `
row  target                   ops/s  CPU, µs/op
───  ──────  ──────────────────────  ──────────
get  troupe  1,200 (1,100 to 1,450)         7.5
get  apache             9 (8 to 10)           -
`, 46: `
row  target                   ops/s   CPU,
                                     µs/op
───  ──────  ──────────────────────  ─────
get  troupe  1,200 (1,100 to 1,450)    7.5
get  apache             9 (8 to 10)      -
`, 36: `
row  target             ops/s   CPU,
                               µs/op
───  ──────  ────────────────  ─────
get  troupe             1,200    7.5
             (1,100 to 1,450)
get  apache                 9      -
                    (8 to 10)
`, 35: `
row  target                   ops/s
───  ──────  ──────────────────────
get  troupe  1,200 (1,100 to 1,450)
get  apache             9 (8 to 10)

row  target  CPU, µs/op
───  ──────  ──────────
get  troupe         7.5
get  apache           -
`} {
		var out strings.Builder
		require.NoError(t, Terminal{Out: &out, Width: width}.WriteReport(nil, &m))
		if out.String() != want {
			t.Errorf("in %d columns, got%swant%s", width, &out, want)
		}
	}
}

func TestTerminal_MovesWarningsToTheTop(t *testing.T) {
	var m Document
	m.Preformatted("  a  ██\n")
	m.List("It is fastest with 90 % reads,\nby far.", "The machine was busy.")
	const want = "\nWarning: The machine was\n         busy.\n\n  a  ██\n\n- It is fastest with\n  90 % reads, by far.\n"
	var out strings.Builder
	require.NoError(t, Terminal{Out: &out, Width: 24}.WriteReport([]string{"The machine was busy."}, &m))
	if out.String() != want {
		t.Errorf("got%swant%s", &out, want)
	}
}

func TestTerminal_WrapsProgressButNoCommand(t *testing.T) {
	var out strings.Builder
	require.NoError(t, Progressf(Terminal{Out: &out, Width: 10}, "  1 s  2/s\nDelete it with: troupe cli deleteall /a"))
	if want := "  1 s  2/s\nDelete it\nwith:\ntroupe cli deleteall /a\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestTerminal_KeepsARepeatedHeadingWithItsNeighbor(t *testing.T) {
	var m Document
	m.Table([]string{"n", "ops", "was", "p99", "was"}, [][]string{{"1", "2 / 3", "4", "5", "6"}})
	const want = `
n    ops  was
─  ─────  ───
1  2 / 3    4

n  p99  was
─  ───  ───
1    5    6
`
	var out strings.Builder
	require.NoError(t, Terminal{Out: &out, Width: 22}.WriteReport(nil, &m))
	if out.String() != want {
		t.Errorf("got%swant%s", &out, want)
	}
}

func TestWriteReport_KeepsTheMetricOfAnEmptyColumn(t *testing.T) {
	var m Document
	m.Header("load", "ops/s: Troupe", "Apache", "ratio", "p99: Troupe", "Apache", "notes")
	m.Row("read", "-", "900", "-", "-", "1.5", "tie")
	const want = "\nload  ops/s: Apache  p99: Apache  notes\n"
	var out strings.Builder
	if err := (Terminal{Out: &out, Width: 100}).WriteReport(nil, &m); err != nil || !strings.HasPrefix(out.String(), want) {
		t.Errorf("got %s(%v), want the headings %s", &out, err, want)
	}
}

func TestTerminal_TakesNoTextForMarkdown(t *testing.T) {
	var d Document
	d.Line("| no table")
	d.Header("name", "n")
	d.Rowf("%s | %d", "a | b", 1)
	var out strings.Builder
	require.NoError(t, Terminal{Out: &out, Width: 100}.WriteReport(nil, &d))
	if want := "\n| no table\nname   n\n─────  ─\na | b  1\n"; out.String() != want {
		t.Errorf("got%swant%s", &out, want)
	}
}
