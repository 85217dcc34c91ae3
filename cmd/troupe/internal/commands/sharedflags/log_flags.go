package sharedflags

import (
	"os"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"troupe/actors/telemetry/logs"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

const LevelVariable = "TROUPE_LOG_LEVEL"

// Log are a command's logging flags.
type Log struct{ Level string }

// Bind adds --log-level.
func (l *Log) Bind(cmd *cobra.Command) {
	cmd.Flags().StringVar(&l.Level, "log-level", "", "trace, debug, info, warn or error (default $"+LevelVariable+", or info)")
}

// ResolveLevel returns the log level from the command line or the environment.
func (l *Log) ResolveLevel() (zerolog.Level, error) {
	name, source := l.Level, "--log-level"
	if name == "" {
		name, source = os.Getenv(LevelVariable), LevelVariable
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
