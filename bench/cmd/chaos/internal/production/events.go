package production

import (
	"context"
	"fmt"
	"slices"
	"time"

	"troupe/actors/admin/events"
	"troupe/actors/telemetry/event"
	"troupe/bench/chaos"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
)

// expectedEvent is something that the harness has seen happen, and that "troupe events" must list after the step.
type expectedEvent struct {
	description string
	matches     func(events.Event) bool
}

func (r *Run) expect(description string, matches func(events.Event) bool) {
	r.ExpectedEvents = append(r.ExpectedEvents, expectedEvent{description: description, matches: matches})
}

// ExpectEvent expects an event of a type during this step.
func (r *Run) ExpectEvent(t *event.Type) {
	since := r.StepBegan.Truncate(time.Millisecond)
	r.expect(t.Code, func(e events.Event) bool { return e.Code == t.Code && !e.Time.Before(since) })
}

// expectElections expects an election for each new epoch in which the ledger has written.
func (r *Run) expectElections(step chaos.FaultStep) {
	points := r.Ledger.Since(r.StepBegan)
	// A server stores its events up to half a second late, so an election is lost if all its witnesses are killed at once.
	// Its history is on its disk, and a fault that repeats during a procedure may erase the disks of all witnesses.
	if killsAll(step.Fault) || killsAll(step.ConcurrentFault) || step.ConcurrentFault == chaos.WipeFollower {
		points = []LedgerPoint{r.Ledger.Latest()}
	}
	for _, point := range points {
		if epoch := point.Zxid.Epoch(); epoch != r.Epoch {
			r.Epoch = epoch
			r.expect(fmt.Sprint("the election of epoch ", epoch), func(e events.Event) bool { return coversElection(e, point) })
		}
	}
}

func killsAll(f chaos.Fault) bool {
	return slices.Contains([]chaos.Fault{chaos.KillAll, chaos.LoseUnsynced, chaos.RestartStaleServerFirst, chaos.RestartStaleServerLast}, f)
}

// coversElection reports whether an event can stand for the election of a write's epoch. Repeated elections share one
// event, which names only the last epoch.
func coversElection(e events.Event, write LedgerPoint) bool {
	epoch := uint32(write.Zxid.Epoch())
	isAmongRepetitions := e.Count > 1 && e.Epoch > epoch && e.FirstTime.Before(write.At)
	return e.Epoch == epoch || isAmongRepetitions
}

// ReadMembership returns the committed membership. If that has changed, it expects an event.
func (r *Run) ReadMembership(ctx context.Context) (members []membership.Server, err error) {
	var text []byte
	var stat wire.Stat
	err = r.WithSession(ctx, func(ctx context.Context, conn *client.Conn) (err error) {
		if err := conn.Sync(ctx, "/"); err != nil {
			return err
		}
		text, stat, err = conn.Get(ctx, "/zookeeper/config", false)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the membership: %w", err)
	}
	members, err = membership.ParseServers(string(text))
	lines := membership.FormatServers(members)
	if r.Membership != "" && lines != r.Membership {
		key := event.MembershipKey(stat.Mzxid)
		r.expect("the change to "+key, func(e events.Event) bool { return e.Key == key })
	}
	r.Membership = lines
	return members, err
}

// CheckEvents checks that "troupe events" lists all expected events.
func (r *Run) checkEvents(ctx context.Context) error {
	if len(r.ExpectedEvents) == 0 {
		return nil
	}
	r.Report.Checked[CheckEvents] += len(r.ExpectedEvents)
	return r.Eventually(ctx, func(ctx context.Context) error {
		var listed struct{ Events []events.Event }
		if err := r.Query(ctx, &listed, len(r.Report.Events)%len(r.Servers), "events", "zoo.cfg", "--limit", "10000"); err != nil {
			return err
		}
		r.ExpectedEvents = slices.DeleteFunc(r.ExpectedEvents, func(e expectedEvent) bool { return slices.ContainsFunc(listed.Events, e.matches) })
		if len(r.ExpectedEvents) > 0 {
			return Violated(CheckEvents, "troupe events does not list %s", r.ExpectedEvents[0].description)
		}
		return nil
	})
}
