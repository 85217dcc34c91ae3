// Package serverlog sets up the log of a long-running command, and handles the signals that concern it.
package serverlog

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/term"

	"troupe/actors/config"
	"troupe/actors/telemetry/logfile"
	"troupe/actors/telemetry/logs"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// Log is the server's logger, with its destination.
type Log struct {
	zerolog.Logger
	file         *logfile.File // nil for the standard error
	terminal     io.Writer     // the standard error, if it is a terminal; else nil
	queue        *logs.Queue
	keeperNames  *keeperNames
	LevelControl *logs.Control
}

// Open opens the log: the file at path, or w if path is "". Lines are text on a terminal, and JSON
// objects elsewhere. Logging never waits for the destination, so the caller must call Flush before it exits.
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
	} else if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		_, plain := os.LookupEnv("NO_COLOR")
		j.terminal = w
		w = lineByLine{zerolog.ConsoleWriter{Out: w, TimeFormat: time.StampMilli, NoColor: plain}}
	}
	if j.terminal == nil { // zerolog.ConsoleWriter escapes such text itself
		w = plainLines{w}
	}
	j.queue = logs.NewQueue(w)
	j.keeperNames = &keeperNames{w: j.queue}
	j.Logger, j.LevelControl = logs.New(j.keeperNames, level)
	j.Logger = j.With().Timestamp().Logger()
	return j, nil
}

// flushTimeout keeps a destination that blocks from delaying an exit.
const flushTimeout = 2 * time.Second

// Flush waits until all lines are written, and reports false if the destination blocks.
func (j *Log) Flush() bool { return j.queue == nil || j.queue.Flush(flushTimeout) }

// lineByLine splits its input for a writer that takes one line at a time.
type lineByLine struct{ io.Writer }

// Write implements io.Writer.
func (w lineByLine) Write(lines []byte) (int, error) {
	for line := range bytes.Lines(lines) {
		if _, err := w.Writer.Write(line); err != nil {
			return 0, err
		}
	}
	return len(lines), nil
}

// plainLines escapes control characters in log lines, so that text from clients cannot control a terminal.
type plainLines struct{ io.Writer }

// Write implements io.Writer.
func (w plainLines) Write(line []byte) (int, error) {
	if _, err := io.WriteString(w.Writer, output.EscapeJSONForTerminal(string(line))); err != nil {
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
