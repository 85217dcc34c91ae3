// Package serverlog sets up the log of a long-running command, and handles the signals that concern it.
package serverlog

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/term"

	"troupe/actors/config"
	"troupe/actors/telemetry/logfile"
	"troupe/actors/telemetry/logs"
	"troupe/cmd/troupe/cli"
)

// Log is the server's logger, with its destination.
type Log struct {
	zerolog.Logger
	file         *logfile.File // nil for the standard error
	terminal     io.Writer     // the standard error, if it is a terminal; else nil
	keeperNames  *keeperNames
	LevelControl *logs.Control
}

// Open opens the log: the file at path, or w if path is "". Lines are text on a terminal, and JSON
// objects elsewhere.
func Open(path string, w io.Writer, level zerolog.Level) (Log, error) {
	j := Log{Logger: zerolog.Nop()}
	var err error
	zerolog.TimeFieldFormat = "2006-01-02T15:04:05.000Z07:00"
	if path != "" {
		j.file, err = logfile.Open(path)
		if err != nil {
			return j, err
		}
		w = j.file
		zerolog.ErrorHandler = func(error) {} // logfile.File logs the number of lost lines itself
	} else if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		_, plain := os.LookupEnv("NO_COLOR")
		j.terminal = w
		w = zerolog.ConsoleWriter{Out: w, TimeFormat: time.StampMilli, NoColor: plain}
	}
	if j.terminal == nil { // zerolog.ConsoleWriter escapes such text itself
		w = plainLines{w}
	}
	j.keeperNames = &keeperNames{w: w}
	j.Logger, j.LevelControl = logs.New(j.keeperNames, level)
	j.Logger = j.With().Timestamp().Logger()
	return j, nil
}

// plainLines escapes control characters in log lines, so that text from clients cannot control a terminal.
type plainLines struct{ io.Writer }

// Write implements io.Writer.
func (w plainLines) Write(line []byte) (int, error) {
	if _, err := io.WriteString(w.Writer, cli.EscapeJSONForTerminal(string(line))); err != nil {
		return 0, err
	}
	return len(line), nil
}

// PrintWarnings prints configuration warnings as text.
func PrintWarnings(w io.Writer, warnings []config.Warning) {
	for _, warning := range warnings {
		fmt.Fprintf(w, "warning: %s\n", warning)
	}
}

// HidesWarnings reports whether the log goes to a terminal at a level above warn.
func (j *Log) HidesWarnings() bool {
	return j.terminal != nil && !j.LevelControl.Sample(zerolog.WarnLevel)
}

// SetConfigFormat makes later messages name settings as cfg's file does, which matters for a Keeper configuration.
func (j *Log) SetConfigFormat(cfg *config.Config) { j.keeperNames.setConfig(cfg) }

// TranslateConfigKeys rewords an error with ClickHouse Keeper's key names, if the server has a Keeper configuration.
func (j *Log) TranslateConfigKeys(err error) error {
	return TranslateConfigKeys(j.keeperNames.config(), err)
}
