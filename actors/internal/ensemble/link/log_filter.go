package link

import (
	"regexp"
	"time"

	"troupe/actors/ensemble/quorumport"
)

// repeatFilter suppresses log lines that repeat the last one. Only one goroutine may use it.
type repeatFilter struct {
	lastMessage string
	loggedAt    time.Time
}

// parenthesized matches details in parentheses, which may vary while the rest of a message stays the same.
var parenthesized = regexp.MustCompile(`\([^()]*\)`)

// isNew reports whether a line with this text should be logged. It ignores text in parentheses.
func (f *repeatFilter) isNew(text string) bool {
	text = parenthesized.ReplaceAllString(text, "")
	if text == f.lastMessage && time.Since(f.loggedAt) < quorumport.RepeatAfter {
		return false
	}
	f.lastMessage = text
	f.loggedAt = time.Now()
	return true
}

func (f *repeatFilter) reset() { f.lastMessage = "" }
