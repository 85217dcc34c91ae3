package report

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"
	"golang.org/x/term"
)

// maxTerminalWidth keeps sentences readable on a wide terminal.
const maxTerminalWidth = 100

// Terminal lays text out for a person.
type Terminal struct {
	Out   io.Writer
	Width int
}

// AsTerminal returns false if w is a file or a pipe.
func AsTerminal(w io.Writer) (Terminal, bool) {
	file, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return Terminal{}, false
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil || width == 0 {
		width = maxTerminalWidth
	}
	return Terminal{Out: w, Width: min(width, maxTerminalWidth)}, true
}

// Write writes whole lines, and wraps those that are too long.
func (t Terminal) Write(lines []byte) (int, error) {
	var b strings.Builder
	for line := range strings.Lines(string(lines)) {
		if displaywidth.String(strings.TrimSuffix(line, "\n")) > t.Width {
			line = t.paragraph("", line)
		}
		b.WriteString(line)
	}
	if _, err := io.WriteString(t.Out, b.String()); err != nil {
		return 0, err
	}
	return len(lines), nil
}

// WriteReport writes the warnings, and then a document without repeating them.
func (t Terminal) WriteReport(warnings []string, d *Document) error {
	var b strings.Builder
	for _, warning := range warnings {
		b.WriteString(t.paragraph("Warning: ", warning) + "\n")
	}
	for _, part := range d.blocks {
		if part.isMarkdownOnly || slices.Contains(warnings, part.text) {
			continue
		}
		switch part.kind {
		case lineBlock:
			b.WriteString(t.paragraph("", part.text))
		case itemBlock:
			b.WriteString(t.paragraph("- ", part.text))
		case preformattedBlock:
			b.WriteString(part.text)
		case tableBlock:
			newTable(part.headings, part.rows).write(&b, t.Width)
		}
	}
	_, err := io.WriteString(t.Out, "\n"+strings.Trim(b.String(), "\n")+"\n") // the empty line sets it off from the progress
	return err
}

func (t Terminal) paragraph(label, text string) string {
	return label + strings.Join(wrap(text, t.Width-len(label)), "\n"+strings.Repeat(" ", len(label))) + "\n"
}

const spreadPattern = `\([\d.,]+ to [\d.,]+\)`

// unbreakable matches what stays on one line: a command to copy, a spread, a number with its unit, or a word.
var unbreakable = regexp.MustCompile(`troupe cli .*|` + spreadPattern + `|\S+ %\S*|\d+ \pL\S*|\S+`)

func wrap(text string, width int) (lines []string) {
	for _, word := range unbreakable.FindAllString(text, -1) {
		if last := len(lines) - 1; last >= 0 && displaywidth.String(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
