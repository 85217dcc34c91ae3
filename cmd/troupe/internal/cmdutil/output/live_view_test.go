package output

import (
	"io"
	"strings"
	"testing"
)

func TestTop_QuitsAtQ(t *testing.T) {
	rest := strings.NewReader("unread")
	awaitQuitKey(io.MultiReader(strings.NewReader("x"), strings.NewReader("q"), rest))
	if rest.Len() == 0 {
		t.Error("q did not end the reading of keys")
	}
}
