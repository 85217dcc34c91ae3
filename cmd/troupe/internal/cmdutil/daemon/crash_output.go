package daemon

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
)

// StdoutFilePath returns the file, next to the log, that receives a background server's stdout and stderr. Go's runtime
// writes crash reports there.
func StdoutFilePath(logPath string) string { return strings.TrimSuffix(logPath, ".log") + ".out" }

// HasCrashOutput reports whether the last server with this log file crashed, which is when its .out file is not empty.
func HasCrashOutput(logPath string) bool {
	info, err := os.Stat(StdoutFilePath(logPath))
	return err == nil && info.Size() > 0
}

// ReadAndTruncateStdout returns the content of the .out file, and truncates it.
func ReadAndTruncateStdout(logPath string) (string, error) {
	f, err := os.OpenFile(StdoutFilePath(logPath), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil || len(b) == 0 {
		return "", err
	}
	return string(b), f.Truncate(0)
}
