package responder

import (
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestCloseSession_RepliesThenClosesTheConnection(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.connect(2, 0x20)
	r.commit(1, 1, ephemeral("/e"))
	r.expect(1, "1@3 /e")
	r.ask(2, read(1, 0, &wire.Exists{Path: "/e", Watch: true}))
	r.ask(1, read(2, 1, get("/e")))
	r.commit(1, 3, &wire.CloseSession{})
	r.expect(1, `2@3 "" v0`, "3@4", "ended: closed by the client")
	r.expect(2, "1@3 v0", "event 2 /e")
	if len(r.table.conns) != 1 || len(r.table.connBySession) != 1 {
		t.Error("the connection was not removed")
	}
}

func TestCloseSession_ByTheLeaderEndsTheConnection(t *testing.T) {
	r := newHarness(t)
	r.connect(1, 0x10)
	r.commit(1, 1, ephemeral("/e"))
	r.expect(1, "1@2 /e")
	r.zxid++
	r.Apply(&schema.Record{Zxid: r.zxid, Op: wire.OpCloseSession, Session: 0x10})
	r.expect(1, "ended: session expired")
	if z, _ := r.tree.Lookup("/e"); z != nil || len(r.table.conns) != 0 {
		t.Error("the ephemeral or the connection was not removed")
	}
}
