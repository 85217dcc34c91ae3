package chaos

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// textWriter writes the parts of a document. Its Flush returns the first error.
type textWriter struct{ *bufio.Writer }

// writeText writes report.txt. The verdict is also its last line, where scripts read it.
func (d *Document) writeText(w io.Writer) error {
	t := textWriter{bufio.NewWriter(w)}
	verdict := d.outcome().verdict()
	fmt.Fprintf(t, "%s.\n", verdict)
	t.header(d.Header)
	err := d.LeftOut.write(t)
	t.failures(d.failures())
	t.results(d)
	t.table(d.faults)
	if d.application != nil {
		fmt.Fprintf(t, "\n%s:\n", logTitle)
		for _, entry := range d.application.logWith(d.events) {
			fmt.Fprintf(t, "%11s  %-14s  %s\n", timestamp(entry.At), entry.Kind, entry.Text)
		}
	}
	fmt.Fprintf(t, "\n%s.\n", verdict)
	return errors.Join(err, t.Flush())
}

// writeForTerminal omits what the progress lines have shown, and puts the failures at the end, where the user looks.
func (d *Document) writeForTerminal(w io.Writer) error {
	t := textWriter{bufio.NewWriter(w)}
	t.results(d)
	t.failures(d.failures())
	t.header(d.Header)
	return t.Flush()
}

func (t textWriter) header(h *Header) {
	fmt.Fprintf(t, "\nVersion: %s\nTo repeat the run: %s\n", h.versions(), h.Repeat)
}

func (t textWriter) results(d *Document) {
	fmt.Fprintf(t, "\n%s\n", d.summary)
	t.table(d.outages)
	for _, note := range d.notes {
		fmt.Fprintln(t, note)
	}
	if d.application != nil {
		fmt.Fprintln(t, strings.Join(d.application.notes(), "\n"))
	}
	t.table(d.growth)
	sentenceWidth, nameWidth := 0, 0
	for _, c := range d.checks {
		sentenceWidth = max(sentenceWidth, len(c.Sentence))
		nameWidth = max(nameWidth, len(c.Name))
	}
	fmt.Fprintln(t)
	for _, c := range d.checks { // scripts look for the name, two spaces and the result
		fmt.Fprintf(t, "%-*s  %*s  %s\n", sentenceWidth, c.Sentence, nameWidth, c.Name, c.Result)
	}
}

func (t textWriter) failures(all []failure) {
	for _, f := range all {
		fmt.Fprintf(t, "\nViolated: %s\n%s\n%s\n", f.guarantee, f.fault, f.finding)
		for _, evidence := range f.evidence {
			t.table(evidence)
		}
		if f.details != "" {
			fmt.Fprintf(t, "\nDetails:\n%s\n", f.details)
		}
	}
}

func (t textWriter) table(content table) {
	if len(content.rows) == 0 {
		return
	}
	fmt.Fprintf(t, "\n%s:\n", content.title)
	columns := tabwriter.NewWriter(t, 0, 0, 2, ' ', 0)
	for _, row := range append([][]string{content.headings}, content.rows...) {
		fmt.Fprintf(columns, "  %s\n", strings.Join(row, "\t"))
	}
	_ = columns.Flush() // t keeps the error
}
