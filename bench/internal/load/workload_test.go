//go:build integration

package load

import "testing"

func TestParseWorkload_AcceptsOnlyKnownNames(t *testing.T) {
	for text, want := range map[string]Workload{"get": Get, "delete": Delete, "getChildren": GetChildren, "multi": Multi,
		"mixed": Mixed, "mixed:0": MixedWorkload(0), "mixed:090": Mixed, "mixed:100": MixedWorkload(100)} {
		if got, err := ParseWorkload(text); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want the workload of the test case", text, got, err)
		}
	}
	for _, text := range []string{"", "put", "mixed:", "mixed:101", "mixed:-1", "mixed:x", "get:50", ":50"} {
		if got, err := ParseWorkload(text); err == nil {
			t.Errorf("%q: got %q; want an error", text, got)
		}
	}
	if got := MixedWorkload(25).String(); got != "mixed (25 % reads)" {
		t.Errorf("got %v; want the read percentage in the name", got)
	}
}
