package recipecmd

import (
	"bytes"
	"errors"
	"time"
)

const (
	// promptUndos is the number of changes in a row that are undone without a pause.
	promptUndos = 2
	// firstUndoPause grows fourfold with each further change in a row, up to maxUndoPause.
	firstUndoPause = 8 * time.Second
	maxUndoPause   = time.Hour
	// stableAfter is how long the file must stay as it was written for the next change to begin a new row.
	stableAfter = time.Minute
)

// errContested reports that a change of the file is not undone yet.
var errContested = errors.New("another program keeps changing the file")

// drift detects changes that other programs make to the file, and paces their undoing. Each undo reloads the service, so
// a program that insists on its own content would otherwise cause a reload at every recheck.
type drift struct {
	known   bool
	content []byte    // what the file had when it was last current
	since   time.Time // when the file became current

	detected bool // a change has been detected, and is not undone yet
	inARow   int
	pause    time.Duration
	undoAt   time.Time
}

// setCurrent records that the file has the content that it should have.
func (d *drift) setCurrent(content []byte, now time.Time) {
	if !d.known || d.detected || !bytes.Equal(d.content, content) {
		d.since = now
	}
	d.known = true
	d.content = content
	d.detected = false
}

// observe compares the file with its last current content, and schedules the undo of a change.
func (d *drift) observe(exists bool, content []byte, now time.Time) {
	unchanged := exists && bytes.Equal(content, d.content)
	if !d.known || unchanged {
		d.detected = false
		return
	}
	if d.detected {
		return
	}
	d.detected = true
	if now.Sub(d.since) >= stableAfter {
		d.inARow = 0
	}
	d.inARow++
	if d.inARow <= promptUndos {
		d.pause = 0
	} else {
		d.pause = min(max(4*d.pause, firstUndoPause), maxUndoPause)
	}
	d.undoAt = now.Add(d.pause)
}

// delays reports whether writing a content has to wait. A new content never does.
func (d *drift) delays(content []byte, now time.Time) bool {
	return d.detected && bytes.Equal(content, d.content) && now.Before(d.undoAt)
}
