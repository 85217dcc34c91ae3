package output

import (
	"fmt"
	"io"

	"github.com/rs/zerolog"
)

// Pluralize returns a number followed by the singular or the plural.
func Pluralize[N int | int64](n N, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// ProblemLog returns a logger that prints only warnings and errors, as text, for commands that have other output.
func ProblemLog(w io.Writer) zerolog.Logger {
	return zerolog.New(zerolog.ConsoleWriter{Out: w, NoColor: true, PartsExclude: []string{zerolog.TimestampFieldName}}).Level(zerolog.WarnLevel)
}

// Notef prints a note on one line. The arguments may come from a server or its clients.
func Notef(errs io.Writer, format string, args ...any) {
	fmt.Fprintln(errs, "note:", EscapeForTerminal(fmt.Sprintf(format, args...)))
}

// Warnf is like Notef, for a warning.
func Warnf(errs io.Writer, format string, args ...any) {
	fmt.Fprintln(errs, "warning:", EscapeForTerminal(fmt.Sprintf(format, args...)))
}
