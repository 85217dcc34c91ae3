package operator

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The logs of the commands, in the run's directory.
const (
	CommandLog = "operator.log"
	BackupLog  = "backup.log"
)

// OpenLog opens a log in the run's directory for appending.
func OpenLog(dir, name string) (*os.File, error) {
	return os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
}

// ErrCommandFailed is the error of a command that was killed, or has exited with a status other than 0.
var ErrCommandFailed = errors.New("the command has failed")

// LogCommand adds a command that has ended to CommandLog. It returns an ErrCommandFailed unless the status is 0.
func LogCommand(dir, host string, args []string, began time.Time, status int, stdout, stderr *bytes.Buffer) error {
	transcript := fmt.Sprintf("%s$ troupe %s: status %d after %.1f s\n%.1000s\n%.2000s", host, strings.Join(args, " "),
		status, time.Since(began).Seconds(), bytes.TrimSpace(stdout.Bytes()), stderr)
	log, err := OpenLog(dir, CommandLog)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(log, began.Format(time.RFC3339Nano), transcript)
	if err := errors.Join(err, log.Close()); err != nil {
		return err
	}
	if status != 0 {
		return fmt.Errorf("%w: %s", ErrCommandFailed, strings.TrimSpace(transcript))
	}
	return nil
}
