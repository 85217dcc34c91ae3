package chaos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"troupe/actors/admin/events"
	"troupe/actors/config/serverlist"
	"troupe/actors/telemetry/event"
	"troupe/wire"
	"troupe/wire/client"
)

// expectedEvent is something that the harness has seen happen, and that "troupe events" must list after the step.
type expectedEvent struct {
	description string
	matches     func(events.Event) bool
}

func (r *productionRun) expect(description string, matches func(events.Event) bool) {
	r.expectedEvents = append(r.expectedEvents, expectedEvent{description: description, matches: matches})
}

// expectEvent expects an event of a type during this step.
func (r *productionRun) expectEvent(t *event.Type) {
	since := r.stepBegan.Truncate(time.Millisecond)
	r.expect(t.Code, func(e events.Event) bool { return e.Code == t.Code && !e.Time.Before(since) })
}

// expectElections expects an election for each new epoch in which the ledger has written.
func (r *productionRun) expectElections(step FaultStep) {
	points := r.ledger.since(r.stepBegan)
	// A server stores its events up to half a second late, so an election is lost if all its witnesses are killed at once.
	// Its history is on its disk, and a fault that repeats during a procedure may erase the disks of all witnesses.
	if killsAll(step.Fault) || killsAll(step.ConcurrentFault) || step.ConcurrentFault == WipeFollower {
		points = []ledgerPoint{r.ledger.latest()}
	}
	for _, point := range points {
		if epoch := point.zxid.Epoch(); epoch != r.epoch {
			r.epoch = epoch
			r.expect(fmt.Sprint("the election of epoch ", epoch), func(e events.Event) bool { return coversElection(e, point) })
		}
	}
}

func killsAll(f Fault) bool {
	return slices.Contains([]Fault{KillAll, LoseUnsynced, RestartStaleServerFirst, RestartStaleServerLast}, f)
}

// coversElection reports whether an event can stand for the election of a write's epoch. Repeated elections share one
// event, which names only the last epoch.
func coversElection(e events.Event, write ledgerPoint) bool {
	epoch := uint32(write.zxid.Epoch())
	isAmongRepetitions := e.Count > 1 && e.Epoch > epoch && e.FirstTime.Before(write.at)
	return e.Epoch == epoch || isAmongRepetitions
}

// readMembership returns the committed membership. If that has changed, it expects an event.
func (r *productionRun) readMembership(ctx context.Context) (members []serverlist.Server, err error) {
	var text []byte
	var stat wire.Stat
	err = r.withSession(ctx, func(ctx context.Context, conn *client.Conn) (err error) {
		if err := conn.Sync(ctx, "/"); err != nil {
			return err
		}
		text, stat, err = conn.Get(ctx, "/zookeeper/config", false)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the membership: %w", err)
	}
	members, err = serverlist.ParseServers(string(text))
	lines := serverlist.FormatServers(members)
	if r.membership != "" && lines != r.membership {
		key := event.MembershipKey(stat.Mzxid)
		r.expect("the change to "+key, func(e events.Event) bool { return e.Key == key })
	}
	r.membership = lines
	return members, err
}

// checkEvents checks that "troupe events" lists all expected events.
func (r *productionRun) checkEvents(ctx context.Context) error {
	if len(r.expectedEvents) == 0 {
		return nil
	}
	r.report.Checked[checkEvents] += len(r.expectedEvents)
	return r.eventually(ctx, func(ctx context.Context) error {
		var listed struct{ Events []events.Event }
		if err := r.query(ctx, &listed, len(r.report.Events)%len(r.Servers), "events", "zoo.cfg", "--limit", "10000"); err != nil {
			return err
		}
		r.expectedEvents = slices.DeleteFunc(r.expectedEvents, func(e expectedEvent) bool { return slices.ContainsFunc(listed.Events, e.matches) })
		if len(r.expectedEvents) > 0 {
			return violated(checkEvents, "troupe events does not list %s", r.expectedEvents[0].description)
		}
		return nil
	})
}
