package sequence

import (
	"math"
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

var (
	sequential = &wire.Create{Kind: wire.OpCreate, Path: "/lock/n-", ACL: wire.OpenACL, Mode: wire.ModeEphemeralSequential}
	plain      = &wire.Create{Kind: wire.OpCreate, Path: "/lock/n", ACL: wire.OpenACL}
)

func raiseTo(next int32) *wire.Multi {
	return &wire.Multi{Ops: []wire.Request{&wire.RaiseVersions{Path: "/lock", NextSequence: next}}}
}

// propose passes a request through the guard, undecoded as from a follower. It returns the record, and the codes of its refusal.
func propose(t *testing.T, g *Guard, q wire.Request) (schema.Record, []wire.ErrorCode) {
	var e wire.Encoder
	e.EncodeRequest(q)
	records := []schema.Record{{Op: q.Op(), Session: 7, Body: e.Bytes()}}
	g.Filter(records)
	if records[0].Op != wire.OpError {
		return records[0], nil
	}
	failed, err := schema.DecodeFailedWrite(records[0].Body)
	if err != nil || failed.Multi != (q.Op() == wire.OpMulti) {
		t.Fatalf("the refusal is %+v, %v", failed, err)
	}
	return records[0], failed.Codes
}

func TestGuard_RefusesOnlySequentialCreatesThatWouldWrap(t *testing.T) {
	refused := []wire.ErrorCode{wire.BadArguments}
	for name, c := range map[string]struct {
		next     int32
		inFlight []wire.Request
		request  wire.Request
		want     []wire.ErrorCode
	}{
		"the last number":      {next: math.MaxInt32 - 1, request: sequential},
		"the end":              {next: math.MaxInt32, request: sequential, want: refused},
		"a wrapped counter":    {next: -5, request: sequential, want: refused},
		"a create with a name": {next: -5, request: plain},
		"another parent":       {next: -5, request: &wire.Create{Kind: wire.OpCreate, Path: "/n-", Mode: wire.ModeEphemeralSequential}},
		"creates in flight":    {next: math.MaxInt32 - 2, inFlight: []wire.Request{plain, sequential}, request: sequential, want: refused},
		"a multi": {next: math.MaxInt32 - 1, request: &wire.Multi{Ops: []wire.Request{sequential, sequential, plain}},
			want: []wire.ErrorCode{wire.OK, wire.BadArguments, wire.RuntimeInconsistency}},
		"behind a raise":        {next: High, inFlight: []wire.Request{raiseTo(math.MaxInt32 - 1), raiseTo(High), sequential}, request: sequential, want: refused},
		"after a refused raise": {next: High, inFlight: []wire.Request{&wire.Multi{Ops: append(raiseTo(math.MaxInt32).Ops, sequential)}}, request: sequential},
		"after a refused multi": {next: math.MaxInt32 - 1, inFlight: []wire.Request{&wire.Multi{Ops: []wire.Request{sequential, sequential}}},
			request: sequential},
	} {
		var g Guard
		g.OnReport(Report{Counters: []Counter{{Path: "/lock", Next: c.next}}})
		for _, q := range c.inFlight {
			propose(t, &g, q)
		}
		if _, got := propose(t, &g, c.request); !slices.Equal(got, c.want) {
			t.Errorf("%s: got the codes %v, want %v", name, got, c.want)
		}
	}
}

func TestGuard_FollowsTheTree(t *testing.T) {
	var g Guard
	g.OnReport(Report{Zxid: 4, Counters: []Counter{{Path: "/lock", Next: math.MaxInt32 - 1}}})
	first, _ := propose(t, &g, sequential)
	first.Zxid = 6
	g.OnCommitted([]schema.Record{{Zxid: 5, Session: 7}, first})
	for _, step := range []struct {
		name      string
		report    Report
		isRefused bool
	}{
		{name: "the last number is committed, but not applied", report: Report{Zxid: 5}, isRefused: true},
		{name: "that create has failed", report: Report{Zxid: 6}},
		{name: "the last number is in flight again", report: Report{Zxid: 6}, isRefused: true},
		{name: "the parent was deleted", report: Report{Zxid: 8, IsComplete: true}},
	} {
		g.OnReport(step.report)
		if _, codes := propose(t, &g, sequential); (codes != nil) != step.isRefused {
			t.Errorf("%s: got the codes %v, want a refusal: %t", step.name, codes, step.isRefused)
		}
	}
}

func TestGuard_AnUnappliedRaiseConcernsOnlyItsOwnSession(t *testing.T) {
	var g Guard
	raise, _ := propose(t, &g, raiseTo(math.MaxInt32))
	if _, codes := propose(t, &g, sequential); codes == nil {
		t.Error("a create behind the raise is not refused")
	}
	raise.Zxid = 5
	if g.OnCommitted([]schema.Record{raise}); !g.AwaitsReport() {
		t.Error("the guard asks for no report, so it would never learn that the raise has failed")
	}
	other := []schema.Record{{Op: wire.OpCreate, Session: 8, Request: sequential}}
	if g.Filter(other); other[0].Op == wire.OpError {
		t.Error("another session's create is refused")
	}
	g.OnReport(Report{Zxid: 5})
	if _, codes := propose(t, &g, sequential); codes != nil || g.AwaitsReport() {
		t.Errorf("after the raise has failed: got the codes %v, and the guard awaits a report: %t", codes, g.AwaitsReport())
	}
}
