//go:build integration

package diagnosecmd

import (
	"strings"
	"testing"

	"github.com/clipperhouse/displaywidth"

	"troupe/actors/admission"
)

func TestTop_FitsTheTerminalWithoutCuttingNumbers(t *testing.T) {
	r := topResult{
		Clients: []admission.ClientUsage{{Client: "sasl:" + strings.Repeat("보고서", 20), Cost: 1234567, Requests: 7654321,
			Memory: 300 << 20, Watches: 987654, Weight: 1}},
		Paths: []admission.PathUsage{{Path: strings.Repeat("/deep", 30), Requests: 424242}}}
	for _, width := range []int{50, 80, 120} {
		view := string((&topCommand{sort: "memory"}).render(r, width))
		for line := range strings.Lines(view) {
			if displaywidth.String(line) > width {
				t.Errorf("at %d columns, this line is too long: %s", width, line)
			}
		}
		for _, want := range []string{"sasl:보고서", "1234567", "300 MiB", "424242"} {
			if !strings.Contains(view, want) {
				t.Errorf("at %d columns, %s is missing:\n%s", width, want, view)
			}
		}
	}
}

func TestTop_PipedOutputHasEveryColumn(t *testing.T) {
	r := topResult{Clients: []admission.ClientUsage{{Client: "a", Weight: 4, Errors: 8}}}
	view := string((&topCommand{sort: "cost"}).render(r, 0))
	for _, want := range []string{"MEMORY ERRORS/S NOTES", "B 8 weight 4"} {
		if !strings.Contains(strings.Join(strings.Fields(view), " "), want) {
			t.Errorf("%q is missing:\n%s", want, view)
		}
	}
}
