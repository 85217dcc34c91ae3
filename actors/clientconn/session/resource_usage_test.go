package session

import (
	"slices"
	"testing"
	"time"

	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

func (f *fixture) usage() admission.ClientUsage { return f.SharedLimits.Clients()[0] }

func TestUsage_UnreadRepliesAreChargedUntilTheyAreRead(t *testing.T) {
	const size = 1 << 20
	names := slices.Repeat([]string{"child"}, size/16) // a list holds only the headers of its strings
	for _, c := range []struct {
		body     wire.Body
		min, max int64
	}{
		{body: &wire.DataReply{Data: make([]byte, size)}, min: 1, max: size / 2}, // the tree has the value anyway
		{body: &wire.NamesReply{Names: names}, min: size, max: 2 * size},
		{body: &wire.NamesStatReply{Names: names}, min: size, max: 2 * size},
		{body: &wire.NamesReply{}, min: 1, max: 1000},
	} {
		withFixture(t, func(f *fixture) {
			f.connect()
			f.tell(deliverBody(1, c.body), deliverBody(2, c.body), deliverBody(3, &wire.NamesStatReply{}))
			if got := f.usage().QueuedBytes; got < c.min || got > c.max {
				f.Errorf("%T: %d bytes are charged, want %d to %d", c.body, got, c.min, c.max)
			}
			f.expectReplies("1 Ok, 2 Ok, 3 Ok")
			expectEqual(f.T, "charged bytes at the end", f.usage().QueuedBytes, 0)
		})
	}
}

func TestUsage_EphemeralsAreChargedByTheirSizeUntilTheyAreDeleted(t *testing.T) {
	const size = 10_000
	withFixture(t, func(f *fixture) {
		f.connect()
		idle := f.usage().Memory
		f.send(requestFrame(1, &wire.Create{Kind: wire.OpCreate, Path: "/e", Data: make([]byte, size), ACL: wire.OpenACL, Mode: wire.ModeEphemeral}))
		f.send(setDataFrame(3 * size))
		for _, held := range []responder.ResourceUsage{{Ephemerals: 4}, {Ephemerals: 1}, {}, {Watches: 2}} {
			f.tell(&responder.Deliver{ResourceUsage: held})
			expectEqual(f.T, "watches", f.usage().Watches, int64(held.Watches))
			expectEqual(f.T, "ephemerals", f.usage().Ephemerals, int64(held.Ephemerals))
			expectEqual(f.T, "their memory, in values", (f.usage().Memory-idle)/size, int64(held.Ephemerals))
		}
	})
}

func TestUsage_ClientThatLeaksEphemeralsIsRefusedOnlyMoreOfThem(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.SharedLimits = NewSharedLimits(admission.New(admission.Options{MaxOutstanding: 100, MemoryFullPercent: 90,
			SampleMemory: func() admission.Memory { return admission.Memory{UsedBytes: 50e6, LimitBytes: 100e6} }}))
		f.SharedLimits.Start()
		defer f.SharedLimits.Stop()
		f.connect()
		for held := (responder.ResourceUsage{}); !f.usage().RefusedForMemory && held.Ephemerals < 300_000; held.Ephemerals += 3000 {
			f.tell(&responder.Deliver{ResourceUsage: held})
			f.pass(time.Second)
		}
		f.send(requestFrame(1, &wire.Create{Kind: wire.OpCreate, Path: "/e", ACL: wire.OpenACL, Mode: wire.ModeEphemeral}), setDataFrame(1))
		refused := f.expectMessages("tree Requests, role Submit")[0].(*responder.Requests).Items[0]
		expectEqual(f.T, "the result", refused.Precomputed.Err, wire.SystemError)
	})
}
