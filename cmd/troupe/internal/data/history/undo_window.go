package history

import (
	"cmp"
	"fmt"
	"time"

	"troupe/actors/data/checkpoint"
	"troupe/wire/schema"
)

// undoWindow measures the records since a server's last checkpoint. A trimmed log can be replayed only from there, so the
// next checkpoint ends the undo of every earlier deletion.
type undoWindow struct {
	maxRecords  int // the number of records that triggers a checkpoint
	records     int
	backlog     checkpoint.Backlog
	firstMillis int64
}

func newUndoWindow(snapCount int) *undoWindow {
	return &undoWindow{maxRecords: min(cmp.Or(snapCount, checkpoint.MaxRecords), checkpoint.MaxRecords)}
}

func (w *undoWindow) add(r *schema.Record) {
	w.records++
	w.backlog.Add(r)
	w.firstMillis = cmp.Or(w.firstMillis, r.Time)
}

// describe says for how long the log can undo a deletion.
func (w *undoWindow) describe(logIsComplete bool, now time.Time) string {
	const advice = "A printed plan keeps the data."
	if logIsComplete {
		return fmt.Sprintf("This log can undo the deletion until the log exceeds 128 MiB and is trimmed. From then on, an undo reaches back "+
			"only to the last checkpoint, and a busy server writes one every %d transactions or %d MiB. %s",
			w.maxRecords, checkpoint.MaxBytes>>20, advice)
	}
	estimate := ""
	used := max(float64(w.records)/float64(w.maxRecords), float64(w.backlog.Bytes())/checkpoint.MaxBytes)
	if elapsed := now.Sub(time.UnixMilli(w.firstMillis)); w.firstMillis > 0 && elapsed > 0 {
		estimate = ", which is " + roughly(elapsed.Seconds()*(1-used)/used) + " at the recent rate"
	}
	return fmt.Sprintf("This log can undo the deletion only until the server's next checkpoint: for at most %d more transactions or %d MiB%s. %s",
		max(w.maxRecords-w.records, 0), w.remainingBytes()>>20, estimate, advice)
}

// remainingBytes returns how many more bytes of such requests make a checkpoint due, at the latest.
func (w *undoWindow) remainingBytes() int64 {
	counted, logged := w.backlog.Bytes(), w.backlog.LoggedBytes()
	if counted == logged {
		return max(checkpoint.MaxBytes-counted, 0)
	}
	return max(checkpoint.MaxLoggedBytes-logged, 0) // large values are being overwritten
}

func roughly(seconds float64) string {
	const minute, hour, day = 60, 3600, 86400
	switch {
	case seconds < 2:
		return "a moment"
	case seconds < 2*minute:
		return fmt.Sprintf("about %.0f seconds", seconds)
	case seconds < 2*hour:
		return fmt.Sprintf("about %.0f minutes", seconds/minute)
	case seconds < 2*day:
		return fmt.Sprintf("about %.0f hours", seconds/hour)
	}
	return "days"
}
