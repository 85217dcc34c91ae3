package command

import (
	"io"

	"troupe/bench/internal/report"
)

// print writes JSON if that is asked for, and otherwise Markdown to a file or a pipe. A terminal gets the warnings, and
// then aligned tables.
func (out output) print(w io.Writer, found results, failure error) error {
	if out.printsJSON {
		return report.PrintJSON(w, failure == nil, found)
	}
	if terminal, ok := report.AsTerminal(w); ok {
		return terminal.WriteReport(warningsOf(found, failure), found.Document())
	}
	return found.Document().WriteMarkdown(w)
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
