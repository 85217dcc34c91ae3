package serverlog

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"

	"github.com/rs/zerolog"

	"troupe/cmd/troupe/internal/cmdutil/daemon"
)

// HandleSignals handles SIGHUP and SIGQUIT until the returned function is called.
func (j *Log) HandleSignals() (end func()) {
	signal.Ignore(syscall.SIGPIPE) // the log's reader may end first, as in 'troupe server 2>&1 | tee'
	asked, over := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(asked, syscall.SIGHUP, syscall.SIGQUIT)
	go func() {
		for {
			select {
			case <-over:
				return
			case sig := <-asked:
				if sig == syscall.SIGHUP {
					j.reopen()
				} else {
					j.logGoroutines()
				}
			}
		}
	}()
	return func() { signal.Stop(asked); close(over) }
}

// reopen opens a new log file, after logrotate has renamed the old one.
func (j *Log) reopen() {
	if j.file == nil {
		j.Info().Str("code", "log_not_reopened").Msg("SIGHUP: there is no log file to reopen, because the server logs to standard error")
		return
	}
	if err := j.file.Reopen(); err != nil {
		j.Error().Str("code", "log_reopen_failed").Err(err).Msg("cannot reopen the log file; the server still writes to the old one")
		return
	}
	j.Info().Str("code", "log_reopened").Msg("SIGHUP: reopened the log file")
}

// ReopenOn reopens the log file, if there is one, whenever the channel says that it may have been deleted.
func (j *Log) ReopenOn(ctx context.Context, deleted <-chan struct{}) {
	for j.file != nil {
		select {
		case <-ctx.Done():
			return
		case <-deleted:
		}
		if err := j.file.Reopen(); err != nil {
			j.Error().Str("code", "log_reopen_failed").Err(err).Msg("cannot reopen the log file; the server still writes to the old one")
		}
	}
}

// maxStackBytes limits the size of a goroutine dump.
const maxStackBytes = 64 << 20

// logGoroutines logs the stacks of all goroutines, as a JVM prints those of its threads on SIGQUIT.
func (j *Log) logGoroutines() {
	stacks := make([]byte, 1<<20)
	for {
		n := runtime.Stack(stacks, true)
		if n < len(stacks) || len(stacks) >= maxStackBytes {
			stacks = stacks[:n]
			break
		}
		stacks = make([]byte, 2*len(stacks))
	}
	if j.terminal != nil {
		fmt.Fprintf(j.terminal, "%s\n", stacks)
		return
	}
	j.logParagraphs(string(stacks), "SIGQUIT: a goroutine")
}

// logParagraphs logs Go runtime output, one event per paragraph, regardless of the log level.
func (j *Log) logParagraphs(text, message string) {
	keepsUp := true
	for part := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		j.Logger.Log().Str(zerolog.LevelFieldName, "info").Str("code", "runtime_output").Str("text", part).Msg(message)
		keepsUp = keepsUp && j.Flush() // the text may be larger than the queue
	}
}

// LogCrashOutput moves a previous server's stdout and stderr into the log: a crash report, or GODEBUG output.
func (j *Log) LogCrashOutput(logPath string) {
	if logPath == "" {
		return
	}
	text, err := daemon.ReadAndTruncateStdout(logPath)
	if err != nil {
		j.Warn().Str("code", "previous_output_unreadable").Err(err).Msg("cannot copy the stdout and stderr output of the previous server process into the log")
	}
	text = strings.TrimSpace(text)
	if text != "" {
		j.Error().Str("code", "previous_output_found").Str("file", daemon.StdoutFilePath(logPath)).
			Msg("the previous server process wrote to stdout or stderr, probably because it crashed")
		j.logParagraphs(text, "output of a server")
	}
}
