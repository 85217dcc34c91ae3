//go:build integration

package application

import (
	"io"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
)

func TestCopyOutput_CutsBetweenCharactersAndEscapesBidiControls(t *testing.T) {
	for offset := range 4 {
		long := strings.Repeat("x", offset) + strings.Repeat("😀", maxLineBytes)
		j := NewJournal(time.Now())
		require.NoError(t, j.CopyOutput(strings.NewReader(long+"\r\n\u202eשלום\u2069"), io.Discard))
		got := ""
		for _, entry := range j.Entries() {
			got += entry.Text
			if len(entry.Text) > maxLineBytes {
				t.Errorf("a line has %d bytes", len(entry.Text))
			}
		}
		if got != long+`\u202eשלום\u2069` {
			t.Errorf("with an offset of %d, the output is %q", offset, got)
		}
	}
}
