package apache

import (
	"testing"

	"troupe/actors/internal/ensemble/peer"
	"troupe/cluster/apache"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// ZooKeeper's leader sends TRUNC with the last zxid that it has applied, which under load is behind those that it has
// committed. This server's log may have them as committed, although its tree has not applied them either.
func TestFollower_NeedsASnapshotIfTheLeaderTruncatesWhatTheLogHasAsCommitted(t *testing.T) {
	const committed = wire.Zxid(1<<32 + 9)
	d := rejoining(t)
	d.connect(t)
	d.step(d, apache.Received{Packet: &peermsg.Packet{Kind: peermsg.PacketInform},
		Txn: &peermsg.ApacheTxn{Zxid: committed, Op: wire.OpSetData}})
	d.disconnect()
	d.sent = nil

	conn, _ := pipe(t)
	handshake := &LeaderHandshake{leaderConn: newLeaderConn(conn, "old1:2888", 0), learner: apache.New(apache.Options{LastZxid: committed}),
		syncPacket: apache.Received{Packet: &peermsg.Packet{Kind: peermsg.PacketTrunc, Zxid: committed - 1}}}
	handshake.learner.Step(apache.Received{Packet: &peermsg.Packet{Kind: peermsg.PacketLeaderInfo, Zxid: 1 << 32}})
	d.onJoined(d, &joinFinished{LeaderHandshake: handshake, keep: func() bool { return true }})

	if len(d.sent) != 1 {
		t.Fatalf("messages = %#v, want one", d.sent)
	}
	if _, restarts := d.sent[0].(*peer.RestartFromSnapshot); !restarts {
		t.Errorf("message = %#v, want a restart from a snapshot", d.sent[0])
	}
}
