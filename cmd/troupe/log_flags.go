package main

import (
	"os"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"troupe/actors/telemetry/logs"
	"troupe/cmd/troupe/output"
)

const levelVariable = "TROUPE_LOG_LEVEL"

// logFlags are a command's logging flags.
type logFlags struct{ level string }

// bind adds --log-level.
func (l *logFlags) bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&l.level, "log-level", "", "trace, debug, info, warn or error (default $"+levelVariable+", or info)")
}

// resolveLevel returns the log level from the command line or the environment.
func (l *logFlags) resolveLevel() (zerolog.Level, error) {
	name, source := l.level, "--log-level"
	if name == "" {
		name, source = os.Getenv(levelVariable), levelVariable
	}
	if name == "" {
		return zerolog.InfoLevel, nil
	}
	level, err := logs.ParseLevel(name)
	if err != nil {
		return 0, output.Usagef("%s is %q; want trace, debug, info, warn or error", source, name)
	}
	return level, nil
}
