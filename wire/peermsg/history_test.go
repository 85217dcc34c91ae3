package peermsg

import (
	"testing"

	"troupe/wire"
)

func TestEpochHistory_DetectsDivergenceAndStaysBounded(t *testing.T) {
	h := History{}.Append(Tenure{5, 50}).Append(Tenure{9, 90})
	other := h[:1].Append(Tenure{8, 80})
	for e, parts := range map[wire.Epoch]bool{1: false, 5: false, 7: false, 8: true, 9: true, 12: true} {
		if h.DivergesAt(other, e) != parts || other.DivergesAt(h, e) != parts {
			t.Errorf("epoch %d: want %v", e, parts)
		}
	}
	if h.DivergesAt(nil, 9) || h.DivergesAt(h.Append(Tenure{9, 0}), 9) {
		t.Error("DivergesAt = true for an epoch whose tenure is unknown, want false")
	}
	if again := h.Append(Tenure{6, 60}); len(again) != 2 || again[1] != (Tenure{6, 60}) || h[1] != (Tenure{9, 90}) {
		t.Errorf("new history = %v, original = %v; want tenure 9 replaced by tenure 6 only in the new one", again, h)
	}
	for e := range wire.Epoch(3 * maxTenures) {
		h = h.Append(Tenure{10 + e, 1})
	}
	if len(h) != maxTenures || h[maxTenures-1].First != 9+3*maxTenures {
		t.Errorf("the history has %d tenures, up to %v; want the newest %d", len(h), h[len(h)-1], maxTenures)
	}
}

func TestHistory_DetectsZxidsDiscardedByLaterLeader(t *testing.T) {
	h := History{}.AppendAfter(0, Tenure{1, 10}).AppendAfter(wire.MakeZxid(1, 50), Tenure{2, 20}).AppendAfter(wire.MakeZxid(2, 7), Tenure{4, 40})
	for z, lacks := range map[wire.Zxid]bool{wire.MakeZxid(1, 50): false, wire.MakeZxid(1, 51): true, wire.MakeZxid(2, 7): false, wire.MakeZxid(2, 8): true, wire.MakeZxid(3, 1): true, wire.MakeZxid(4, 9): false} {
		if h.IsAbandoned(z) != lacks {
			t.Errorf("%v: want %v", z, lacks)
		}
		if h.TrustedPart(5).AppendAfter(wire.MakeZxid(5, 1), Tenure{6, 60}).IsAbandoned(z) {
			t.Errorf("IsAbandoned(%v) = true, although a release that stores no tenures may have committed it", z)
		}
	}
	if h.DivergesAt(History{{2, 20}}, 2) || !h.DivergesAt(History{{2, 21}}, 2) {
		t.Error("DivergesAt mistakes a marker entry for a tenure")
	}
}
