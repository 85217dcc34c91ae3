package quorumport

import (
	"errors"
	"net"
	"strings"
	"sync"
	"time"
)

// RepeatAfter is how long an identical log line is suppressed.
const RepeatAfter = time.Minute

// LogFilter suppresses repeated log lines, and is safe for concurrent use. It also allows at most maxLines different
// lines per RepeatAfter.
type LogFilter struct {
	mu         sync.Mutex
	lastLogged map[string]time.Time // when a text was last logged
}

const maxLines = 32

// IsNew reports whether a line with this text should be logged.
func (f *LogFilter) IsNew(text string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	if at, ok := f.lastLogged[text]; ok && now.Sub(at) < RepeatAfter {
		return false
	}
	if f.lastLogged == nil || len(f.lastLogged) >= maxLines {
		kept := make(map[string]time.Time)
		for text, at := range f.lastLogged {
			if now.Sub(at) < RepeatAfter {
				kept[text] = at
			}
		}
		f.lastLogged = kept
		if len(kept) >= maxLines {
			return false
		}
	}
	f.lastLogged[text] = now
	return true
}

// Reset forgets which lines were logged.
func (f *LogFilter) Reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastLogged = nil
}

// ErrorWithoutPorts returns an error's text without the connection's ports, which differ each time.
func ErrorWithoutPorts(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op + " " + strings.TrimPrefix(op.Err.Error(), op.Op+": ") // a system call's error names the operation again
	}
	return err.Error()
}
