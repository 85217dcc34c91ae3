package apache

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/cluster/apache"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// txn writes a transaction as the old leader sends it to observers.
func txn(e *wire.Encoder, at wire.Zxid, id wire.SessionID, op wire.OpCode, body func(*wire.Encoder)) {
	txnPacket(e, peermsg.PacketInform, at, id, op, body)
}

func txnPacket(e *wire.Encoder, kind peermsg.PacketKind, at wire.Zxid, id wire.SessionID, op wire.OpCode, body func(*wire.Encoder)) {
	var b wire.Encoder
	b.Int64(int64(id))
	b.Int32(0)
	b.Int64(int64(at))
	b.Int64(1_700_000_000_000)
	b.Int32(int32(op))
	body(&b)
	peermsg.EncodePacket(e, &peermsg.Packet{Kind: kind, Zxid: at, Data: b.Bytes()})
}

func deletePath(e *wire.Encoder) { e.String("/lock") }

// Whoever only looks at the old tree creates a session there, and may try a write that fails.
func TestEnsemble_ReportsOnlyAChangeOfTheOldTreeAfterCutover(t *testing.T) {
	const cut = wire.Zxid(3<<32 + 5)
	address := fakeLeader(t, func(e *wire.Encoder) {
		peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketDiff, Zxid: cut})
		peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketNewLeader, Zxid: 3 << 32})
		peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketUpToDate})
		txn(e, cut+1, 7, wire.OpCloseSession, func(*wire.Encoder) {})
		txn(e, cut+2, 1<<56|9, wire.OpCreateSession, func(b *wire.Encoder) { b.Int32(4000) })
		txn(e, cut+3, 1<<56|9, wire.OpError, func(b *wire.Encoder) { b.Int32(int32(wire.NoNode)) })
		txn(e, cut+4, 2<<56|9, wire.OpDelete, deletePath)
	})
	cfg := config.Default()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var seen string
	follow(&cfg, nil, address).WatchForSplitBrain(ctx, cut, SessionTimeouts{7: 4000}, func(write string) {
		seen = write
		cancel()
	})
	if !strings.Contains(seen, "server 2, wrote") || !strings.Contains(seen, address) {
		t.Errorf("split brain report = %q, want the write at server 2, seen at %s", seen, address)
	}
}

// TestSessions_UnexpiredSessionMeansClientStillUsesOldEnsemble: a session that outlives its timeout must have a client
// at an old server.
func TestSessions_UnexpiredSessionMeansClientStillUsesOldEnsemble(t *testing.T) {
	s := SessionTimeouts{7: 4000, apache.MarkerSessionID(201, apache.MarkerCutover): 1}
	if id := s.overdueSession(9 * time.Second); id != 0 {
		t.Errorf("session in use after 9s = %v, want none", id)
	}
	if id := s.overdueSession(11 * time.Second); id != 7 {
		t.Errorf("session in use after 11s = %v, want 7", id)
	}
}

// TestEnsemble_IgnoresUnacknowledgedWriteAfterCutover: a new leader of the old ensemble has a client's transaction
// after the cutover. If a reconfiguration has removed all old servers, that transaction was never acknowledged: it was
// in flight when the leader lost its quorum.
func TestEnsemble_IgnoresUnacknowledgedWriteAfterCutover(t *testing.T) {
	const cut = wire.Zxid(3<<32 + 5)
	cfg := config.Default()
	for id, divided := range map[wire.ServerID]bool{1: true, 200: true, oldServerID(cfg.MyID): false} {
		address := fakeLeader(t, func(e *wire.Encoder) {
			peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketDiff, Zxid: cut + 1})
			txn(e, cut+1, 2<<56|9, wire.OpDelete, deletePath)
			peermsg.EncodePacket(e,
				&peermsg.Packet{Kind: peermsg.PacketNewLeader, Zxid: 4 << 32, Data: fmt.Appendf(nil, "server.%d=127.0.0.1:2888:3888:participant", id)})
			peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketSnap}) // an unexpected packet, which makes the learner disconnect
		})
		e := follow(&cfg, nil, address)
		o := e.options()
		o.Self, o.LastZxid, o.CommittedZxid = watcherID, cut, cut
		j, err := e.tryJoin(t.Context(), address, o)
		if err != nil {
			t.Fatal(err)
		}
		var seen apache.OldClientWrite
		e.watchForWrites(t.Context(), j, cut, nil, func(w apache.OldClientWrite) { seen = w })
		if (seen.Zxid != 0) != divided {
			t.Errorf("with server %d in the leader's membership: got client write %+v, want one reported: %t", id, seen, divided)
		}
	}
}
