package peermsg

import (
	"testing"

	"troupe/wire"
)

func TestEpochHistory_DetectsDivergenceAndStaysBounded(t *testing.T) {
	h := EpochHistory{}.Append(LeaderTenure{5, 50}).Append(LeaderTenure{9, 90})
	other := h[:1].Append(LeaderTenure{8, 80})
	for e, parts := range map[wire.Epoch]bool{1: false, 5: false, 7: false, 8: true, 9: true, 12: true} {
		if h.DivergesAt(other, e) != parts || other.DivergesAt(h, e) != parts {
			t.Errorf("epoch %d: want %v", e, parts)
		}
	}
	if h.DivergesAt(nil, 9) || h.DivergesAt(h.Append(LeaderTenure{9, 0}), 9) {
		t.Error("DivergesAt = true for an epoch whose tenure is unknown, want false")
	}
	if again := h.Append(LeaderTenure{6, 60}); len(again) != 2 || again[1] != (LeaderTenure{6, 60}) || h[1] != (LeaderTenure{9, 90}) {
		t.Errorf("new history = %v, original = %v; want tenure 9 replaced by tenure 6 only in the new one", again, h)
	}
	for e := range wire.Epoch(3 * maxTenures) {
		h = h.Append(LeaderTenure{10 + e, 1})
	}
	if len(h) != maxTenures || h[maxTenures-1].First != 9+3*maxTenures {
		t.Errorf("the history has %d tenures, up to %v; want the newest %d", len(h), h[len(h)-1], maxTenures)
	}
}

func TestHistory_DetectsZxidsDiscardedByLaterLeader(t *testing.T) {
	h := EpochHistory{}.AppendAfter(0, LeaderTenure{1, 10}).AppendAfter(wire.MakeZxid(1, 50), LeaderTenure{2, 20}).
		AppendAfter(wire.MakeZxid(2, 7), LeaderTenure{4, 40})
	for z, lacks := range map[wire.Zxid]bool{wire.MakeZxid(1, 50): false, wire.MakeZxid(1, 51): true, wire.MakeZxid(2, 7): false,
		wire.MakeZxid(2, 8): true, wire.MakeZxid(3, 1): true, wire.MakeZxid(4, 9): false} {
		if h.WasDiscardedByLaterLeader(z) != lacks {
			t.Errorf("%v: want %v", z, lacks)
		}
		if got := h.Append(LeaderTenure{5, 40}).Append(LeaderTenure{6, 40}).WasDiscardedByLaterLeader(z); got != lacks {
			t.Errorf("WasDiscardedByLaterLeader(%v) = %v after two counter overflows, want %v", z, got, lacks)
		}
		if got, want := h.Append(LeaderTenure{5, 40}).WasKeptByLaterLeader(z), !lacks && z.Epoch() < 4; got != want {
			t.Errorf("WasKeptByLaterLeader(%v) = %v after a counter overflow, want %v", z, got, want)
		}
		if h.ValidUpToEpoch(5).AppendAfter(wire.MakeZxid(5, 1), LeaderTenure{6, 60}).WasDiscardedByLaterLeader(z) {
			t.Errorf("WasDiscardedByLaterLeader(%v) = true, although a release that stores no tenures may have committed it", z)
		}
	}
	if h.DivergesAt(EpochHistory{{2, 20}}, 2) || !h.DivergesAt(EpochHistory{{2, 21}}, 2) {
		t.Error("DivergesAt mistakes a marker entry for a tenure")
	}
}
