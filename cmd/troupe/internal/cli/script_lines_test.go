package cli

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding/unicode"
)

func TestScriptLines_ReadsAScriptHoweverItWasSaved(t *testing.T) {
	want := []string{"create /a 백업😀", "set /a 'b\u00a0\ufffd'"}
	plain := strings.Join(want, "\n") + "\n"
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(plain, "\n", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		script string
		err    error
	}{
		"plain":             {script: plain},
		"byte order mark":   {script: "\ufeff" + plain},
		"two files, joined": {script: "\ufeff" + want[0] + "\n\ufeff" + want[1]},
		"UTF-16":            {script: wide},
		"CR":                {script: strings.ReplaceAll(plain, "\n", "\r")},
		"Ctrl-Z":            {script: strings.TrimSpace(plain) + "\x1a"},
		"Latin-1":           {script: plain + "set /a caf\xe9\nls /\n", err: errNotText},
		"UTF-16 appended":   {script: plain + "l\x00s\x00\n\x00", err: errNotText},
	} {
		var got []string
		var failure error
		for line, err := range scriptLines(iotest.OneByteReader(strings.NewReader(c.script))) {
			if failure = err; err == nil {
				got = append(got, line)
			}
		}
		if !slices.Equal(got, want) || !errors.Is(failure, c.err) {
			t.Errorf("%s: got %q, %v; want %q, %v", name, got, failure, want, c.err)
		}
	}
}
