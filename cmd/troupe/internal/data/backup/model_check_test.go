//go:build integration

package backup

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"troupe/actors/config"
)

// The invariants of the model test.
var (
	errWrongCoverage = errors.New("a moment that is reported as covered does not restore to the writes acknowledged by then")
	errMixedTimeline = errors.New("a timeline has files of two ensembles, or of an unrelated one")
	errWrongTimeline = errors.New("a restore has chosen another history than the one that was meant")
	errSplitHistory  = errors.New("an ensemble has left a timeline that it could continue")
	errNeedlessGap   = errors.New("a timeline has a gap that some writer could have filled")
	errTooManyLogs   = errors.New("logs are not merged")
	errTooManyBytes  = errors.New("the location holds too much that the backup does not need")
	errNotCurrent    = errors.New("backups do not succeed although all faults have ended")
)

func (w *world) violate(invariant error, format string, args ...any) {
	if w.violation == nil {
		w.violation = fmt.Errorf("at %s: %w: %s", time.Now().Format(time.TimeOnly), invariant, fmt.Sprintf(format, args...))
	}
}

// checkSuccess checks the result of a backup that has begun at the given time.
func (w *world) checkSuccess(e *modelEnsemble, began time.Time, done *Result) {
	w.mu.Lock()
	defer w.mu.Unlock()
	needed := e.history[max(e.acknowledgedBy(done.Time)-1, 0)].record.Zxid
	if done.Time.Before(began.Truncate(time.Millisecond)) || done.Time.After(time.Now().Add(time.Second)) || done.Zxid < Zxid(needed) {
		w.violate(errWrongCoverage, "a backup of %s that began at %v reports %v at zxid %v, which needs zxid %v", e.id, began, done.Time, done.Zxid, needed)
	}
	if e.timeline != 0 && e.timeline != done.Timeline && !w.gapsAllowed {
		w.violate(errSplitHistory, "%s (%s) went from timeline %d to %d", e.name, e.id, e.timeline, done.Timeline)
	}
	e.timeline = done.Timeline
	e.firstZxid = cmp.Or(e.firstZxid, done.Zxid)
	if done.Time.After(e.lastSuccess) {
		e.lastSuccess = done.Time
	}
}

// ownerOf returns the ensemble whose files a timeline lists, or nil if they are all lost.
func (w *world) ownerOf(l timeline) (owner *modelEnsemble) {
	prefix := ""
	if l.number > 1 {
		prefix = timelineDir(l.number) + "/"
	}
	for name := range l.m.fileNames() {
		o, exists := w.objects[prefix+name]
		if !exists {
			continue
		}
		if owner != nil && owner != o.uploader || o.uploader.name == "unrelated" {
			w.violate(errMixedTimeline, "timeline %d has %s from %s", l.number, name, o.uploader.id)
		}
		owner = o.uploader
	}
	return owner
}

// check checks the invariants that always hold.
func (w *world) check() {
	w.scanDirectory()
	store := w.store()
	all, err := store.timelines()
	if err != nil {
		w.violate(errWrongCoverage, "%v", err)
	}
	all = withData(all)
	for _, l := range all {
		if owner := w.ownerOf(l); owner != nil && w.violation == nil {
			w.checkTimeline(l, owner)
		}
	}
	if len(all) == 0 {
		return
	}
	if chosen, err := store.selectTimeline(nil); err == nil {
		w.checkDefaultTimeline(all, chosen.selected)
	} else if !errors.Is(err, ErrAmbiguousTimeline) {
		w.violate(errWrongTimeline, "%v", err)
	}
	const factor, smallBackup = 3, 32 << 10
	if listed, stored := w.bytes(all); stored > factor*listed+smallBackup {
		w.violate(errTooManyBytes, "%d bytes for a backup of %d", stored, listed)
	}
}

// checkDefaultTimeline checks that a server without data gets no timeline of a drill or a copy while production has one.
func (w *world) checkDefaultTimeline(all []timeline, number int) {
	chosen := w.ownerOf(keep(all, func(l timeline) bool { return l.number == number })[0])
	for _, l := range all {
		if chosen != nil && chosen != w.production && w.ownerOf(l) == w.production {
			w.violate(errWrongTimeline, "timeline %d of %s, beside production's timeline %d", number, chosen.id, l.number)
		}
	}
}

// checkTimeline restores the first, the last and a random moment of each range that a timeline lists.
func (w *world) checkTimeline(l timeline, owner *modelEnsemble) {
	store := w.store()
	store.Timeline = TimelineFlag(l.number)
	report, err := store.ListRanges()
	if err != nil {
		w.violate(errWrongCoverage, "%v", err)
		return
	}
	for _, gap := range report.Gaps {
		// A rebuilt manifest also lists the snapshot of a killed writer, which may be older than the first backup.
		followsFirstBackup := gap.To.Zxid > owner.firstZxid
		if followsFirstBackup && !w.gapsAllowed && l.m.rebuiltBecause == "" {
			w.violate(errNeedlessGap, "%+v", gap)
		}
	}
	// Each interrupted merge doubles the time for which the next one holds up the other writers.
	owner.expiredMerges = max(owner.expiredMerges, l.m.ExpiredLeases[workMerge])
	if report.Logs > mergeFiles*(3+1<<owner.expiredMerges) {
		w.violate(errTooManyLogs, "timeline %d has %d", l.number, report.Logs)
	}
	for _, r := range report.RestorableRanges {
		between := r.From.Time.Add(time.Duration(w.random.Int64N(int64(r.To.Time.Sub(r.From.Time)) + 1)))
		for _, moment := range []time.Time{r.From.Time, between, r.To.Time} {
			at := RecoveryTarget{Time: moment}
			line, err := store.selectTimeline(nil)
			if err != nil {
				w.violate(errWrongCoverage, "%v", err)
				return
			}
			restored, err := (&restoreRun{cfg: new(config.Config), from: line, dir: line.String(), existingData: new(existingData)}).read(at)
			n := owner.acknowledgedBy(moment)
			if err != nil || n == 0 || moment.After(time.Now().Add(time.Second)) {
				w.violate(errWrongCoverage, "timeline %d at %v, in %+v: %v", l.number, moment, r, err)
				return
			}
			if want := owner.history[n-1]; digestOf(restored.Restorer.TreeAt(restored.Zxid)) != want.digest {
				w.violate(errWrongCoverage, "timeline %d at %v gives zxid %v, want %v", l.number, moment, restored.Zxid, want.record.Zxid)
			}
		}
	}
}

// bytes returns the size of the snapshots and logs that the manifests list, and of those that are stored.
func (w *world) bytes(all []timeline) (listed, stored int64) {
	for _, l := range all {
		listed += l.m.bytes(0, l.m.Zxid)
	}
	for name, o := range w.objects {
		if !strings.HasSuffix(name, ".json") {
			stored += int64(len(o.content))
		}
	}
	return listed, stored
}

// checkQuiet checks what holds once all faults have ended, and no backup is in progress.
func (w *world) checkQuiet() {
	if age := time.Since(w.production.lastSuccess); age > 3*modelInterval {
		w.violate(errNotCurrent, "the last success is %v old", age)
	}
	all, err := w.store().timelines()
	if err != nil {
		w.violate(errNotCurrent, "%v", err)
	}
	for _, l := range withData(all) {
		if w.ownerOf(l) != w.production {
			continue
		}
		names, err := backupFiles(l.dir)
		listed := l.m.fileNames()
		for _, name := range names {
			if !listed[name] {
				w.violate(errTooManyBytes, "%s is left behind", name)
			}
		}
		if err != nil || l.m.rebuiltBecause != "" || l.m.checkSizes(l.dir, l.m.Zxid) != nil {
			w.violate(errNotCurrent, "production's timeline %d is still damaged: %v", l.number, err)
		}
	}
}
