package events

import (
	"slices"
	"time"

	"troupe/actors/telemetry/event"
	"troupe/wire"
)

// The first occurrence of an event keeps its place in the history. Its repetitions are counted in one more entry, which
// moves to the time of the latest. So the history shows when a trouble began, and its order shows the present state.
const (
	// repeatWindow is the longest pause between repetitions. It is well above the backoff of a restart loop.
	repeatWindow = time.Hour
	// overloadRepeatWindow is shorter, because an operator compares the times of overload with those of other events.
	overloadRepeatWindow = 5 * time.Minute
	// maxPerKind bounds the history. Each kind has its own limit, so that a flapping link cannot displace the elections.
	maxPerKind = 200
	// recentPerKind is how many of a kind's latest events are never dropped. Otherwise, a history that is full of old
	// events that occurred once would have no room for two of the same code.
	recentPerKind = maxPerKind / 2
)

// incidentalDetails has the codes whose occurrences are repetitions even if their details differ.
var incidentalDetails = []string{codeDisconnected, codeUnavailable, codeLeaderElected, event.SessionEnded.Code, event.SplitBrain.Code}

// repeats reports whether e is a repetition of an earlier event.
func repeats(earlier, e *Event) bool {
	window := repeatWindow
	if e.Kind == event.KindOverload {
		window = overloadRepeatWindow
	}
	return alike(earlier, e) && e.firstTime().Sub(earlier.Time) <= window
}

func alike(a, b *Event) bool {
	switch {
	case a.Code != b.Code, a.Server != b.Server, a.Cause != b.Cause, a.PreviousLeader != b.PreviousLeader, a.Path != b.Path:
		return false
	case a.Address != b.Address, a.OSUser != b.OSUser, !slices.Equal(a.Users, b.Users):
		return false
	}
	return a.Detail == b.Detail || slices.Contains(incidentalDetails, a.Code)
}

// isCountable reports whether a server counts an event's repetitions in its own history. It does not count those that
// Merge must match by their keys.
func isCountable(e *Event) bool {
	return e.Key == "" && e.Kind != event.KindExpiry && sentence(*e) != ""
}

// appendCounting appends an event to a history, and reports whether it has absorbed an entry of earlier repetitions.
func appendCounting(history []Event, e Event) (_ []Event, counted bool) {
	latest := lastRepeatedBy(history, &e)
	if latest < 0 {
		return append(history, e), false
	}
	earlier := history[latest]
	if isFirst := earlier.FirstTime.IsZero() && lastRepeatedBy(history[:latest], &earlier) < 0; isFirst {
		return append(history, e), false
	}
	e.Count = earlier.occurrences() + e.occurrences()
	e.FirstTime = slices.MinFunc([]time.Time{earlier.firstTime(), e.firstTime()}, time.Time.Compare) // a clock may be set back
	e.ReportedBy = union(earlier.ReportedBy, e.ReportedBy)
	e.Text = describe(e)
	return append(slices.Delete(history, latest, latest+1), e), true
}

// lastRepeatedBy returns the index of the latest event that e repeats, or -1.
func lastRepeatedBy(history []Event, e *Event) int {
	for i := len(history) - 1; i >= 0; i-- {
		if repeats(&history[i], e) {
			return i
		}
	}
	return -1
}

// countRepetitions returns a history in which the repetitions of the selected events are counted.
func countRepetitions(history []Event, selected func(*Event) bool) (counted []Event) {
	for _, e := range history {
		if selected(&e) {
			counted, _ = appendCounting(counted, e)
		} else {
			counted = append(counted, e)
		}
	}
	return counted
}

func union(a, b []wire.ServerID) []wire.ServerID {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// trim keeps a kind within its limit. Among the events that are not recent, it drops the oldest of the most frequent ones,
// so that nothing that keeps happening erases something rare.
func trim(history []Event, kind event.Kind) []Event {
	type group struct {
		code   string
		server wire.ServerID
		cause  event.Cause
	}
	var positions []int
	sizes := make(map[group]int)
	groupAt := func(i int) group { return group{history[i].Code, history[i].Server, history[i].Cause} }
	for i := range history {
		if history[i].Kind == kind {
			positions = append(positions, i)
			sizes[groupAt(i)]++
		}
	}
	if len(positions) <= maxPerKind {
		return history
	}
	older := positions[:len(positions)-recentPerKind]
	dropped := slices.MaxFunc(older, func(a, b int) int { return sizes[groupAt(a)] - sizes[groupAt(b)] })
	return trim(slices.Delete(history, dropped, dropped+1), kind)
}
