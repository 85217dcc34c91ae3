package history

import (
	"strings"
	"testing"
	"time"

	"github.com/clipperhouse/displaywidth"
)

// TestPrint_AlignsWideCharacters checks that columns stay aligned with double-width characters, such as Korean letters.
func TestPrint_AlignsWideCharacters(t *testing.T) {
	h := History{Path: "/", ReachesFirstTxn: true, FirstZxid: "0x1"}
	for _, path := range []string{"/a", "/앱", "/앱/두 단어"} {
		h.Changes = append(h.Changes, Change{Path: path, Result: "ok", Identity: []string{"digest:bob"}, Committed: true})
	}
	var out strings.Builder
	if err := h.Print(&out); err != nil {
		t.Fatal(err)
	}
	want := -1
	for line := range strings.Lines(out.String()) {
		before, _, found := strings.Cut(strings.Replace(line, "IDENTITY", "digest:bob", 1), "digest:bob")
		if at := displaywidth.String(before); !found || want >= 0 && at != want {
			t.Errorf("column = %d, want %d:\n%s", at, want, out.String())
		} else {
			want = at
		}
	}
}

// TestPrint_EmptyResultMentionsQueriedTimeRange checks that an empty result for a time range does not claim that the whole log
// has no match.
func TestPrint_EmptyResultMentionsQueriedTimeRange(t *testing.T) {
	for want, asked := range map[string]Query{"is about /a.": {Path: "/a"}, "is about /a in that time.": {Path: "/a", Since: time.Unix(1, 0)}} {
		h := newScan(asked).history
		var out strings.Builder
		if err := h.Print(&out); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("got %v, %s, want %q", err, out.String(), want)
		}
	}
}

// TestPrint_LongPathDoesNotWidenOtherRows checks that a very long path does not widen the other rows.
func TestPrint_LongPathDoesNotWidenOtherRows(t *testing.T) {
	h := History{Path: "/", ReachesFirstTxn: true, FirstZxid: "0x1", Changes: []Change{{Path: "/" + strings.Repeat("a", 100_000), Committed: true}}}
	for range 1000 {
		h.Changes = append(h.Changes, Change{Path: "/a", Committed: true})
	}
	var out strings.Builder
	if err := h.Print(&out); err != nil || out.Len() > 400_000 {
		t.Errorf("printed %d bytes, error %v; want at most 400,000", out.Len(), err)
	}
}
