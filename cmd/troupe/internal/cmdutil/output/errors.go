package output

import (
	"errors"
	"fmt"
	"io"
	"strings"
)

// ErrFailed means that a command failed, and that the reason has been printed: the
// program only has to exit with status 1.
var ErrFailed = errors.New("command failed")

// PrintError prints an error, and prefixes each line that is not indented with the name of the binary.
func PrintError(w io.Writer, err error) {
	for line := range strings.Lines(err.Error()) {
		if !strings.HasPrefix(line, "  ") {
			line = "troupe: " + line
		}
		fmt.Fprintln(w, strings.TrimRight(line, "\n"))
	}
}

// ExitError is the error of a command that has to exit with a particular status.
type ExitError struct {
	Status int
	Err    error // what to print; nil for nothing
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit status %d", e.Status)
	}
	return e.Err.Error()
}
