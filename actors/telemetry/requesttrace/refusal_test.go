package requesttrace

import (
	"net/netip"
	"strings"
	"testing"

	"troupe/wire"
)

func refusalFrom(host int) Refusal {
	return Refusal{Client: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, byte(host >> 8), byte(host)}), 1), Result: wire.ConnectionLoss, Reason: "full"}
}

func TestAddRefusal_SummarizesAStormAndLosesNoCount(t *testing.T) {
	const refusals = 50_000
	for addresses, want := range map[int]struct {
		lines int
		last  string
	}{
		1:    {lines: 1, last: "full; 50000 times from this address"},
		5000: {lines: maxSeparateRefusals + 1, last: "full; 49840 times from any address"},
	} {
		var h Hub
		id, _ := h.Start(Filter{OnlyErrors: true})
		for range 2 { // each read begins anew
			described, counted := 0, 0
			for i := range refusals {
				h.AddRefusal(refusalFrom(i%addresses), func() string { described++; return "full" })
			}
			b, _ := h.Read(id)
			for _, l := range b.Lines {
				counted += l.Count
				if l.Session != NoSession || (l.Client == "") != strings.HasSuffix(l.Detail, "any address") {
					t.Errorf("got %+v, want no session, and a client unless the line is shared", l)
				}
			}
			if last := b.Lines[len(b.Lines)-1].Detail; len(b.Lines) != want.lines || described != want.lines || counted != refusals || last != want.last {
				t.Errorf("%d addresses: %d lines, %d described, %d counted, the last is %q; want %+v", addresses, len(b.Lines), described, counted, last, want)
			}
		}
		if b, _ := h.Stop(id); b.Total != int64(2*want.lines) {
			t.Errorf("the total is %d, want %d: the reader would report dropped lines", b.Total, 2*want.lines)
		}
	}
}

func TestAddRefusal_AllocatesNothingWithoutATraceOrForARepetition(t *testing.T) {
	var h Hub
	refuse := func() { h.AddRefusal(refusalFrom(1), func() string { return "full" }) }
	idle := testing.AllocsPerRun(100, refuse)
	id, _ := h.Start(Filter{})
	defer h.Stop(id)
	if traced := testing.AllocsPerRun(100, refuse); idle != 0 || traced != 0 {
		t.Errorf("a refusal takes %v allocations without a trace and %v with one, want none", idle, traced)
	}
}

func TestAddRefusal_ObeysTheFilterButNotTheBudget(t *testing.T) {
	for filter, want := range map[Filter]int{
		{}: 1, {Client: "10.0.0.0/8"}: 1, {Client: "10.0.0.2"}: 0, {Subtree: "/a"}: 0, {Session: 7}: 0, {SlowerThan: 1}: 0,
	} {
		var h Hub
		id, _ := h.Start(filter)
		h.find(id).budget.Store(0)
		h.AddRefusal(refusalFrom(1), func() string { return "full" })
		if b, _ := h.Stop(id); len(b.Lines) != want {
			t.Errorf("%+v selects %d lines, want %d", filter, len(b.Lines), want)
		}
	}
}
