package health

import (
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestAddLeftovers_NamesEachServerAndItsRemedy(t *testing.T) {
	left := map[wire.ServerID]peermsg.Leftovers{2: {IsUnretired: true}, 3: {NeedsPackage: true}}
	r := Report{Members: []Member{{ID: 1}, {ID: 2}, {ID: 3}}}
	r.AddLeftovers(func(id wire.ServerID) peermsg.Leftovers { return left[id] })
	if len(r.Warnings) != 2 {
		t.Fatalf("warnings = %q, want two", r.Warnings)
	}
	if w := r.Warnings[0]; !strings.Contains(w, "server 2") || !strings.Contains(w, "troupe takeover --finish") {
		t.Errorf("the warning of an unretired ZooKeeper is %q", w)
	}
	if w := r.Warnings[1]; !strings.Contains(w, "server 3") || !strings.Contains(w, "troupe check") {
		t.Errorf("the warning of files in ZooKeeper's package is %q", w)
	}
}
