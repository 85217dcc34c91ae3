package leader

import (
	"math"
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// sweepManually leaves it to the test to send sweepDue, and to answer for the tree.
func sweepManually(o *Options) { o.ContainerCheckInterval = time.Hour }

func (b *fixture) startSweep() {
	b.Helper()
	b.send(sweepDue{})
	receive[*responder.FindExpiredNodes](b.T, b.tree)
}

func (b *fixture) expectSweepSkipped() {
	b.Helper()
	b.send(sweepDue{})
	b.expectIdle()
}

func twoExpiredNodes() *responder.ExpiredNodes {
	return &responder.ExpiredNodes{Nodes: []wire.DeleteContainer{{Path: "/a"}, {Path: "/b"}}}
}

func TestSweep_WaitsForASlowTree(t *testing.T) {
	b := newBench(t, 0, nil, sweepManually)
	b.startSweep()
	b.expectSweepSkipped()
	b.send(&responder.ExpiredNodes{})
	b.startSweep()
}

func TestSweep_WaitsForASlowFsync(t *testing.T) {
	b := newBench(t, 0, nil, sweepManually)
	b.send(&sessions.Submit{Requests: []schema.Record{newRequest(1, 9, 1)}}) // its commit must not count as a deletion
	b.startSweep()
	b.records()
	b.send(twoExpiredNodes())
	b.send(&txlog.Durable{Zxid: 1})
	receive[*tree.Commit](t, b.tree)
	deletions, _ := b.records()
	for _, r := range deletions {
		b.expectSweepSkipped()
		b.send(&txlog.Durable{Zxid: r.Zxid})
		receive[*tree.Commit](t, b.tree)
	}
	b.startSweep()
}

// Queued deletions have no zxid yet, so the leader has committed all that it has proposed.
func TestSweep_WaitsForDeletionsQueuedBehindAnEpochRollover(t *testing.T) {
	b := newBench(t, wire.MakeZxid(1, math.MaxUint32-1), nil, sweepManually)
	b.startSweep()
	b.send(twoExpiredNodes())
	rollover := receive[*txlog.SetAcceptedEpoch](t, b.log)
	b.send(sweepDue{})
	b.send(&txlog.AcceptedEpochSet{Epoch: rollover.Epoch})
	receive[*txlog.SetEpochHistory](t, b.log)
	b.written() // fails if the tree was asked to scan before the commit
	b.startSweep()
}

func TestSweep_RetriesDeletionsThatHadNoEffect(t *testing.T) {
	b := newBench(t, 0, nil, sweepManually)
	for sweep := range 2 {
		b.startSweep()
		b.send(twoExpiredNodes())
		if deletions, _ := b.written(); len(deletions) != 2 {
			t.Fatalf("sweep %d proposed %d deletions, want 2", sweep, len(deletions))
		}
	}
}
