package tracer

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"troupe/actors/telemetry/requesttrace"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// JSONPrinter returns an Options.Print that writes an object for each line.
func JSONPrinter(out io.Writer) func([]requesttrace.Line) error {
	w := bufio.NewWriter(out)
	return func(lines []requesttrace.Line) error {
		for i := range lines {
			if err := output.PrintJSON(w, &lines[i]); err != nil {
				return err
			}
		}
		return w.Flush()
	}
}

// maxColumnWidth keeps one long path from widening all later lines.
const maxColumnWidth = 48

// TextPrinter returns an Options.Print that writes a table. The header comes with the first lines, and columns only widen.
func TextPrinter(out io.Writer) func([]requesttrace.Line) error {
	w := bufio.NewWriter(out)
	rows := [][]string{{"TIME", "SERVER", "SESSION", "CLIENT", "OPERATION", "PATH", "RESULT", "LATENCY", "DETAIL"}}
	widths := make([]int, len(rows[0]))
	return func(lines []requesttrace.Line) error {
		if len(lines) == 0 {
			return nil
		}
		for i := range lines {
			rows = append(rows, cells(&lines[i]))
		}
		for _, row := range rows {
			for i, cell := range row {
				widths[i] = max(widths[i], min(len(cell), maxColumnWidth))
			}
		}
		var text []byte
		for _, row := range rows {
			text = text[:0]
			for i, cell := range row {
				text = fmt.Appendf(text, "%-*s  ", widths[i], cell)
			}
			fmt.Fprintf(w, "%s\n", bytes.TrimRight(text, " ")) // Flush reports an error
		}
		rows = nil
		return w.Flush()
	}
}

func cells(l *requesttrace.Line) []string {
	client, latency := l.Client, "-"
	if len(l.Users) > 0 {
		client = strings.Join(l.Users, ",") + "@" + client
	}
	if l.LatencyMillis != nil {
		latency = strconv.FormatFloat(*l.LatencyMillis, 'f', 2, 64) + "ms"
	}
	session := l.Session
	if session == requesttrace.NoSession {
		session = ""
	}
	return []string{l.Time.UTC().Format("15:04:05.000Z"), fmt.Sprint(l.Server), word(session), word(client), word(l.Op), word(l.Path),
		word(l.Result), latency, output.QuoteIfUnprintable(l.Detail)}
}

// word returns a text as one cell, so that a path or a user name cannot pose as further columns or lines.
func word(text string) string {
	if strings.ContainsAny(text, ` "`) {
		return strconv.Quote(text)
	}
	return cmp.Or(output.QuoteIfUnprintable(text), "-")
}
