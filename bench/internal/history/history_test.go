//go:build integration

package history

import (
	"errors"
	"slices"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// TestOp_OutcomeIsUnknownAfterConnectionLoss: an operation that may have been applied has an unknown outcome.
func TestOp_OutcomeIsUnknownAfterConnectionLoss(t *testing.T) {
	for _, c := range []struct {
		kind Kind
		err  error
		want Outcome
	}{
		{Write, nil, Succeeded},
		{Write, client.ErrConnectionLost, Unknown},
		{Read, client.ErrConnectionLost, NotApplied},
		{Write, errors.Join(client.ErrNotSent, client.ErrSessionExpired), NotApplied},
		{CompareAndSet, wire.BadVersion, Refused},
		{Create, wire.NodeExists, NotApplied},
		{LockGuardedWrite, wire.NoNode, Refused},
		{ReadEphemeral, wire.NoNode, Succeeded},
		{StaleRead, wire.NoNode, NotApplied},
	} {
		o := Op{Kind: c.kind}
		o.setOutcome(c.err)
		if o.Outcome != c.want {
			t.Errorf("%s, %v: %s, not %s", c.kind, c.err, o.Outcome, c.want)
		}
	}
}

func TestHistory_SinceReturnsRecentOperations(t *testing.T) {
	h := History{startedAt: time.Now()}
	if ops, all := h.Since(0); len(ops) != 0 || all != 0 {
		t.Errorf("an empty history returned %d of %d operations, want none", len(ops), all)
	}
	var times []time.Duration
	for range 5*opsPerChunk + 7 {
		o := Op{Kind: Write}
		h.add(&o)
		times = append(times, o.End)
	}
	if got := h.Ops(); len(got) != len(times) || got[len(got)-1].End != times[len(times)-1] {
		t.Errorf("got %d operations, want %d in order", len(got), len(times))
	}
	for _, since := range []int{0, 1, opsPerChunk, 3*opsPerChunk + 5, 5 * opsPerChunk, len(times) - 1} {
		ops, all := h.Since(times[since])
		before := len(ops) - (len(times) - since)
		if all != len(times) || ops[before].End != times[since] || before < min(since, opsPerChunk) || before > 3*opsPerChunk {
			t.Errorf("Since(%d) returned %d of %d operations, which is the wrong range", since, len(ops), all)
		}
	}
}

// TestWorker_OneSessionIsPinnedToEachServer: each server has one session that connects only to it. All other sessions may connect to any server.
func TestWorker_OneSessionIsPinnedToEachServer(t *testing.T) {
	c := &Workload{addrs: []string{"a", "b", "c"}}
	for place, want := range [][]string{{"a"}, {"b"}, {"c"}, {"a", "b", "c"}, {"b", "c", "a"}} {
		if got := (&worker{Workload: c, index: place, pinned: place < 3}).servers(); !slices.Equal(got, want) {
			t.Errorf("worker %d: servers = %q, want %q", place, got, want)
		}
	}
}
