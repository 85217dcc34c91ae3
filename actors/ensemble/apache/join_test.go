package apache

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/cluster/apache"
	"troupe/cluster/membership"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// follow returns the old ensemble of a server with a configuration.
func follow(c *config.Config, peers PeerClient, servers ...string) *OldEnsemble {
	return NewMigration(MigrationOptions{Config: c, State: state.New(), Log: zerolog.Nop(), Peers: peers}).Follow(servers)
}

// fakePeers answers for all other new servers.
type fakePeers struct{ answer *peermsg.Migration }

func (f fakePeers) Migration(context.Context, string) (*peermsg.Migration, error) {
	return f.answer, nil
}

// fakeLeader acts as the old ensemble's leader: it performs the handshake with a learner, and then sends the packets
// that the callback writes.
func fakeLeader(t *testing.T, follows func(*wire.Encoder)) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		in := zookeeper.NewLearnerStream(conn)
		for _, answer := range []func(*wire.Encoder){func(e *wire.Encoder) {
			peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketLeaderInfo, Zxid: 3 << 32})
		}, follows} {
			if _, err := in.Next(); err != nil {
				return // the learner has given up
			}
			var e wire.Encoder
			answer(&e)
			if _, err := conn.Write(e.Bytes()); err != nil {
				return
			}
		}
		_, _ = in.Next() // block until the learner disconnects
	}()
	return l.Addr().String()
}

// snapshotSync encodes a synchronization by snapshot.
func snapshotSync(e *wire.Encoder) {
	snapshot(e)
	peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketNewLeader, Zxid: 3 << 32})
}

// snapshot encodes a snapshot with the root znode and one session.
func snapshot(e *wire.Encoder) {
	peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketSnap, Zxid: 2<<32 + 5})
	e.Int32(1)
	e.Int64(7)
	e.Int32(4000)
	e.Int32(0)
	e.String("")
	e.Buffer(nil)
	e.Int64(-1)
	for range 4 {
		e.Int64(0)
	}
	for range 3 {
		e.Int32(0)
	}
	e.Int64(0)
	e.Int64(0)
	e.String("/")
	e.String("BenWasHere")
}

// TestEnsemble_JoinFindsLeaderAndLoadsSnapshot finds the server that leads, and loads its state.
func TestEnsemble_JoinFindsLeaderAndLoadsSnapshot(t *testing.T) {
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer gone.Close()
	go func() { // a server that does not lead
		if conn, err := gone.Accept(); err == nil {
			_ = conn.Close()
		}
	}()
	cfg := config.Default()
	e := follow(&cfg, nil, gone.Addr().String(), fakeLeader(t, snapshotSync))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	j, err := e.Join(ctx, apache.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	tree, err := j.LoadSnapshot(ctx, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if s, ok := tree.Session(7); !j.Offer().IsSnapshot() && j.Epoch() == 3 && tree.AppliedZxid() == 2<<32+5 && ok &&
		string(s.Password) == string(zookeeper.SessionPassword(7)) {
		return
	}
	t.Errorf("got epoch %d and a tree at zxid %v, want the leader's epoch and snapshot", j.Epoch(), tree.AppliedZxid())
}

// TestJoin_CopiesNoSnapshotAfterTakeover: the old ensemble still runs, but another new server already leads the new
// ensemble, so no snapshot may be copied.
func TestJoin_CopiesNoSnapshotAfterTakeover(t *testing.T) {
	cfg := config.Default()
	cfg.MyID = 1
	cfg.Servers = []membership.Server{{ID: 1, Host: "127.0.0.1"}, {ID: 2, Host: "127.0.0.1"}}
	peers := fakePeers{&peermsg.Migration{Server: 2, Phase: peermsg.MigrationTakenOver}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := follow(&cfg, peers, fakeLeader(t, snapshotSync)).Join(ctx, apache.Options{}); err != ErrTakenOver {
		t.Errorf("with the peer's answer %v: %v, want %v", peers.answer, err, ErrTakenOver)
	}
}

// TestSnapshot_KeepsUncommittedProposals: a voter gets the leader's outstanding proposals right after the snapshot, and
// their commits later. Version 3.4 also sends pings in between.
func TestSnapshot_KeepsUncommittedProposals(t *testing.T) {
	const outstanding = 2<<32 + 6
	cfg := config.Default()
	leader := fakeLeader(t, func(e *wire.Encoder) {
		snapshot(e)
		peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketPing})
		txnPacket(e, peermsg.PacketProposal, outstanding, 9, wire.OpCreateSession, func(b *wire.Encoder) { b.Int32(4000) })
		peermsg.EncodePacket(e, &peermsg.Packet{Kind: peermsg.PacketNewLeader, Zxid: 3 << 32})
	})
	j, err := follow(&cfg, nil, leader).Join(t.Context(), apache.Options{IsVoter: true})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	if _, err := j.LoadSnapshot(t.Context(), zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	if len(j.proposals) != 1 || j.proposals[0].Txn.Zxid != outstanding {
		t.Errorf("proposals for the learner = %v, want the outstanding one", j.proposals)
	}
}

func TestNoLeaderReason_AdvisesTrustOnlyWithACopyAndNoOldServer(t *testing.T) {
	cfg := config.Default()
	e := follow(&cfg, nil, "old1:2888", "old2:2888")
	down, refused := errors.New("down"), refusedError{errors.New("wrong password"), true}
	for _, c := range []struct {
		failures       []error
		hasCopy, trust bool
	}{
		{[]error{down, down}, true, true},
		{[]error{down, down}, false, false},
		{[]error{down, refused}, true, false},
		{[]error{refused, nil}, false, false},
	} {
		if why := e.noLeaderReason(c.failures, c.hasCopy); strings.Contains(why.Text, "trustCopiedData") != c.trust {
			t.Errorf("after %v, with a copy = %t: %s", c.failures, c.hasCopy, why.Text)
		}
	}
}

// TestJoin_EndsWhenContextIsCanceled: the search ends with its context.
func TestJoin_EndsWhenContextIsCanceled(t *testing.T) {
	cfg := config.Default()
	ctx, cancel := context.WithCancel(t.Context())
	e := follow(&cfg, nil, fakeLeader(t, func(*wire.Encoder) { cancel() }))
	if _, err := e.Join(ctx, apache.Options{}); err != context.Canceled {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}
