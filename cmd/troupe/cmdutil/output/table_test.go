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
