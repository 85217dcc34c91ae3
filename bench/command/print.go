package command

import (
	"io"
	"strings"

	"troupe/bench/report"
)

// printReport writes Markdown to a file or a pipe. A terminal gets the warnings, and then aligned tables.
func printReport(out io.Writer, warnings []string, writeMarkdown func(io.Writer) error) error {
	terminal, ok := report.AsTerminal(out)
	if !ok {
		return writeMarkdown(out)
	}
	var markdown strings.Builder
	if err := writeMarkdown(&markdown); err != nil {
		return err
	}
	return terminal.WriteReport(warnings, markdown.String())
}

// warningsOf says why results should not be relied on. failure is the error of their run, or nil.
func warningsOf(found results, failure error) (warnings []string) {
	if failure != nil {
		warnings = append(warnings, "The run has failed, or was interrupted. The cause follows its results.")
	}
	if r, ok := found.(interface{ Warnings() []string }); ok {
		warnings = append(warnings, r.Warnings()...)
	}
	return warnings
}
