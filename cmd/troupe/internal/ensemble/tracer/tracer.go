// Package tracer follows the requests of a whole ensemble, for "troupe trace". It runs a trace on each member, polls all of
// them at the same moments, and merges their lines. A member that is slow or down delays no other.
//
// An entry is a server whose admin API the command can dial. Any entry relays requests to any member, so the traces go on
// when the selected server fails.
package tracer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"time"

	"troupe/actors/telemetry/requesttrace"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

const (
	// pollInterval is no shorter because a relayed request takes two TLS handshakes on the quorum port.
	pollInterval = 500 * time.Millisecond
	// stopTimeout is how long the end waits for the members' last lines.
	stopTimeout = 2 * time.Second
)

// Options configure Run.
type Options struct {
	Target   *target.Target
	Filter   url.Values    // see requesttrace.ParseFilter
	Duration time.Duration // 0 traces until the context ends
	// Print gets each round's lines in the order of time.
	Print func([]requesttrace.Line) error
	Notes io.Writer
}

type tracer struct {
	Options
	ensemble
	members map[wire.ServerID]member
	results chan pollResult
	polls   context.Context // outlives an interrupt, so that no read is lost on its way
}

// Run traces until the duration is over, or the context ends. It fails if no member starts a trace, or if all withdraw the
// right to it.
func Run(ctx context.Context, o Options) error {
	polls, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	t := &tracer{Options: o, members: make(map[wire.ServerID]member), results: make(chan pollResult), polls: polls}
	first, err := findEnsemble(ctx, o.Target)
	if err != nil {
		return err
	}
	t.adopt(first)
	defer func() { t.closeEntries() }()
	if err := t.start(); err != nil {
		return err
	}
	err = t.follow(ctx)
	last := t.stop()
	if err != nil {
		return err
	}
	return t.Print(last)
}

// adopt follows a change of the membership or of the entries.
func (t *tracer) adopt(e ensemble) {
	if !slices.Equal(e.entries, t.entries) {
		t.closeEntries()
	}
	t.ensemble = e
	for _, m := range e.report.Members {
		if _, known := t.members[m.ID]; !known {
			t.members[m.ID] = member{id: m.ID}
		}
	}
	maps.DeleteFunc(t.members, func(id wire.ServerID, m member) bool {
		_, isListed := e.report.Member(id)
		return !isListed && !m.inFlight
	})
}

func (t *tracer) count(matches func(member) bool) (n int) {
	for _, m := range t.members {
		if matches(m) {
			n++
		}
	}
	return n
}

func (t *tracer) isPolling() bool { return t.count(func(m member) bool { return m.inFlight }) > 0 }

func (t *tracer) launch(m member, isLast bool) {
	entries := t.entries
	go func(m member) {
		select {
		case t.results <- m.poll(t.polls, entries, t.Filter, isLast):
		case <-t.polls.Done():
		}
	}(m)
	m.inFlight = true
	t.members[m.id] = m
}

func (t *tracer) launchRound() {
	for _, m := range t.members {
		if !m.inFlight && !time.Now().Before(m.retryAt) {
			t.launch(m, false)
		}
	}
}

// start returns when each member has started its trace, or has failed to.
func (t *tracer) start() error {
	for t.launchRound(); t.isPolling(); {
		r := <-t.results
		t.members[r.id] = r.member
	}
	heard := t.count(func(m member) bool { return m.err == nil })
	if heard == 0 {
		return t.failure()
	}
	for _, id := range slices.Sorted(maps.Keys(t.members)) {
		if err := t.members[id].err; err != nil {
			t.warnUnheard(id, err)
		}
	}
	output.Notef(t.Notes, "tracing %d of %s", heard, output.Pluralize(len(t.members), "server", "servers"))
	return nil
}

// failure returns why no member is heard. A refusal says more than that another member is down.
func (t *tracer) failure() error {
	err := errors.New("the server does not know the members of its ensemble yet")
	for _, id := range slices.Sorted(maps.Keys(t.members)) {
		err = t.members[id].err
		if output.CodeOf(err) != output.Unreachable {
			break
		}
	}
	return fmt.Errorf("cannot trace any server: %w", err)
}

func (t *tracer) warnUnheard(id wire.ServerID, why error) {
	output.Warnf(t.Notes, "cannot hear server %d: %v", id, why)
}

func (t *tracer) follow(ctx context.Context) error {
	if t.Duration > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, t.Duration)
		defer cancel()
	}
	rounds := time.NewTicker(pollInterval)
	defer rounds.Stop()
	refreshDue, refreshed := time.After(0), make(chan ensemble, 1)
	var err error
	for err == nil && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-refreshDue:
			known, anyUnheard := t.ensemble, t.count(func(m member) bool { return m.err != nil }) > 0
			go func() { refreshed <- known.refresh(t.polls, t.Target, anyUnheard) }()
		case e := <-refreshed:
			t.adopt(e)
			refreshDue = time.After(refreshInterval)
		case <-rounds.C:
			t.launchRound()
			err = t.Print(t.collect(pollInterval/2, func(member) {}))
		}
		if t.count(func(m member) bool { return m.isDenied }) == len(t.members) {
			return t.failure()
		}
	}
	return err
}

// collect returns the lines of the polls that end within a time, and calls then after each.
func (t *tracer) collect(within time.Duration, then func(member)) (lines []requesttrace.Line) {
	timeout := time.After(within)
	for isLate := false; !isLate && t.isPolling(); {
		select {
		case r := <-t.results:
			t.note(t.members[r.id], &r)
			t.members[r.id] = r.member
			lines = append(lines, r.lines...)
			then(r.member)
		case <-timeout:
			isLate = true
		}
	}
	slices.SortStableFunc(lines, func(a, b requesttrace.Line) int { return a.Time.Compare(b.Time) })
	return lines
}

// note tells the user what the lines do not show.
func (t *tracer) note(before member, r *pollResult) {
	if r.hasGap {
		output.Warnf(t.Notes, "lines of server %d are missing: it has restarted, or its trace was not read for %v", r.id, requesttrace.IdleTimeout)
	}
	switch {
	case r.err != nil && (before.err == nil || isDenial(r.err) && !isDenial(before.err)):
		t.warnUnheard(r.id, r.err)
	case r.started:
		output.Notef(t.Notes, "tracing server %d from now on", r.id)
	case r.err == nil && before.err != nil:
		output.Notef(t.Notes, "server %d is heard again", r.id)
	}
	if r.dropped > 0 {
		output.Warnf(t.Notes, "server %d dropped %s; narrow the trace with a filter", r.id, output.Pluralize(r.dropped, "line", "lines"))
	}
}

// stop ends the members' traces, and returns their last lines.
func (t *tracer) stop() []requesttrace.Line {
	stopped := make(map[wire.ServerID]bool)
	stop := func(m member) {
		if !m.inFlight && m.traceID != "" && !stopped[m.id] {
			stopped[m.id] = true
			t.launch(m, true)
		}
	}
	for _, m := range t.members {
		stop(m)
	}
	lines := t.collect(stopTimeout, stop)
	for _, m := range t.members {
		if m.inFlight && m.err == nil {
			t.warnUnheard(m.id, errors.New("its last lines have not arrived in time"))
		}
	}
	return lines
}
