package config

import (
	"fmt"
	"slices"
	"strings"

	"troupe/wire/properties"
)

// Warning reports a line that has no effect, or a surprising one. It omits the value, which may be secret.
type Warning struct {
	File   string
	Line   int // line number; 0 if the warning is not about a line
	Key    string
	Reason string
}

func (w Warning) String() string {
	return formatFileLine(w.File, w.Line) + ": " + properties.TruncateAndEscape(w.Key) + ": " + w.Reason
}

// Problem is a configuration error that prevents the start.
type Problem struct {
	File   string
	Line   int    // line number; 0 if there is no line, as for a missing key
	Key    string // as written in the file
	Value  string // the value; "" if it is missing, or should not be shown
	Reason string // what is wrong and what would be right
}

func (p Problem) String() string {
	key := properties.TruncateAndEscape(p.Key)
	if p.Value != "" {
		key += "=" + p.Value
	}
	return formatFileLine(p.File, p.Line) + ": " + key + ": " + p.Reason
}

// Problems is the error that Parse and Load return for a readable but invalid configuration. It lists all errors found.
type Problems []Problem

func (p Problems) Error() string {
	lines := make([]string, len(p))
	for i, problem := range p {
		lines[i] = problem.String()
	}
	return strings.Join(lines, "\n")
}

func formatFileLine(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// withoutRepeats removes the messages that repeat an earlier one.
func withoutRepeats[M comparable](messages []M) []M {
	seen := map[M]bool{}
	return slices.DeleteFunc(messages, func(m M) bool {
		again := seen[m]
		seen[m] = true
		return again
	})
}
