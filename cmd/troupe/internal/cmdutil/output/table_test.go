package output

import (
	"strings"
	"testing"
)

func TestTable_AlignsWideAndEmptyCellsAndChangesNoText(t *testing.T) {
	table := Table{{"Name", "N", "NOTE"}}
	table.Add("보고서", 7, "")
	table.Add("a  b", "", "100 %s")
	table.Add("", 1234, "x")
	const want = "Name    N     NOTE\n보고서  7\na  b          100 %s\n        1234  x\n"
	var got strings.Builder
	if err := table.Print(&got); err != nil || got.String() != want {
		t.Errorf("got\n%s(%v), want\n%s", &got, err, want)
	}
}

func TestTable_AlignsCharactersOfSeveralCodePoints(t *testing.T) {
	const decomposedHangul, heartEmoji = "\u1112\u1161\u11ab", "\u2764\ufe0f" // each takes two columns
	table := Table{{"abc", "N"}, {decomposedHangul, "1"}, {heartEmoji, "2"}}
	const want = "abc  N\n" + decomposedHangul + "   1\n" + heartEmoji + "   2\n"
	var got strings.Builder
	if err := table.Print(&got); err != nil || got.String() != want {
		t.Errorf("got\n%s(%v), want\n%s", &got, err, want)
	}
}
