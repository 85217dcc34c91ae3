package report

import (
	"strings"

	"troupe/actors/sys/shellword"
)

// ShellCommand joins words to a command that a shell splits into the same words.
func ShellCommand(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shellword.Quote(word)
	}
	return strings.Join(quoted, " ")
}
