package wrapped

import (
	"fmt"
	"os"
	"time"
)

// Notes prints messages on standard error without blocking: a full pipe must not delay a signal to a command.
type Notes struct {
	prefix string
	lines  chan note
}

// note is a line to print, or else a request to confirm that the earlier lines are printed.
type note struct {
	line    string
	printed chan struct{}
}

// StartNotes returns Notes that begin each message with a prefix.
func StartNotes(prefix string) *Notes {
	n := &Notes{prefix: prefix, lines: make(chan note, 64)}
	go func() {
		for next := range n.lines {
			if next.printed != nil {
				close(next.printed)
			} else {
				fmt.Fprintln(os.Stderr, next.line)
			}
		}
	}()
	return n
}

// Printf prints one line, or drops it if nobody reads standard error.
func (n *Notes) Printf(format string, args ...any) {
	select {
	case n.lines <- note{line: n.prefix + ": " + fmt.Sprintf(format, args...)}:
	default:
	}
}

// Flush waits for a moment until the messages are printed.
func (n *Notes) Flush() {
	printed := make(chan struct{})
	go func() { n.lines <- note{printed: printed} }()
	select {
	case <-printed:
	case <-time.After(3 * time.Second):
	}
}
