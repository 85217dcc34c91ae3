package properties

import (
	"slices"
	"strings"
)

// Redact returns the text of a properties file with secrets replaced by "<hidden>". The first callback selects the
// values to hide, and the second the comment lines.
func Redact(t Text, secret func(key, value string) bool, secretComment func(string) bool) string {
	lines := naturalLines(t.Content) // split as the parser does, so that line numbers agree
	for i, line := range lines {
		if isComment(strings.TrimLeft(line, whitespace)) && secretComment(line) {
			lines[i] = "# <hidden>"
		}
	}
	for _, p := range slices.Backward(split(t.Content)) {
		if secret(p.Key, p.Value) {
			lines = slices.Replace(lines, p.Line-1, min(p.lastLine, len(lines)), p.Key+"=<hidden>")
		}
	}
	return strings.Join(lines, "\n")
}
