//go:build integration

package library

import (
	"strings"
	"testing"
)

func TestLock_FindsTwoHolders(t *testing.T) {
	for output, want := range map[string]bool{
		"held waiting":                   false,
		"held waiting told granted":      false,
		"held waiting told held":         false,
		"held waiting granted told":      true,
		"held waiting told held granted": true,
		"held waiting told granted held": true,
	} {
		var l Lock
		for line := range strings.FieldsSeq(output) {
			l.checkLine(line)
		}
		if got, err := l.State(); err != nil || got.TwoHolders != want {
			t.Errorf("%s: two holders = %t, %v; want %t", output, got.TwoHolders, err, want)
		}
	}
}
