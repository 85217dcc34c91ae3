package tree

import (
	"maps"
	"time"
)

// A znode is logged at most once in warningInterval for each severity, and at most maxWarnings lines are written in it.
const (
	warningInterval = time.Hour
	maxWarnings     = 100
)

type limitWarning struct {
	path     string
	exceeded bool // the znode is beyond the limit, and not just near it
}

// warningLimiter has the time at which each warning about one limit was logged.
type warningLimiter map[limitWarning]time.Time

// allow reports whether a warning may be logged now, and counts it if so.
func (l warningLimiter) allow(w limitWarning) bool {
	now := time.Now()
	maps.DeleteFunc(l, func(_ limitWarning, at time.Time) bool { return now.Sub(at) > warningInterval })
	if _, logged := l[w]; logged || len(l) >= maxWarnings {
		return false
	}
	l[w] = now
	return true
}

// pathForLog truncates a very long path.
func pathForLog(path string) string {
	const maxPathBytes = 1000
	return path[:min(len(path), maxPathBytes)]
}
