//go:build integration

package cli

import (
	"slices"
	"testing"
)

func TestHomoglyphs_OnlyAmbiguousNamesAreEscaped(t *testing.T) {
	for _, c := range []struct{ names, want []string }{
		{[]string{"a", "b"}, []string{"a", "b"}},
		{[]string{"сосна", "é", "한국어", "👩‍👩‍👧"}, []string{"сосна", "é", "한국어", "👩‍👩‍👧"}},
		{[]string{"paypal", "pаypal"}, []string{"paypal", `"p\u0430ypal"`}},
		{[]string{"a", "a ", "a\u200b", "a\u00a0"}, []string{"a", `"a "`, `"a\u200b"`, `"a\u00a0"`}},
		{[]string{"\u00e9", "e\u0301"}, []string{`"\u00e9"`, `"e\u0301"`}},
		{[]string{"a", "a\u034f", "a\u3164", "a\U000e0100"}, []string{"a", `"a\u034f"`, `"a\u3164"`, `"a\U000e0100"`}},
		{[]string{"a-b", "a\u2010b", "a\u2013b", "a\u2212b"}, []string{"a-b", `"a\u2010b"`, `"a\u2013b"`, `"a\u2212b"`}},
		{[]string{"no", "n\u0585"}, []string{"no", `"n\u0585"`}},
		{[]string{"a, b", "a", "b"}, []string{`"a, b"`, "a", "b"}},
		{[]string{"a\x07", `a\x07`}, []string{`"a\a"`, `"a\\x07"`}},
		{[]string{"a\u200e", "a"}, []string{"a\u200e", "a"}}, // no quoting needed: the printer escapes the direction mark on a terminal anyway
	} {
		if got := disambiguate(c.names); !slices.Equal(got, c.want) {
			t.Errorf("%q is shown as %q, want %q", c.names, got, c.want)
		}
	}
	if len([]rune(homoglyphs)) != len(latinLookalikes) {
		t.Errorf("the table has %d homoglyphs and %d ASCII counterparts, want equal numbers", len([]rune(homoglyphs)), len(latinLookalikes))
	}
}
