package backup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"troupe/wire"
)

// logPoint is the zxid of a transaction and its timestamp in Unix milliseconds.
type logPoint struct {
	zxid Zxid
	time int64
}

// TimeSearch finds the last transaction up to a time, given the transactions in zxid order. Their timestamps come from
// the leader's clock. Where that clock has stepped, they do not say which side of the step is wrong, so every time that
// either explanation affects is uncertain by the size of the step. The search fails if that exceeds maxUncertainty.
type TimeSearch struct {
	target int64
	// points has the transactions, thinned to about two per toleratedStep. It keeps both sides of the target, of each
	// larger pause, of each backward step and of each change of the epoch.
	points []logPoint
	// recorded has the steps that the backup's writers have noticed.
	recorded []ClockStep
	// otherClock is the time of the last point by another machine's clock; 0 if that agrees, or is unknown.
	otherClock int64
}

// NewTimeSearch starts a search for a time.
func NewTimeSearch(target time.Time) *TimeSearch { return &TimeSearch{target: target.UnixMilli()} }

// Add passes the next transaction to the search. It ignores one without a timestamp, such as a new leader's first.
func (s *TimeSearch) Add(zxid wire.Zxid, millis int64) {
	if millis <= 0 {
		return
	}
	p := logPoint{Zxid(zxid), millis}
	if n := len(s.points); n >= 2 && s.isRedundant(s.points[n-2], s.points[n-1], p) {
		s.points[n-1] = p
		return
	}
	s.points = append(s.points, p)
}

func (s *TimeSearch) isRedundant(before, p, after logPoint) bool {
	ordered := before.time <= p.time && p.time <= after.time
	sameSide := (before.time <= s.target) == (after.time <= s.target)
	return ordered && sameSide && after.time-before.time <= toleratedStep && sameEpoch(before, after)
}

func sameEpoch(a, b logPoint) bool { return wire.Zxid(a.zxid).Epoch() == wire.Zxid(b.zxid).Epoch() }

// EndsAt gives a second opinion on the time of the last transaction.
func (s *TimeSearch) EndsAt(t time.Time) {
	if n := len(s.points); n > 0 && t.Sub(time.UnixMilli(s.points[n-1].time)).Abs() > clockTolerance {
		s.otherClock = t.UnixMilli()
	}
}

// Result returns the last transaction up to the target time, or 0 if all are later, and by how much that point may miss
// the time. If the time could mean points that are far apart, the error lists them.
func (s *TimeSearch) Result() (zxid wire.Zxid, uncertainty time.Duration, err error) {
	i, uncertainty, err := s.find()
	if err != nil || i < 0 {
		return 0, 0, err
	}
	return wire.Zxid(s.points[i].zxid), uncertainty, nil
}

// find is Result with an index into s.points, or -1.
func (s *TimeSearch) find() (found int, uncertainty time.Duration, err error) {
	found, candidates := -1, make(map[Zxid]candidate)
	offer := func(i int, why string) {
		if i >= 0 && candidates[s.points[i].zxid].why == "" {
			candidates[s.points[i].zxid] = candidate{s.points[i], why}
		}
	}
	for i, p := range s.points {
		nextIsLater := i == len(s.points)-1 || s.points[i+1].time > s.target
		if p.time <= s.target && nextIsLater {
			found = i
			offer(i, "by its timestamp, the last one up to that time")
		}
	}
	if len(candidates) > 1 {
		uncertainty = toleratedStep * time.Millisecond
	}
	for _, d := range s.doubts() {
		if s.target < d.from || s.target >= d.to {
			continue
		}
		uncertainty = max(uncertainty, d.uncertainty())
		size := time.Duration(d.step).Abs() * time.Millisecond
		first, last := d.first+1, d.last
		if d.step > 0 { // nothing says for how long the clock was wrong
			first, last = 0, len(s.points)-1
		}
		offer(s.lastUpTo(s.target-d.step, first, d.at), fmt.Sprintf("about that time, if the clock was off by %v until the step", size))
		offer(s.lastUpTo(s.target+d.step, d.at+1, last), fmt.Sprintf("about that time, if the clock was off by %v after the step", size))
		offer(d.at, "the last one before the clock "+describeStep(d.step))
		if d.step > 0 {
			offer(d.at+1, "the first one after the clock "+describeStep(d.step))
			continue
		}
		offer(d.first, "the doubtful timestamps begin after it")
		offer(d.last, "the doubtful timestamps end with it")
	}
	if uncertainty <= maxUncertainty {
		return found, uncertainty, nil
	}
	sorted := slices.SortedFunc(maps.Values(candidates), func(a, b candidate) int { return cmp.Compare(a.zxid, b.zxid) })
	return -1, 0, &AmbiguousTimeError{time.UnixMilli(s.target), sorted}
}

// lastUpTo returns the last index from first to last whose point is not after a time, or -1 if the time is outside them.
func (s *TimeSearch) lastUpTo(millis int64, first, last int) int {
	if millis > s.points[last].time+toleratedStep {
		return -1
	}
	for i := last; i >= first; i-- {
		if s.points[i].time <= millis {
			return i
		}
	}
	return -1
}

// doubt is what one step of the clock makes uncertain.
type doubt struct {
	step        int64     // in milliseconds; negative for a step backwards
	at          int       // index of the last point before the step
	record      ClockStep // zero if no writer has noticed the step
	first, last int       // the points after first, up to last, may have wrong timestamps
	from, to    int64     // the times from the first, and before the second, may mean any of these points
}

// uncertainty returns how far the timestamps around the step may be off. The pause at a step may hide a part of it.
func (d *doubt) uncertainty() time.Duration {
	size := max(d.step, -d.step, d.record.Millis, -d.record.Millis) + toleratedStep
	return (time.Duration(size) * time.Millisecond).Round(time.Second)
}

// doubts returns the doubt of each step, in the order of the log.
func (s *TimeSearch) doubts() (all []doubt) {
	points := s.points
	if s.otherClock != 0 {
		points = append(slices.Clip(points), logPoint{points[len(points)-1].zxid, s.otherClock})
	}
	var pauses []int // indexes of the points after which the timestamps advance by more than toleratedStep
	for i := 0; i+1 < len(points); i++ {
		if points[i+1].time-points[i].time > toleratedStep {
			pauses = append(pauses, i)
		}
	}
	for i := 0; i+1 < len(points); i++ {
		before, after := points[i], points[i+1]
		step, isOtherClock := after.time-before.time, i+1 == len(s.points)
		switch {
		case step < -toleratedStep && isOtherClock: // only the other clock is wrong, unless the leader's may have stepped ahead
			if first := pauseBefore(points, pauses, i, -step); first >= 0 {
				all = append(all, doubt{step: step, at: i, first: first, last: i, from: min(points[first].time, after.time), to: before.time + 1})
			}
		case step < -toleratedStep:
			d := backwardDoubt(points, pauses, i)
			d.last, d.record = min(d.last, len(s.points)-1), s.recordedStep(before, after)
			all = append(all, d)
		case step > toleratedStep && !isOtherClock:
			if r := s.recordedStep(before, after); r.Millis > 0 {
				all = append(all, doubt{step: r.Millis, record: r, at: i, first: i, last: i + 1, from: before.time, to: after.time})
			}
		}
	}
	for i := range all {
		s.extendByRecord(all, i)
	}
	return all
}

// extendByRecord extends a doubt over each side on which the writer's clock disagreed: up to the step that undoes this
// one or the backup at which the clocks agreed again, or else to the end of the log.
func (s *TimeSearch) extendByRecord(all []doubt, i int) {
	d := &all[i]
	undoes := func(other doubt) bool { return max(d.step+other.step, -d.step-other.step) <= max(d.step, -d.step)/2 }
	if d.record.OffBefore {
		first, earliest := 0, s.points[0].time
		for _, other := range all[:i] {
			if undoes(other) {
				first, earliest = other.at, s.points[other.at+1].time
			}
		}
		d.first, d.from = min(d.first, first), min(d.from, earliest, earliest+d.step)
	}
	if d.record.OffAfter {
		last := len(s.points) - 1
		if j := slices.IndexFunc(all[i+1:], undoes); j >= 0 {
			last = all[i+1+j].at
		}
		for d.record.AgreedAt != 0 && last > d.at+1 && s.points[last].zxid > d.record.AgreedAt {
			last--
		}
		latest := s.points[last].time
		d.last, d.to = max(d.last, last), max(d.to, latest, latest-d.step)
	}
}

// recordedStep returns the record of a step between two points, or the zero value.
func (s *TimeSearch) recordedStep(before, after logPoint) ClockStep {
	advanced := after.time - before.time
	for _, step := range s.recorded {
		fitsForward := step.Millis > 0 && canHide(advanced, step.Millis)
		fitsBackward := step.Millis < 0 && advanced < 0
		inSpan := after.zxid >= step.AfterZxid && before.zxid <= step.LastZxid
		if fits := fitsForward || fitsBackward; fits && inSpan {
			return step
		}
	}
	return ClockStep{}
}

// canHide reports whether a pause is long enough to be a forward step of the given size. It allows for drift.
func canHide(pause, step int64) bool { return pause >= step-step/10 }

// backwardDoubt returns the doubt of the backward step after points[at]. Either the clock was ahead since an earlier
// pause, or it was behind until a later one.
func backwardDoubt(points []logPoint, pauses []int, at int) doubt {
	high, low := points[at].time, points[at+1].time
	d := doubt{step: low - high, at: at, first: at, last: at + 1}
	for d.first > 0 && points[d.first].time > low { // the timestamps that the step contradicts
		d.first--
	}
	for d.last+1 < len(points) && points[d.last+1].time < high {
		d.last++
	}
	d.from, d.to = low, high
	if first := pauseBefore(points, pauses, at, high-low); first >= 0 {
		d.first = min(d.first, first)
	}
	if last := pauseAfter(points, pauses, at, high-low); last >= 0 {
		d.last = max(d.last, last)
	}
	d.from = min(d.from, points[d.first].time)
	if d.last+1 < len(points) {
		d.to = max(d.to, points[d.last+1].time)
	}
	return d
}

// pauseBefore returns the nearest pause before points[at] that can hide a step, or -1. If the leader changes after
// points[at], the pause with which its epoch began takes precedence, since each leader has its own clock.
func pauseBefore(points []logPoint, pauses []int, at int, step int64) int {
	nearest, endsEpoch := -1, !sameEpoch(points[at], points[at+1])
	for _, i := range slices.Backward(pauses) {
		if i >= at || !canHide(points[i+1].time-points[i].time, step) {
			continue
		}
		beginsEpoch := sameEpoch(points[i+1], points[at]) && !sameEpoch(points[i], points[at])
		enclosesEpoch := endsEpoch && beginsEpoch
		if nearest < 0 || enclosesEpoch {
			nearest = i
		}
	}
	return nearest
}

// pauseAfter is pauseBefore in the other direction.
func pauseAfter(points []logPoint, pauses []int, at int, step int64) int {
	nearest, beginsEpoch := -1, !sameEpoch(points[at], points[at+1])
	for _, i := range pauses {
		if i <= at || !canHide(points[i+1].time-points[i].time, step) {
			continue
		}
		endsEpoch := sameEpoch(points[i], points[at+1]) && !sameEpoch(points[i+1], points[at+1])
		enclosesEpoch := beginsEpoch && endsEpoch
		if nearest < 0 || enclosesEpoch {
			nearest = i
		}
	}
	return nearest
}

func describeStep(millis int64) string {
	size := time.Duration(millis) * time.Millisecond
	if size < 0 {
		return fmt.Sprintf("stepped back by %v", -size)
	}
	return fmt.Sprintf("stepped ahead by %v", size)
}

// candidate is a transaction that an ambiguous time could mean.
type candidate struct {
	logPoint
	why string
}

// AmbiguousTimeError means that a time could mean more than one restore point.
type AmbiguousTimeError struct {
	target     time.Time
	candidates []candidate
}

func (e *AmbiguousTimeError) Error() string {
	const maxListed = 20
	var b strings.Builder
	fmt.Fprintf(&b, "the leader's clock has jumped, so %s could mean more than one restore point. "+
		"Choose a transaction with --zxid instead of --time; 'troupe log' shows what each one changed:", formatTime(e.target))
	for _, c := range e.candidates[:min(len(e.candidates), maxListed)] {
		fmt.Fprintf(&b, "\n  --zxid %v  timestamp %s: %s", c.zxid, formatTime(time.UnixMilli(c.time)), c.why)
	}
	if more := len(e.candidates) - maxListed; more > 0 {
		fmt.Fprintf(&b, "\n  ... and %d more", more)
	}
	return b.String()
}
