package responder

import (
	"testing"

	"troupe/actors/data/tree/watch"
	"troupe/wire"
)

func TestResourceUsage_CountsEphemeralsThatAnotherSessionDeletes(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.connect(2, 0x20)
	expect := func(want int) {
		t.Helper()
		got := -1
		r.HandleRequests(&Requests{Conn: 1, Items: []QueuedRequest{read(9, 0, get("/"))}})
		r.Flush(func(_ watch.ConnID, m any) { got = m.(*Deliver).ResourceUsage.Ephemerals })
		if got != want {
			t.Errorf("ephemerals = %d, want %d", got, want)
		}
	}
	expect(0)
	r.commit(1, 1, ephemeral("/e"))
	r.expect(1, "1@3 /e")
	expect(1)
	r.commit(2, 1, &wire.Delete{Path: "/e", Version: -1})
	r.expect(2, "1@4")
	expect(0)
}
